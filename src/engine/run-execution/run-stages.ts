/** Runs the stages in order: first planning, then the nodes, then the machines of each later stage. */
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import type { RunEventPayload } from '../../model/run/event.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { listPostRunGuestProblems } from '../../model/guests/final-guest-state.ts';
import {
  isChangeForNonNodeMachine,
  getTemporaryChangeId,
  type TemporaryChange,
  isReportedAsStopping,
  listStartedGuestChanges,
} from '../../model/run/temporary-change.ts';
import { listSkippedUpdatesOfPlannedMachines, isEmptyPlan, isSkippedAsUpToDate } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { wasOnlyWorkLeftUndone } from '../turns/remaining-work.ts';
import { formatUnrevertedChanges } from '../outcome/unreverted-changes.ts';
import type { RunContext } from '../context/run-context.ts';
import { hasAnyNodeTurnBegun, patchStageMachines } from '../machines/machine-turns.ts';
import { hasTurnBegun } from '../machines/run-turn.ts';
import { hasInstalledPackages } from '../turns/turn-progress.ts';
import { isMachineFinishedOrSkipped } from '../machines/turn-outcome.ts';
import { checkFinalHealth } from '../health/final-health-check.ts';
import { revertTemporaryChanges, stopStartedGuests } from '../steps/revert-changes.ts';
import { isLimitedToNodes } from '../context/runtime.ts';
import { includesWindowWait, isPartlyPatched, shouldReplanWithNewPackages, type MachinePatchOutcome } from '../journal/run-state.ts';
import { readRunCveResults } from '../cves/run-fixes.ts';
import { listHooksOfSteps } from '../hooks/plan-hooks.ts';
import { listSkippedMachines } from '../outcome/skipped-machines.ts';
import { listUnfinishedHooks, runHooksAfterRun, runHooksBeforeRun } from '../hooks/whole-run-hooks.ts';
import { endAllDisruptions } from '../disruptions/disruptions.ts';
import type { DisruptionOutcome } from '../../model/run/disruption.ts';
import { isRunBoundToPlan, mayHaveNewerLists } from '../../gates/approval/plan-revision.ts';
import { limitPossibleRestarts } from '../../model/plan/possible-restarts.ts';
import { addHooks, replaceMachinePlans } from '../../model/plan/revise-plan.ts';
import { admitConfiguredHooks, admitRevisedPlan, getAdmittedPlan } from '../approval/admit-revision.ts';
import type { HealthProblem } from '../../model/health/health.ts';
import { isAtOrAfter } from '../../model/time/age.ts';
import { readTimeline } from '../journal/timeline.ts';
import { getRunOutcome, wasTurnSkipped } from '../outcome/outcome.ts';
import { CancelRequestedError } from '../requests/control-requests.ts';
import { warnOfUnavailableSecurityUpdates } from '../approval/approved-versions.ts';
import { hasFreshPackageLists } from '../package-lists/recent-refreshes.ts';
import { endRejectionsOfGoneGuests } from '../machines/end-rejections.ts';
import { executeRefreshSteps } from './refresh-steps.ts';
import { deleteDownloads } from './delete-downloads.ts';
import { queryAllNonNodeStages, getStageResultsOrEmpty } from '../planning/query-stages.ts';
import { planMachines } from '../planning/build-plan.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { formatSkipReason } from '../../model/plan/skip-causes.ts';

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
  const isLimited = context.runtime.config.spec?.approval?.versions !== undefined && includesWindowWait(context.state().paused);
  const needsFreshLists = isPlanned && wasPaused && (isLimited || shouldReplanWithNewPackages(context.state()));
  // The hooks with `for: run` normally run before planning, so that they can power on machines that the plan should include. If the run
  // needs an approved plan, they run only after the plan has been found to match, because the approval also covers the hooks.
  const awaitsAdmission = !isPlanned && context.state().approved !== undefined;
  if (isPlanned) await admitConfiguredHooks(context);
  if (!awaitsAdmission) await runHooksBeforeRun(context);
  if (!isPlanned) await nodes.waitForGuestAutostart(context);
  for (const note of new Set(later.map((stage) => stage.noteOutsideChanges))) await note?.(context);
  if (!isPlanned) await nodes.releaseKeptSnapshots?.beforePlanning(context);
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
  for (const stage of later) {
    await patchStageMachines(stage, context, 'after-nodes');
    await stage.patchStoppedMachines?.(stage, context);
  }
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
  await stopStartedGuests(() => true, context);
  await endAllDisruptions(context);
}

