/**
 * Builds the metrics from the latest cluster state and the run journals.
 *
 * Neither source says how long a condition has lasted, so those start times are stored in `metrics.json` in the state directory.
 * Deleting that file loses only the start times.
 */
import { aptProgressActions } from '../model/run/progress.ts';
import { listDisruptedGuests } from '../model/plan/disrupted-guests.ts';
import type { NodePlan } from '../model/plan/plan.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type {
  AptProgressMetrics,
  ClusterMetrics,
  MachinePatchStatus,
  NodeMetrics,
  RebootReason,
  RunMetrics,
  RunResult,
} from '../model/metrics.ts';
import { getTemporaryChangeId } from '../model/run/temporary-change.ts';
import type { HostFacts, NodeFacts } from '../model/cluster/node.ts';
import { countSecurityUpdates } from '../model/packages/package-set.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { isMachineStep, getStepStageName, getStepKindWithoutStage } from '../model/plan/step.ts';
import { resolveProxmoxWebUrl } from '../model/network/address.ts';
import type { Runtime } from '../engine/context/runtime.ts';
import { findUnverifiedDrainedNode } from '../engine/journal/drained-node.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import type { MetricsHistory } from '../engine/stored-runs/metrics-history.ts';
import { hasSchedule, listSchedules } from '../config/schedules.ts';
import type { Config } from '../config/schema.ts';
import { listUpgradingSchedules, resolveScheduleScope } from '../engine/schedules/schedule-scope.ts';
import { rebootsNodeForFixes } from '../config/fix-restarts.ts';
import { isRestartOnlyForFixes } from '../model/restart-facts/restart-need.ts';
import { listAllRebootReasons, listCurrentRebootReasons, listNonKernelRebootReasons } from '../stages/pve/plan/reboot/reboot-reasons.ts';
import { findForeignDrainLock } from '../model/run/orphaned-drain.ts';
import { getRunOutcome, markIfInterrupted } from '../engine/outcome/outcome.ts';
import type { RunOutcome } from '../model/run/outcome.ts';
import { listMachineOutcomes } from '../report/status/machine-rows.ts';
import { isChangeInPlace } from '../model/run/temporary-change.ts';
import type { MachineRecord } from '../model/records/machine-record.ts';
import { listOpenProblems, type MachineProblem } from '../model/records/open-problems.ts';
import { applyDismissals, listShownProblems } from '../model/inventory/dismissals.ts';
import type { ExposureVerdict } from '../model/inventory/exposure-verdict.ts';
import type { Dismissal } from '../model/records/dismissal.ts';
import { findGuestIdentity } from '../model/guests/guest-identities.ts';
import type { GuestIdentity } from '../model/guests/guest.ts';

/** Records the time at which each node first needed a reboot or security updates. An unreachable node keeps its previous values. */
export function addClusterStateToMetricsHistory(
  before: MetricsHistory,
  { nodes, takenAtMs }: Pick<ClusterState, 'nodes' | 'takenAtMs'>,
): MetricsHistory {
  /**
   * Returns the time since which a condition has been true, or `undefined` if it is false. If its state is unknown, the stored time is
   * kept.
   */
  const getStartTime = (holds: boolean | undefined, beganMs: number | undefined) =>
    holds === undefined ? beganMs : holds ? (beganMs ?? takenAtMs) : undefined;
  const known = nodes.map((node): readonly [string, MetricsHistory['nodes'][string]] => {
    const { rebootDueSinceMs, securitySinceMs, ...rest } = before.nodes[node.name] ?? {};
    const { rebootDue, security } = buildNodeMetrics(node);
    const startTimes = {
      rebootDueSinceMs: getStartTime(
        rebootDue && isRebootPending({ node: node.name, rebootDue }) && !needsRebootOnlyForFixes(node),
        rebootDueSinceMs,
      ),
      securitySinceMs: getStartTime(security === undefined ? undefined : security > 0, securitySinceMs),
    };
    return [node.name, { ...rest, ...omitUndefined(startTimes) }];
  });
  return { ...before, nodes: Object.fromEntries(known) };
}

