/**
 * Builds the report of a run as plain data, from which the text, JSON and HTML versions are rendered. It depends only on the journals of
 * this run and earlier ones, so it can be rebuilt at any time.
 */
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { JournalEntry } from '../../model/run/event.ts';
import type { Finding } from '../../model/run/finding.ts';
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import { isSecurityUpdate, type PackageChange, type PackageSet } from '../../model/packages/package-set.ts';
import { listSkippedUpdatesOfPlannedMachines, type SkippedMachine, type NodePlan } from '../../model/plan/plan.ts';
import { getDurationExcludingPausesMs } from '../../model/time/active-duration.ts';
import { getFastRebootMethod, type FastRebootMethod } from '../../model/plan/step.ts';
import { evacuationNeedsTargetNode } from '../../model/guest-policies/evacuation-method.ts';
import type { RecordedPause, RunState } from '../../engine/journal/run-state.ts';
import { replayJournalEntries } from '../../engine/journal/run-state-reducer.ts';
import { estimateNodeUpdateDurationMs } from '../estimates/estimates.ts';
import { getRunAudit, type RunAudit } from './audit-lines.ts';
import { buildGuestHistories, computeMigrationTotals, wasGuestInterrupted, type GuestHistory } from './guest-history.ts';
import { listTemporaryChangeRecords, type TemporaryChangeRecord } from '../status/temporary-changes.ts';
import { buildMachineStatusRows, listMachineOutcomes, type MachineStatusRow } from '../status/machine-rows.ts';
import {
  countInstalledPackagesAndReboots,
  listGuestsStoppedByRun,
  formatRunHeadline,
  formatRunOutcome,
  getMachineResult,
  isRepairedGuest,
  type MachineResult,
} from '../status/results.ts';
import { buildRunTimeSpans, type InterruptionTimeSpan, type PauseTimeSpan, type StepTimeSpan } from './time-spans.ts';
import { computeRunTimeBreakdown, findRunDelays, type RunDelay, type RunActivityDuration } from './time-breakdown.ts';
import type { MachineCveResult } from '../../model/cves/run-results.ts';
import type { HookExecution } from '../../model/hooks/hook.ts';
import { getDrainStatus, type DrainStatus } from '../status/drain-status.ts';
import { listSkippedMachines } from '../../engine/outcome/skipped-machines.ts';
import { getRunOutcome, hasRunFailures, markIfInterrupted } from '../../engine/outcome/outcome.ts';
import type { NamedMachineOutcome, RunOutcome } from '../../model/run/outcome.ts';
import type { RunTargets } from '../../model/plan/targets.ts';
import { getInstalledPackages, hasRunChangedAnything } from '../../engine/turns/machine-changes.ts';
import { readTurn } from '../../engine/turns/turn-state.ts';
import type { RichText } from '../../model/text/rich-text.ts';
import type { GuestIdentities } from '../../model/guests/guest-identities.ts';

