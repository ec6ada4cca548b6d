/** The input of every invariant: the world's event log, the run's journal and the final state of the world. */
import { configSchema, type Config } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import type { SimPendingPackage } from '../packages/apt-state.ts';
import { getFaultEffect, type TimedWorldCommand, type WorldEvent, type WorldLogEntry } from '../world/events.ts';
import type { World } from '../world/world.ts';
import type { SimPackageLists, SimPin } from '../packages/resolver.ts';

export interface RunHistory {
  readonly facts: readonly WorldLogEntry[];
  readonly journal: readonly TimedJournalEvent[];
  /** The holder of the cluster lock at each event that a run causes, by event index. */
  readonly holders: ReadonlyMap<number, string | undefined>;
  readonly world: World;
  readonly atStart: { readonly maintenance: readonly string[]; readonly noout: readonly string[] };
  readonly finished: boolean;
  /** The simulated time at which the run ended. `stuck` is true if it ended by hitting the time limit. */
  readonly endMs: number;
  readonly stuck: boolean;
  /** Each start of the agent. */
  readonly processes: readonly AgentProcessStart[];
  /** The times at which a schedule was due, in a scenario with `days`. */
  readonly timerStarts?: readonly ScheduledTimerStart[];
  /** What an operator asked of the run, from the moment when the request was on disk. */
  readonly requests: readonly OperatorRequest[];
  /**
   * Whether the timer starts the runs, and which plans an operator has approved. `isConfirmed` means that the operator started the run with
   * the plan that was shown.
   */
  readonly admission: { readonly isTimer: boolean; readonly isConfirmed: boolean; readonly approvals: readonly StoredApprovalRecord[] };
  /** The state of the world each time the run reported a node as drained. */
  readonly handovers: readonly NodeHandover[];
  /** The configuration at the start. */
  readonly config: Config;
  /** Everything that was printed or written to the state folder. */
  readonly printed: string;
  /** The journals on the disk of the agent's node, together with that node's name. */
  readonly onDisk: { readonly by: string; readonly text: string };
}

export interface AgentProcessStart {
  readonly atMs: number;
  /** When the process exited or was killed. */
  endedAtMs?: number;
  /** True if the timer started the process although a run may have been unfinished. */
  readonly isStartedByTimer: boolean;
  /** True if the operator typed `proxroll run` in a scenario whose runs the timer starts otherwise. */
  readonly replacesTimer?: boolean;
  /** The ids that the operator passed with `--accept`. */
  readonly accept?: readonly string[] | undefined;
  /** The schedule whose start the process has refused. */
  refusedSchedule?: string;
  /** True if the process ended with an error, which the service reports. */
  hasFailed?: boolean;
  /** The schedules whose starts it has reported as missed or held up. */
  missedSchedules?: readonly string[];
  /** The configuration file as the process read it, with the settings of its run's schedule as top-level keys. */
  readonly config: Readonly<Record<string, unknown>>;
}

export interface ScheduledTimerStart {
  readonly schedule: string;
  readonly atMs: number;
  /** False if the node that runs proxroll was off. */
  readonly hasFired: boolean;
}

export interface OperatorRequest {
  readonly atMs: number;
  /** `resume` withdraws the request before it. */
  readonly kind: 'pause' | 'pause-between' | 'cancel' | 'resume';
}

export interface NodeHandover {
  readonly node: string;
  /** The number of journal entries before the report. */
  readonly journalLength: number;
  /** The guests that were running on the node. */
  readonly vmids: readonly number[];
  readonly keepsQuorumWithoutNode: boolean;
  /** True if the node has OSDs and `noout` was not set for them. */
  readonly lacksNoout: boolean;
  /** The number of journal entries when an operator first asked to undrain the node or to cancel the run. */
  endRequestedAt?: number;
}

export interface StoredApprovalRecord {
  /** The number of journal entries at the time of the approval. */
  readonly journalLength: number;
  readonly plan: Plan;
}

export interface MachinePatchState {
  readonly name: string;
  readonly pending: readonly SimPendingPackage[];
  /** The pending updates that no hold or rejection keeps back. */
  readonly due: readonly SimPendingPackage[];
  readonly apt: SimPackageLists;
  /** The rejections that have applied to the machine at any time. */
  readonly rejectionPins: readonly SimPin[];
  readonly runningKernel: string;
  readonly nextKernel: string;
  readonly newestKernel: string;
}

export interface TimedJournalEvent {
  /** The position in `facts` at which the entry became durable. */
  readonly at: number;
  /** The simulated time, which never jumps. */
  readonly atMs: number;
  /** The time by the agent's own wall clock. */
  readonly wallMs: number;
  /** The node whose agent wrote the entry. */
  readonly by: string;
  /** The id of the run, if the agent has named it. */
  readonly run?: string | undefined;
  readonly event: RunEvent;
  /** For `run.finished`, the state of every node and machine at that moment. */
  readonly patchStates?: readonly MachinePatchState[];
}

/** The invariants ask for the configuration at every command. */
let lastParsed: { readonly text: string; readonly config: Config } | undefined;

