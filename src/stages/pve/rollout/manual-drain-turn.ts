/**
 * Takes one node through manual maintenance: `proxroll drain` empties it and pauses the run, and `proxroll undrain` brings it back.
 *
 * This is an ordinary run with one turn, in which a `manual` step replaces the upgrade and the reboot. The node counts as drained until its
 * `rejoin` step has verified it. Until then a pause reverts nothing and keeps the cluster lock, which other nodes never expire, and the
 * admission gate accepts only an undrain request or a cancellation.
 */
import assert from 'node:assert/strict';
import { findUnverifiedDrainedNode } from '../../../engine/journal/drained-node.ts';
import type { PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { buildNodeHealthBaseline, listNodeOsds } from '../discovery/nodes/node-selectors.ts';
import { assertHaFailbackAllowed } from '../migration/release-boundary.ts';
import { syncReplicasBeforeDrain } from '../migration/replica-sync.ts';
import { planStepsAfterManualMaintenance, planStepsUpToManualMaintenance } from '../plan/node-steps.ts';
import { assertOsdsSafeToStop } from '../steps/ceph/ceph-noout.ts';
import { admitNodePlan } from './admit-turn.ts';
import { buildManualNodePlan } from '../plan/plan.ts';
import { drainAgainBeforeHandover, restoreHaMaintenanceForDrain } from './drain-again.ts';
import { executeFinalWave, type FinalWaveResult } from './finish-turn.ts';
import { recordWave, waitForChecksAndAlerts } from './plan-turn.ts';
import { recordTurnBaselines } from './turn-baselines.ts';
import { waitUntilReadyToUndrain } from './undrain-readiness.ts';
import { planSuspendLoadBalancerSteps, runParallelStepGroup } from './waves.ts';
import { waitForRestartedGuestsOrPause } from '../../../engine/health/recovery-gate.ts';
import { listVmidsAwaitingStart } from '../../../model/run/temporary-change.ts';
import { buildWaveName, findWave } from '../../../engine/journal/turn-waves.ts';

/**
 * Drains the node, or returns it to service if it has already been handed over to the administrator.
 *
 * @param afterPause Whether the run is resuming after a pause.
 * @throws PauseError, which has the code `node.drained` once it is safe to work on the node.
 */
export async function maintainNodeManually(node: string, context: RunContext, afterPause: boolean): Promise<void> {
  if (context.state().nodesDone.some((done) => done.machine === node)) return;
  if (context.state().drainedAtMs === undefined) await drainNode(node, context, afterPause);
  const { unrecoveredGuests } = await undrainNode(node, context);
  const damage = unrecoveredGuests.length === 0 ? {} : { unrecoveredGuests };
  await context.record({ type: 'node.done', machine: node, packages: 0, rebooted: false, left: [], ...damage });
}

async function drainNode(node: string, context: RunContext, afterPause: boolean): Promise<void> {
  // A pause reverts temporary changes, so the steps are planned again after one.
  const earlier = afterPause ? undefined : findWave(context.state(), 'before', node);
  if (earlier !== undefined) {
    await restoreHaMaintenanceForDrain(node, context);
    await drainAgainBeforeHandover(node, earlier, context);
  }
  const { steps } = earlier ?? (await planDrainWave(node, context));
  for (const step of steps) {
    // Guests that were restarted on other nodes are verified now, because the maintenance may last for days.
    if (step.kind === 'manual')
      await waitForRestartedGuestsOrPause(node, context, listVmidsAwaitingStart(context.state().temporaryChanges));
    await executeStep(step, context);
  }
}

async function planDrainWave(node: string, context: RunContext): Promise<PlannedStepGroup> {
  await syncReplicasBeforeDrain(node, context);
  const cluster = await waitForChecksAndAlerts(node, context);
  await admitNodePlan(buildManualNodePlan(node, cluster, context.runtime.config), cluster, context);
  const osds = listNodeOsds(cluster, node);
  if (osds.length > 0) await assertOsdsSafeToStop(node, osds, context);
  const steps = planStepsUpToManualMaintenance(node, cluster);
  await recordTurnBaselines(node, steps, cluster, context);
  return recordWave({ wave: buildWaveName('before', node), steps, before: buildNodeHealthBaseline(node, cluster) }, context);
}

async function undrainNode(node: string, context: RunContext): Promise<FinalWaveResult> {
  const drain = findWave(context.state(), 'before', node);
  assert(drain?.before !== undefined, `the journal has no baseline of the drained node ${node}`);
  let after = findWave(context.state(), 'after', node);
  // Until the node has been verified, the administrator may have worked on it again, so each attempt starts from the beginning.
  if (after === undefined || findUnverifiedDrainedNode(context.state()) !== undefined) {
    await waitUntilReadyToUndrain(node, drain.before, context);
    // ProxLB starts with the node, which may have come up only after the resumed run had stopped the load balancers.
    const planBalancersOff = () => planSuspendLoadBalancerSteps(context.getClusterState(), context.runtime.config);
    await runParallelStepGroup('balancer-off', planBalancersOff, context, true);
    await assertHaFailbackAllowed(node, context);
    for (const step of drain.steps.filter(({ kind }) => kind === 'manual')) await executeStep(step, context);
    after = await recordWave(
      { wave: buildWaveName('after', node), steps: planStepsAfterManualMaintenance(node, drain.steps, drain.before) },
      context,
    );
  }
  return executeFinalWave(node, after, context);
}