/** Machines that were removed from the configuration or the cluster lose their series, or alerts about them could never resolve. */
export function listRemovedMachines(
  records: readonly MachineRecord[],
  { stages, config }: Pick<Runtime, 'stages' | 'config'>,
  cluster?: ClusterState,
): readonly string[] {
  const named = new Map<string | undefined, readonly string[] | undefined>(
    stages.later.map((stage) => [stage.name, cluster && stage.listConfiguredMachines?.(config, cluster)]),
  );
  return records.flatMap(({ title, patchDates }) => (named.get(patchDates?.stage)?.includes(title) === false ? title : []));
}

/** Records when each schedule was first seen, and forgets those that were removed. */
export function addSchedulesToMetricsHistory(
  { schedulesSinceMs, ...before }: MetricsHistory,
  config: Config,
  nowMs: number,
): MetricsHistory {
  if (!hasSchedule(config)) return before;
  const known = new Map(Object.entries(schedulesSinceMs ?? {}));
  return { ...before, schedulesSinceMs: Object.fromEntries(listSchedules(config).map(({ name }) => [name, known.get(name) ?? nowMs])) };
}

/** Returns `undefined` without named schedules. */
export function areAllNodesScheduled(config: Config, cluster: ClusterState): boolean | undefined {
  const scheduled = listUpgradingSchedules(config, cluster)?.flatMap(({ nodes }) => nodes);
  return scheduled && cluster.nodes.every(({ name }) => scheduled.includes(name));
}

/** Records when the node's oldest pending security fix was published. */
export function recordSecurityFixPublicationTime(before: MetricsHistory, node: string, publishedAtMs: number): MetricsHistory {
  return { ...before, nodes: { ...before.nodes, [node]: { ...before.nodes[node], publishedAtMs } } };
}

export function buildMetrics(
  history: MetricsHistory,
  {
    version,
    web = 'auto',
    cluster,
    machines = [],
    records,
    verdicts = [],
    receiverProblems = [],
    dismissals = [],
    removed = [],
    lastRun,
    isExecuting: isRunActive,
    nextRun: forecast,
  }: {
    readonly version: string;
    /** The `web_address` setting of the configuration. */
    readonly web?: string;
    readonly cluster?: ClusterState;
    readonly machines?: readonly MachinePatchStatus[];
    readonly records?: readonly MachineRecord[];
    readonly verdicts?: readonly ExposureVerdict[];
    readonly dismissals?: readonly Dismissal[];
    readonly receiverProblems?: readonly MachineProblem[];
    readonly removed?: readonly string[];
    readonly lastRun?: RunState;
    /** True if the most recent run is currently being executed by a proxroll process. */
    readonly isExecuting: boolean;
    readonly nextRun?: NextRunForecast;
  },
): ClusterMetrics {
  const { lastSuccessMs, refusedAtMs } = history;
  const conditions = machines.map((item) =>
    item.restartDue === undefined ? item : { ...item, restartLeft: item.restartDue && isRestartLeft(item, forecast) },
  );
  const names = cluster === undefined ? Object.keys(history.nodes) : cluster.nodes.map(({ name }) => name);
  const run = lastRun && buildRunMetrics(lastRun, isRunActive);
  const current = records?.filter(({ title, isGone }) => isGone !== true && !removed.includes(title));
  const dated = (current ?? []).flatMap(({ title: machine, patchDates }) => {
    if (patchDates === undefined) return [];
    const { stage, failed, patchedAtMs, updatePendingSinceMs } = patchDates;
    return { machine, stage, failed, ...omitUndefined({ patchedAtMs, updatePendingSinceMs }) };
  });
  // A removed machine loses all its series at once, although only the daily refresh ends its problems. Damage is reviewed every time.
  const problems =
    records &&
    listShownProblems(applyDismissals({ problems: [...listOpenProblems(records), ...receiverProblems], verdicts }, dismissals)).filter(
      ({ machine, kind, isUnwatched }) => isUnwatched !== true && (kind === 'damage' || kind === 'copy' || !removed.includes(machine)),
    );
  return {
    version,
    cluster: getClusterLabel(cluster, lastRun),
    ...(cluster === undefined ? {} : { web: resolveProxmoxWebUrl(web, cluster) }),
    ...omitUndefined({
      lookedAtMs: cluster?.takenAtMs,
      problems,
      lastSuccessMs,
      refusedAtMs,
      lostDrain: cluster && findOrphanedDrain(cluster, lastRun),
    }),
    ...(run && {
      lastRun: {
        ...run,
        machines: run.machines.filter(({ name }) => !removed.includes(name) && !isDestroyed(findGuestIdentity(name, lastRun), cluster)),
      },
    }),
    machines: [
      ...dated.map((item) => ({ ...item, ...conditions.find(({ machine }) => machine === item.machine) })),
      ...conditions.filter(({ machine }) => !removed.includes(machine) && dated.every((item) => item.machine !== machine)),
    ],
    nodes: names.map((name) => {
      const node = cluster?.nodes.find((candidate) => candidate.name === name);
      const { publishedAtMs, ...stored } = history.nodes[name] ?? {};
      const metrics = node === undefined ? { node: name } : buildNodeMetrics(node);
      const rebootLeft =
        forecast && metrics.rebootDue && isRebootPending(metrics) && ![...forecast.reboots, ...forecast.awaitNextReboot].includes(name);
      return { ...metrics, ...omitUndefined({ ...stored, rebootLeft }) };
    }),
  };
}