/** Returns the configuration that was in effect at a time. An edit takes effect with the next process. */
export function getConfigAt({ processes, config }: Pick<RunHistory, 'processes' | 'config'>, atMs: number): Config {
  const raw = processes.filter((process) => process.atMs <= atMs).at(-1)?.config;
  if (raw === undefined) return config;
  const text = JSON.stringify(raw);
  if (lastParsed?.text !== text) lastParsed = { text, config: configSchema.parse(raw) };
  return lastParsed.config;
}

/** Returns the approvals that were given for the schedule of the run to which this journal entry belongs. */
export function listApprovalsOfRun(
  { journal, admission }: Pick<RunHistory, 'journal' | 'admission'>,
  index: number,
): readonly StoredApprovalRecord[] {
  const schedules = journal.slice(0, index + 1).flatMap(({ event }) => (event.type === 'run.began' ? [event.schedule?.name] : []));
  return admission.approvals.filter(({ plan }) => plan.schedule?.name === schedules.at(-1));
}

/** Splits the journal into its runs. An operator may cancel a run and start another one. */
export function splitIntoRuns(journal: RunHistory['journal']): readonly RunHistory['journal'][] {
  const starts = journal.flatMap(({ event }, index) => (event.type === 'run.began' ? [index] : []));
  return starts.map((start, position) => journal.slice(start, starts[position + 1]));
}

/** Calls `check` for each event of one type and returns the first violation that it reports. */
export function findFirstViolation<Type extends WorldEvent['type']>(
  facts: readonly WorldLogEntry[],
  type: Type,
  check: (event: Extract<WorldEvent, { type: Type }>, index: number) => string | undefined,
): string | undefined {
  for (const { event, index } of facts) {
    if (event.type !== type) continue;
    const what = check(event as Extract<WorldEvent, { type: Type }>, index);
    if (what !== undefined) return what;
  }
  return undefined;
}

/** Returns whether a matching event happened within `ms` before the event at `index`. */
export function happenedJustBefore(
  facts: readonly WorldLogEntry[],
  index: number,
  ms: number,
  what: (event: WorldEvent) => boolean,
): boolean {
  const atMs = facts[index]?.atMs ?? 0;
  return facts.slice(0, index).some((fact) => atMs - fact.atMs <= ms && what(fact.event));
}

/**
 * Returns whether an operator's shutdown or reboot of the node explains the event at `index`. That is the case from the operator's command
 * until the node is down.
 */
export function wasShutDownByOperator(facts: readonly WorldLogEntry[], node: string, index: number): boolean {
  for (let position = index - 1; position >= 0; position--) {
    const { event, atMs } = facts[position] ?? {};
    if (event === undefined || (event.type === 'node.up' && event.node === node)) return false;
    // The guests of a node that goes down stop at the same instant.
    if (event.type === 'node.down' && event.node === node && atMs !== facts[index]?.atMs) return false;
    const upgrade = getFaultEffect(event, 'upgrades-release');
    if (getFaultEffect(event, 'shuts-down')?.node === node || (upgrade?.node === node && upgrade.reboots)) return true;
  }
  return false;
}

/** Returns whether the run has the node in HA maintenance at the event with this index. */
export function isInMaintenance(journal: RunHistory['journal'], factIndex: number, node: string): boolean {
  const changes = journal.filter(
    ({ at, event }) => at <= factIndex && 'change' in event && event.change.kind === 'ha-maintenance' && event.change.node === node,
  );
  return changes.at(-1)?.event.type === 'change.made';
}

/** Returns a guest's tags, even if the guest has been deleted. */
export function getSimGuestTags(vmid: number, world: World): readonly string[] {
  return world.spec.guests?.[vmid]?.tags ?? world.guests.find(vmid)?.tags ?? [];
}

export type PackageChangedEvent = Extract<WorldEvent, { type: 'package.changed' }>;

/** Lists the packages that an upgrade command installed or removed. */
export function listPackagesChangedBy({ at, machine }: TimedWorldCommand, facts: readonly WorldLogEntry[]): readonly PackageChangedEvent[] {
  const changed: PackageChangedEvent[] = [];
  let faultAtMs: number | undefined;
  for (const { event, atMs } of facts.slice(at)) {
    if ((event.type === 'apt.ended' || event.type === 'node.down') && event.node === machine) break;
    if (event.type === 'update-command' && event.machine === machine) break;
    // An operator's own upgrade installs its packages at the moment when it is injected.
    if (event.type === 'fault') faultAtMs = atMs;
    if (event.type === 'package.changed' && event.node === machine && atMs !== faultAtMs) changed.push(event);
  }
  return changed;
}

/** Lists what operators have accepted up to `untilMs` for the run that was under way then. */
export function listAcceptedInRun({ journal, processes }: RunHistory, untilMs: number): readonly string[] {
  const beganMs = journal.filter(({ event, atMs }) => event.type === 'run.began' && atMs <= untilMs).at(-1)?.atMs ?? 0;
  return processes.flatMap(({ atMs, endedAtMs = Infinity, accept = [] }) => (atMs <= untilMs && endedAtMs >= beganMs ? accept : []));
}

/** Returns true if the rules of the timer apply to a run that began at this time. */
export function isAdmittedAsTimerRun({ admission, processes }: Pick<RunHistory, 'admission' | 'processes'>, atMs: number): boolean {
  return admission.isTimer && processes.filter((process) => process.atMs <= atMs).at(-1)?.replacesTimer !== true;
}
