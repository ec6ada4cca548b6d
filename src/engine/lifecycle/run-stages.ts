/** Runs the stages in order: first planning, then the nodes, then the machines of each later stage. */
import { formatScheduleOption } from '../../model/run/run-schedule.ts';
import type { RunEventPayload } from '../../model/run/event.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { listPostRunGuestProblems } from '../../model/guests/final-guest-state.ts';
import {
  isChangeForNonNodeMachine,
  getTemporaryChangeId,
  type TemporaryChange,
  isReportedAsStopping,
} from '../../model/run/temporary-change.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import {
  listSkippedUpdatesOfPlannedMachines,
  isEmptyPlan,
  isSkippedAsUpToDate,
  type SkippedMachine,
  type Plan,
} from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { creditRestartByNodes, markGuestsToPatchBeforeNodes } from '../machines/before-nodes.ts';
import { wasOnlyWorkLeftUndone } from '../machines/remaining-work.ts';
import { formatUnrevertedChanges } from '../journal/unreverted-changes.ts';
import type { RunContext } from '../run-context.ts';
import { hasAnyNodeTurnBegun, hasTurnBegun, patchStageMachines } from '../machines/machine-turns.ts';
import { hasInstalledPackages } from '../machines/turn-progress.ts';
import { isMachineFinishedOrSkipped, executeMachineStep } from '../machines/turn-outcome.ts';
import { runOrReturnSkipReason } from '../steps/failures.ts';
import { checkFinalHealth } from '../safety/final-health-check.ts';
import { revertTemporaryChanges } from './revert-changes.ts';
import { isLimitedToNodes, type Runtime, type MachinePatchStage, type StagePlan } from '../runtime.ts';
import { includesWindowWait, isPartlyPatched, shouldReplanWithNewPackages, type MachinePatchOutcome } from '../journal/run-state.ts';
import { readRunCveResults } from '../cves/run-fixes.ts';
import { listHooksOfSteps, listPlannedHooks, markMachineWithHooks } from '../hooks/plan-hooks.ts';
import { listSkippedMachines } from '../journal/skipped-machines.ts';
import { listUnfinishedHooks, runHooksAfterRun, runHooksBeforeRun } from '../hooks/whole-run-hooks.ts';
import { endAllDisruptions } from '../safety/disruptions.ts';
import type { DisruptionOutcome } from '../../model/run/disruption.ts';
import { isRunBoundToPlan, mayHaveNewerLists } from '../../gates/plan-revision.ts';
import { limitPossibleRestarts } from '../../model/plan/possible-restarts.ts';
import { addHooks, replaceMachinePlans } from '../../model/plan/revise-plan.ts';
import { admitConfiguredHooks, admitRevisedPlan, getAdmittedPlan } from '../planning/admit-revision.ts';
import { withDisruptedGuests } from '../planning/disrupted-guests.ts';
import type { HealthProblem } from '../../model/run/health.ts';
import { isAtOrAfter } from '../../model/time/age.ts';
import { readTimeline } from '../journal/timeline.ts';
import { addSeriesDecisions } from '../../model/cluster/kernel-waits.ts';
import { getRunOutcome, wasTurnSkipped } from '../journal/outcome.ts';
import { CancelRequestedError } from './control-requests.ts';
import { limitPlanToApproval, warnOfUnavailableSecurityUpdates } from '../planning/approved-versions.ts';
import { hasFreshPackageLists } from '../planning/recent-refreshes.ts';
import { endRejectionsOfGoneGuests } from '../machines/end-rejections.ts';
import { findEndedWorkloads } from '../planning/ended-workloads.ts';
import { deleteDownloads } from './delete-downloads.ts';
import { findAffectedBackupJobs } from '../planning/backup-jobs.ts';

/**
 * Runs every stage, skipping the steps that the journal already records as done.
 *
 * @param planRun - Creates and journals the plan if the run has none yet. It throws if the plan is not allowed to run.
 * @throws PauseError, ProcessStoppedError or CancelRequestedError if the run must stop.
 */