function isDestroyed(guest: GuestIdentity | undefined, cluster: ClusterState | undefined): boolean {
  return guest !== undefined && cluster?.guests.known === true && cluster.guests.value.every(({ vmid }) => vmid !== guest.vmid);
}

function findOrphanedDrain({ lock, ownNode }: ClusterState, lastRun: RunState | undefined): ClusterMetrics['lostDrain'] {
  const holder = lock.known ? findForeignDrainLock(lock.value, lastRun?.run) : undefined;
  return holder?.node === ownNode ? { node: holder.manualNode, sinceMs: holder.sinceMs } : undefined;
}

/** Describes what the next run of each schedule is expected to do. */
export interface NextRunForecast {
  /** Returns whether the timer will start a run that may restart this guest or other machine. */
  readonly mayRestart: (stage: string, machine: string) => boolean;
  /** The nodes that the next run will reboot. */
  readonly reboots: readonly string[];
  /** The nodes whose unused security fixes are meant to wait for their next reboot. */
  readonly awaitNextReboot: readonly string[];
  /** Returns whether patching the nodes restarts this guest. */
  readonly restartsWithNodes: (guest: string) => boolean;
}

function isRestartLeft(
  { stage, machine, restartLeft, awaitsNextRestart }: MachinePatchStatus,
  forecast: NextRunForecast | undefined,
): boolean {
  if (awaitsNextRestart === true) return false;
  return (restartLeft === true || forecast?.mayRestart(stage, machine) === false) && forecast?.restartsWithNodes(machine) !== true;
}

export function forecastNextRun(
  { stages, config }: Pick<Runtime, 'stages' | 'config'>,
  clusterState: ClusterState,
  isScheduled: boolean,
): NextRunForecast {
  const schedules = (isScheduled ? listSchedules(config) : []).map((schedule) => ({
    ...schedule,
    ...resolveScheduleScope(schedule, clusterState),
  }));
  // Planning the migrations of a large cluster takes seconds, so it is done only if a reboot or a restart depends on it.
  let nodePlans: readonly NodePlan[] | undefined;
  const getNodePlans = () =>
    (nodePlans ??= schedules.flatMap(({ nodes, settings, config: own }) =>
      nodes.length === 0 ? [] : stages.nodes.plan(clusterState, own, settings?.targets === undefined ? [] : nodes).nodePlans,
    ));
  const isRebootDue = clusterState.nodes.some((node) => isRebootPending(buildNodeMetrics(node)));
  return {
    mayRestart: (stage, machine) =>
      schedules.some(({ settings, includesMachine }) => settings?.reboot !== 'never' && includesMachine(stage, machine)),
    reboots: isRebootDue ? getNodePlans().flatMap(({ node, rebootReasons }) => (rebootReasons.length > 0 ? [node] : [])) : [],
    awaitNextReboot: clusterState.nodes.flatMap((node) =>
      needsRebootOnlyForFixes(node) && !rebootsNodeForFixes(config, node.name) ? [node.name] : [],
    ),
    restartsWithNodes: (guest) => getNodePlans().some((plan) => listDisruptedGuests(plan).some(({ title }) => title === guest)),
  };
}

function isRebootPending({ rebootDue }: NodeMetrics): boolean {
  return rebootDue !== undefined && (rebootDue.kernel || rebootDue.system);
}

function needsRebootOnlyForFixes({ host }: NodeFacts): boolean {
  return host.answered && isRestartOnlyForFixes(listCurrentRebootReasons(host.facts), host.facts.unusedFixes);
}

