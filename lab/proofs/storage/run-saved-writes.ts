/** Runs a trial of `saved-writes.ts` with the whole program, and judges it by the real pool. */
import { bootFaults } from '../../../sim/faults/boots.ts';
import type { FaultContext } from '../../../sim/faults/fault.ts';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import { zfsSaveRoot, zfsSaveSnapshot } from '../../../src/model/guests/zfs-save.ts';
import type { Argv } from '../../../src/ports/shell.ts';
import { zfsSaveScripts } from '../../../src/stages/os-patching/clients/zfs-save.ts';
import { SimulatedProgram } from '../../../test/cli/simulated-program.ts';
import { Repositories } from '../../../test/year/repositories.ts';
import { tryCommand } from '../../command.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import type { VmHost } from '../../vm/host.ts';
import { AttachedPool } from './attached-pool.ts';
import { RealZfsPool, withRealPool, type RealPool } from './real-pool.ts';
import { withReplica } from './replica.ts';
import { judgeWrites } from './retrieval.ts';
import type { TrialResult } from './run-trial.ts';
import type { SavedWritesTrial } from './saved-writes.ts';
import type { VolumeSetup } from './setup.ts';
import { buildWorldSpec, getVmid } from './world.ts';
import { filePrefix, WritingGuest, type GuestMount } from './writing-guest.ts';

const config = 'limits: { pool_free_mib: 256 }\nguests.patch: { shop: { backup: usb } }\n';

function listMounts({ type, client, spec, isShared }: SavedWritesTrial): ReadonlyMap<number, readonly GuestMount[]> {
  const prefix = type === 'zfspool' && spec?.kind !== 'qemu' ? 'subvol' : 'vm';
  const [rootKey, dataKey] = spec?.kind === 'qemu' ? ['scsi0', 'scsi1'] : ['rootfs', 'mp0'];
  const data = client === 'files' ? [{ key: dataKey, volume: `${prefix}-120-disk-1` }] : [];
  const vmids = isShared ? [120, 121] : [120];
  return new Map(vmids.map((vmid) => [vmid, [{ key: rootKey, volume: `${prefix}-${vmid}-disk-0` }, ...data]]));
}

export function runSavedWritesTrial(host: VmHost, trial: SavedWritesTrial): Promise<TrialResult> {
  const { type, client, encryption } = trial;
  const mounts = listMounts(trial);
  const names = new Set([...mounts.values()].flat().map(({ volume }) => volume));
  // A VM on ZFS has one thick zvol and one sparse one.
  const isThick = (name: string): boolean => type === 'zfspool' && name === 'vm-120-disk-0';
  const volumes = [...names].map((name): VolumeSetup => ({ name, sizeMib: 64, dataMib: 0, isThick: isThick(name) }));
  return withRealPool(host, { type, sizeMib: 2000, volumes, encryption }, async (real) => {
    const guests = [...mounts].map(([vmid, own]) => new WritingGuest(real, vmid, client, own));
    for (const guest of guests) await guest.create();
    for (const guest of guests) await guest.start();
    const program = await createProgram(real, trial, guests);
    const pool = new AttachedPool(program.world, real, false);
    try {
      const durations = timeSaveCommands(pool);
      const play = (): Promise<readonly Verdict[]> => playTrial(program, pool, trial, guests);
      const verdicts = [...(await (trial.isReplicated ? withReplica(pool, play) : play()))];
      const log = [...program.log.split('\n'), ...durations];
      if (encryption === 'pool' && real instanceof RealZfsPool) await real.changeKey();
      verdicts.push(...(await judgeWrites(host, guests, log, trial.refusal === undefined)));
      for (const guest of guests) await guest.stop();
      if (encryption === 'pool') verdicts.push(await judgeKeys(real, guests));
      if (real instanceof RealZfsPool) verdicts.push(...(await judgeZfsPool(program, real)));
      return {
        log,
        verdicts: [...verdicts, createVerdict('the simulator accepts each change that the real pool does', pool.disagreements)],
      };
    } finally {
      pool.detach();
    }
  });
}