export async function runAllStages(
  context: RunContext,
  wasPaused: boolean,
  planRun: (cluster: ClusterState) => Promise<void>,
): Promise<void> {
  const { nodes, later } = context.runtime.stages;
  const isPlanned = context.state().plan !== undefined;
  // A run that is limited to approved versions has to learn in a later window which of them it can still download.
  const isLimited = context.runtime.config.approvedVersions !== undefined && includesWindowWait(context.state().paused);
  const needsFreshLists = isPlanned && wasPaused && (isLimited || shouldReplanWithNewPackages(context.state()));
  // The hooks with `for: run` normally run before planning, so that they can power on machines that the plan should include. If the run
  // needs an approved plan, they run only after the plan has been found to match, because the approval also covers the hooks.
  const awaitsAdmission = !isPlanned && context.state().approved !== undefined;
  if (isPlanned) await admitConfiguredHooks(context);
  if (!awaitsAdmission) await runHooksBeforeRun(context);
  if (!isPlanned) await nodes.waitForGuestAutostart(context);
  const [ready, refreshed] = await Promise.allSettled([
    nodes.prepare(context, wasPaused),
    isPlanned && !needsFreshLists ? Promise.resolve() : refreshMachines(context.getClusterState(), context, needsFreshLists),
  ]);
  if (ready.status === 'rejected') throw ready.reason;
  if (refreshed.status === 'rejected') throw refreshed.reason;
  if (!isPlanned) await planRun(ready.value);
  await warnOfUnavailableSecurityUpdates(context);
  if (awaitsAdmission) await runHooksBeforeRun(context);
  // The guests are left alone once work on a node has begun, because after a resume that node's guests may be stopped or migrating.
  if (!hasAnyNodeTurnBegun(context)) {
    if (getAdmittedPlan(context).machines?.some(({ beforeNodes }) => beforeNodes) === true) await replanOutdatedMachines(context);
    for (const stage of later) await patchStageMachines(stage, context, 'before-nodes');
  }
  await nodes.execute(context, wasPaused);
  await replanOutdatedMachines(context);
  await endRejectionsOfGoneGuests(context);
  for (const stage of later) await patchStageMachines(stage, context, 'after-nodes');
  await warnOfUnavailableSecurityUpdates(context);
  await throwIfCancelledWithSkippedTurn(context);
  // Leftover temporary changes are reverted once more, because a machine that was unreachable or failed to start may have recovered.
  await revertTemporaryChanges(
    context
      .state()
      .temporaryChanges.filter(
        (change) => isChangeForNonNodeMachine(change) || isStoppedForOwnTurn(change, context) || mayHaveStoppedSince(change, context),
      ),
    context,
  );
  await endAllDisruptions(context);
}

/** A turn that ends without a change, for a hold or a lost machine, reaches no further step that would read the request. */
async function throwIfCancelledWithSkippedTurn(context: RunContext): Promise<void> {
  const state = context.state();
  const skipped = state.nodesDone.find((turn) => wasTurnSkipped(turn, state));
  if (skipped !== undefined && (await context.readControlRequest()) === 'stop')
    throw new CancelRequestedError(`cancelled; ${skipped.node} was not patched`);
}

/** Returns true if the guest was stopped for its own update, and not for the reboot of its node. */
function isStoppedForOwnTurn(change: TemporaryChange, context: RunContext): boolean {
  return change.kind === 'guest-stopped' && context.state().plan?.machines?.some(({ node }) => node === change.title) === true;
}

/**
 * Returns true if a guest that was still running after its shutdown request may have stopped in the meantime. This is assumed if the run
 * has patched other machines since the request.
 */
function mayHaveStoppedSince(change: TemporaryChange, context: RunContext): boolean {
  if (!isReportedAsStopping(change)) return false;
  const { changedAtMs, nodesDone } = context.state();
  const timeline = readTimeline(context);
  const sinceMs = changedAtMs[getTemporaryChangeId(change)] ?? 0;
  return nodesDone.some(({ stage, atMs }) => stage !== undefined && !isAtOrAfter(timeline, sinceMs, atMs));
}

