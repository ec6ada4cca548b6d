/** Handles the result of each guest operation during a drain. */
import { getGuestCliTool, type GuestFacts } from '../../../model/guests/guest.ts';
import { isOnNewerRelease } from '../../../model/guests/release-obstacles.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import type { DrainState } from './drain-dispatch.ts';
import { addFailedMoveAttempt, type FailedGuestOperation } from './mover.ts';
import { findGuestTemporaryChange, shutdownGracePeriodMs, recordGuestStopped, formatGuestLogHint } from './guest-operation.ts';
import type { FailedMoveAttempt } from './guest-records.ts';
import { findOnlineFallbackNode } from './offline-move-phases.ts';
import { findStorageServerGuest } from './storage-server-shutdown.ts';

export async function handleDrainMoveSuccess(move: GuestMove, node: string, drain: DrainState): Promise<void> {
  const { context } = drain;
  const change = findGuestTemporaryChange(move.vmid, context);
  if (change?.kind === 'guest-moved' && change.home === node && move.how !== 'halt' && move.how !== 'offline-migration')
    return context.record({ type: 'loan.returned', loan: change, detail: 'it is back' });
  if (move.how !== 'start' || change?.kind !== 'guest-stopped') return;
  const { kind: _kind, ...guest } = change;
  if (node === change.home) {
    await context.record({ type: 'loan.returned', loan: change, detail: 'it was not moved' });
    await assertAttemptsLeft(move, drain);
  } else if (context.runtime.config.return_guests)
    await context.record({ type: 'loan.taken', loan: { kind: 'guest-moved', ...guest, to: node } });
  else await context.record({ type: 'loan.returned', loan: change, detail: `it is running on ${node}` });
}

/**
 * How long to wait before retrying a move that Proxmox VE refused because the guest was busy. A replication or configuration change usually
 * finishes within this time.
 */
const busyRetryDelayMs = 60_000;

export async function handleDrainMoveFailure(
  move: GuestMove,
  { why, refusal, begun, stoppedOn }: FailedGuestOperation,
  drain: DrainState,
): Promise<void> {
  const { context } = drain;
  const { vmid, title, how, from, to } = move;
  const change = findGuestTemporaryChange(vmid, context);
  // The failed move left the guest stopped. We journal that now, so that the guest is started again even if the run is interrupted.
  if (stoppedOn !== undefined) return change === undefined ? recordGuestStopped(move, stoppedOn, context) : undefined;
  if (how === 'start') {
    const failures = addFailedMoveAttempt(vmid, { to, why }, drain);
    // The start is only retried if it was interrupted before `qm` or `pct` ran, for example by a power failure.
    const canRetry = !begun && failures < context.runtime.config.attempts.guest;
    // The run does not pause yet if the start can be retried, or if the guest can be moved back to the node where it last ran.
    if (canRetry || findOnlineFallbackNode(vmid, from, context.getClusterState(), context) !== undefined) return;
    const isStuckOnNewerRelease = change !== undefined && isOnNewerRelease(from, change.home, context.getClusterState());
    const alternative = isStuckOnNewerRelease
      ? `, or move it back to ${change.home} yourself (proxroll never migrates a guest to an older release)`
      : '';
    const remedy = `start it manually on ${from}${alternative}${await formatGuestLogHint(vmid, context)}`;
    throw new PauseError('guest.lost', {
      what: `${title} was shut down for a move and now fails to start`,
      seen: `${from}: ${why}`,
      next: `${remedy}; then: proxroll resume`,
      remedy,
    });
  }
  // The guest is stopped, so the failure is only counted and the run does not pause here. The run must first start the guest again.
  if (how === 'offline-migration') return void addFailedMoveAttempt(vmid, { to, why }, drain);
  // If an earlier drain moved the guest here from another node, the journal must still say that it has to go back to that node.
  if (change?.kind === 'guest-moved' && change.home !== from) await context.record({ type: 'loan.taken', loan: { ...change, to: from } });
  // The container may still stop after `pct` has timed out. It must then be started again, even if the run has been cancelled.
  else if (how === 'restart-migration' && (refusal === 'still-up' || refusal === 'cancelled'))
    await recordGuestStopped(move, from, context);
  // The journal's record of the move is closed, unless the guest received a shutdown request. Such a guest may still stop, and the record
  // makes sure that it is then started again.
  else if (change !== undefined && change.kind !== 'ha-stopped' && !(change.kind === 'guest-stopped' && /^(shutdown|halt)$/.test(how)))
    await context.record({ type: 'loan.returned', loan: change, detail: 'it was not moved' });
  if (refusal === 'busy') {
    drain.records.get(vmid).retryAtMs = context.runtime.ports.clock.elapsed() + busyRetryDelayMs;
    return;
  }
  addFailedMoveAttempt(vmid, { to, why }, drain);
  await assertAttemptsLeft(move, drain);
}

