/** Decides which running guests do not return for now, because their node is broken or the window has closed. No guest stays down because of that. */
import type { RunState } from '../../../../engine/journal/run-state.ts';
import { findClosedWindowPause, getConfiguredWindowStatus } from '../../../../engine/time-budget/time-left.ts';
import { mayBeDamaged } from '../../../../gates/node-health/node-damage.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest } from '../../../../model/guest-policies/evacuation-method.ts';
import type { PauseError } from '../../../../model/run/pause.ts';
import { formatGuestTitle, mayGuestBeRunning } from '../../../../model/guests/guest.ts';
import { buildNodeStepId, type MoveGuestsBackStep } from '../../../../model/plan/step.ts';
import { markBlocked, rememberGuest, requestPause, skipGuest, startOperation, type GuestAction } from '../actions.ts';
import { findNextOfflineMovePhase } from '../offline-move.ts';
import { describeBlockingFailures, listBlockingFailures } from './return-failures.ts';
import type { AwayGuest } from './return-review.ts';
import { isBlockedFor, isUp, type Situation } from '../situation.ts';
import { readTurn } from '../../../../engine/turns/turn-state.ts';

export interface NodeHold {
  readonly node: string;
  readonly why: string;
}

export function findNodeHold({ machine: node }: MoveGuestsBackStep, situation: Situation): NodeHold | undefined {
  const unfit = describeUnfitNode(node, situation);
  if (unfit !== undefined) return { node, why: unfit };
  const failures = listBlockingFailures(node, situation);
  return failures.length === 0 ? undefined : { node, why: describeBlockingFailures(node, failures) };
}

type KnownFacts = Pick<Situation, 'run' | 'cachedCluster' | 'config'>;

/** Returns the reason if the node must not get running guests, by what the run knows without a new query. */
export function describeUnfitNode(node: string, known: KnownFacts): string | undefined {
  return (
    describeFailedRejoin(node, known.run) ?? (isUnharmedByRollback(node, known) ? undefined : describeUnfinishedRollback(node, known.run))
  );
}

/**
 * Returns whether a rollback has found the node in service, has not begun to change its software, and sees no damage. Its guests are then
 * as safe there as they were before. The run from which a rollback takes over may never have verified the node.
 */
function isUnharmedByRollback(node: string, { run, cachedCluster, config }: KnownFacts): boolean {
  const { rollback, steps } = run;
  if (rollback?.node !== node || rollback.inherited !== undefined || rollback.openShutdowns !== undefined) return false;
  const hasRebootBegun = (steps.get(buildNodeStepId(node, 'reboot'))?.status ?? 'waiting') !== 'waiting';
  return readTurn(run, node).upgrade === 'untouched' && !hasRebootBegun && !mayBeDamaged(cachedCluster, node, config);
}

/** The node still runs the version that the rollback rejects. A rollback of another node that takes over has planned with this one in service. */
function describeUnfinishedRollback(node: string, { rollback, handover, steps }: RunState): string | undefined {
  if (rollback?.node !== node || handover !== undefined) return undefined;
  const hasLeftBadVersion =
    rollback.kind === 'kernel'
      ? rollback.runsPreviousKernel === true || steps.get(buildNodeStepId(node, 'reboot'))?.status === 'done'
      : steps.get(buildNodeStepId(node, 'upgrade'))?.status === 'done';
  const isVerified = steps.get(buildNodeStepId(node, 'rejoin'))?.status === 'done';
  return hasLeftBadVersion || isVerified ? undefined : `the rollback of ${node} is unfinished, so no running guest is sent there`;
}

/** Returns the reason if the run is paused because the node has not recovered from its reboot. Only a cancellation gets this far then. */
function describeFailedRejoin(node: string, { phase, paused, manualNode }: RunState): string | undefined {
  const hasFailed = phase === 'paused' && paused?.step === buildNodeStepId(node, 'rejoin') && paused.code.startsWith('rejoin.');
  // A manual drain is cancelled in order to get its guests back without those checks.
  return hasFailed && node !== manualNode ? `${node} has failed the checks after its reboot, so no running guest is sent there` : undefined;
}

export function isHeldBack(one: AwayGuest, { node }: NodeHold, situation: Situation): boolean {
  return one.change.home === node && needsMoveWhileRunning(one, situation);
}

/** Returns whether the guest is in service on another node, so that its return can wait. */
function needsMoveWhileRunning({ guest, need }: AwayGuest, situation: Situation): boolean {
  if (need !== 'move') return need === 'ha-move';
  return findNextOfflineMovePhase(guest, situation) === undefined && (mayGuestBeRunning(guest) || isUp(situation, guest));
}

/** Starts a guest that was shut down for its move home on the node where it last ran. Returns `undefined` for any other guest. */
export function startWhereItIs(
  { guest, change }: AwayGuest,
  hold: NodeHold | undefined,
  situation: Situation,
): readonly GuestAction[] | undefined {
  if (change.kind !== 'guest-moved' || hold?.node !== change.home || guest.node === change.home) return undefined;
  if (findNextOfflineMovePhase(guest, situation) !== 'move') return undefined;
  return [rememberGuest(guest.vmid, { fallbackReason: hold.why }), startOperation(guest, 'start')];
}

/** A storage or a service that has only been restarted is back within this time. */
const recoveryTimeoutMs = 60_000;

/** The last check before a running guest is sent home. Returns `undefined` if it may go. */
export function deferMove(step: MoveGuestsBackStep, one: AwayGuest, situation: Situation): readonly GuestAction[] | undefined {
  const { id, machine: node, onlyStarts } = step;
  const { vmid } = one.guest;
  if (onlyStarts === true)
    return needsMoveWhileRunning(one, situation) ? [skipGuest(vmid, 'it is running there, and the run is paused')] : undefined;
  if (one.change.home !== node || (one.need !== 'move' && one.need !== 'ha-move')) return undefined;
  const pause = situation.observed.worsenedNode(node);
  if (pause === undefined || !needsMoveWhileRunning(one, situation)) return undefined;
  if (!isBlockedFor(situation, vmid, recoveryTimeoutMs)) return markBlocked(situation, vmid);
  return [id === buildNodeStepId(node, 'return') ? requestPause(situation, pause) : skipGuest(vmid, pause.reason.headline)];
}

/** The guests that wait for the next window, and the pause that follows once the others are home. */
export interface WindowHold {
  readonly waiting: readonly AwayGuest[];
  readonly pause: PauseError;
}

/** A closed window holds back the moves that restart a guest. A cancellation has no next window, so it moves them at any time. */
export function findWindowHold(
  { machine: node }: MoveGuestsBackStep,
  away: readonly AwayGuest[],
  situation: Situation,
): WindowHold | undefined {
  const { config, timeline, observed, run } = situation;
  if (getConfiguredWindowStatus(config, timeline.nowMs).kind !== 'closed') return undefined;
  if (run.phase === 'paused' || observed.request() === 'stop') return undefined;
  const isRestarted = ({ guest }: AwayGuest): boolean =>
    evacuationRestartsGuest(chooseEvacuationMethod(guest, observed.cluster().cluster, config), guest.kind);
  const waiting = away.filter((one) => isRestarted(one) && needsMoveWhileRunning(one, situation));
  const titles = waiting.map(({ guest }) => formatGuestTitle(guest)).join(', ');
  const pause = findClosedWindowPause(`the return to ${node} would restart ${titles}`, config, timeline.nowMs);
  return pause === undefined || waiting.length === 0 ? undefined : { waiting, pause };
}
