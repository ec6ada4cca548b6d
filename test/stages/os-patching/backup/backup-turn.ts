/** Sets up the backup of one guest on a simulated cluster, and the journals of earlier runs. */
import assert from 'node:assert/strict';
import { captureBackupContent, type SimBackup } from '../../../../sim/cluster/backups.ts';
import { getJournalPath, Journal } from '../../../../src/engine/journal/journal.ts';
import type { RunContext } from '../../../../src/engine/context/run-context.ts';
import { createMachineStep, type StepProbeResult } from '../../../../src/engine/context/step-handler.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import type { RunEvent, RunEventPayload, StepCrashRecoveryData } from '../../../../src/model/run/event.ts';
import { backUpGuestHandler } from '../../../../src/stages/os-patching/backup/backup-step.ts';
import { refreshMachineConnectionTarget } from '../../../../src/stages/os-patching/machine/define-step.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import type { MachineStepName } from '../../../../src/model/plan/machine-steps.ts';

export const title = 'ct 120 (media)';
export const currentRun = '20260301-0400-0a84';
export const firstRun = '20260215-0400-0001';
export const hourMs = 3_600_000;

export function buildStep(name: MachineStepName, fields: Partial<MachineStep> = {}): MachineStep {
  return {
    ...createMachineStep('guests', fields.machine ?? title, name, backUpGuestHandler, ''),
    guest: { kind: 'lxc', vmid: 120 },
    ...(name === 'vzdump' ? { backup: { storage: 'nas', leftOut: [] } } : {}),
    ...fields,
  };
}

export interface TurnSpec {
  /** The steps that are done. */
  readonly done: readonly string[];
  /** The steps after those, which have not begun. */
  readonly waiting?: readonly string[];
  readonly fields?: Partial<MachineStep>;
  readonly volume?: string;
  readonly baseline?: StepCrashRecoveryData;
  /** The turn has no end if this is missing. */
  readonly end?: Partial<RunEventPayload<'node.done'>>;
}

export function buildTurnEvents({ done, waiting = [], fields, volume, baseline = {}, end }: TurnSpec): readonly RunEvent[] {
  const node = fields?.machine ?? title;
  const steps = [...done, ...waiting].map((name) => buildStep(name as MachineStepName, fields));
  const machines = [{ stage: 'guests', machine: node, steps, plannedWork: [] }];
  return [
    { type: 'plan.made', plan: { takenAtMs: 0, nodePlans: [], machines, skippedMachines: [] } },
    { type: 'steps.planned', wave: `turn:${node}`, steps },
    ...steps.slice(0, done.length).flatMap(({ id, backup }): readonly RunEvent[] => [
      { type: 'step.started', step: id, why: '', remembered: backup === undefined ? baseline : { node: 'pve2' } },
      {
        type: 'step.done',
        step: id,
        how: 'ran',
        tookMs: 0,
        ...(!/(vzdump|snapshot)$/.test(id) || volume === undefined ? {} : { detail: volume }),
      },
    ]),
    ...(end === undefined
      ? []
      : [{ type: 'node.done', machine: node, stage: 'guests', packages: 1, rebooted: false, left: [], ...end } as const]),
  ];
}

export interface BackupTurnOptions {
  /** Further keys of the guest, of the storage `nas`, and of the configuration. */
  readonly guestYaml?: string;
  readonly storageYaml?: string;
  readonly configYaml?: string;
  readonly kind?: 'lxc' | 'qemu';
  readonly disk?: 'zfs' | 'thin' | 'local';
  readonly step?: Partial<MachineStep>;
}

/** The guest is 120 (media) on pve2, and its backups go to `nas`. */
export class BackupTurn {
  memo: StepCrashRecoveryData = {};