async function createProgram(real: RealPool, trial: SavedWritesTrial, guests: readonly WritingGuest[]): Promise<SimulatedProgram> {
  const pending = [{ name: 'nginx', from: '1.26.3-3', to: '1.26.3-4' }];
  const inside = { services: ['nginx.service'], pending, failing: trial.soundUpdates === undefined ? ['nginx'] : [] };
  const isVm = trial.spec?.kind === 'qemu';
  const buildGuest = ({ vmid, mounts }: WritingGuest): Partial<GuestSpec> => ({
    ...(vmid === 120 ? { name: 'shop', inside, onBoot: false, ...trial.spec } : { name: 'sorter' }),
    backup: 'none',
    config: {
      ...(isVm ? { agent: '1' } : {}),
      ...Object.fromEntries(mounts.slice(1).map(({ key, volume }) => [key, `tank:${volume},${isVm ? '' : 'mp=/data,'}backup=0,size=64M`])),
    },
  });
  const volumes = real.setup.volumes.filter((volume) => volume.name.endsWith(`${getVmid(volume)}-disk-0`));
  const specs = Object.fromEntries(guests.map((guest) => [guest.vmid, buildGuest(guest)]));
  const spec = buildWorldSpec({ ...real.setup, volumes }, await real.readUsage(), specs);
  const storages = { ...spec.storages, usb: { type: 'dir', content: 'backup', totalBytes: 100_000 * MiB } } as const;
  const program = await SimulatedProgram.make({ world: { ...spec, storages }, ownNode: 'pve1', config });
  if (trial.client === 'files') program.world.node('pve1').missingStorages.add('usb');
  return program;
}

async function playTrial(
  program: SimulatedProgram,
  pool: AttachedPool,
  { powerCut, soundUpdates, refusal }: SavedWritesTrial,
  guests: readonly WritingGuest[],
): Promise<readonly Verdict[]> {
  const { world } = program;
  let powerCuts = 0;
  world.log.listen(({ event }) => {
    if (event.type === 'node.down') powerCuts++;
    const guest = guests.find(({ vmid }) => 'vmid' in event && event.vmid === vmid);
    // The last writes arrive right before the stop, so a copy from any earlier moment lacks them.
    if (guest !== undefined && event.type === 'guest.stopped') void pool.disturb(() => guest.waitForWrites().then(() => guest.stop()));
    if (guest !== undefined && event.type === 'guest.runs') void pool.disturb(() => guest.start());
  });
  if (powerCut !== undefined) cutPowerOnce(pool, powerCut);
  await program.runs(['run', '--service', '120']);
  const afterCut = powerCut === 'in-save' ? [await judgeInterruptedSave(program, pool.real)] : [];
  if (soundUpdates !== undefined || powerCut === 'in-save') await rollBackOnRequest(program, soundUpdates ?? 1, guests);
  const { rolledBackTo, status, lock } = world.guest(120);
  return [
    ...afterCut,
    refusal === undefined
      ? createVerdict('the guest is rolled back', rolledBackTo === undefined ? ['it is not'] : [])
      : createVerdict('the rollback is left to its owner', [
          ...(rolledBackTo === undefined ? [] : ['it is not']),
          ...findMissingText(program.log, refusal),
        ]),
    createVerdict(
      'it runs, and has no lock',
      status === 'running' && lock === undefined ? [] : [`it is ${status}, with lock ${lock ?? 'none'}`],
    ),
    ...(powerCut === undefined ? [] : [createVerdict('the power has failed once', powerCuts === 1 ? [] : [`${powerCuts} times`])]),
  ];
}

async function judgeInterruptedSave({ world }: SimulatedProgram, { host, setup }: RealPool): Promise<Verdict> {
  const names = setup.type === 'zfspool' ? await host.run(['zfs', 'list', '-Hr', '-t', 'all', '-o', 'name', 'tank']) : '';
  return createVerdict('after the power cut, nothing is reset, and no half of a save is left', [
    ...(world.guest(120).rolledBackTo === undefined ? [] : ['the guest was rolled back']),
    ...world.guest(120).incomplete.keys(),
    ...names.split('\n').filter((name) => name.includes('proxroll-save')),
  ]);
}

