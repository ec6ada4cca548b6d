/** Patches all nodes one after another, and runs the steps that come before the first node and after the last. */
import { hasLeftCluster, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import type { Step } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { callOffHaMaintenanceBeforeDrain } from '../steps/ha/ha-maintenance.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { shouldReplanWithNewPackages } from '../../../engine/journal/run-state.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { runPreflightChecks } from '../preflight-checks/preflight.ts';
import { deferRebootBlockers } from '../preflight-checks/rollback-checks.ts';
import { buildClusterPlan } from '../plan/plan.ts';
import { warnOfNodesWithBadVersion } from '../rollback/other-nodes.ts';
import { pauseBeforeNodeIfRequested } from './pause-between-nodes.ts';
import { restartOutdatedCephDaemons } from './ceph-restarts.ts';
import { patchSingleNode } from './node-turn.ts';
import { planLateStartsAtResume, planRemainingRevertSteps } from './failures/revert-steps.ts';
import { waitForChecksToPass, waitForNodesOnline } from '../steps/wait-for-checks.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { executeRevertSteps } from '../../../engine/steps/revert-changes.ts';
import {
  planSuspendLoadBalancerSteps,
  planResumeLoadBalancerSteps,
  planPackageDownloadSteps,
  planAptRefreshSteps,
  runParallelStepGroup,
} from './waves.ts';
import { endTurnDisruptions, getTurnOutcomeForHooks } from '../../../engine/disruptions/disruptions.ts';
import { maintainNodeManually } from './manual-drain-turn.ts';
import { prefetchDrainPreconditions } from '../migration/drain-prefetch.ts';
import { forgetFailuresOfRunningGuests } from '../steps/return/return-records.ts';
import { reviewSuspectsAfterRollback } from './remaining-suspects.ts';
import { hasFreshPackageLists } from '../../../engine/package-lists/recent-refreshes.ts';
import { toNodeLimitEvent } from '../../../engine/context/node-limits.ts';
import { readRecordsBeforeRun } from '../../../engine/records/record-store.ts';
import { listDelayedDrains } from '../guest-decisions/drain/drain-retry.ts';
import { ChecksBlockedError } from '../steps/blocked-pause.ts';
import { findNodeLimit, type NodeLimit } from '../../../model/run/node-limit.ts';
import { waitForLateShutdowns } from './guests/late-shutdowns.ts';
import { hasHookRefused } from '../../../model/hooks/hook.ts';
import { endStoppedTurn } from './failures/stop-node-work.ts';
import { respondToFailure } from './failures/failed-turn.ts';
import { readTurn } from '../../../engine/turns/turn-state.ts';
import { hasWave } from '../../../engine/journal/turn-waves.ts';
import { endTurnsOfRemovedNodes } from '../../../engine/paused-runs/removed-nodes.ts';
import { findManualNode } from '../../../model/run/run-spec.ts';

/**
 * Refreshes the package lists and waits for the preflight checks.
 *
 * @returns The cluster state from which the plan is made.
 * @throws PauseError
 */
export async function prepareNodeRollout(context: RunContext, wasPaused: boolean): Promise<ClusterState> {
  const { config } = context.runtime;
  const { only, plan, approved } = context.state();
  if (plan === undefined) await forgetFailuresOfRunningGuests(context);
  // A run that paused before it had a plan refreshes the package lists again, because outdated lists may have caused the pause.
  const replan = wasPaused && (plan === undefined || shouldReplanWithNewPackages(context.state()));
  const isDue = ({ machine: name }: Step) =>
    plan === undefined || listRemainingNodePlans(context).some((nodePlan) => nodePlan.node === name);
  const needsRefresh = ({ machine: name }: Step) => replan || (approved === undefined && !hasFreshPackageLists(name, context));
  const steps = () => planAptRefreshSteps(context.getClusterState(), config, only).filter(isDue).filter(needsRefresh);
  await runParallelStepGroup('refresh', steps, context, replan);
  return plan === undefined ? waitForStartChecks(context) : context.getClusterState();
}

/** A run of the timer leaves out what stays blocked, and the drains that it must not repeat yet. */
async function waitForStartChecks(context: RunContext): Promise<ClusterState> {
  const { config, stages } = context.runtime;
  const { run, targets, node, only, trigger } = context.state();
  const check = (seen: ClusterState) =>
    deferRebootBlockers(runPreflightChecks(seen, config, { when: 'start', run, only, targets, refreshed: true }), seen, config);
  if (trigger !== 'timer') return waitForChecksToPass(context, node, check);
  let limits: readonly NodeLimit[];
  try {
    // The timer waits longer, because a backup job may have started in the same minute.
    const cluster = await waitForChecksToPass(context, node, check, 0, minutesToMs(config.deadlines.drain));
    limits = listDelayedDrains(await readRecordsBeforeRun(context), cluster, config, () => buildClusterPlan(cluster, config, only));
    if (limits.length === 0) return cluster;
  } catch (error) {
    if (!(error instanceof ChecksBlockedError)) throw error;
    limits = stages.nodes.decideLimits(context.getClusterState(), config, { run, only, refreshed: true });
    if (limits.length === 0) throw error;
  }
  for (const limit of limits) await context.record(toNodeLimitEvent(limit));
  return waitForStartChecks(context);
}

export async function executeNodeRollout(context: RunContext, wasPaused: boolean): Promise<void> {
  const { config } = context.runtime;
  const nodePlans = context.state().plan?.nodePlans ?? [];
  if (nodePlans.length === 0) return;
  if (wasPaused) await executeRevertSteps(planLateStartsAtResume(context.state()), context, 'stop');
  // Load balancers are started again whenever the run pauses, so a resumed run has to stop them again.
  await runParallelStepGroup('balancer-off', () => planSuspendLoadBalancerSteps(context.getClusterState(), config), context, wasPaused);
  const [first] = nodePlans;
  const isNew = !context.state().waves.some(({ wave }) => wave === 'fetch');
  const prefetch = isNew && first !== undefined ? prefetchDrainPreconditions(first.node, context) : Promise.resolve();
  const needsNewPackages = wasPaused && shouldReplanWithNewPackages(context.state());
  const fetched = needsNewPackages ? replanRemainingNodes(await context.refreshClusterState(), context) : nodePlans;
  await runParallelStepGroup('fetch', () => planPackageDownloadSteps(fetched), context, needsNewPackages).finally(() => prefetch);
  for (const nodePlan of nodePlans) {
    await pauseBeforeNodeIfRequested(nodePlan.node, context);
    await takeTurn(nodePlan.node, context, wasPaused);
    await endNodeDisruptions(nodePlan.node, context);
  }
  await waitForLateShutdowns(context);
  await waitForNodesOnline(context);
  await revertRemainingChanges(context);
  await waitForNodesOnline(context);
  const balancersOn = () => planResumeLoadBalancerSteps(context.state().temporaryChanges);
  await runParallelStepGroup('balancer-on', balancersOn, context);
  // The steps that start the load balancers are always planned again. If the run paused during those steps, resuming has stopped the
  // balancers once more, and the completed steps would not start them.
  if (balancersOn().length > 0) await runParallelStepGroup('balancer-on', balancersOn, context, true);
  await restartOutdatedCephDaemons(context);
  await warnOfNodesWithBadVersion(context);
  await reviewSuspectsAfterRollback(context);
}

async function takeTurn(node: string, context: RunContext, wasPaused: boolean): Promise<void> {
  if (hasLeftCluster(context.getClusterState(), node)) return endTurnsOfRemovedNodes(context.getClusterState(), context);
  const turn = readTurn(context.state(), node);
  if (turn.phase === 'stopped') return endStoppedTurn(node, turn.limit, context);
  const before = context.getClusterState();
  try {
    await (node === findManualNode(context.runtime.config) ? maintainNodeManually : patchSingleNode)(node, context, wasPaused);
  } catch (error) {
    // The owner may remove a node while the run waits for it.
    if (hasLeftCluster(context.getClusterState(), node) && !context.stop.aborted) return takeTurn(node, context, false);
    await callOffHaMaintenanceBeforeDrain(error, node, context);
    if (!(error instanceof PauseError)) throw error;
    await respondToFailure(error, node, before, context);
    await takeTurn(node, context, false);
  }
}

/**
 * Runs the "after" hooks and ends the Alertmanager silences of a patched node and of the guests that were shut down for it.
 *
 * @throws PauseError if a hook reports that the node or one of its guests has not recovered.
 */
async function endNodeDisruptions(node: string, context: RunContext): Promise<void> {
  const [failure] = await endTurnDisruptions(node, getTurnOutcomeForHooks(node, context), context);
  if (failure === undefined) return;
  // A machine that its hook has refused was not interrupted. The command is tried again before the hook's next use, and at the run's end.
  const state = context.state();
  const pending = state.temporaryChanges.flatMap((change) =>
    change.kind === 'hook' && change.call.subject.turn === node ? change.call : [],
  );
  if (findNodeLimit(state, node) === undefined || !pending.every((call) => hasHookRefused(call, state.hooks))) throw failure;
}

/** Lists the nodes that are still to be upgraded. A node that only waits for its reboot keeps the packages that it has. */
function listRemainingNodePlans(context: RunContext): readonly NodePlan[] {
  const { plan, nodesDone, waves } = context.state();
  const isUpgraded = (name: string) => nodesDone.some(({ machine }) => machine === name) || hasWave({ waves }, 'after', name);
  return (plan?.nodePlans ?? []).filter(({ node }) => !isUpgraded(node));
}

function replanRemainingNodes(seen: ClusterState, context: RunContext): readonly NodePlan[] {
  const left = new Set(listRemainingNodePlans(context).map(({ node }) => node));
  return buildClusterPlan(seen, context.runtime.config, context.state().only).nodePlans.filter(({ node }) => left.has(node));
}

/** Makes a last attempt to revert the temporary changes that could not be reverted while their node was being patched. */
async function revertRemainingChanges(context: RunContext): Promise<void> {
  const remaining = planRemainingRevertSteps(context.state());
  const steps = remaining.filter(({ kind }) => kind !== 'autostart-on');
  // The option of a guest that stays locked is not worth a pause. The result names the command for it.
  await executeRevertSteps(
    remaining.filter((step) => !steps.includes(step)),
    context,
    'stop',
  );
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) await executeStep(step, context);
  for (const node of new Set(steps.map((step) => step.machine))) await endNodeDisruptions(node, context);
}
