/**
 * Lets a run of the timer give up one node's drain, reboot or whole turn instead of pausing. The limit is journaled first. The turn is then
 * undone and planned again, by this process or by a later one.
 */
import { listMovesOfGuest } from '../../../../engine/journal/run-state.ts';
import { executeRevertSteps } from '../../../../engine/steps/revert-changes.ts';
import { toNodeLimitEvent } from '../../../../engine/context/node-limits.ts';
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { waitForRestartedGuestsOrPause } from '../../../../engine/health/recovery-gate.ts';
import { chooseEvacuationMethod, isShutdownMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { findNodeLimit, isDrainSkipped, isNodeLeftAlone, type NodeLimit } from '../../../../model/run/node-limit.ts';
import { getPauseCodeProperties, toPauseReason, type PauseError } from '../../../../model/run/pause.ts';
import { formatNodeRetryOption } from '../../../../model/schedules/run-schedule.ts';
import { getAcceptanceId } from '../../../../gates/admission/acceptable-findings.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import { runPreflightChecks } from '../../preflight-checks/preflight.ts';
import { findLimitOfNode, listAffectedNodes } from '../../preflight-checks/node-limits.ts';
import { listGuestsToEvacuate } from '../../discovery/nodes/node-selectors.ts';
import { ChecksBlockedError } from '../../steps/blocked-pause.ts';
import { planRevertStepsForNode } from './revert-steps.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { delayDisruptiveDrain, drainRetryDelayMs, listStuckGuests } from '../../guest-decisions/drain/drain-retry.ts';
import { hasRestartedGuestsInTurn } from '../../../../engine/outcome/work-due.ts';
import { hasHookRefused } from '../../../../model/hooks/hook.ts';
import { replaceRetryCommand } from '../../../../model/run/retry-advice.ts';
import { obstaclesOfOneNode } from './failure-response.ts';
import { hasWave } from '../../../../engine/journal/turn-waves.ts';
import { readTurn } from '../../../../engine/turns/turn-state.ts';
import { cmd } from '../../../../model/text/rich-text.ts';
import { isUpdateInDoubt, listMovesRefusedByPatchedNodes } from './update-doubt.ts';
import { readRecordsBeforeRun } from '../../../../engine/records/record-store.ts';

/** Returns the limit with which the turn would avoid the obstacle. `decideFailureResponse` says whether it is safe to go on with it. */
export function findStricterLimit(error: PauseError, node: string, context: RunContext): NodeLimit | undefined {
  if (error instanceof ChecksBlockedError) return findLimitForChecks(error, node, context);
  return findLimitForObstacle(error, node, context) ?? findLimitForDrain(error, node, context);
}

export async function limitTurn(
  error: PauseError,
  node: string,
  found: NodeLimit,
  beforeTurn: ClusterState,
  context: RunContext,
): Promise<void> {
  const limit = getPauseCodeProperties(error.code).stuck === true ? await addStuckGuests(found, node, context) : found;
  await context.record(toNodeLimitEvent(delayDisruptiveDrain(node, limit, beforeTurn, context.runtime.config, context.state().beganAtMs)));
}

function findLimitForChecks({ blockers, reason }: ChecksBlockedError, node: string, context: RunContext): NodeLimit | undefined {
  const cluster = context.getClusterState();
  if (!blockers.every((blocker) => listAffectedNodes(blocker, cluster).includes(node))) return undefined;
  const limit = findLimitOfNode(node, withoutOffersToAccept(blockers, node, context), cluster, context.runtime.config);
  if (limit?.skips === 'reboot' && blockers.every((blocker) => isCausedByMissingHeaders(blocker, cluster))) return limit;
  // The upgrade itself may have caused a problem of the node, such as a kernel that would not boot.
  return (limit?.skips === 'node' || reason.suspects?.includes(node) === true) && isUpgraded(node, context) ? undefined : limit;
}

/** Missing headers are part of a node's set-up. A driver that does not build despite its headers is evidence against the new kernel. */
function isCausedByMissingHeaders({ subject, key }: Finding, cluster: ClusterState): boolean {
  const host = cluster.nodes.find(({ name }) => name === subject)?.host;
  if (key?.kind !== 'dkms' || host?.answered !== true || host.facts.dkms?.known !== true) return false;
  return !host.facts.dkms.value.headers.some((kernel) => key.names.some((name) => name.endsWith(`@${kernel}`)));
}

/** Returns the blockers as the checks report them. Their advice offers `--accept` for a resume, but this run will not pause. */
function withoutOffersToAccept(blockers: readonly Finding[], node: string, context: RunContext): readonly Finding[] {
  if (blockers.every(({ id }) => id === undefined)) return blockers;
  const { run, temporaryChanges } = context.state();
  const scope = { when: 'before-node', node, run, temporaryChanges, reboots: true } as const;
  const findings = runPreflightChecks(context.getClusterState(), context.runtime.config, scope);
  return blockers.map(
    (blocker) => findings.find((finding) => blocker.id !== undefined && getAcceptanceId(finding) === blocker.id) ?? blocker,
  );
}

function findLimitForObstacle(error: PauseError, node: string, context: RunContext): NodeLimit | undefined {
  const run = context.state();
  if (!obstaclesOfOneNode.includes(error.code) || isNodeLeftAlone(run, node)) return undefined;
  const isLimited = findNodeLimit(run, node) !== undefined;
  if (isUpgraded(node, context) && (isLimited || !run.steps.has(buildNodeStepId(node, 'reboot')))) return undefined;
  const refused = error.code === 'hook.failed' ? listGuestsRefusedByHook(node, context) : [];
  const { headline, evidence, advice, acceptable } = error.reason;
  // A guest's hook, its clients and its backup stand only in the way of the drain and the reboot.
  const concernsGuests = refused.length > 0 || (error.code === 'reboot.unsafe' && acceptable !== undefined);
  return {
    nodes: [node],
    skips: isUpgraded(node, context) || (concernsGuests && !isLimited) ? 'reboot' : 'node',
    headline,
    evidence,
    advice: replaceRetryCommand(advice, cmd`proxroll run${formatNodeRetryOption(node, run.schedule)}`),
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

function findLimitForDrain(error: PauseError, node: string, context: RunContext): NodeLimit | undefined {
  const run = context.state();
  if (getPauseCodeProperties(error.code).stuck !== true || isDrainSkipped(findNodeLimit(run, node))) return undefined;
  if (listMovesRefusedByPatchedNodes(run).some(({ how }) => how === 'start')) return undefined;
  const { headline, evidence, advice } = toPauseReason(error.draft, cmd`proxroll run${formatNodeRetryOption(node, run.schedule)}`);
  return { nodes: [node], skips: 'reboot', headline, evidence, advice };
}

/** Names the guests that did not leave. If they cast doubt on the update, a node that does not have it yet is left alone. */
async function addStuckGuests(limit: NodeLimit, node: string, context: RunContext): Promise<NodeLimit> {
  const run = context.state();
  const stuckGuests = await readStuckGuests(node, context);
  const isInDoubt = isUpdateInDoubt(run, stuckGuests, await readGuestsStuckBefore(context));
  return {
    ...limit,
    skips: isInDoubt && !isUpgraded(node, context) ? 'node' : limit.skips,
    stuckGuests,
    ...(stuckGuests.some(({ mayStop }) => mayStop === true) ? { notBeforeMs: run.beganAtMs + drainRetryDelayMs } : {}),
  };
}

/** Lists the VMIDs of the guests that an earlier run could not move off their nodes, and that have not changed since. */
async function readGuestsStuckBefore(context: RunContext): Promise<readonly number[]> {
  return (await readRecordsBeforeRun(context)).flatMap(({ title, failedDrain }) =>
    failedDrain === undefined
      ? []
      : listStuckGuests(title, failedDrain, context.getClusterState(), context.runtime.config).map(({ vmid }) => vmid),
  );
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

/** A node that had nothing to install also counts, once the rest of its turn is planned. */
function isUpgraded(node: string, context: RunContext): boolean {
  return readTurn(context.state(), node).upgrade === 'done' || hasWave(context.state(), 'after', node);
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