/**
 * Pauses the run if the guest has used up its attempts to leave the node. If the guest may still be shutting down, it is first given extra
 * time.
 *
 * @throws PauseError
 */
async function assertAttemptsLeft(move: GuestMove, { records, pause, context }: DrainState): Promise<void> {
  const record = records.get(move.vmid);
  const attempts = record.failedAttempts;
  const isShutdown = move.how === 'shutdown' || move.how === 'halt';
  const isOutOfAttempts =
    attempts.length >= context.runtime.config.attempts.guest || pause !== undefined || (isShutdown && wouldProlongDowntime(move, context));
  if (!isOutOfAttempts || attempts.length === 0) return;
  const advice = isShutdown
    ? formatManualStopAdvice(move, context)
    : `fix the cause, migrate ${move.title} manually, or allow proxroll to shut it down (guests.by_vmid.${move.vmid}: shutdown)${await formatGuestLogHint(move.vmid, context)}`;
  const refusalPause = new PauseError('drain.refused', {
    what: `${move.title} is still on ${move.from}: it failed to ${isShutdown ? 'shut down' : 'migrate'}`,
    seen: formatFailedAttempts(attempts, !isShutdown),
    next: (retry) => `${advice}; then: ${retry}`,
    remedy: advice,
  });
  const { clock } = context.runtime.ports;
  // The wait is capped at the grace period, in case the wall clock was set back.
  const leftMs = Math.min(shutdownGracePeriodMs, shutdownGracePeriodMs - (clock.now() - move.startedAtMs));
  const mayWaitLonger = pause === undefined && !wouldProlongDowntime(move, context);
  if (!mayWaitLonger || leftMs <= 0 || listMovesOfGuest(context.state(), move.vmid).at(-1)?.mayStop !== true) throw refusalPause;
  record.pendingShutdown = { move, deadlineMs: clock.elapsed() + leftMs, pause: refusalPause };
}

/**
 * Tells the administrator how to stop a guest by hand. The advice differs for HA guests, because the HA manager restarts a guest that is
 * shut down from inside, but not a guest that is stopped with `qm` or `pct`.
 */
function formatManualStopAdvice({ vmid, title, kind, from }: GuestMove, context: RunContext): string {
  const forceStop = `force it off with "${getGuestCliTool(kind)} stop ${vmid}" on ${from} (the run starts it again later)`;
  return findGuestTemporaryChange(vmid, context)?.kind === 'ha-stopped'
    ? forceStop
    : `shut ${title} down from inside the guest, or ${forceStop}`;
}

/**
 * Checks the guests that were given extra time to shut down. A guest that has stopped by now is treated as if it had stopped in time.
 *
 * @param remaining The guests that still run on the node.
 * @throws PauseError if a guest's extra time is over.
 */
export function checkPendingShutdowns(remaining: readonly GuestFacts[], { records, context }: DrainState): void {
  for (const record of records.list()) {
    if (record.pendingShutdown === undefined) continue;
    const { move, deadlineMs, pause } = record.pendingShutdown;
    const isUp = remaining.some((guest) => guest.vmid === record.vmid);
    if (isUp && context.runtime.ports.clock.elapsed() < deadlineMs && !wouldProlongDowntime(move, context)) continue;
    record.pendingShutdown = undefined;
    if (isUp) throw pause;
    record.failedAttempts = [];
  }
}

/**
 * Returns whether waiting longer for this guest to shut down would extend the downtime of guests that are already stopped. The result is
 * always `false` for a guest that serves storage, because the guests that use its storage cannot run without it anyway.
 */
function wouldProlongDowntime({ vmid, from }: GuestMove, context: RunContext): boolean {
  if (findStorageServerGuest(vmid, context) !== undefined) return false;
  const { loans } = context.state();
  return loans.some(
    (change) => change.kind === 'guest-stopped' && change.home === from && change.vmid !== vmid && wasShutDown(change.vmid, context),
  );
}

function wasShutDown(vmid: number, context: RunContext): boolean {
  const last = listMovesOfGuest(context.state(), vmid).at(-1);
  return last?.how === 'shutdown' && last.end === 'arrived';
}

/**
 * Formats the failed attempts to move a guest. Each distinct reason is listed once, optionally with the target nodes that it applies to.
 */
function formatFailedAttempts(attempts: readonly FailedMoveAttempt[], withNodes: boolean): string {
  const reasons = [...new Set(attempts.map(({ why }) => why))];
  if (!withNodes) return reasons.join('; ');
  return reasons
    .map((reason) => `to ${[...new Set(attempts.flatMap(({ to, why }) => (why === reason ? [to] : [])))].join(' and ')}: ${reason}`)
    .join('; ');
}