/** A turn that ends without a change, for a hold or a lost machine, reaches no further step that would read the request. */
async function throwIfCancelledWithSkippedTurn(context: RunContext): Promise<void> {
  const state = context.state();
  const skipped = state.nodesDone.find((turn) => wasTurnSkipped(turn, state));
  if (skipped !== undefined && (await context.readControlRequest()) === 'stop')
    throw new CancelRequestedError(`cancelled; ${skipped.machine} was not patched`);
}

/** Returns true if the guest was stopped for its own update, and not for the reboot of its node. */
function isStoppedForOwnTurn(change: TemporaryChange, context: RunContext): boolean {
  return change.kind === 'guest-stopped' && context.state().plan?.machines?.some(({ machine }) => machine === change.title) === true;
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
      .filter(({ machine }) => forceRefresh || !hasFreshPackageLists(machine, context));
  // An upgraded machine gets no further packages in this run, and a failed refresh would end its turn before its verification.
  const pendingSteps = steps.filter(
    ({ machine }) => !isMachineFinishedOrSkipped(machine, context) && !hasInstalledPackages(machine, context.state()),
  );
  if (pendingSteps.length === 0) return;
  if (planned === undefined) await context.record({ type: 'steps.planned', wave: 'refresh-machines', steps: pendingSteps });
  const results = await executeRefreshSteps(pendingSteps, cluster, context);
  const failed = results.find((result): result is PromiseRejectedResult => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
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
  if (state.guestRollback !== undefined || (!mayHaveNewerLists(state) && !wereNodesStopped)) return;
  // Only the stages that have package lists can fall behind a repository.
  const later = stages.later.filter((stage) => stage.refresh !== undefined);
  const planned = plan.machines?.map(({ machine }) => machine) ?? [];
  const begun = new Set([
    ...state.nodesDone.map(({ machine }) => machine),
    ...planned.filter((node) => hasTurnBegun(node, context)),
    // A stopped container is planned when it has been started.
    ...(plan.machines ?? []).flatMap(({ machine, isStopped }) => (isStopped === true ? machine : [])),
    ...listStartedGuestChanges(state.temporaryChanges).map(({ machine }) => machine),
  ]);
  const isWanted = (machine: string) => !begun.has(machine) && (planned.includes(machine) || !isRunBoundToPlan(state, config));
  const remaining = { ...plan, nodePlans: plan.nodePlans.filter(({ node }) => !begun.has(node)) };
  const cluster = await stages.nodes.withStartedGuests(await context.refreshClusterState(), context);
  // Without the list of guests, every guest would drop out of the plan. The old plans are safe, because an upgrade checks its packages.
  if (!cluster.guests.known) return;
  const fresh = await planMachines({ ...context.runtime, stages: { ...stages, later } }, cluster, state.only, remaining, isWanted);
  // A stage that could not be planned is listed under its own name, and a run that only restarts does not list what is up to date.
  const listed = new Set([
    ...begun,
    ...fresh.machines.map(({ machine }) => machine),
    ...fresh.skippedMachines.map(({ subject }) => subject),
  ]);
  const replanned = config.upgrade === 'none' ? [] : later.filter(({ name }) => !listed.has(name));
  const dropped = (plan.machines ?? [])
    .filter(({ stage, machine }) => replanned.some(({ name }) => name === stage) && !listed.has(machine))
    .map(({ machine }) => ({
      subject: machine,
      why: 'it is gone, or no longer selected for patching',
      remedy: cmd`proxroll plan${formatScheduleOption(state.schedule?.name)}`,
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
  const { temporaryChanges, nodesDone, plan, guestRollback } = context.state();
  const updated = guestRollback === undefined ? nodesDone : [];
  return {
    patched: updated.filter((done) => wasPatched(done) && !wasOnlyWorkLeftUndone(done, context.state())).map((done) => done.machine),
    left: [
      ...formatUnrevertedChanges(temporaryChanges, context.state()),
      ...listSkippedMachines(context.state())
        .filter((entry) => !isSkippedAsUpToDate(entry) && entry.awaitsNextRestart !== true)
        .map((entry) => rich`${entry.subject}: ${formatSkipReason(entry)}`),
      ...listSkippedUpdatesOfPlannedMachines(plan).map((entry) => `${entry.subject}: ${entry.why}`),
      ...nodesDone.flatMap((done) => done.left.map((why) => rich`${done.machine}: ${why}`)),
      ...(after === undefined ? [] : listPostRunGuestProblems(after, temporaryChanges)),
    ],
    ...omitUndefined({ after }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
    ...(cves.length === 0 ? {} : { cves }),
  };
}
