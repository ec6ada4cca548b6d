/**
 * Lets a run of the timer give up one node's drain, reboot or whole turn instead of pausing. The limit is journaled first. The turn is then
 * undone and planned again, by this process or by a later one.
 */
import { listMovesOfGuest, type PlannedStepGroup } from '../../../engine/journal/run-state.ts';
import { readTimeline } from '../../../engine/journal/timeline.ts';
import { executeRevertSteps } from '../../../engine/lifecycle/revert-changes.ts';
import { toNodeLimitEvent } from '../../../engine/planning/node-limits.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { waitForRestartedGuestsOrPause } from '../../../engine/safety/recovery-gate.ts';
import { chooseEvacuationMethod, isShutdownMethod } from '../../../model/guests/evacuation-method.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { findNodeLimit, isNodeLeftAlone, type NodeLimit } from '../../../model/run/node-limit.ts';
import { getPauseCodeProperties, PauseError, toPauseReason, type PauseCode } from '../../../model/run/pause.ts';
import { formatNodeRetryOption } from '../../../model/run/run-schedule.ts';
import { findLimitOfNode, listAffectedNodes } from '../checks/node-limits.ts';
import { listGuestsToEvacuate } from '../discovery/node-selectors.ts';
import { isAnyConsumerHeld } from '../guest-decisions/open-shutdown.ts';
import { ChecksBlockedError } from '../steps/blocked-pause.ts';
import { planRevertStepsForNode } from './revert-steps.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { delayDisruptiveDrain, drainRetryDelayMs } from '../guest-decisions/drain-retry.ts';
import { isHarmless } from '../../../engine/lifecycle/postpone-run.ts';
import { hasRestartedGuestsInTurn } from '../../../engine/journal/work-due.ts';
import { hasHookRefused } from '../../../model/run/hook.ts';
import { replaceRetryCommand } from '../../../model/run/retry-advice.ts';

/** These obstacles, unlike trouble with HA or the network, say nothing about the next node. */
const obstaclesOfOneNode: readonly PauseCode[] = ['hook.failed', 'trial.failed', 'reboot.unsafe'];

/** Returns true if the turn has got a stricter limit, and may be tried again. */
export async function tryLimitTurn(error: unknown, node: string, beforeTurn: ClusterState, context: RunContext): Promise<boolean> {
  if (!(error instanceof PauseError) || context.state().trigger !== 'timer' || !isSafeToGiveUp(node, context)) return false;
  const limit =
    error instanceof ChecksBlockedError
      ? findLimitForChecks(error, node, context)
      : (findLimitForObstacle(error, node, context) ?? (await findLimitForDrain(error, node, context)));
  if (limit !== undefined) await context.record(toNodeLimitEvent(delayDisruptiveDrain(node, limit, beforeTurn, context.runtime.config)));
  return limit !== undefined;
}

/** Neither an upgrade nor a reboot may be under way, and no guest may be waiting for a storage server that could still stop. */
function isSafeToGiveUp(node: string, context: RunContext): boolean {
  const run = context.state();
  const [upgrade, reboot] = (['upgrade', 'reboot'] as const).map((kind) => run.steps.get(buildNodeStepId(node, kind)));
  const isUntouched = (step: typeof upgrade): boolean => step === undefined || (step.status === 'waiting' && step.firstAtMs === undefined);
  return (
    (isUntouched(upgrade) || upgrade?.status === 'done') &&
    isUntouched(reboot) &&
    !isAnyConsumerHeld({ run, timeline: readTimeline(context), cachedCluster: context.getClusterState() })
  );
}

function findLimitForChecks({ blockers, reason }: ChecksBlockedError, node: string, context: RunContext): NodeLimit | undefined {
  const cluster = context.getClusterState();
  if (!blockers.every((blocker) => listAffectedNodes(blocker, cluster).includes(node))) return undefined;
  const limit = findLimitOfNode(node, blockers, cluster, context.runtime.config);
  // The upgrade itself may have caused a problem of the node, such as a kernel that would not boot.
  return (limit?.skips === 'node' || reason.suspects?.includes(node) === true) && isUpgraded(node, context) ? undefined : limit;
}

function findLimitForObstacle(error: PauseError, node: string, context: RunContext): NodeLimit | undefined {
  const run = context.state();
  if (!obstaclesOfOneNode.includes(error.code) || isNodeLeftAlone(run, node) || !isHarmless(error, context)) return undefined;
  // Only the end of the run undoes these last preparations for a reboot.
  if (run.temporaryChanges.some(({ kind }) => kind === 'guard' || kind === 'osds-stopped')) return undefined;
  const isLimited = findNodeLimit(run, node) !== undefined;
  if (isUpgraded(node, context) && (isLimited || !run.steps.has(buildNodeStepId(node, 'reboot')))) return undefined;
  const refused = error.code === 'hook.failed' ? listGuestsRefusedByHook(node, context) : [];
  const { headline, evidence, advice } = error.reason;
  return {
    nodes: [node],
    skips: isUpgraded(node, context) || (refused.length > 0 && !isLimited) ? 'reboot' : 'node',
    headline,
    evidence,
    advice: replaceRetryCommand(advice, `proxroll run${formatNodeRetryOption(node, run.schedule)}`),
    // The next drain begins with a guest that was stuck, and so asks its hook before it restarts any other.
    ...(hasRestartedGuestsInTurn(run) ? (refused.length > 0 ? { stuckGuests: refused } : { isLasting: true }) : {}),
  };
}

