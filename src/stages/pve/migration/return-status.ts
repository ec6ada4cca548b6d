/** Guests that are away while their node is back: which of them have nothing left to wait for, and what is told about the others. */
import { guestStatusQuery } from '../../../clients/proxmox/guests/qm-pct.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { type GuestFacts, formatGuestTitle, needsEvacuation, formatUnlockCommand } from '../../../model/guests/guest.ts';
import { getTemporaryChangeId, formatRevertCommand, type TemporaryGuestChange } from '../../../model/run/temporary-change.ts';
import type { ReturnGuestsStep } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { hasBootedSince, isGuestUp, readNodeBootState } from '../discovery/live-guests.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { readClusterTasks } from '../clients/tasks.ts';
import { formatGuestLogHint, findGuestTemporaryChange, shutdownGracePeriodMs } from './guest-operation.ts';
import { getNextOfflineMovePhase, findNodeWhereStartFailed } from './offline-move-phases.ts';

/**
 * For a guest that was moved away and does not run: whether its node has booted since, and may be about to start it, or is through with that.
 * @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function detectHostRebootSinceMove(guest: GuestFacts, context: RunContext): Promise<'starts' | 'started' | undefined> {
  const arrival = context
    .state()
    .guests.filter(({ vmid, end }) => vmid === guest.vmid && end === 'arrived')
    .at(-1);
  if (arrival === undefined || needsEvacuation(guest)) return undefined;
  const boot = await readNodeBootState(guest.node, context);
  if (!hasBootedSince(arrival.startedAtMs, boot, context)) return undefined;
  if (boot.startsGuests) return 'starts';
  return (await isGuestUp(guest, context)) ? undefined : 'started';
}

/** systemd ends a shutdown by force after half an hour (`JobTimeoutSec` of its poweroff.target): a guest that runs by then has not received it. */
const maxShutdownDurationMs = 30 * 60_000;

/**
 * `qm shutdown` and `pct shutdown` stop waiting when their time is up, and the guest goes on shutting down.
 * @returns when it was asked to, while it runs as it did then and may go down yet @throws UnreadableStateError, CommandFailedError, UnparsableOutputError, ShellError
 */
export async function findPendingShutdownStartMs(
  loan: TemporaryGuestChange,
  guest: GuestFacts,
  context: RunContext,
): Promise<number | undefined> {
  // Where its node reports nothing at the moment, the guest itself is asked.
  const askedAtMs = needsEvacuation(guest) ? findLastShutdownRequestMs(loan, guest, context) : undefined;
  const nowMs = context.runtime.ports.clock.now();
  if (askedAtMs === undefined || nowMs - askedAtMs >= maxShutdownDurationMs) return undefined;
  const now = await runQuery(getHostShell(context, guest.node), guestStatusQuery(guest));
  if (now.kind === 'not-here') throw new UnreadableStateError(`${formatGuestTitle(guest)} has just left ${guest.node}`);
  if (now.status.kind === 'stopped') return undefined;
  // In its first second it has none.
  const { uptimeS = 0 } = now;
  return nowMs - uptimeS * 1000 < askedAtMs || (await wasLiveMigratedWithoutRestart(guest, askedAtMs, context)) ? askedAtMs : undefined;
}

/** A live migration begins a new process, and takes along a shutdown that is under way. @returns whether that is why the process is so young */
async function wasLiveMigratedWithoutRestart({ kind, vmid }: GuestFacts, sinceMs: number, context: RunContext): Promise<boolean> {
  if (kind !== 'qemu') return false;
  const tasks = await listTaskTypesSince(vmid, sinceMs, context);
  return tasks.includes('qmigrate') && !tasks.includes('qmstart');
}

async function listTaskTypesSince(vmid: number, sinceMs: number, context: RunContext): Promise<readonly string[]> {
  const tasks = await readClusterTasks(getLocalShell(context));
  return tasks.filter(({ id, startedAtS }) => id === String(vmid) && startedAtS * 1000 >= sinceMs).map(({ type }) => type);
}

function findLastShutdownRequestMs(loan: TemporaryGuestChange, guest: GuestFacts, context: RunContext): number | undefined {
  if (!mayHaveRequestedShutdown(loan)) return undefined;
  if (loan.askedAtMs !== undefined) return loan.askedAtMs;
  // A guest that was moved is shut down only to go home.
  if (loan.kind === 'guest-moved') return findTimedOutShutdownStartMs(guest, loan, context);
  const { loanedAtMs, guests } = context.state();
  const takenAtMs = loanedAtMs[getTemporaryChangeId(loan)] ?? 0;
  const last = guests.filter(({ vmid, startedAtMs }) => vmid === loan.vmid && startedAtMs >= takenAtMs).at(-1);
  // Seen down or started since, or never asked.
  if (last !== undefined && (last.end !== 'stayed' || last.begun === false)) return undefined;
  if (last === undefined) return takenAtMs;
  // The clock may have been set forward meanwhile, and no tool waits for longer.
  return Math.max(last.startedAtMs, (last.endedAtMs ?? 0) - shutdownGracePeriodMs);
}

