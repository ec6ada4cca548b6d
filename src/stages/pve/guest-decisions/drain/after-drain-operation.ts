/** Decides what follows when an operation of a drain has ended, and when a guest has had its last attempt. */
import { listMovesOfGuest, type GuestMove } from '../../../../engine/journal/run-state.ts';
import { formatGuestTitle, getGuestCliTool, type GuestFacts } from '../../../../model/guests/guest.ts';
import { isOnNewerRelease } from '../../../../model/migration/release-obstacles.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { closeChange, identifyGuest, recordChange, rememberGuest, reportLostGuest, requestPause, type GuestAction } from '../actions.ts';
import { deriveGuestState, findGuestChange, isShutdownOperation } from '../guest-state.ts';
import {
  describeFailedStart,
  findNodeWhereStartFailed,
  findOnlineFallbackNode,
  hasFailedOnTarget,
  listMigrationFailures,
} from '../offline-move.ts';
import { findStorageServer, isWithinGracePeriod } from '../open-shutdown.ts';
import {
  formatLogHint,
  getAttempts,
  type FailedAttempt,
  type FailedGuestOperation,
  type GuestOperationResult,
  type Situation,
} from '../situation.ts';
import { isAtOrAfter } from '../../../../model/time/age.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

/** A replication or configuration change that keeps a guest busy usually finishes within this time. */
const busyRetryDelayMs = 60_000;

export function decideAfterDrainOperation(move: GuestMove, result: GuestOperationResult, situation: Situation): readonly GuestAction[] {
  return result.kind === 'arrived' ? decideAfterSuccess(move, result.on, situation) : decideAfterFailure(move, result, situation);
}

function decideAfterSuccess(move: GuestMove, node: string, situation: Situation): readonly GuestAction[] {
  const { vmid, how } = move;
  const change = findGuestChange(situation.run, vmid);
  if (how === 'halt') return [rememberGuest(vmid, { failures: listMigrationFailures(vmid, situation) })];
  if (change?.kind === 'guest-moved' && change.home === node && how !== 'offline-migration')
    return [closeChange(change, { detail: 'it is back' })];
  if (how !== 'start' || change?.kind !== 'guest-stopped') return [];
  if (node === change.home)
    return [
      closeChange(change, { detail: 'it was not moved' }),
      ...pauseIfOutOfAttempts(move, listMigrationFailures(vmid, situation), situation),
    ];
  if (!situation.config.return_guests) return [closeChange(change, { detail: `it is running on ${node}` })];
  return [recordChange({ kind: 'guest-moved', ...identifyGuest(move, change.home), ...omitUndefined({ uid: change.uid }), to: node })];
}

function decideAfterFailure(move: GuestMove, failure: FailedGuestOperation, situation: Situation): readonly GuestAction[] {
  const { vmid, how, to } = move;
  const { why, refusal, stoppedOn } = failure;
  // A guest that the failure left stopped is journaled now, so that it is started again even if the run is interrupted.
  if (stoppedOn !== undefined)
    return findGuestChange(situation.run, vmid) === undefined
      ? [recordChange({ kind: 'guest-stopped', ...identifyGuest(move, stoppedOn) })]
      : [];
  if (failure.isDeleted === true) return forgetDeletedGuest(vmid, situation);
  const failures = [...getAttempts(situation, vmid).failures, { how, to, why }];
  const count = rememberGuest(vmid, { failures });
  if (how === 'start') return [count, ...decideAfterFailedStart(move, failure, failures, situation)];
  // The guest is down, so it has to be started before the run may pause.
  if (how === 'offline-migration') return [count];
  const corrections = correctChange(move, failure, situation);
  if (refusal === 'busy') return [...corrections, rememberGuest(vmid, { retryAtMs: situation.nowMs + busyRetryDelayMs })];
  return [...corrections, count, ...pauseIfOutOfAttempts(move, failures, situation)];
}

/** A deleted guest is no longer in the way, and there is nothing to start or move back. */
function forgetDeletedGuest(vmid: number, { run }: Situation): readonly GuestAction[] {
  const change = findGuestChange(run, vmid);
  return change === undefined ? [] : [closeChange(change, { detail: 'the guest no longer exists', gone: true })];
}

