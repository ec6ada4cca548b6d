/** Sets up containers with copies that stay for a fixed time. Snapshots are kept for three days, and it is 1 March 2026. */
import assert from 'node:assert/strict';
import type { FaultContext } from '../../../../sim/faults/fault.ts';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { Journal } from '../../../../src/engine/journal/journal.ts';
import type { MachineRecord } from '../../../../src/model/records/machine-record.ts';
import type { RunEvent, RunEventPayload } from '../../../../src/model/run/event.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../../builders/plans.ts';
import { EngineHarness, type HarnessOptions } from '../../../engine/harness.ts';

export const copyRun = '20260225-0400-0001';

const dayMs = 24 * 3_600_000;
const nowMs = Date.UTC(2026, 2, 1, 4);
const copies = {
  kept: { atMs: nowMs - dayMs, retention: { reason: 'verified-update', untilMs: nowMs + 2 * dayMs } },
  expired: { atMs: nowMs - 4 * dayMs, retention: { reason: 'verified-update', untilMs: nowMs - dayMs } },
  saved: { atMs: nowMs - 4 * dayMs, retention: { reason: 'saved-state' } },
  untimed: { atMs: nowMs - 4 * dayMs },
} as const;

export interface SiteGuest {
  /** Its only snapshot. */
  readonly copy?: keyof typeof copies;
  readonly on?: string;
  readonly storage?: string;
  readonly kind?: 'lxc' | 'qemu';
  readonly yaml?: string;
  readonly record?: Partial<MachineRecord>;
  readonly copyFields?: object;
}

export const getTitle = (vmid: number, kind = 'lxc'): string => `${kind === 'lxc' ? 'ct' : 'vm'} ${vmid} (app${vmid})`;

/** Plans a turn for each of `vmids`, and begins those of `begun`. */
export function planTurns(vmids: readonly number[], begun: readonly number[] = vmids): readonly RunEvent[] {
  return [
    {
      type: 'plan.made',
      plan: buildTestPlan({ nodePlans: [], machines: vmids.map((vmid) => buildTestMachinePlan({ machine: getTitle(vmid) })) }),
    },
    ...begun.map((vmid): RunEvent => ({ type: 'steps.planned', wave: `turn:${getTitle(vmid)}`, steps: [] })),
  ];
}

export class ExpirySite {
  static async create(guests: Readonly<Record<number, SiteGuest>>, options: HarnessOptions = {}, yaml = ''): Promise<ExpirySite> {
    const entries = Object.entries(guests).map(([vmid, guest]) => ({
      vmid: Number(vmid),
      on: 'pve2',
      storage: 'thin',
      kind: 'lxc' as const,
      ...guest,
    }));
    const name = `proxroll-${copyRun}`;
    const lines = entries.map(
      ({ vmid, kind, on, storage, copy, yaml: more = '' }) =>
        `  ${vmid}: { kind: ${kind}, name: app${vmid}, on: ${on}, storage: ${storage}, snapshots: [${copy === undefined ? '' : name}], ${more} }`,
    );
    const harness = await EngineHarness.fromScenario(
      `
storages: { thin: { type: lvmthin, content: 'images,rootdir' }, zfs: { type: zfspool, content: 'images,rootdir' } }
config: { keep_snapshot_days: 3 }
${yaml}
guests:
${lines.join('\n')}`,
      { holdsClusterLock: false, ...options },
    );
    const site = new ExpirySite(
      harness,
      entries.map(({ vmid }) => vmid),
    );
    await site.addRun(copyRun, [{ type: 'run.finished', patched: [], left: [] }]);
    const machines = entries.map(({ vmid, kind, copy, record, copyFields }) => ({
      title: getTitle(vmid, kind),
      guest: { kind, vmid, name: `app${vmid}` },
      ...(copy && { copies: [{ run: copyRun, name, state: 'kept', ...copies[copy], ...copyFields }] }),
      ...record,
    }));
    harness.disk.files.set(
      'inventory/machines.json',
      JSON.stringify({ version: 2, hasMarkedAdvice: true, lastRunCounter: 20260225, machines }),
    );
    return site;
  }

  private constructor(
    readonly harness: EngineHarness,
    readonly vmids: readonly number[],
  ) {}

  /** The guests that still have a snapshot. */
  get remaining(): readonly number[] {
    return this.vmids.filter((vmid) => this.harness.world.guest(vmid).snapshots.length > 0);
  }

  /** Journals another run, which its counter puts before the current one. */
  async addRun(run: string, events: readonly RunEvent[], fields: Partial<RunEventPayload<'run.began'>> = {}): Promise<void> {
    const { store, clock } = this.harness.runtime.ports;
    const began = {
      counter: Number(run.slice(0, 8)),
      run,
      node: 'pve1',
      bootId: 'b1',
      version: 'test',
      cluster: 'prod',
      only: [],
      ...fields,
    };
    const journal = await this.harness.drive(Journal.begin(store, clock, { type: 'run.began', ...began }));
    for (const event of events) await this.harness.drive(journal.record(event));
  }

  /** A pool runs short with less than a tenth free. */
  setUsage(percent: number, storage = 'thin', node = 'pve2'): void {
    poolFaults.isUsedTo(storage, node, percent).inject({ world: this.harness.world } as FaultContext);
  }

  /** Waits until the nodes have reported their storages and tasks, and reads the cluster again. */
  async refresh(): Promise<void> {
    await this.harness.advance(20_000);
    await this.harness.drive(this.harness.context.refreshClusterState());
    this.harness.commands.length = 0;
  }

  /** Takes the lock of a deletion between runs, as another process would. */
  async holdExpiryLock(): Promise<void> {
    assert.notEqual(await this.harness.drive(this.harness.disk.open().lock('copies')), 'busy');
  }
}