function getClusterLabel(clusterState: ClusterState | undefined, lastRun: RunState | undefined): string {
  if (clusterState === undefined) return lastRun?.cluster ?? '';
  return clusterState.membership.kind === 'cluster' ? clusterState.membership.name : clusterState.ownNode;
}

function classifyRebootReasons(facts: HostFacts): Readonly<Record<RebootReason, boolean>> | undefined {
  const reasons = listAllRebootReasons(facts);
  if (!facts.kernel.known || !facts.rebootRequired.known || !reasons.known) return undefined;
  const kernel = facts.kernel.value.expected !== facts.kernel.value.running;
  return { kernel, system: (kernel ? listNonKernelRebootReasons(facts) : reasons.value).length > 0 };
}

function buildNodeMetrics({ name, host }: NodeFacts): NodeMetrics {
  if (!host.answered) return { node: name, answers: false };
  const { pending, hold } = host.facts;
  const rebootDue = classifyRebootReasons(host.facts);
  return {
    node: name,
    answers: true,
    ...omitUndefined({ rebootDue, held: hold.known ? hold.value !== 'none' : undefined }),
    ...(pending.known ? { packages: pending.value.changes.length, security: countSecurityUpdates(pending.value) } : {}),
  };
}

/**
 * Builds the apt progress metrics of the running steps. An entry with an unknown action, which another release may have written, is
 * ignored.
 */
function buildAptMetrics({ steps, doing = {} }: RunState): readonly AptProgressMetrics[] {
  return [...steps.values()].flatMap(({ step, status }) => {
    const progress = doing[step.id];
    if (status !== 'in-flight' || progress === undefined || !aptProgressActions.includes(progress.action)) return [];
    return [{ ...progress, machine: step.machine, stage: isMachineStep(step) ? getStepStageName(step) : 'pve' }];
  });
}

/** The labels of `proxroll_last_run_result` are older than the outcomes, and alerts depend on them. */
const resultLabels: Readonly<Record<RunOutcome, RunResult>> = {
  running: 'running',
  interrupted: 'failed',
  paused: 'paused',
  drained: 'drained',
  finished: 'finished',
  incomplete: 'incomplete',
  cancelled: 'abandoned',
  refused: 'abandoned',
  postponed: 'abandoned',
};

export function buildRunMetrics(journaled: RunState, isRunActive: boolean): RunMetrics {
  const state = markIfInterrupted(journaled, isRunActive);
  const outcome = getRunOutcome(state);
  const result = resultLabels[outcome];
  const memoryByVmid = new Map(
    state.plan?.nodePlans.flatMap(({ guests }) => guests.map((guest) => [guest.vmid, guest.memoryBytes ?? 0])) ?? [],
  );
  const arrived = state.guests.filter(({ end }) => end === 'arrived');
  const moved = arrived.filter(({ how }) => how === 'live-migration' || how === 'restart-migration');
  const interrupted = arrived.filter(({ how }) => how === 'restart-migration' || how === 'shutdown');
  const restarted = [...state.steps.values()].flatMap(({ step, status }) =>
    status === 'done' && isMachineStep(step) && step.guest !== undefined && getStepKindWithoutStage(step.kind) === 'restart'
      ? [step.guest.vmid]
      : [],
  );
  return {
    beganAtMs: state.beganAtMs,
    tookMs: state.lastAtMs - state.beganAtMs,
    outcome,
    machines: outcome === 'running' ? [] : listMachineOutcomes(state),
    result,
    ...omitUndefined({
      pausedAtMs: result === 'paused' ? state.paused?.atMs : undefined,
      drained: isRunOver(state) ? undefined : findUnverifiedDrainedNode(state),
    }),
    movedBytes: moved.reduce((sum, { vmid }) => sum + (memoryByVmid.get(vmid) ?? 0), 0),
    guestsInterrupted: new Set([...interrupted.map(({ vmid }) => vmid), ...restarted]).size,
    ...(result === 'running' ? { apt: buildAptMetrics(state) } : {}),
    temporaryChanges: state.temporaryChanges.filter(isChangeInPlace).map((change) => ({
      kind: change.kind,
      takenAtMs: state.changedAtMs[getTemporaryChangeId(change)] ?? state.beganAtMs,
    })),
  };
}
