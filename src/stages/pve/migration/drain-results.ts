/** What follows when an errand ends while a node is emptied. */
import { getGuestCliTool, type GuestFacts } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import type { DrainState } from './drain-dispatch.ts';
import { addFailedMoveAttempt, type FailedGuestOperation } from './mover.ts';
import { findGuestTemporaryChange, shutdownGracePeriodMs, recordGuestStopped, formatGuestLogHint } from './guest-operation.ts';
import { findOnlineFallbackNode } from './offline-move-phases.ts';

export async function handleDrainMoveSuccess(trip: GuestMove, on: string, leaving: DrainState): Promise<void> {
  const { context } = leaving;
  const loan = findGuestTemporaryChange(trip.vmid, context);
  if (loan?.kind === 'guest-moved' && loan.home === on && trip.how !== 'halt' && trip.how !== 'offline-migration')
    return context.record({ type: 'loan.returned', loan, detail: 'it is back' });
  if (trip.how !== 'start' || loan?.kind !== 'guest-stopped') return;
  const { kind: _kind, ...guest } = loan;
  if (on === loan.home) {
    await context.record({ type: 'loan.returned', loan, detail: 'it did not leave' });
    await assertAttemptsLeft(trip, leaving);
  } else if (context.runtime.config.return_guests)
    await context.record({ type: 'loan.taken', loan: { kind: 'guest-moved', ...guest, to: on } });
  else await context.record({ type: 'loan.returned', loan, detail: `it runs on ${on}` });
}

/** By then the disks of a guest are replicated, or its config is changed, as a rule. */
const busyRetryDelayMs = 60_000;

export async function handleDrainMoveFailure(
  trip: GuestMove,
  { why, refusal, begun, lies }: FailedGuestOperation,
  leaving: DrainState,
): Promise<void> {
  const { context } = leaving;
  const { vmid, title, how, from, to } = trip;
  const loan = findGuestTemporaryChange(vmid, context);
  // Its next errand starts it; until then it must not be forgotten.
  if (lies !== undefined) return loan === undefined ? recordGuestStopped(trip, lies, context) : undefined;
  if (how === 'start') {
    const times = addFailedMoveAttempt(vmid, { to, why }, leaving);
    // Cut off before its tool ran, as by the power of its node: it is started anew.
    const again = !begun && times < context.runtime.config.attempts.guest;
    // Else its next errand takes it back to where it ran.
    if (again || findOnlineFallbackNode(vmid, from, context.getClusterState(), context) !== undefined) return;
    throw new PauseError('guest.lost', {
      what: `${title} was shut down to be started elsewhere, and does not start`,
      seen: `${from}: ${why}`,
      next: `start it by hand on ${from}${await formatGuestLogHint(vmid, context)}; then: proxroll resume`,
    });
  }
  // It is down: it is started where it is first, and then asked again.
  if (how === 'offline-migration') return void addFailedMoveAttempt(vmid, { to, why }, leaving);
  // A guest that was away from another node before stays away from there.
  if (loan?.kind === 'guest-moved' && loan.home !== from) await context.record({ type: 'loan.taken', loan: { ...loan, to: from } });
  // A container that stops after the tool has given up stays stopped, also when the run is given up by then.
  else if (how === 'restart-migration' && (refusal === 'still-up' || refusal === 'cancelled'))
    await recordGuestStopped(trip, from, context);
  // A guest that was asked to shut down may do so yet, and must not stay down then.
  else if (loan !== undefined && loan.kind !== 'ha-stopped' && !(loan.kind === 'guest-stopped' && /^(shutdown|halt)$/.test(how)))
    await context.record({ type: 'loan.returned', loan, detail: 'it did not leave' });
  if (refusal === 'busy') return void leaving.notBefore.set(vmid, context.runtime.ports.clock.elapsed() + busyRetryDelayMs);
  addFailedMoveAttempt(vmid, { to, why }, leaving);
  await assertAttemptsLeft(trip, leaving);
}