export interface RunReport extends RunAudit, GuestIdentities {
  /** The format version is incremented when the meaning of a field changes. */
  readonly format: 1;
  readonly run: string;
  readonly cluster: string;
  /** The node that last executed the run. */
  readonly node: string;
  readonly version: string;
  readonly phase: RunState['phase'];
  readonly outcome: RunOutcome;
  readonly cancelledBy?: string;
  readonly changed: boolean;
  readonly machines: readonly NamedMachineOutcome[];
  /** A one-line summary of the outcome. */
  readonly headline: string;
  readonly only: readonly string[];
  readonly targets?: RunTargets;
  readonly scheduleName?: string;
  /** The settings that differed from their defaults. It is missing if the journal does not have them. */
  readonly settings?: readonly string[];
  readonly beganAtMs: number;
  /** The time of the last journal entry. */
  readonly lastAtMs: number;
  /** The time from `beganAtMs` to `lastAtMs`, excluding pauses. */
  readonly workedMs: number;
  readonly paused?: RecordedPause;
  /** The node that the run drains for manual maintenance. It is missing for all other runs. */
  readonly manualNode?: string;
  /** This is set while the run is waiting for `proxroll undrain`. */
  readonly drained?: DrainStatus;
  /** The guests that were down because of the run when its last journal entry was written. */
  readonly down: readonly string[];
  readonly totals: RunTotals;
  readonly nodes: readonly NodeReport[];
  /** The machines that the plan skipped, with the reasons. */
  readonly skippedMachines: readonly SkippedMachine[];
  /** The updates that `upgrade: security` left out on machines that were patched. */
  readonly skippedUpdates?: readonly SkippedMachine[];
  /** The CVEs that the changelogs of the installed updates mention. The field is missing if no CVE is known. */
  readonly cves?: readonly MachineCveResult[];
  /** The cluster-wide steps, which do not belong to the update of a single node. */
  readonly shared: readonly StepTimeSpan[];
  readonly pauses: readonly PauseTimeSpan[];
  readonly orphaned: readonly InterruptionTimeSpan[];
  readonly guests: readonly GuestHistory[];
  /** The guests that were not on their planned node, or still ran an old QEMU version, when the run finished. */
  readonly after?: PostRunGuestCheck;
  /** This is set if a machine failed or the final health check found a problem. */
  readonly incomplete?: true;
  readonly findings: readonly Finding[];
  readonly warnings: RunState['warnings'];
  /** The findings that were accepted with `--accept`. The field is missing if there are none. */
  readonly accepted?: NonNullable<RunState['accepted']>;
  readonly temporaryChanges: readonly TemporaryChangeRecord[];
  /** The hook commands that were run, with their output. The list is missing if there were none. */
  readonly hooks?: readonly HookExecution[];
  readonly shares: readonly RunActivityDuration[];
  readonly lost: readonly RunDelay[];
  /** The number of earlier runs that the estimates are based on. */
  readonly learnedFrom: number;
}

export interface RunTotals {
  readonly nodesDone: number;
  readonly packages: number;
  readonly security: number;
  /** The number of reboots, counting both nodes and other machines. */
  readonly reboots: number;
  /** The number of guests that were migrated at least once, including those moved by the HA manager. */
  readonly guestsMoved: number;
  readonly guestsInterrupted: number;
  /** A lower bound for the memory that live migrations transferred in both directions. */
  readonly movedBytes: number;
  readonly unrevertedChanges: number;
}

export interface PackageReport extends PackageChange {
  readonly security: boolean;
  /** True if a failed upgrade has only unpacked it. It does not count as installed. */
  readonly isUnconfigured?: true;
}

export interface NodeReport extends Pick<
  MachineStatusRow,
  'machine' | 'stage' | 'plannedWork' | 'outcome' | 'status' | 'beganAtMs' | 'tookMs'
> {
  /** This is set if the machine's update failed and the run continued without it. */
  readonly failed?: true;
  /** True for a guest that was rolled back and works again. */
  readonly isRepaired?: true;
  readonly result: MachineResult;
  readonly endedAtMs?: number;
  readonly spans: readonly StepTimeSpan[];
  /** Says whether `packages` lists what was `installed`, which is only a part of the plan after a failed upgrade, or what is only `planned`. */
  readonly packagesAre: 'installed' | 'planned';
  readonly packages: readonly PackageReport[];
  readonly removed: readonly string[];
  readonly keptBack: readonly string[];
  readonly kernelBefore?: string;
  readonly kernelAfter?: string;
  /** The reason for the reboot and its timing. This field is missing if no reboot was requested. */
  readonly reboot?: { readonly why: string; readonly atMs: number; readonly awayMs?: number };
  /** The work that remains on this machine, with the reasons. */
  readonly left: readonly RichText[];
  readonly planned?: PlannedNodeUpdate;
}

export interface PlannedNodeUpdate {
  /** This is set if the node is only drained, for manual maintenance. */
  readonly isManual?: true;
  readonly packages: number;
  readonly rebootReasons: readonly string[];
  /** The planned reboot method. It is missing for a normal reboot. */
  readonly rebootBy?: FastRebootMethod;
  /** The number of guests that had to be migrated or stopped to update this node. */
  readonly guests: number;
  readonly guestsGoingDown: number;
  /** The duration that was estimated when the run began. It is missing if there was no earlier run. */
  readonly expectedMs?: number;
  readonly note?: RichText;
}

