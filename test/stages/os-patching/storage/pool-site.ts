/** A server whose guests are on LVM-thin or ZFS and are patched every night, with the means to disturb their pool. */
import assert from 'node:assert/strict';
import { listGuestVolumes } from '../../../../sim/cluster/pools.ts';
import type { Fault, FaultContext } from '../../../../sim/faults/fault.ts';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import type { WorldEvent } from '../../../../sim/world/events.ts';
import type { GuestSpec, NodeSpec } from '../../../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';

/** It is no security fix, so it causes no restart. */
export const update = { ...securityFix, origin: 'Debian:13.2/stable' };

export function buildThinGuest(name: string, more: Partial<GuestSpec> = {}, inside: GuestSpec['inside'] = {}): GuestSpec {
  return buildContainer(name, { pending: [update], ...inside }, { storage: 'thin', ...more });
}

export const asVm = { kind: 'qemu', config: { agent: '1' } } as const;

export class PoolSite {
  private constructor(readonly nights: NightlySite) {}

  static async create(guests: Record<number, GuestSpec>, settings = 'snapshot: true', node: NodeSpec = {}, config = ''): Promise<PoolSite> {
    const world = { nodes: { pve1: node }, storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } } };
    return new PoolSite(
      await NightlySite.create(guests, `guests.patch: { all: { ${settings} } }\n${config}`, 'targets: [type:ct, type:vm]', [], world),
    );
  }

  get program(): NightlySite['program'] {
    return this.nights.program;
  }

  inject(fault: Fault): void {
    fault.inject({ world: this.program.world } as FaultContext);
  }

  /** Another guest writes or frees data. In a full pool, it also takes whatever is freed. */
  fillTo(percent: number, storage = 'thin'): void {
    this.inject(poolFaults.isUsedTo(storage, 'pve1', percent, percent === 100));
  }

  once(isWanted: (event: WorldEvent) => boolean, action: () => void): void {
    const stop = this.program.world.log.listen(({ event }) => {
      if (!isWanted(event)) return;
      stop();
      action();
    });
  }

  atUpgrade(action: () => void): void {
    this.once(({ type }) => type === 'package.changed', action);
  }

  atDiskRemoval(action: () => void): void {
    this.once((event) => event.type === 'volume' && !event.exists, action);
  }

  describe(vmid: number): { readonly isUp: boolean; readonly hasDisks: boolean; readonly isPatched: boolean; readonly snapshots: number } {
    const guest = this.program.world.guest(vmid);
    return {
      isUp: guest.up && guest.lock === undefined,
      hasDisks: listGuestVolumes(this.program.world, guest).every(({ volume }) => volume.missingFor === undefined),
      isPatched: (guest.inside ?? assert.fail()).apt.installed.get(securityFix.name) === securityFix.to,
      snapshots: guest.snapshots.length,
    };
  }

  /** Returns the command's output on one line. */
  async print(...argv: readonly string[]): Promise<string> {
    return (await this.program.calls([...argv])).out.replace(/\s+/g, ' ');
  }

  listAlarms(): readonly string[] {
    return this.nights.messages.flatMap(({ severity, outcome }) => (severity === 'warning' || severity === 'error' ? outcome : []));
  }
}