/** Afterwards, the log has only what `proxroll saves` prints, because a later rollback changes the commands of an earlier save. */
async function rollBackOnRequest(program: SimulatedProgram, updates: number, guests: readonly WritingGuest[]): Promise<void> {
  const { world, clock } = program;
  for (let update = 2; update <= updates; update++) {
    await clock.pass(24 * 3_600_000);
    const systems = world.guests.all.flatMap(({ inside }) => inside ?? []);
    new Repositories(world).publish(systems, { name: 'sudo', to: `${update}.0-1`, origin: 'Debian:13.2/stable' });
    await program.runs(['run', '--service', '120']);
  }
  await clock.pass(24 * 3_600_000);
  for (const snapshot of world
    .guest(120)
    .snapshots.filter((name) => !name.endsWith('-saved'))
    .reverse()) {
    for (const guest of guests) await guest.waitForWrites();
    const { out, err } = await program.calls(['rollback', '120', '--snapshot', snapshot, '--yes']);
    await program.ends();
    console.log(`${out}${err}`);
    await clock.pass(3_600_000);
  }
  console.log(program.log);
  program.log = (await program.calls(['saves', '120'])).out;
}

/** On ZFS, one script saves all volumes. On LVM-thin, each has its own command. */
function isSaveCommand(argv: Argv): boolean {
  return argv[2] === zfsSaveScripts.create || /^lvcreate -n \S+-saved /.test(argv.join(' '));
}

/** Returns a list that gets a line for each command of a save. The run's log has only simulated times. */
function timeSaveCommands(pool: AttachedPool): readonly string[] {
  const lines: string[] = [];
  const { intercept } = pool;
  pool.intercept = async (argv, run) => {
    const startedMs = performance.now();
    const outcome = await intercept(argv, run);
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1);
    if (isSaveCommand(argv)) lines.push(`a command of the save ended after ${seconds} s, with exit code ${outcome.exitCode}`);
    return outcome;
  };
  return lines;
}

const firstStreamScript = `until ls ${zfsSaveRoot}/tank/*/ | grep -qv 'part$'; do sleep 0.1; done`;

/** The power fails when the save, or the rollback, has done the first of two volumes. */
function cutPowerOnce(pool: AttachedPool, when: NonNullable<SavedWritesTrial['powerCut']>): void {
  const { real, world } = pool;
  const { intercept } = pool;
  pool.intercept = async (argv, run) => {
    const isScript = argv[2] === zfsSaveScripts.create;
    const isDue = when === 'in-save' ? isSaveCommand(argv) : argv[1] === 'rollback';
    if (!isDue) return intercept(argv, run);
    pool.intercept = intercept;
    await real.host.run(['sync', '--file-system', '/']);
    const outcome = run();
    if (isScript) await real.host.run(['sh', '-c', firstStreamScript], { timeoutMs: 60_000 });
    else await outcome;
    await real.restartAfterPowerCut();
    bootFaults.losePower(['pve1']).inject({ world } as FaultContext);
    return outcome;
  };
}

async function judgeZfsPool(program: SimulatedProgram, real: RealZfsPool): Promise<readonly Verdict[]> {
  const { host, setup } = real;
  const list = async (pattern: string): Promise<readonly string[]> =>
    (await host.run(['zfs', 'list', '-Hr', '-t', 'all', '-o', 'name', 'tank'])).split('\n').filter((name) => name.includes(pattern));
  const verdicts = [createVerdict('no temporary snapshot is left', await list(`@${zfsSaveSnapshot}`))];
  if (setup.encryption !== undefined) {
    await host.run(['sync']);
    const { stdout } = await tryCommand(['grep', '-l', `${filePrefix}[0-9]`, host.disks[0], host.disks[2] ?? '']);
    verdicts.push(createVerdict('no disk has the text of a file', stdout.split('\n').slice(0, -1)));
  }
  await program.calls(['saves', '120', '--delete', '--yes']);
  return [...verdicts, createVerdict('deleting the saves leaves no dataset', await list('proxroll-save'))];
}

/** ZFS reads a key from the disk only when its pool is imported. */
async function judgeKeys(real: RealPool, guests: readonly WritingGuest[]): Promise<Verdict> {
  await real.host.run(['sync']);
  await real.restartAfterPowerCut();
  for (const guest of guests) await guest.start();
  for (const guest of guests) await guest.stop();
  return createVerdict('after the retrieval and a reboot, the new key opens the volumes', []);
}