async function refreshMachines(cluster: ClusterState, context: RunContext, forceRefresh: boolean): Promise<void> {
  const { runtime } = context;
  const { only, approved, waves } = context.state();
  // The package lists are not refreshed for an approved plan, because it was made from fresh lists and newer ones could invalidate it.
  if (isLimitedToNodes(runtime, only) || (approved !== undefined && !forceRefresh)) return;
  const planned = forceRefresh ? undefined : waves.find(({ wave }) => wave === 'refresh-machines')?.steps.filter(isMachineStep);
  const steps =
    planned ??
    (await queryAllNonNodeStages(runtime, async (stage) => (await stage.refresh?.(runtime, cluster, context.stop)) ?? []))
      .flatMap(getStageResultsOrEmpty)
      .map(({ step }) => step)
      .filter(({ node }) => forceRefresh || !hasFreshPackageLists(node, context));
  // An upgraded machine gets no further packages in this run, and a failed refresh would end its turn before its verification.
  const pendingSteps = steps.filter(
    ({ node }) => !isMachineFinishedOrSkipped(node, context) && !hasInstalledPackages(node, context.state()),
  );
  if (pendingSteps.length === 0) return;
  if (planned === undefined) await context.record({ type: 'steps.planned', wave: 'refresh-machines', steps: pendingSteps });
  const results = await Promise.allSettled(pendingSteps.map((step) => executeMachineStep(step, context)));
  const failed = results.find((result): result is PromiseRejectedResult => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/**
 * Plans a run over all stages from the current state.
 *
 * @param only - The selected nodes. An empty list means all.
 * @param over - The machines that this run has already finished or skipped. They are left out of the plan.
 */
export async function buildFullPlan(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  over: ReadonlySet<string> = new Set(),
): Promise<Plan> {
  const { config, stages } = runtime;
  const nodes = stages.nodes.plan(cluster, config, only);
  const plan = { ...nodes, nodePlans: nodes.nodePlans.map((nodePlan) => withDisruptedGuests(nodePlan, nodes, cluster, config)) };
  const others = await planMachines(runtime, cluster, only, plan, (machine) => !over.has(machine));
  const empty = only.length > 0 || runtime.onlyStages === undefined ? [] : listEmptyStages(runtime, cluster);
  const kernelDecisions = addSeriesDecisions(
    cluster.kernelDecisions,
    others.machines.map(({ set }) => set?.kernelSeries),
  );
  const pending: Plan = {
    ...plan,
    ...omitUndefined({ kernelDecisions }),
    ...(others.machines.length === 0 ? {} : { machines: others.machines }),
    skippedMachines: [...[...plan.skippedMachines, ...empty].map(shortenSkipReason), ...others.skippedMachines],
  };
  const full = limitPlanToApproval(pending, runtime);
  const hooks = listPlannedHooks(full, cluster, runtime);
  const [ended, jobs] = await Promise.all([findEndedWorkloads(full, cluster, runtime), findAffectedBackupJobs(full, cluster, runtime)]);
  return {
    ...full,
    ...omitUndefined({
      endedByRestart: ended.length === 0 ? undefined : ended,
      backupJobs: jobs.length === 0 ? undefined : jobs,
      hooks: hooks.length === 0 ? undefined : hooks,
      schedule: runtime.config.runSchedule,
    }),
  };
}

/**
 * Plans the stages that follow the node stage.
 *
 * @param plan - The nodes that are still to be patched.
 */
async function planMachines(
  runtime: Runtime,
  cluster: ClusterState,
  only: readonly string[],
  plan: Plan,
  isWanted: (machine: string) => boolean,
): Promise<Required<Pick<Plan, 'machines' | 'skippedMachines'>>> {
  const { config } = runtime;
  const isForOneNode = config.manualNode !== undefined || config.rollback !== undefined;
  // A run that only reboots leaves out the stages that cannot tell whether a restart is due.
  const later = runtime.stages.later.filter((stage) => config.upgrade !== 'none' || stage.readRestartNeed !== undefined);
  const selected = { ...runtime, stages: { ...runtime.stages, later } };
  const planned =
    isLimitedToNodes(runtime, only) || isForOneNode
      ? []
      : await queryAllNonNodeStages(selected, (stage) => planStage(stage, runtime, cluster));
  const results = planned.map((result) => ('subject' in result ? { machines: [], skippedMachines: [result] } : result));
  const machines = results
    .flatMap((result) => result.machines)
    .filter(({ node }) => isWanted(node))
    .map((machine) => markMachineWithHooks(machine, plan, cluster, config));
  return {
    machines: markGuestsToPatchBeforeNodes(machines, plan).map((machine) => withDisruptedGuests(machine, plan, cluster, config)),
    skippedMachines: results
      .flatMap(({ skippedMachines }) => skippedMachines)
      .map((skipped) => shortenSkipReason(creditRestartByNodes(skipped, plan))),
  };
}

/** What stops all node work also stops the work on the machines that the nodes depend on, such as their switches. */
async function planStage(stage: MachinePatchStage, runtime: Runtime, cluster: ClusterState): Promise<StagePlan> {
  const planned = await stage.plan(runtime, cluster);
  const limit = runtime.config.nodeLimits?.find(({ skips }) => skips === 'all');
  if (limit === undefined || stage.affectsNodes !== true) return planned;
  const skipped = planned.machines.map(({ node }) => ({ subject: node, why: limit.headline, remedy: 'proxroll check' }));
  return { machines: [], skippedMachines: [...planned.skippedMachines, ...skipped] };
}

function shortenSkipReason(skipped: SkippedMachine): SkippedMachine {
  return { ...skipped, why: toSingleLine(skipped.why, maxReasonLength) };
}

/**
 * Plans the guests and machines that the run has not begun again, because their updates may be days newer than the plan. A run that is bound
 * to its plan takes on no further machine, and no further possible restart.
 *
 * @throws PauseError if the new plans are not admitted.
 */
async function replanOutdatedMachines(context: RunContext): Promise<void> {
  const { config, stages } = context.runtime;
  const state = context.state();
  const plan = getAdmittedPlan(context);
  // An obstacle that has stopped the nodes in mid-run may also concern some of the guests.
  const wereNodesStopped = plan.nodePlans.length > 0 && state.nodeLimits?.some(({ skips }) => skips === 'all') === true;
  if (!mayHaveNewerLists(state) && !wereNodesStopped) return;
  // Only the stages that have package lists can fall behind a repository.
  const later = stages.later.filter((stage) => stage.refresh !== undefined);
  const planned = plan.machines?.map(({ node }) => node) ?? [];
  const begun = new Set([...state.nodesDone.map(({ node }) => node), ...planned.filter((node) => hasTurnBegun(node, context))]);
  const isWanted = (machine: string) => !begun.has(machine) && (planned.includes(machine) || !isRunBoundToPlan(state, config));
  const remaining = { ...plan, nodePlans: plan.nodePlans.filter(({ node }) => !begun.has(node)) };
  const cluster = await stages.nodes.withStartedGuests(await context.refreshClusterState(), context);
  // Without the list of guests, every guest would drop out of the plan. The old plans are safe, because an upgrade checks its packages.
  if (!cluster.guests.known) return;
  const fresh = await planMachines({ ...context.runtime, stages: { ...stages, later } }, cluster, state.only, remaining, isWanted);
  // A stage that could not be planned is listed under its own name, and a run that only restarts does not list what is up to date.
  const listed = new Set([...begun, ...fresh.machines.map(({ node }) => node), ...fresh.skippedMachines.map(({ subject }) => subject)]);
  const replanned = config.upgrade === 'none' ? [] : later.filter(({ name }) => !listed.has(name));
  const dropped = (plan.machines ?? [])
    .filter(({ stage, node }) => replanned.some(({ name }) => name === stage) && !listed.has(node))
    .map(({ node }) => ({
      subject: node,
      why: 'it is gone, or no longer selected for patching',
      remedy: `proxroll plan${formatScheduleOption(state.schedule?.name)}`,
    }));
  const revised = replaceMachinePlans(
    plan,
    { ...fresh, skippedMachines: [...fresh.skippedMachines, ...dropped] },
    later.map(({ name }) => name),
    begun,
  );
  const hooks = listHooksOfSteps(
    fresh.machines.flatMap(({ steps }) => steps),
    revised,
    cluster,
    context.runtime,
  );
  const limited = isRunBoundToPlan(state, config) ? limitPossibleRestarts(revised, plan) : revised;
  await admitRevisedPlan(addHooks(limited, hooks), context);
}

/** Lists the selected stages that have no machines configured, so that the plan can point this out to the user. */
function listEmptyStages({ stages, config }: Runtime, cluster: ClusterState): readonly SkippedMachine[] {
  return stages.later
    .filter((stage) => stage.listConfiguredMachines?.(config, cluster)?.length === 0)
    .map(({ name, configHintCommand: linesFrom = 'man proxroll-config' }) => {
      return { subject: name, why: `none are configured; to see an example configuration, run: ${linesFrom}`, remedy: linesFrom };
    });
}

export async function readMachinePatchStatuses(runtime: Runtime, cluster: ClusterState): Promise<readonly MachinePatchStatus[]> {
  return (await queryAllNonNodeStages(runtime, async (stage) => (await stage.readPatchStatus?.(runtime, cluster)) ?? [])).flatMap(
    getStageResultsOrEmpty,
  );
}

/**
 * Runs a query concurrently on all stages that follow the node stage. If the query fails for a stage, its result is the reason to skip it.
 */
export function queryAllNonNodeStages<T extends object>(
  runtime: Runtime,
  query: (stage: MachinePatchStage) => Promise<T>,
): Promise<readonly (T | SkippedMachine)[]> {
  return Promise.all(
    runtime.stages.later.map(async (stage) => {
      const result = await runOrReturnSkipReason(stage.name, runtime, () => query(stage));
      return 'why' in result ? { subject: stage.name, ...result } : result;
    }),
  );
}

export function getStageResultsOrEmpty<T>(result: readonly T[] | SkippedMachine): readonly T[] {
  return 'subject' in result ? [] : result;
}

function wasPatched(done: MachinePatchOutcome): boolean {
  const { packages, rebooted, stage, failed, restartedCephDaemons = 0 } = done;
  if (isPartlyPatched(done)) return false;
  return packages > 0 || restartedCephDaemons > 0 || rebooted || (stage !== undefined && failed !== true);
}

/** The run's own hooks are told the outcome that the run has if they succeed. */
function getOutcomeForRunHooks(unhealthyMachines: readonly HealthProblem[], context: RunContext): DisruptionOutcome {
  const { plan, nodesDone, temporaryChanges } = context.state();
  const hasFailedHook = temporaryChanges.some((change) => change.kind === 'hook' && change.call.subject.kind !== 'run');
  const unhealthy = [...unhealthyMachines, ...(hasFailedHook ? listUnfinishedHooks(context) : [])];
  if (getRunOutcome({ phase: 'finished', nodesDone, unhealthy }) === 'incomplete') return 'failed';
  return plan === undefined || isEmptyPlan(plan) ? 'nothing-to-do' : 'success';
}

/** Performs the final health check, reports the outcome to the run's hooks, and returns the event that ends the run. */
export async function concludeRun(context: RunContext): Promise<RunEventPayload<'run.finished'>> {
  const [health, deletion] = [checkFinalHealth(context), deleteDownloads(context)];
  await Promise.allSettled([health, deletion]);
  const { after, unhealthy: unhealthyMachines } = await health;
  // A machine that is down is already reported as such.
  for (const warning of await deletion)
    if (unhealthyMachines.every(({ subject }) => subject !== warning.subject)) await context.record({ type: 'warned', ...warning });
  const cves = await readRunCveResults(context);
  // A hook may power the backup storage off, so this comes first. Stages may share their clean-up.
  for (const cleanUp of new Set(context.runtime.stages.later.map((stage) => stage.cleanUpAfterRun)))
    await cleanUp?.(unhealthyMachines, context);
  await runHooksAfterRun(getOutcomeForRunHooks(unhealthyMachines, context), context);
  const unhealthy = [...unhealthyMachines, ...listUnfinishedHooks(context)];
  const { temporaryChanges, nodesDone, plan } = context.state();
  return {
    patched: nodesDone.filter((done) => wasPatched(done) && !wasOnlyWorkLeftUndone(done, context.state())).map((done) => done.node),
    left: [
      ...formatUnrevertedChanges(temporaryChanges, context.state()),
      ...listSkippedMachines(context.state())
        .filter((entry) => !isSkippedAsUpToDate(entry) && entry.awaitsNextRestart !== true)
        .map((entry) => `${entry.subject}: ${entry.why}`),
      ...listSkippedUpdatesOfPlannedMachines(plan).map((entry) => `${entry.subject}: ${entry.why}`),
      ...nodesDone.flatMap((done) => done.left.map((why) => `${done.node}: ${why}`)),
      ...(after === undefined ? [] : listPostRunGuestProblems(after, temporaryChanges)),
    ],
    ...omitUndefined({ after }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
    ...(cves.length === 0 ? {} : { cves }),
  };
}