/** Whether we may have asked it to shut down. */
export function mayHaveRequestedShutdown(
  loan: TemporaryGuestChange,
): loan is Extract<TemporaryGuestChange, { readonly askedAtMs?: number }> {
  return loan.kind === 'guest-stopped' || loan.kind === 'guest-moved';
}

/** @returns why there is nothing left to do for this guest, or nothing. A state that would end it is asked for directly, not taken from the broadcast. */
export async function checkGuestReturnComplete(
  loan: TemporaryGuestChange,
  guest: GuestFacts,
  context: RunContext,
): Promise<string | undefined> {
  switch (loan.kind) {
    case 'guest-moved':
      if ((await getNextOfflineMovePhase(guest, context)) !== undefined) return undefined;
      if (guest.node === loan.home) return 'it is back';
      if (needsEvacuation(guest) || (await detectHostRebootSinceMove(guest, context)) !== undefined) return undefined;
      return (await isGuestUp(guest, context)) ? undefined : `it was stopped on ${guest.node} by somebody else`;
    case 'guest-stopped':
      if (!(await isGuestUp(guest, context))) return undefined;
      if (!wasMovedOffline(guest, loan, context)) return 'it runs';
      // Started where it had been moved while it was down, by a person or with that node: it goes home like others.
      await context.record({ type: 'loan.taken', loan: { ...loan, kind: 'guest-moved', to: guest.node } });
      return undefined;
    case 'ha-moved':
      if (guest.node === loan.home && guest.lock !== 'migrate') return 'it is back';
      if (guest.ha === undefined) {
        // Somebody has removed it from HA: it goes home like all others.
        const { kind: _kind, ...own } = loan;
        await context.record({ type: 'loan.taken', loan: { kind: 'guest-moved', ...own, to: guest.node } });
        return undefined;
      }
      return guest.ha.requested === 'started' ? undefined : `it was stopped on ${guest.node} by somebody else`;
    case 'ha-stopped':
      // Until it is in HA again nobody restarts it.
      if (guest.ha?.requested !== loan.requested) return undefined;
      return (await isGuestUp(guest, context)) ? 'it runs' : undefined;
    case 'guest-left':
      return (await isGuestUp(guest, context)) ? 'it runs' : undefined;
    default:
      return loan satisfies never;
  }
}

/**
 * Guests that would not shut down for this node, and that a person stopped since, as the pause asked: they start again like those that obeyed.
 * The HA manager leaves a guest down that was stopped by hand.
 */
export async function recordManuallyStoppedGuests(node: string, context: RunContext): Promise<void> {
  const refused = (vmid: number) => {
    const last = listMovesOfGuest(context.state(), vmid).at(-1);
    return (
      last?.from === node &&
      last.end === 'stayed' &&
      /^(shutdown|halt)$/.test(last.how) &&
      findGuestTemporaryChange(vmid, context) === undefined
    );
  };
  if (!context.state().guests.some(({ vmid }) => refused(vmid))) return;
  const { guests } = await refreshClusterState(context);
  for (const guest of guests) {
    if (guest.node !== node || !refused(guest.vmid) || (await isGuestUp(guest, context))) continue;
    const loan = { vmid: guest.vmid, guest: guest.kind, title: formatGuestTitle(guest), home: node } as const;
    const isManaged = guest.ha !== undefined && guest.ha.requested !== 'ignored';
    await context.record({
      type: 'loan.taken',
      loan: isManaged ? { kind: 'ha-stopped', ...loan, requested: 'started' } : { kind: 'guest-stopped', ...loan },
    });
  }
}

/** @returns when it was last asked to shut down for its way home, where it had not when that was given up */
export function findTimedOutShutdownStartMs(
  { vmid, node }: GuestFacts,
  loan: TemporaryGuestChange,
  context: RunContext,
): number | undefined {
  const last = listMovesOfGuest(context.state(), vmid).at(-1);
  return loan.kind === 'guest-moved' && last?.mayStop === true && last.from === node ? last.startedAtMs : undefined;
}