/** A guest that refused is asked again, perhaps to another node. @throws PauseError when it was asked often enough */
async function assertAttemptsLeft(trip: GuestMove, { failed, goingDown, pause, context }: DrainState): Promise<void> {
  const attempts = failed.get(trip.vmid) ?? [];
  const stays = trip.how === 'shutdown' || trip.how === 'halt';
  const isOver =
    attempts.length >= context.runtime.config.attempts.guest || pause !== undefined || (stays && areOtherGuestsDown(trip, context));
  if (!isOver || attempts.length === 0) return;
  const refusal = new PauseError('drain.refused', {
    what: `${trip.title} stays on ${trip.from}: it would not ${stays ? 'shut down' : 'move'}`,
    seen: formatFailedAttempts(attempts, !stays),
    next: stays
      ? `${formatManualStopAdvice(trip, context)}; then: proxroll resume`
      : `fix that, move ${trip.title} by hand, or let it be stopped (guests.by_vmid.${trip.vmid}: shutdown)${await formatGuestLogHint(trip.vmid, context)}; then: proxroll resume`,
  });
  const { clock } = context.runtime.ports;
  // The clock may have been set back since.
  const leftMs = Math.min(shutdownGracePeriodMs, shutdownGracePeriodMs - (clock.now() - trip.startedAtMs));
  const isAlone = pause === undefined && !areOtherGuestsDown(trip, context);
  if (!isAlone || leftMs <= 0 || listMovesOfGuest(context.state(), trip.vmid).at(-1)?.mayStop !== true) throw refusal;
  goingDown.set(trip.vmid, { trip, untilMs: clock.elapsed() + leftMs, pause: refusal });
}

/** The HA manager starts a guest again that is shut down from inside, and not one that was stopped by `qm` or `pct`. */
function formatManualStopAdvice({ vmid, title, kind, from }: GuestMove, context: RunContext): string {
  const hard = `stop it hard (the run starts it again), on ${from}: ${getGuestCliTool(kind)} stop ${vmid}`;
  return findGuestTemporaryChange(vmid, context)?.kind === 'ha-stopped' ? hard : `shut ${title} down from inside, or ${hard}`;
}

/**
 * A guest that went down after all continues as if it had done so in time.
 * @param left guests that still run on the node
 * @throws PauseError when one has had its time
 */
export function checkPendingShutdowns(left: readonly GuestFacts[], { goingDown, failed, context }: DrainState): void {
  for (const [vmid, { trip, untilMs, pause }] of goingDown) {
    const isUp = left.some((guest) => guest.vmid === vmid);
    if (isUp && context.runtime.ports.clock.elapsed() < untilMs && !areOtherGuestsDown(trip, context)) continue;
    goingDown.delete(vmid);
    if (isUp) throw pause;
    failed.delete(vmid);
  }
}

/** Guests that have shut down would be down for nothing while another one is given its whole time once more. */
function areOtherGuestsDown({ vmid, from }: GuestMove, context: RunContext): boolean {
  const { loans } = context.state();
  return loans.some((loan) => loan.kind === 'guest-stopped' && loan.home === from && loan.vmid !== vmid && wasShutDown(loan.vmid, context));
}

function wasShutDown(vmid: number, context: RunContext): boolean {
  const last = listMovesOfGuest(context.state(), vmid).at(-1);
  return last?.how === 'shutdown' && last.end === 'arrived';
}

/** A repeated reason is told once, with the nodes that it was about. */
function formatFailedAttempts(attempts: readonly { readonly to: string; readonly why: string }[], withNodes: boolean): string {
  const reasons = [...new Set(attempts.map(({ why }) => why))];
  if (!withNodes) return reasons.join('; ');
  return reasons
    .map((reason) => `to ${[...new Set(attempts.flatMap(({ to, why }) => (why === reason ? [to] : [])))].join(' and ')}: ${reason}`)
    .join('; ');
}