function decideAfterFailedStart(
  { vmid, title, from }: GuestMove,
  { why, begun }: FailedGuestOperation,
  failures: readonly FailedAttempt[],
  situation: Situation,
): readonly GuestAction[] {
  const { run, config, cachedCluster } = situation;
  // The start is only retried if it was interrupted before `qm` or `pct` ran, for example by a power failure.
  if (!begun && failures.filter(({ how }) => how === 'start').length < config.attempts.guest) return [];
  if (findOnlineFallbackNode(vmid, from, situation) !== undefined) return [];
  const home = findGuestChange(run, vmid)?.home;
  const alternative =
    home !== undefined && isOnNewerRelease(from, home, cachedCluster)
      ? `, or move it back to ${home} yourself (proxroll never migrates a guest to an older release)`
      : '';
  const remedy = `find and fix the cause, then start it manually on ${from}${alternative}${formatLogHint(situation, vmid)}`;
  const isTargetSuspect = hasFailedOnTarget(listMovesOfGuest(run, vmid), from);
  const headline = `${title} was shut down for a move and now fails to start`;
  return reportLostGuest(situation, vmid, {
    headline,
    evidence: describeFailedStart(vmid, from, why, situation),
    advice: rich`${remedy}; then: ${cmd`proxroll resume`}`,
    remedy,
    ...(isTargetSuspect ? { failedGuests: [vmid], failedOn: from } : {}),
  });
}

/** Makes the journal say what is left to undo for a guest that is still on its node. */
function correctChange(move: GuestMove, { refusal }: FailedGuestOperation, { run }: Situation): readonly GuestAction[] {
  const { vmid, how, from } = move;
  const change = findGuestChange(run, vmid);
  // An earlier drain moved the guest here, and it still has to go back.
  if (change?.kind === 'guest-moved' && change.home !== from) return [recordChange({ ...change, to: from })];
  // A guest that was asked to shut down may still stop. It must then be started again, even if the run has been cancelled.
  if (how === 'restart-migration' && (refusal === 'still-up' || refusal === 'cancelled'))
    return [recordChange({ kind: 'guest-stopped', ...identifyGuest(move, from), ...omitUndefined({ uid: change?.uid }) })];
  if (change === undefined || change.kind === 'ha-stopped' || (change.kind === 'guest-stopped' && isShutdownOperation(how))) return [];
  return [closeChange(change, { detail: 'it was not moved' })];
}

function pauseIfOutOfAttempts(move: GuestMove, failures: readonly FailedAttempt[], situation: Situation): readonly GuestAction[] {
  return assessAttempts(move, failures, situation) === 'give-up' ? [requestPause(situation, createRefusal(move, failures, situation))] : [];
}

/** `extra-time` means that the guest has no attempt left, but is waited for because it may still stop. */
function assessAttempts(move: GuestMove, failures: readonly FailedAttempt[], situation: Situation): 'retry' | 'extra-time' | 'give-up' {
  if (failures.length === 0) return 'retry';
  if (situation.memory.pause !== undefined) return 'give-up';
  const state = deriveGuestState(situation, move.vmid);
  const isCostly = wouldProlongDowntime(move, situation);
  if (failures.length < situation.config.attempts.guest && !(isCostly && isShutdownOperation(move.how))) return 'retry';
  const mayStop = state.state === 'stopping' && state.wasDelivered && isWithinGracePeriod(move.startedAtMs, situation);
  return mayStop && !isCostly ? 'extra-time' : 'give-up';
}

/** Returns the failed operation after which the guest has no attempt left. */
function findLastAttempt({ vmid }: GuestFacts, situation: Situation): GuestMove | undefined {
  if (getAttempts(situation, vmid).failures.length < situation.config.attempts.guest) return undefined;
  const last = listMovesOfGuest(situation.run, vmid).at(-1);
  return last?.end === 'stayed' ? last : undefined;
}

export function hasExtraTime(guest: GuestFacts, situation: Situation): boolean {
  const last = findLastAttempt(guest, situation);
  return last !== undefined && assessAttempts(last, getAttempts(situation, guest.vmid).failures, situation) === 'extra-time';
}

/** Finds the reason why a guest that still runs on the node must not be tried again. */
export function findReasonToGiveUp(guest: GuestFacts, situation: Situation): PauseError | undefined {
  const last = findLastAttempt(guest, situation);
  if (last === undefined) return findFailedStartOnTarget(guest, situation);
  return hasExtraTime(guest, situation) ? undefined : createRefusal(last, getAttempts(situation, guest.vmid).failures, situation);
}