function listGuestsRefusedByHook(node: string, context: RunContext): NonNullable<NodeLimit['stuckGuests']> {
  const [cluster, { config }, { hooks }] = [context.getClusterState(), context.runtime, context.state()];
  return listGuestsToEvacuate(cluster, node, config)
    .filter(({ vmid }) =>
      hooks.some((call) => call.subject.kind === 'guest' && call.subject.guest?.vmid === vmid && hasHookRefused(call, hooks)),
    )
    .map((guest) => ({ vmid: guest.vmid, method: chooseEvacuationMethod(guest, cluster, config) }));
}

async function findLimitForDrain(error: PauseError, node: string, context: RunContext): Promise<NodeLimit | undefined> {
  const run = context.state();
  if (getPauseCodeProperties(error.code).stuck !== true || findNodeLimit(run, node) !== undefined) return undefined;
  const patched = run.nodesDone.flatMap((turn) => (turn.stage === undefined && (turn.packages > 0 || turn.rebooted) ? turn.node : []));
  // A guest that fails on a patched node casts doubt on the update. The journal does not show where a move of the HA manager has failed.
  const refused = run.guests.filter(({ to, targetError }) => targetError !== undefined && patched.includes(to));
  if (refused.some(({ how }) => how === 'start')) return undefined;
  const stuckGuests = await readStuckGuests(node, context);
  const { headline, evidence, advice } = toPauseReason(error.draft, `proxroll run${formatNodeRetryOption(node, run.schedule)}`);
  const isUpdateInDoubt = refused.length > 0 || (patched.length > 0 && stuckGuests.some(({ method }) => method === 'ha-manager'));
  return {
    nodes: [node],
    skips: isUpdateInDoubt && !isUpgraded(node, context) ? 'node' : 'reboot',
    headline,
    evidence,
    advice,
    stuckGuests,
    ...(stuckGuests.some(({ mayStop }) => mayStop === true) ? { notBeforeMs: run.beganAtMs + drainRetryDelayMs } : {}),
  };
}

/** A move by the HA manager, or one without a target, leaves no failed operation. All guests that had yet to move are suspects then. */
async function readStuckGuests(node: string, context: RunContext): Promise<NonNullable<NodeLimit['stuckGuests']>> {
  const { config } = context.runtime;
  const cluster = await context.refreshClusterState();
  const remaining = listGuestsToEvacuate(cluster, node, config).map((guest) => ({
    vmid: guest.vmid,
    method: chooseEvacuationMethod(guest, cluster, config),
    ...omitUndefined({
      lock: guest.lock,
      mayStop: listMovesOfGuest(context.state(), guest.vmid).some(({ mayStop }) => mayStop === true) || undefined,
    } as const),
  }));
  const failed = remaining.filter(
    ({ vmid, lock }) => lock !== undefined || listMovesOfGuest(context.state(), vmid).some(({ end }) => end === 'stayed'),
  );
  return failed.length > 0 ? failed : remaining.filter(({ method }) => !isShutdownMethod(method));
}

function isUpgraded(node: string, context: RunContext): boolean {
  const { steps, waves } = context.state();
  return steps.get(buildNodeStepId(node, 'upgrade'))?.status === 'done' || waves.some(({ wave }) => wave === `after:${node}`);
}

/** Returns true if a limit has dropped some of these steps. */
export function isWaveGivenUp(node: string, { steps }: PlannedStepGroup, context: RunContext): boolean {
  return findNodeLimit(context.state(), node) !== undefined && steps.some(({ id }) => !context.state().steps.has(id));
}

/** Brings the guests back to a node that has not been upgraded. */
export async function undoDrain(node: string, context: RunContext): Promise<void> {
  await executeRevertSteps(planRevertStepsForNode(node, context.state().temporaryChanges), context, 'stop');
  await waitForRestartedGuestsOrPause(node, context);
}

/** The guests of an upgraded node return as usual, after it has been verified. */
export async function undoRebootPreparation(node: string, context: RunContext): Promise<void> {
  const changes = context.state().temporaryChanges.filter(({ kind }) => kind === 'kernel-trial' || kind === 'noout');
  await executeRevertSteps(planRevertStepsForNode(node, changes), context, 'stop');
}