/**
 * Builds the report from a run's journal.
 *
 * @param earlierRuns - The estimates and typical step times come from these runs.
 * @param isExecuting - False if no process is executing the run, which makes an unfinished run an interrupted one.
 * @throws If the entries contradict each other, which means that proxroll did not write them.
 */
export function buildRunReport(entries: readonly JournalEntry[], earlierRuns: readonly RunState[] = [], isExecuting = true): RunReport {
  const replayed = replayJournalEntries(entries);
  if (replayed === undefined) throw new Error('cannot build a report, because no events were recorded for this run');
  const state = markIfInterrupted(replayed, isExecuting);
  const spans = buildRunTimeSpans(entries);
  const guests = buildGuestHistories(state, entries);
  const nodes = buildMachineStatusRows(state).map((row) => buildNodeReport(state, row, spans.steps, earlierRuns));
  const turns = new Set(nodes.flatMap((node) => node.spans));
  const changes = listTemporaryChangeRecords(entries, state);
  const installed = nodes.filter((node) => node.packagesAre === 'installed').flatMap((node) => node.packages);
  const skippedUpdates = listSkippedUpdatesOfPlannedMachines(state.plan);
  return {
    format: 1,
    run: state.run,
    cluster: state.cluster,
    node: state.node,
    ...omitUndefined({ identities: state.identities }),
    version: state.version,
    phase: state.phase,
    outcome: getRunOutcome(state),
    changed: hasRunChangedAnything(state),
    machines: listMachineOutcomes(state),
    headline: state.phase === 'paused' ? formatRunOutcome(state) : formatRunHeadline(state),
    only: state.only,
    ...getRunAudit(state),
    ...omitUndefined({ settings: state.settings, cancelledBy: findWhoCancelled(state, entries) }),
    beganAtMs: state.beganAtMs,
    lastAtMs: state.lastAtMs,
    workedMs: getDurationExcludingPausesMs(state.beganAtMs, state.lastAtMs, state.pauses),
    ...omitUndefined({ paused: state.phase === 'paused' ? state.paused : undefined }),
    ...omitUndefined({
      scheduleName: state.schedule?.name,
      targets: state.targets,
      manualNode: state.manualNode,
      drained: getDrainStatus(state),
    }),
    down: listGuestsStoppedByRun(state),
    totals: {
      nodesDone: nodes.filter((node) => node.status === 'done').length,
      ...countInstalledPackagesAndReboots(state),
      security: installed.filter((change) => change.security && change.isUnconfigured !== true).length,
      guestsMoved: guests.filter((guest) => guest.operations.some(isMove)).length,
      guestsInterrupted: guests.filter(wasGuestInterrupted).length,
      movedBytes: computeMigrationTotals(state).bytes,
      unrevertedChanges: changes.filter((change) => change.returnedAtMs === undefined).length,
    },
    nodes,
    skippedMachines: listSkippedMachines(state),
    ...(skippedUpdates.length === 0 ? {} : { skippedUpdates }),
    ...omitUndefined({ cves: state.cves }),
    shared: spans.steps.filter((span) => !turns.has(span)),
    pauses: spans.pauses,
    orphaned: spans.orphaned,
    guests,
    ...omitUndefined({ after: state.after }),
    ...(hasRunFailures(state) ? { incomplete: true as const } : {}),
    findings: state.findings,
    warnings: state.warnings,
    ...omitUndefined({ accepted: state.accepted }),
    temporaryChanges: changes,
    ...(state.hooks.length === 0 ? {} : { hooks: state.hooks }),
    shares: computeRunTimeBreakdown(state, spans),
    lost: findRunDelays(state, spans, guests, earlierRuns),
    learnedFrom: earlierRuns.filter(({ manualNode }) => manualNode === undefined).length,
  };
}