/** Whether somebody has started it since it was asked to shut down. By the tasks: with a clock that was set, its uptime tells nothing. */
export async function checkGuestRestartedSinceShutdown(
  loan: TemporaryGuestChange,
  guest: GuestFacts,
  askedAtMs: number | undefined,
  context: RunContext,
): Promise<boolean> {
  if (askedAtMs === undefined) return false;
  const tasks = await listTaskTypesSince(guest.vmid, askedAtMs, context);
  if (!tasks.includes(guest.kind === 'qemu' ? 'qmstart' : 'vzstart')) return false;
  if (mayHaveRequestedShutdown(loan) && loan.askedAtMs !== undefined) {
    const { askedAtMs: _over, ...now } = loan;
    await context.record({ type: 'loan.taken', loan: now });
  }
  return true;
}

/** An earlier attempt of this run shut it down, could not move it or start it at home, and started it again: another would interrupt it again. */
export function wasRestartedByFailedReturn({ vmid, node }: GuestFacts, beganAtMs: number, context: RunContext): boolean {
  const { clock } = context.runtime.ports;
  const stepBeganMs = clock.now() - (clock.elapsed() - beganAtMs);
  const trips = context.state().guests.filter((trip) => trip.vmid === vmid && trip.startedAtMs < stepBeganMs);
  if (trips.at(-1)?.to === node && findNodeWhereStartFailed(trips) !== undefined) return true;
  return trips.some(({ how, end, begun, from }) => how === 'offline-migration' && end === 'stayed' && begun !== false && from === node);
}

/** Whether this run moved it, while it was down, to where it is now. */
function wasMovedOffline(guest: GuestFacts, loan: TemporaryGuestChange, context: RunContext): boolean {
  if (guest.node === loan.home || !context.runtime.config.return_guests) return false;
  return context
    .state()
    .guests.some(({ vmid, how, end, to }) => vmid === guest.vmid && how === 'offline-migration' && end === 'arrived' && to === guest.node);
}

/** @param lock that keeps it there, if any: only a person removes that */
export async function warnAboutStrandedGuest(
  loan: TemporaryGuestChange,
  why: string,
  lock: string | undefined,
  context: RunContext,
): Promise<void> {
  const log = await formatGuestLogHint(loan.vmid, context, loan.kind === 'ha-moved' ? 'ha' : 'ours');
  const byHand =
    loan.kind === 'ha-moved'
      ? formatRevertCommand(loan)
      : loan.kind === 'guest-moved'
        ? `move it to ${loan.home} by hand`
        : `start it on ${loan.home} by hand`;
  const on = loan.kind === 'ha-moved' ? 'its node' : loan.kind === 'guest-moved' ? loan.to : loan.home;
  const unlock = `make sure that nothing works on it, then on ${on}: ${formatUnlockCommand({ kind: loan.guest, vmid: loan.vmid })}; then ${byHand}`;
  const stays = lock === undefined ? why : `it is locked (${lock}), and has been for as long as it was waited for`;
  await context.record({
    type: 'warned',
    subject: loan.title,
    what: `${formatStrandedState(loan)}: ${stays}`,
    stays,
    next: lock !== undefined ? unlock : hasPendingShutdown(loan) ? formatRevertCommand(loan) : `${byHand} when that is fixed${log}`,
  });
}

/** Whether this step has told that the guest stays where it is: then it is done with it. */
export function wasStrandedGuestReported(loan: TemporaryGuestChange, step: ReturnGuestsStep, context: RunContext): boolean {
  const { steps, warnings } = context.state();
  const state = steps.get(step.id);
  const sinceMs = state === undefined || state.status === 'waiting' ? Number.POSITIVE_INFINITY : state.startedAtMs;
  return warnings.some(({ atMs, subject, stays }) => atMs >= sinceMs && subject === loan.title && stays !== undefined);
}

function hasPendingShutdown(loan: TemporaryGuestChange): boolean {
  return mayHaveRequestedShutdown(loan) && loan.askedAtMs !== undefined;
}

function formatStrandedState(loan: TemporaryGuestChange): string {
  if (hasPendingShutdown(loan))
    return `may go down yet on ${loan.kind === 'guest-moved' ? loan.to : ((loan.kind === 'guest-stopped' ? loan.on : undefined) ?? loan.home)}`;
  if (loan.kind === 'ha-moved') return `stays away from ${loan.home}`;
  return loan.kind === 'guest-moved' ? `stays on ${loan.to}` : `stays stopped on ${loan.home}`;
}

export function listGuestChangesToRevert({ node, vmids }: ReturnGuestsStep, context: RunContext): readonly TemporaryGuestChange[] {
  return context
    .state()
    .loans.filter(
      (loan): loan is TemporaryGuestChange =>
        'vmid' in loan && (vmids?.includes(loan.vmid) ?? true) && (loan.home === node || ('sake' in loan && loan.sake === node)),
    );
}
