/** All nodes, one after the other, with what comes before the first and after the last. */
import type { Snapshot } from '../../../model/snapshot.ts';
import type { Track } from '../../../model/plan.ts';
import type { Step } from '../../../model/step.ts';
import type { Context } from '../../../run/context.ts';
import { executeStep } from '../../../run/execute.ts';
import { takesNewPackages } from '../../../run/state.ts';
import { minutesMs } from '../../../run/step-limits.ts';
import { check } from '../checks/preflight.ts';
import { makePlan } from '../plan/plan.ts';
import { askAheadFor } from '../steps/drain.ts';
import { demandGoOn } from './between-nodes.ts';
import { conductNode } from './node-turn.ts';
import { stepsBackLeft, stepsBackOf } from './steps-back.ts';
import { untilClear, untilNodesAreBack } from '../steps/until-clear.ts';
import { kindOfPause, Pause } from '../../../model/pause.ts';
import { putBack } from '../../../run/put-back.ts';
import { passRecoveryGate } from '../../../run/recovery-gate.ts';
import { balancerOffSteps, balancerOnSteps, fetchSteps, refreshSteps, runWave } from './waves.ts';

/** @returns the last look, which the plan is made from @throws Pause, StopAsked */
export async function ready(context: Context, wasPaused: boolean): Promise<Snapshot> {
  const { config } = context.site;
  const { run, node, only, plan, approved, trigger } = context.state();
  // A run that paused before it had a plan gets fresh package lists: an old one may have been the reason.
  const anew = wasPaused && (plan === undefined || takesNewPackages(context.state()));
  const isDue = ({ node: name }: Step) => plan === undefined || tracksLeft(context).some((track) => track.node === name);
  const steps = () => (approved === undefined || anew ? refreshSteps(context.seen(), config, only).filter(isDue) : []);
  await runWave('refresh', steps, context, anew);
  if (plan !== undefined) return context.seen();
  // A backup job that is scheduled for the same minute as the timer shows only now.
  const workMs = trigger === 'timer' ? minutesMs(config.deadlines.drain) : 0;
  return untilClear(context, node, (seen) => check(seen, config, { when: 'start', run, only, refreshed: true }), 0, workMs);
}

export async function carryOut(context: Context, wasPaused: boolean): Promise<void> {
  const { config } = context.site;
  const tracks = context.state().plan?.tracks ?? [];
  if (tracks.length === 0) return;
  // A pause has started balancers again.
  await runWave('balancer-off', () => balancerOffSteps(context.seen(), config), context, wasPaused);
  const [first] = tracks;
  const isNew = !context.state().waves.some(({ wave }) => wave === 'fetch');
  const asked = isNew && first !== undefined ? askAheadFor(first.node, context) : Promise.resolve();
  const isLater = wasPaused && takesNewPackages(context.state());
  const fetched = isLater ? tracksNow(await context.look(), context) : tracks;
  await runWave('fetch', () => fetchSteps(fetched), context, isLater).finally(() => asked);
  for (const track of tracks) {
    await demandGoOn(track.node, context);
    try {
      await conductNode(track.node, context, wasPaused);
    } catch (error) {
      if (!(await giveUpNode(error, track.node, context))) throw error;
    }
  }
  await untilNodesAreBack(context);
  await putBackLeft(context);
  await untilNodesAreBack(context);
  const balancersOn = () => balancerOnSteps(context.state().loans);
  await runWave('balancer-on', balancersOn, context);
  // After a pause in this very wave they were stopped once more above.
  if (balancersOn().length > 0) await runWave('balancer-on', balancersOn, context, true);
}

function tracksLeft(context: Context): readonly Track[] {
  const { plan, nodesDone } = context.state();
  return (plan?.tracks ?? []).filter((track) => !nodesDone.some(({ node }) => node === track.node));
}

function tracksNow(seen: Snapshot, context: Context): readonly Track[] {
  const left = new Set(tracksLeft(context).map(({ node }) => node));
  return makePlan(seen, context.site.config, context.state().only).tracks.filter(({ node }) => left.has(node));
}

/** Tries once more to undo what could not be undone in its node's turn. @throws Pause, StopAsked */
async function putBackLeft(context: Context): Promise<void> {
  const steps = stepsBackLeft(context.state());
  if (steps.length === 0) return;
  await context.record({ type: 'steps.planned', wave: 'put-back', steps });
  for (const step of steps) await executeStep(step, context);
}

/**
 * As far as `limits.failed_nodes` allows, the run continues without a node that cannot be emptied. Only a node whose packages have not begun to
 * change stays what it was; one that is half patched or away always pauses the run.
 * @returns whether the node was given up, with its temporary changes undone as far as possible; else the error stands
 */
async function giveUpNode(error: unknown, node: string, context: Context): Promise<boolean> {
  // Everything else says that something is wrong which may concern the next node too.
  if (!(error instanceof Pause) || kindOfPause(error.code).stuck !== true) return false;
  const { nodesDone, steps } = context.state();
  const before = nodesDone.filter((done) => done.givenUp).length;
  const touched = [...steps.values()].some(({ step, status }) => step.node === node && step.kind === 'upgrade' && status !== 'waiting');
  if (touched || before >= context.site.config.limits.failed_nodes) return false;
  const { what, seen } = error.reason;
  const next = error.reason.next.replace('proxroll resume', `proxroll run --node ${node} (this run goes on without it)`);
  await context.record({ type: 'warned', subject: node, what: `${node} is given up in this run: ${what} (${seen})`, next });
  await putBack(stepsBackOf(node, context.state().loans), context);
  await passRecoveryGate(node, context);
  await context.record({ type: 'node.done', node, packages: 0, rebooted: false, left: [`given up: ${what}`], givenUp: true });
  return true;
}
