/**
 * Restarts the Ceph daemons that still run old code after the last node's turn. Only then is it known which nodes have rebooted, and their
 * daemons need no restart.
 */
import { pauseBetweenMachinesIfRequested } from '../../../engine/lifecycle/control-requests.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { assertEnoughTimeToPatchMachine } from '../../../engine/safety/time-left.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { formatCephDaemons } from '../../../model/cluster/ceph.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { emptyPackageSet } from '../../../model/packages/package-set.ts';
import { listPlannedCephRestarts, type RestartCephStep } from '../../../model/plan/step.ts';
import { runPreflightChecks } from '../checks/preflight.ts';
import { describeSkippedCephRestart, planCephRestarts, predictOutdatedCephDaemons } from '../plan/ceph-restarts.ts';
import { findNodeSkipReason } from '../plan/plan.ts';
import { mayCephRestartHaveBegun } from '../steps/ceph-restart.ts';
import { waitForChecksToPass, waitForNodeFacts } from '../steps/wait-for-checks.ts';

/** A restart and the recovery after it rarely take longer than this. */
const restartEstimateMs = 2 * 60_000;

/** @throws PauseError, ProcessStoppedError or CancelRequestedError. */
export async function restartOutdatedCephDaemons(context: RunContext): Promise<void> {
  const { nodesDone, steps } = context.state();
  const nodes = nodesDone.flatMap(({ node, hasOutdatedCeph, restartedCephDaemons }) =>
    hasOutdatedCeph === true && restartedCephDaemons === undefined ? [node] : [],
  );
  const [first, ...others] = nodes;
  if (first === undefined) return;
  // An interrupted restart is finished first. Its daemons may no longer look outdated, but Ceph has not recovered yet. One that has
  // not begun is planned again instead, because Ceph's health, the window and the configuration may all have changed since.
  for (const { step, status } of [...steps.values()])
    if (step.kind === 'restart-ceph' && status === 'in-flight' && (await mayCephRestartHaveBegun(step, context)))
      await executeStep(step, context);
  const cluster = await waitForStateToPlanFrom([first, ...others], context);
  const planned = planRestartsOnNodes(nodes, cluster, context);
  const skipped = [...planned.skipped];
  if (planned.steps.length > 0) await context.record({ type: 'steps.planned', wave: 'restart-ceph', steps: planned.steps });
  for (const step of planned.steps) {
    const why = await restartUnlessSkipped(step, context);
    if (why !== undefined) skipped.push({ daemons: step.daemons, why });
  }
  for (const node of nodes) {
    const own = skipped.filter(({ daemons }) => daemons[0]?.host === node);
    const left = [...new Set(own.map(({ why }) => why))].map((why) =>
      describeSkippedCephRestart({ why, daemons: own.flatMap((entry) => (entry.why === why ? entry.daemons : [])) }),
    );
    await context.record({ type: 'ceph.done', node, restarted: countRestartedDaemons(node, context), left });
  }
}

function planRestartsOnNodes(nodes: readonly string[], cluster: ClusterState, context: RunContext): ReturnType<typeof planCephRestarts> {
  const outdated = nodes.flatMap((node) => predictOutdatedCephDaemons(node, cluster, emptyPackageSet));
  return planCephRestarts(outdated, cluster, context.runtime.config);
}

/**
 * Returns a cluster state in which all these nodes have answered, because a silent node would seem to have no outdated daemons. If any
 * restart is expected, Ceph must be healthy too, because a standby that is briefly away would make its active daemon seem irreplaceable.
 */
async function waitForStateToPlanFrom(nodes: readonly [string, ...string[]], context: RunContext): Promise<ClusterState> {
  const [first] = nodes;
  const wereRestartsPlanned = context.state().plan?.tracks.some(({ steps }) => listPlannedCephRestarts(steps).length > 0) === true;
  const needsHealthyCeph = wereRestartsPlanned && context.runtime.config.reboot !== 'never';
  for (;;) {
    let cluster = await (needsHealthyCeph ? waitForHealthyCeph(first, context) : waitForNodeFacts(first, context));
    if (!needsHealthyCeph && planRestartsOnNodes(nodes, cluster, context).steps.length > 0)
      cluster = await waitForHealthyCeph(first, context);
    const silent = nodes.find((node) => !getNodeOrThrow(cluster, node).host.answered);
    if (silent === undefined && cluster.ceph.known) return cluster;
    await waitForNodeFacts(silent ?? first, context);
  }
}

/** @returns Why the step was skipped, if its node has been put on hold or excluded since its turn. */
async function restartUnlessSkipped(step: RestartCephStep, context: RunContext): Promise<string | undefined> {
  const { config } = context.runtime;
  const subject = `the restart of ${formatCephDaemons(step.daemons)}`;
  await pauseBetweenMachinesIfRequested(subject, context);
  const node = getNodeOrThrow(await waitForHealthyCeph(step.node, context), step.node);
  // If the node does not answer, the step waits for it.
  const skipReason = node.host.answered ? findNodeSkipReason(node, config, context.state().only) : undefined;
  if (skipReason !== undefined) return `the node is ${skipReason.why}`;
  assertEnoughTimeToPatchMachine(subject, [{ what: 'restart and recovery', ms: restartEstimateMs }], context);
  await executeStep(step, context);
  return undefined;
}

/** Waits for the Ceph checks that concern the whole cluster. The other checks are about guests and reboots, which a restart does not involve. */
function waitForHealthyCeph(node: string, context: RunContext): Promise<ClusterState> {
  const { config } = context.runtime;
  const { run, loans } = context.state();
  const listFindings = (cluster: ClusterState) =>
    runPreflightChecks(cluster, config, { when: 'before-node', node, run, loans, reboots: true }).filter(
      ({ check, subject }) => check === 'ceph' && subject === 'cluster',
    );
  return waitForChecksToPass(context, node, listFindings, 0, minutesToMs(config.deadlines.drain));
}

function countRestartedDaemons(node: string, context: RunContext): number {
  return [...context.state().steps.values()].reduce((sum, state) => {
    const outdated =
      state.status === 'done' && state.step.kind === 'restart-ceph' && state.step.node === node ? state.remembered['outdated'] : undefined;
    return sum + (Array.isArray(outdated) ? outdated.length : 0);
  }, 0);
}