/** Another attempt for a guest that failed to start on its target and was moved back would only cause more downtime. */
function findFailedStartOnTarget(guest: GuestFacts, situation: Situation): PauseError | undefined {
  const { run } = situation;
  const moves = listMovesOfGuest(run, guest.vmid);
  const target = findNodeWhereStartFailed(moves);
  if (target === undefined || isBeforeLastPause(moves.at(-1), situation)) return undefined;
  const failure = getAttempts(situation, guest.vmid)
    .failures.filter(({ to }) => to === target)
    .at(-1);
  return new PauseError('drain.refused', {
    headline: `${formatGuestTitle(guest)} failed to start on ${target}, so it was moved back to ${guest.node} and is running there again`,
    evidence: `${target}: ${failure?.why ?? 'see the task log on that node'}`,
    advice: (retry) =>
      rich`fix the cause, or allow proxroll to shut the guest down (guests.policy.${guest.vmid}: shutdown), then: ${retry}`,
  });
}

function isBeforeLastPause(move: GuestMove | undefined, { run: { paused }, timeline }: Situation): boolean {
  return move !== undefined && paused !== undefined && !isAtOrAfter(timeline, move.startedAtMs, paused.atMs);
}

/** Waiting for a storage server prolongs no downtime, because its consumers cannot run without it anyway. */
function wouldProlongDowntime({ vmid, from }: GuestMove, situation: Situation): boolean {
  if (findStorageServer(vmid, situation) !== undefined) return false;
  return situation.run.temporaryChanges.some((change) => {
    if (change.kind !== 'guest-stopped' || change.home !== from || change.vmid === vmid) return false;
    const last = listMovesOfGuest(situation.run, change.vmid).at(-1);
    return last?.how === 'shutdown' && last.end === 'arrived';
  });
}

function createRefusal(move: GuestMove, failures: readonly FailedAttempt[], situation: Situation): PauseError {
  const { vmid, title, from } = move;
  const isShutdown = isShutdownOperation(move.how);
  const forNow = isShutdown
    ? formatManualStopAdvice(move, situation)
    : `fix the cause, migrate ${title} manually, or allow proxroll to shut it down (guests.policy.${vmid}: shutdown)${formatLogHint(situation, vmid)}`;
  const advice = rich`${adviseLongerShutdown(move, situation)}${forNow}`;
  const reasons = [...new Set(failures.map(({ why }) => why))];
  const listTargets = (reason: string): string =>
    [...new Set(failures.flatMap(({ to, why }) => (why === reason ? [to] : [])))].join(' and ');
  return new PauseError('drain.refused', {
    headline: `${title} is still on ${from}: it failed to ${isShutdown ? 'shut down' : 'migrate'}`,
    evidence: [
      ...reasons.map((reason) => (isShutdown ? reason : `to ${listTargets(reason)}: ${reason}`)),
      ...(move.mayStop === true ? ['it may still shut down'] : []),
    ].join('; '),
    advice: (retry) => rich`${advice}; then: ${retry}`,
    remedy: advice,
  });
}

/** `--startup` replaces the whole setting, so the command repeats the guest's order and delay. */
function adviseLongerShutdown({ vmid, kind, from }: GuestMove, { run, cachedCluster: { guests } }: Situation): RichText {
  const config = guests.known ? guests.value.find((guest) => guest.vmid === vmid)?.config : undefined;
  if (config?.known !== true || listMovesOfGuest(run, vmid).at(-1)?.mayStop !== true) return '';
  const { startOrder: order, startDelayS: up, shutdownS = 0 } = config.value;
  const startup = Object.entries(omitUndefined({ order, up, down: Math.max(600, 2 * shutdownS) })).map((entry) => entry.join('='));
  return rich`if it is only slow, raise its shutdown timeout on ${from}: ${cmd`${getGuestCliTool(kind)} set ${vmid} --startup ${startup.join(',')}`}; otherwise `;
}

/** The HA manager restarts a guest that is shut down from inside, but not one that is stopped with `qm` or `pct`. */
function formatManualStopAdvice({ vmid, title, kind, from }: GuestMove, { run }: Situation): RichText {
  // A run of the timer has usually ended by the time that someone reads this.
  const outlook = run.trigger === 'timer' ? '' : ' (the run starts it again later)';
  const forceStop = rich`force it off on ${from}${outlook}: ${cmd`${getGuestCliTool(kind)} stop ${vmid}`}`;
  return findGuestChange(run, vmid)?.kind === 'ha-stopped' ? forceStop : rich`shut ${title} down from inside the guest, or ${forceStop}`;
}
