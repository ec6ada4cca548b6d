/**
 * Restarts the Ceph daemons that still run outdated binaries after all nodes have been patched. Only at that point is it known which nodes
 * have rebooted and therefore need no daemon restart.
 */
import { pauseBetweenMachinesIfRequested, betweenMachines } from '../../../engine/requests/control-requests.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { assertTurnMayBegin } from '../../../engine/turn-permission/turn-permission.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { formatCephDaemons } from '../../../model/cluster/ceph.ts';
import { getNodeOrThrow, hasLeftCluster, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import { listPlannedCephRestarts, type RestartCephStep } from '../../../model/plan/step.ts';
import { describeSkippedCephRestart, planCephRestarts, predictOutdatedCephDaemons } from '../plan/ceph-restarts.ts';
import { findNodeSkipReason } from '../plan/skipped-nodes.ts';
import { mayCephRestartHaveBegun } from '../steps/ceph/ceph-restart.ts';
import { planRevertSteps } from './failures/revert-steps.ts';
import { admitCephRestarts } from './admit-turn.ts';
import { waitForNodeFacts, waitForHealthyCeph } from '../steps/wait-for-checks.ts';
import { isNodeNeverRebooted } from '../../../config/node-settings.ts';

/** A restart and the recovery after it rarely take longer than this. */
const restartEstimateMs = 2 * 60_000;

/**
 * Restarts the outdated Ceph daemons of all patched nodes, one step at a time, and records the result for each node.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export async function restartOutdatedCephDaemons(context: RunContext): Promise<void> {
  const { nodesDone, steps } = context.state();
  const nodes = nodesDone.flatMap(({ machine, hasOutdatedCeph, restartedCephDaemons }) =>
    hasOutdatedCeph === true && restartedCephDaemons === undefined && !hasLeftCluster(context.getClusterState(), machine) ? [machine] : [],
  );
  const [first, ...others] = nodes;
  if (first === undefined) return;
  // A restart that was interrupted is finished first, because Ceph may not have recovered yet even if the daemons no longer look outdated.
  // A restart that has not touched any daemon is planned again instead, because Ceph's health, the maintenance window and the configuration
  // may have changed in the meantime.
  for (const { step, status } of [...steps.values()])
    if (step.kind === 'restart-ceph' && status === 'in-flight' && (await mayCephRestartHaveBegun(step, context)))
      await executeStep(step, context);
  const cluster = await waitForStateToPlanFrom([first, ...others], context);
  const planned = planRestartsOnNodes(nodes, cluster, context);
  await admitCephRestarts(planned.steps, context);
  const skipped = [...planned.skipped];
  if (planned.steps.length > 0) await context.record({ type: 'steps.planned', wave: 'restart-ceph', steps: planned.steps });
  for (const step of planned.steps) {
    const why = await restartUnlessSkipped(step, context);
    if (why !== undefined) skipped.push({ daemons: step.daemons, why });
  }
  await revertRemainingNoout(context);
  for (const node of nodes) {
    const own = skipped.filter(({ daemons }) => daemons[0]?.host === node);
    const left = [...new Set(own.map(({ why }) => why))].map((why) =>
      describeSkippedCephRestart({ why, daemons: own.flatMap((entry) => (entry.why === why ? entry.daemons : [])) }),
    );
    await context.record({ type: 'ceph.done', node, restarted: countRestartedDaemons(node, context), left });
  }
}

/** A restart that was interrupted after it had set `noout` may have been left out when the restarts were planned again. */
async function revertRemainingNoout(context: RunContext): Promise<void> {
  const steps = planRevertSteps(context.state().temporaryChanges.filter(({ kind }) => kind === 'noout'));
  if (steps.length > 0) await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) await executeStep(step, context);
}

function planRestartsOnNodes(nodes: readonly string[], cluster: ClusterState, context: RunContext): ReturnType<typeof planCephRestarts> {
  const outdated = nodes.flatMap((node) => predictOutdatedCephDaemons(node, cluster, emptyPackageSet));
  return planCephRestarts(outdated, cluster, context.runtime.config);
}

/**
 * Waits until all the given nodes respond, and returns the cluster state from which the restarts are planned. An unreachable node would
 * appear to have no outdated daemons. If any restart is expected, this function also waits for Ceph to be healthy, because an active daemon
 * would appear to have no replacement while its standby is briefly down.
 */
async function waitForStateToPlanFrom(nodes: readonly [string, ...string[]], context: RunContext): Promise<ClusterState> {
  const [first] = nodes;
  const wereRestartsPlanned = context.state().plan?.nodePlans.some(({ steps }) => listPlannedCephRestarts(steps).length > 0) === true;
  const needsHealthyCeph = wereRestartsPlanned && nodes.some((node) => !isNodeNeverRebooted(context.runtime.config, node));
  let cluster = await (needsHealthyCeph ? waitForHealthyCeph(first, context) : waitForNodeFacts(first, context));
  if (!needsHealthyCeph && planRestartsOnNodes(nodes, cluster, context).steps.length > 0)
    cluster = await waitForHealthyCeph(first, context);
  const silent = nodes.find((node) => !getNodeOrThrow(cluster, node).host.answered);
  if (silent === undefined && cluster.ceph.known) return cluster;
  await waitForNodeFacts(silent ?? first, context);
  return waitForStateToPlanFrom(nodes, context);
}

/**
 * Runs one Ceph restart step, unless its node has been put on hold or excluded since the node was patched.
 *
 * @returns The reason for skipping the step, or `undefined` if the step was run.
 */
async function restartUnlessSkipped(step: RestartCephStep, context: RunContext): Promise<string | undefined> {
  const { config } = context.runtime;
  const subject = `the restart of ${formatCephDaemons(step.daemons)}`;
  await pauseBetweenMachinesIfRequested(subject, context);
  const node = getNodeOrThrow(await waitForHealthyCeph(step.machine, betweenMachines(context)), step.machine);
  // An unreachable node is not skipped, because the restart step waits for the node to respond.
  const skipReason = node.host.answered ? findNodeSkipReason(node, config, context.state().only) : undefined;
  if (skipReason !== undefined) return `the node is ${skipReason.why}`;
  await assertTurnMayBegin(subject, [{ what: 'restart and recovery', ms: restartEstimateMs }], context);
  await executeStep(step, context);
  return undefined;
}

function countRestartedDaemons(node: string, context: RunContext): number {
  return [...context.state().steps.values()].reduce((sum, state) => {
    const outdated =
      state.status === 'done' && state.step.kind === 'restart-ceph' && state.step.machine === node
        ? state.remembered['outdated']
        : undefined;
    return sum + (Array.isArray(outdated) ? outdated.length : 0);
  }, 0);
}
