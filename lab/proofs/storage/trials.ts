/** Whole runs of proxroll on real storage. Guest 120 has an update, which breaks it unless the trial says otherwise. */
import { bootFaults } from '../../../sim/faults/boots.ts';
import type { FaultContext } from '../../../sim/faults/fault.ts';
import { poolFaults, type ZfsAddition } from '../../../sim/faults/pool.ts';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { AttachedPool } from './attached-pool.ts';
import { RealZfsPool, type VolumeContent } from './real-pool.ts';
import { poolName, type PoolSetup, type VolumeSetup } from './setup.ts';

export type Disturbance = (pool: AttachedPool, context: FaultContext) => Promise<void>;

export interface Trial {
  readonly setup: PoolSetup;
  readonly guests: Readonly<Record<number, Partial<GuestSpec>>>;
  /** The settings of every guest. The default is `{ snapshot: true }`. */
  readonly settings?: Readonly<Record<string, unknown>>;
  /** What others do to the pool, by the scenario trigger at which they do it. */
  readonly faults?: Readonly<Record<string, Disturbance>>;
  readonly bystander?: string;
  /** What the disk of guest 120 has when the run has ended. All guests must then be running, unless it is missing. */
  readonly content: VolumeContent;
  /** The run has to say this. */
  readonly says?: RegExp;
  /** If this is set, the operator does it after the run and then types the printed commands, which must roll the guest back. */
  readonly beforeAdvice?: Disturbance;
  /** `proxroll rollback` must first refuse with this text, and print the commands that clear its way. Otherwise it must not refuse. */
  readonly refusal?: RegExp;
}

const buildVolume = (name: string, isThick = false): VolumeSetup => ({ name, sizeMib: isThick ? 384 : 512, dataMib: 16, isThick });
const thinPool: PoolSetup = { type: 'lvmthin', sizeMib: 768, volumes: [buildVolume('vm-120-disk-0')] };
const subvolPool: PoolSetup = { type: 'zfspool', sizeMib: 1024, volumes: [buildVolume('subvol-120-disk-0')] };

function buildGuest(updateMib: number, isBroken: boolean): Partial<GuestSpec> {
  const pending = [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-4', bytes: updateMib * MiB }];
  return { backup: 'none', inside: { services: ['nginx.service'], pending, failing: isBroken ? ['nginx'] : [] } };
}

const brokenGuest = { 120: buildGuest(4, true) };
const afterUpgrade = 'package nginx changes in guest 120';
const betweenCommands = 'a disk of guest 120 is removed';

const useTo =
  (percent: number, keepsWriting = false): Disturbance =>
  (pool) => {
    pool.world.storages.getPool(poolName, pool.world.node('pve1')).hasWaitingWriter = keepsWriting;
    return pool.disturb((real) => real.useTo(percent, keepsWriting));
  };

const add =
  (addition: ZfsAddition): Disturbance =>
  (pool, context) => {
    poolFaults.addsToZfs(120, addition).inject(context);
    return pool.disturb(async (real) => real instanceof RealZfsPool && real.add('subvol-120-disk-0', addition, 'sync_1'));
  };

const cutPower: Disturbance = (pool, context) => {
  bootFaults.losePower(['pve1']).inject(context);
  return pool.disturb((real) => real.restartAfterPowerCut());
};

const nothing: Disturbance = () => Promise.resolve();
const together = [120, 121, 122, 123];

export const trials: Readonly<Record<string, Trial>> = {
  'run-thin-rollback': { setup: thinPool, guests: brokenGuest, content: 'original' },
  'run-thin-full': {
    ...{ setup: thinPool, guests: brokenGuest, faults: { [afterUpgrade]: useTo(100, true) } },
    ...{ content: 'changed', says: /storage tank|pve\/tank/ },
  },
  'run-thin-threshold': {
    ...{ setup: { ...thinPool, threshold: 50 }, guests: brokenGuest, faults: { [afterUpgrade]: useTo(55) } },
    ...{ content: 'changed', says: /threshold/, beforeAdvice: useTo(10), refusal: /no space for a second snapshot/ },
  },
  'run-thin-fills-and-is-freed': {
    ...{ setup: thinPool, guests: brokenGuest, content: 'original' },
    faults: { [betweenCommands]: useTo(100, true), [`+2m after ${betweenCommands}`]: useTo(30) },
  },
  'run-thin-fills-for-the-night': {
    ...{ setup: thinPool, guests: brokenGuest, faults: { [betweenCommands]: useTo(100, true) } },
    ...{ content: 'missing', beforeAdvice: useTo(30) },
  },
  'run-thin-power-cut': { setup: thinPool, guests: brokenGuest, faults: { [betweenCommands]: cutPower }, content: 'original' },
  'run-thin-together': {
    setup: { ...thinPool, volumes: [119, ...together, 124].map((vmid) => buildVolume(`vm-${vmid}-disk-0`)) },
    // The first guest is patched alone. Each of the next four needs 360 MiB, and 670 MiB are free.
    guests: { 119: buildGuest(1, false), ...Object.fromEntries(together.map((vmid) => [vmid, buildGuest(90, false)])) },
    ...{ bystander: 'vm-124-disk-0', content: 'changed' },
  },
  'run-thin-backup': {
    ...{ setup: { ...thinPool, threshold: 50 }, guests: { 120: { ...buildGuest(4, false), kind: 'qemu', config: { agent: '1' } } } },
    ...{
      settings: { snapshot: 'if-possible', backup: 'local' },
      faults: { start: useTo(55) },
      content: 'changed',
      says: /backup to local/,
    },
  },
  'run-zfs-rollback': { setup: subvolPool, guests: brokenGuest, content: 'original' },
  'run-zfs-thick-zvol': {
    setup: { type: 'zfspool', sizeMib: 1536, volumes: [buildVolume('vm-120-disk-0', true)] },
    guests: { 120: { ...buildGuest(80, true), config: { agent: '1' } } },
    // The update writes 320 MiB within its reservation, and about 280 MiB are then free.
    ...{ faults: { [afterUpgrade]: useTo(78) }, content: 'changed', beforeAdvice: useTo(50), refusal: /the save needs/ },
  },
  'run-zfs-bookmark': {
    setup: subvolPool,
    guests: brokenGuest,
    faults: { [afterUpgrade]: add('bookmark') },
    content: 'changed',
    beforeAdvice: nothing,
    refusal: /subvol-120-disk-0#sync_1/,
  },
  'run-zfs-hold': {
    setup: subvolPool,
    guests: brokenGuest,
    faults: { [afterUpgrade]: add('held-snapshot') },
    content: 'changed',
    beforeAdvice: nothing,
    refusal: /subvol-120-disk-0@sync_1/,
  },
};