function findWhoCancelled(state: RunState, entries: readonly JournalEntry[]): string | undefined {
  const last = entries.at(-1)?.event;
  return last?.type === 'run.abandoned' && getRunOutcome(state) === 'cancelled' ? last.by : undefined;
}

function isMove(entry: GuestHistory['operations'][number]): boolean {
  return (
    ((entry.how === 'ha-manager' && entry.to !== entry.from) || entry.how.endsWith('-migration')) &&
    (entry.end === 'arrived' || entry.end === 'left-to-ha')
  );
}

/** These steps apply to all nodes, and run before the first node is updated or after the last one. */
const sharedKinds = new Set(['refresh', 'fetch', 'balancer-off', 'balancer-on']);

function buildNodeReport(
  state: RunState,
  row: MachineStatusRow,
  all: readonly StepTimeSpan[],
  earlierRuns: readonly RunState[],
): NodeReport {
  const { machine: title } = row;
  const spans = all.filter((span) => span.machine === title && !sharedKinds.has(span.kind));
  const nodePlan = state.plan?.nodePlans.find((other) => other.node === title);
  const upgrade = state.steps.get(`pve/${title}/upgrade`);
  const machine = state.plan?.machines?.find((other) => other.machine === title);
  const installed = getInstalledPackages(title, state);
  const isInstalled = installed.extent === 'all' || installed.extent === 'part';
  const planned: PackageSet | undefined = upgrade?.step.kind === 'upgrade' ? upgrade.step.set : (nodePlan ?? machine)?.set;
  const set = isInstalled ? installed.set : planned;
  const restart = spans.filter((span) => span.kind === 'reboot' && span.untouched !== true).at(-1);
  const before = readTurn(state, title).baseline;
  return {
    machine: title,
    ...omitUndefined({ stage: row.stage, plannedWork: row.plannedWork, failed: row.done?.failed }),
    ...(isRepairedGuest(row, state) && { isRepaired: true }),
    outcome: row.outcome,
    status: row.status,
    result: getMachineResult(row, state),
    ...omitUndefined({ beganAtMs: row.beganAtMs, endedAtMs: row.done?.atMs, tookMs: row.tookMs }),
    spans,
    packagesAre: isInstalled ? 'installed' : 'planned',
    packages: (set?.changes ?? []).map((change) => ({
      ...change,
      security: isSecurityUpdate(change),
      ...(installed.unconfigured?.includes(change.name) === true && { isUnconfigured: true }),
    })),
    removed: set?.removals ?? [],
    keptBack: set?.keptBack ?? [],
    ...omitUndefined({ kernelBefore: before?.kernel, kernelAfter: restart?.kernel, reboot: restart && toRebootReport(restart) }),
    left: row.done?.left ?? getMachineResult(row, state).remaining,
    ...omitUndefined({ planned: nodePlan && buildPlannedTurn(state, nodePlan, earlierRuns) }),
  };
}

function toRebootReport({ why, startedAtMs, endedAtMs, tookMs }: StepTimeSpan): NonNullable<NodeReport['reboot']> {
  return { why, atMs: startedAtMs, ...(endedAtMs === undefined ? {} : { awayMs: tookMs }) };
}

function buildPlannedTurn(state: RunState, nodePlan: NodePlan, earlierRuns: readonly RunState[]): PlannedNodeUpdate {
  // Without earlier runs the estimate would be a guess, which would be misleading next to the measured time.
  const expectedMs = earlierRuns.length === 0 ? undefined : estimateNodeUpdateDurationMs(state, nodePlan.node, earlierRuns);
  return {
    ...(state.manualNode === undefined ? {} : { isManual: true as const }),
    packages: nodePlan.set.changes.length,
    rebootReasons: nodePlan.rebootReasons,
    ...omitUndefined({ rebootBy: nodePlan.steps.map(getFastRebootMethod).find((by) => by !== undefined) }),
    guests: nodePlan.guests.length,
    guestsGoingDown: nodePlan.guests.filter(({ method }) => !evacuationNeedsTargetNode(method)).length,
    ...omitUndefined({ expectedMs, note: nodePlan.note }),
  };
}