  static async create(options: BackupTurnOptions = {}): Promise<BackupTurn> {
    const { guestYaml = '', storageYaml = 'content: backup', configYaml = '', kind = 'lxc', disk = 'zfs' } = options;
    const harness = await EngineHarness.fromScenario(`
storages: { nas: { type: nfs, ${storageYaml} }, zfs: { type: zfspool, content: 'rootdir,images' }${disk === 'thin' ? ', thin: { type: lvmthin, content: rootdir }' : ''} }
guests: { 120: { kind: ${kind}, name: media, on: pve2, storage: ${disk}, backup: none, ${guestYaml} } }
config: { guests: { patch: { 120: { name: media, backup: nas } } }, ${configYaml} }`);
    const step = buildStep('vzdump', { machine: kind === 'lxc' ? title : 'vm 120 (media)', guest: { kind, vmid: 120 }, ...options.step });
    await harness.drive(refreshMachineConnectionTarget(step, harness.context));
    return new BackupTurn(harness, step);
  }

  private constructor(
    readonly harness: EngineHarness,
    readonly step: MachineStep,
  ) {}

  get guest(): ReturnType<EngineHarness['world']['guest']> {
    return this.harness.world.guest(120);
  }

  get volumes(): readonly string[] {
    const { backups } = this.harness.world;
    return backups.listOn('nas', 'pve2').map((backup) => backups.getVolid(backup));
  }

  get warnings(): readonly string[] {
    return this.harness.listEvents('warned').map(({ headline, advice }) => `${headline} | ${advice}`);
  }

  /** Returns the volume. Without `run`, the user has made the backup. */
  addBackup(ageMs: number, run?: string, fields: Partial<SimBackup> = {}): string {
    const { world, clock } = this.harness;
    const backup: SimBackup = {
      content: captureBackupContent(world.guest(120)),
      ...{ vmid: 120, kind: 'lxc', storage: 'nas', node: 'pve2', atMs: clock.now() - ageMs, bytes: 1024, compression: 'zst' },
      ...{ notes: run && `before the updates of proxroll run ${run}`, isProtected: false, owner: 'user', ...fields },
    };
    world.backups.add(backup);
    return world.backups.getVolid(backup);
  }

  async addRun(run: string, events: readonly RunEvent[] | 'damaged'): Promise<void> {
    const { store, clock } = this.harness.runtime.ports;
    // The counter puts the run before the current one, although it is journaled later.
    const began = {
      type: 'run.began',
      counter: Number(run.slice(0, 8)),
      run,
      node: 'pve1',
      bootId: 'b1',
      version: 'test',
      cluster: 'prod',
      only: [],
    } as const;
    const journal = await this.harness.drive(Journal.begin(store, clock, began));
    if (events === 'damaged') return this.harness.drive(store.append(getJournalPath(run), 'garbage\ngarbage\n'));
    for (const event of events) await this.harness.drive(journal.record(event));
    if (journal.state.phase === 'running') await this.harness.drive(journal.record({ type: 'run.finished', patched: [], left: [] }));
  }

  /** Returns a context whose cached cluster state differs. */
  withCluster(change: (cluster: ClusterState) => Partial<ClusterState>): RunContext {
    const { context } = this.harness;
    return { ...context, getClusterState: () => ({ ...context.getClusterState(), ...change(context.getClusterState()) }) };
  }

  /** Journals the start of the backup step. */
  async begin(): Promise<void> {
    const { harness, step } = this;
    this.memo = await harness.drive(backUpGuestHandler.remember?.(step, harness.context) ?? assert.fail('it remembers nothing'));
    await harness.startStep(step, this.memo);
  }

  async run(): Promise<void> {
    const { harness, step } = this;
    if (!harness.context.state().steps.has(step.id)) await this.begin();
    await harness.drive(backUpGuestHandler.run(step, this.memo, harness.context));
  }

  async probe(afterMs = 0): Promise<StepProbeResult> {
    await this.harness.advance(afterMs);
    return this.harness.drive(backUpGuestHandler.probe(this.step, this.memo, this.harness.context));
  }
}
