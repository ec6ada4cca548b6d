/** All nodes, one after the other, with what comes before the first and after the last. */
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { NodePlan } from '../../../model/plan/plan.ts';
import type { Step } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { executeStep } from '../../../engine/steps/execute-step.ts';
import { shouldReplanWithNewPackages } from '../../../engine/journal/run-state.ts';
import { minutesToMs } from '../../../engine/steps/step-limits.ts';
import { runPreflightChecks } from '../checks/preflight.ts';
import { buildClusterPlan } from '../plan/plan.ts';
import { prefetchDrainPreconditions } from '../steps/drain.ts';
import { pauseBeforeNodeIfRequested } from './pause-between-nodes.ts';
import { runNodeTurn } from './node-turn.ts';
import { planRemainingRevertSteps, planRevertStepsForNode } from './revert-steps.ts';
import { waitForChecksToPass, waitForNodesOnline } from '../steps/wait-for-checks.ts';
import { getPauseTraits, PauseError } from '../../../model/run/pause.ts';
import { executeRevertSteps } from '../../../engine/lifecycle/revert-changes.ts';
import { waitForRecoveryGate } from '../../../engine/safety/recovery-gate.ts';
import { planBalancerOffSteps, planBalancerOnSteps, planPackageDownloadSteps, planAptRefreshSteps, runWave } from './waves.ts';

/** @returns the last look, which the plan is made from @throws PauseError, ProcessStoppedError */
export async function prepareNodeRollout(context: RunContext, wasPaused: boolean): Promise<ClusterState> {
  const { config } = context.runtime;
  const { run, node, only, plan, approved, trigger } = context.state();
  // A run that paused before it had a plan gets fresh package lists: an old one may have been the reason.
  const anew = wasPaused && (plan === undefined || shouldReplanWithNewPackages(context.state()));
  const isDue = ({ node: name }: Step) => plan === undefined || listRemainingNodePlans(context).some((track) => track.node === name);
  const steps = () => (approved === undefined || anew ? planAptRefreshSteps(context.getClusterState(), config, only).filter(isDue) : []);
  await runWave('refresh', steps, context, anew);
  if (plan !== undefined) return context.getClusterState();
  // A backup job that is scheduled for the same minute as the timer shows only now.
  const workMs = trigger === 'timer' ? minutesToMs(config.deadlines.drain) : 0;
  return waitForChecksToPass(
    context,
    node,
    (seen) => runPreflightChecks(seen, config, { when: 'start', run, only, refreshed: true }),
    0,
    workMs,
  );
}

export async function executeNodeRollout(context: RunContext, wasPaused: boolean): Promise<void> {
  const { config } = context.runtime;
  const tracks = context.state().plan?.tracks ?? [];
  if (tracks.length === 0) return;
  // A pause has started balancers again.
  await runWave('balancer-off', () => planBalancerOffSteps(context.getClusterState(), config), context, wasPaused);
  const [first] = tracks;
  const isNew = !context.state().waves.some(({ wave }) => wave === 'fetch');
  const asked = isNew && first !== undefined ? prefetchDrainPreconditions(first.node, context) : Promise.resolve();
  const isLater = wasPaused && shouldReplanWithNewPackages(context.state());
  const fetched = isLater ? replanRemainingNodes(await context.refreshClusterState(), context) : tracks;
  await runWave('fetch', () => planPackageDownloadSteps(fetched), context, isLater).finally(() => asked);
  for (const track of tracks) {
    await pauseBeforeNodeIfRequested(track.node, context);
    try {
      await runNodeTurn(track.node, context, wasPaused);
    } catch (error) {
      if (!(await tryAbandonNode(error, track.node, context))) throw error;
    }
  }
  await waitForNodesOnline(context);
  await revertRemainingChanges(context);
  await waitForNodesOnline(context);
  const balancersOn = () => planBalancerOnSteps(context.state().loans);
  await runWave('balancer-on', balancersOn, context);
  // After a pause in this very wave they were stopped once more above.
  if (balancersOn().length > 0) await runWave('balancer-on', balancersOn, context, true);
}

function listRemainingNodePlans(context: RunContext): readonly NodePlan[] {
  const { plan, nodesDone } = context.state();
  return (plan?.tracks ?? []).filter((track) => !nodesDone.some(({ node }) => node === track.node));
}

function replanRemainingNodes(seen: ClusterState, context: RunContext): readonly NodePlan[] {
  const left = new Set(listRemainingNodePlans(context).map(({ node }) => node));
  return buildClusterPlan(seen, context.runtime.config, context.state().only).tracks.filter(({ node }) => left.has(node));
}

/** Tries once more to undo what could not be undone in its node's turn. @throws PauseError, ProcessStoppedError */
async function revertRemainingChanges(context: RunContext): Promise<void> {
  const steps = planRemainingRevertSteps(context.state());
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) await executeStep(step, context);
}

/**
 * As far as `limits.failed_nodes` allows, the run continues without a node that cannot be emptied. Only a node whose packages have not begun to
 * change stays what it was; one that is half patched or away always pauses the run.
 * @returns whether the node was given up, with its temporary changes undone as far as possible; else the error stands
 */
async function tryAbandonNode(error: unknown, node: string, context: RunContext): Promise<boolean> {
  // Everything else says that something is wrong which may concern the next node too.
  if (!(error instanceof PauseError) || getPauseTraits(error.code).stuck !== true) return false;
  const { nodesDone, steps } = context.state();
  const before = nodesDone.filter((done) => done.givenUp).length;
  const touched = [...steps.values()].some(({ step, status }) => step.node === node && step.kind === 'upgrade' && status !== 'waiting');
  if (touched || before >= context.runtime.config.limits.failed_nodes) return false;
  const { what, seen } = error.reason;
  const next = error.reason.next.replace('proxroll resume', `proxroll run --node ${node} (this run goes on without it)`);
  await context.record({ type: 'warned', subject: node, what: `${node} is given up in this run: ${what} (${seen})`, next });
  await executeRevertSteps(planRevertStepsForNode(node, context.state().loans), context);
  await waitForRecoveryGate(node, context);
  await context.record({ type: 'node.done', node, packages: 0, rebooted: false, left: [`given up: ${what}`], givenUp: true });
  return true;
}
