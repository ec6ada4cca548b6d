/** Determines whether each moved or stopped guest is back to normal, and warns about those that are not. */
import { guestStatusQuery } from '../../../clients/proxmox/guests/qm-pct.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { type GuestFacts, formatGuestTitle, mayGuestBeRunning, formatUnlockCommand } from '../../../model/guests/guest.ts';
import {
  getTemporaryChangeId,
  formatRevertCommand,
  isAwaitingOfflineServer,
  type TemporaryGuestChange,
} from '../../../model/run/temporary-change.ts';
import type { MoveGuestsBackStep } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { listMovesOfGuest } from '../../../engine/journal/run-state.ts';
import { hasNodeBootedSince, isGuestUp, readNodeBootState } from '../discovery/live-guests.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { readClusterTasks } from '../clients/tasks.ts';
import { formatGuestLogHint, findGuestTemporaryChange, shutdownGracePeriodMs } from './guest-operation.ts';
import { getNextOfflineMovePhase, findNodeWhereStartFailed } from './offline-move-phases.ts';

/**
 * Checks whether a moved guest is stopped because its current node has rebooted since the move.
 *
 * @returns `autostart-running` if the node is still starting its guests, `autostart-over` if it has finished without starting this one, and
 * `undefined` otherwise.
 */
export async function detectNodeRebootSinceGuestMove(
  guest: GuestFacts,
  context: RunContext,
): Promise<'autostart-running' | 'autostart-over' | undefined> {
  const arrival = context
    .state()
    .guests.filter(({ vmid, end }) => vmid === guest.vmid && end === 'arrived')
    .at(-1);
  if (arrival === undefined || mayGuestBeRunning(guest)) return undefined;
  const boot = await readNodeBootState(guest.node, context);
  if (!hasNodeBootedSince(arrival.startedAtMs, boot, context)) return undefined;
  if (boot.startsGuests) return 'autostart-running';
  return (await isGuestUp(guest, context)) ? undefined : 'autostart-over';
}

/**
 * The longest time that a guest's shutdown can take, because systemd forces the power-off after 30 minutes (`JobTimeoutSec` of
 * poweroff.target). A guest that is still running after that time never received the shutdown request.
 */
const maxShutdownDurationMs = 30 * 60_000;

/**
 * Returns the time of the last shutdown request if the guest has been running ever since and may still stop.
 *
 * `qm shutdown` and `pct shutdown` stop waiting at their timeout, but the guest continues to shut down.
 */
export async function findPendingShutdownRequestTimeMs(
  change: TemporaryGuestChange,
  guest: GuestFacts,
  context: RunContext,
): Promise<number | undefined> {
  // If the guest's node currently reports no status, the guest counts as running and is queried directly below.
  const askedAtMs = mayGuestBeRunning(guest) ? findLastShutdownRequestMs(change, guest, context) : undefined;
  const nowMs = context.runtime.ports.clock.now();
  if (askedAtMs === undefined || nowMs - askedAtMs >= maxShutdownDurationMs) return undefined;
  const now = await runQuery(getHostShell(context, guest.node), guestStatusQuery(guest));
  if (now.kind === 'not-here') throw new UnreadableStateError(`${formatGuestTitle(guest)} has just left ${guest.node}`);
  if (now.status.kind === 'stopped') return undefined;
  // The uptime defaults to 0, because Proxmox VE reports none during a guest's first second.
  const { uptimeS = 0 } = now;
  return nowMs - uptimeS * 1000 < askedAtMs || (await wasLiveMigratedWithoutRestart(guest, askedAtMs, context)) ? askedAtMs : undefined;
}

/**
 * Returns whether the VM was live-migrated, but not restarted, since `sinceMs`. A live migration resets the VM's uptime just as a restart
 * does, but a shutdown that is in progress continues on the target node.
 */
async function wasLiveMigratedWithoutRestart({ kind, vmid }: GuestFacts, sinceMs: number, context: RunContext): Promise<boolean> {
  if (kind !== 'qemu') return false;
  const tasks = await listTaskTypesSince(vmid, sinceMs, context);
  return tasks.includes('qmigrate') && !tasks.includes('qmstart');
}

async function listTaskTypesSince(vmid: number, sinceMs: number, context: RunContext): Promise<readonly string[]> {
  const tasks = await readClusterTasks(getLocalShell(context));
  return tasks.filter(({ id, startedAtS }) => id === String(vmid) && startedAtS * 1000 >= sinceMs).map(({ type }) => type);
}

function findLastShutdownRequestMs(change: TemporaryGuestChange, guest: GuestFacts, context: RunContext): number | undefined {
  if (!canChangeInvolveGuestShutdown(change)) return undefined;
  if (change.askedAtMs !== undefined) return change.askedAtMs;
  // A guest that the run has migrated is only shut down for its offline move back, so only that shutdown can be pending.
  if (change.kind === 'guest-moved') return findTimedOutShutdownRequestTimeMs(guest, change, context);
  const { loanedAtMs, guests } = context.state();
  const takenAtMs = loanedAtMs[getTemporaryChangeId(change)] ?? 0;
  const last = guests.filter(({ vmid, startedAtMs }) => vmid === change.vmid && startedAtMs >= takenAtMs).at(-1);
  // No shutdown is pending if a later operation has succeeded, or if the shutdown command never ran.
  if (last !== undefined && (last.end !== 'stayed' || last.begun === false)) return undefined;
  if (last === undefined) return takenAtMs;
  // The request is dated no earlier than one grace period before the operation ended. No command waits longer than that, so a larger gap
  // means that the wall clock jumped forward.
  return Math.max(last.startedAtMs, (last.endedAtMs ?? 0) - shutdownGracePeriodMs);
}

export function canChangeInvolveGuestShutdown(
  change: TemporaryGuestChange,
): change is Extract<TemporaryGuestChange, { readonly askedAtMs?: number }> {
  return change.kind === 'guest-stopped' || change.kind === 'guest-moved';
}

/**
 * Checks whether a moved or stopped guest needs no further action. The guest's status is confirmed directly on its node, because the
 * cluster-wide status may be stale.
 *
 * @returns The reason why no action is needed, or `undefined` if the guest still has to be moved or started.
 */
export async function checkGuestReturnComplete(
  change: TemporaryGuestChange,
  guest: GuestFacts,
  context: RunContext,
): Promise<string | undefined> {
  switch (change.kind) {
    case 'guest-moved':
      if ((await getNextOfflineMovePhase(guest, context)) !== undefined) return undefined;
      if (guest.node === change.home) return 'it is back';
      if (mayGuestBeRunning(guest) || (await detectNodeRebootSinceGuestMove(guest, context)) !== undefined) return undefined;
      return (await isGuestUp(guest, context)) ? undefined : `someone else stopped it on ${guest.node}`;
    case 'guest-stopped':
      if (!(await isGuestUp(guest, context))) return undefined;
      if (!wasMovedOffline(guest, change, context)) return 'it is running';
      // The guest was migrated while it was stopped, and an administrator or its new node has since started it. From now on it is treated
      // like any other running guest that has to move back.
      await context.record({ type: 'loan.taken', loan: { ...change, kind: 'guest-moved', to: guest.node } });
      return undefined;
    case 'ha-moved':
      if (guest.node === change.home && guest.lock !== 'migrate') return 'it is back';
      if (guest.ha === undefined) {
        // Someone has removed the guest from HA, so proxroll has to migrate it back itself.
        const { kind: _kind, ...own } = change;
        await context.record({ type: 'loan.taken', loan: { kind: 'guest-moved', ...own, to: guest.node } });
        return undefined;
      }
      return guest.ha.requested === 'started' ? undefined : `someone else stopped it on ${guest.node}`;
    case 'ha-stopped':
      // The guest only counts as restored once its original HA state is requested again, because HA does not protect it until then.
      if (guest.ha?.requested !== change.requested) return undefined;
      return (await isGuestUp(guest, context)) ? 'it is running' : undefined;
    case 'guest-left':
      return (await isGuestUp(guest, context)) ? 'it is running' : undefined;
    default:
      return change satisfies never;
  }
}

/**
 * Journals the guests that ignored their shutdown and that the administrator then stopped by hand, so that the run starts them again. This
 * includes HA guests, because the HA manager does not restart a guest that was stopped by hand.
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
    const change = { vmid: guest.vmid, guest: guest.kind, title: formatGuestTitle(guest), home: node } as const;
    const isManaged = guest.ha !== undefined && guest.ha.requested !== 'ignored';
    await context.record({
      type: 'loan.taken',
      loan: isManaged ? { kind: 'ha-stopped', ...change, requested: 'started' } : { kind: 'guest-stopped', ...change },
    });
  }
}

/** Returns when the guest was last asked to shut down for the move back to its original node, provided that this shutdown timed out. */
export function findTimedOutShutdownRequestTimeMs(
  { vmid, node }: GuestFacts,
  change: TemporaryGuestChange,
  context: RunContext,
): number | undefined {
  const last = listMovesOfGuest(context.state(), vmid).at(-1);
  return change.kind === 'guest-moved' && last?.mayStop === true && last.from === node ? last.startedAtMs : undefined;
}

/**
 * Checks whether someone has started the guest since the shutdown request, and clears the pending shutdown if so. The task list is used
 * because uptime is misleading after the clock has been changed.
 */
export async function checkGuestRestartedSinceShutdown(
  change: TemporaryGuestChange,
  guest: GuestFacts,
  askedAtMs: number | undefined,
  context: RunContext,
): Promise<boolean> {
  if (askedAtMs === undefined) return false;
  const tasks = await listTaskTypesSince(guest.vmid, askedAtMs, context);
  if (!tasks.includes(guest.kind === 'qemu' ? 'qmstart' : 'vzstart')) return false;
  if (canChangeInvolveGuestShutdown(change) && change.askedAtMs !== undefined) {
    const { askedAtMs: _over, ...now } = change;
    await context.record({ type: 'loan.taken', loan: now });
  }
  return true;
}

/**
 * Returns whether an earlier attempt in this run stopped the guest, failed to move it home or to start it there, and restarted it on its
 * current node. Another attempt would only cause more downtime.
 */
export function wasGuestRestartedAfterFailedReturn({ vmid, node }: GuestFacts, beganAtMs: number, context: RunContext): boolean {
  const { clock } = context.runtime.ports;
  const stepBeganMs = clock.now() - (clock.elapsed() - beganAtMs);
  const moves = context.state().guests.filter((move) => move.vmid === vmid && move.startedAtMs < stepBeganMs);
  if (moves.at(-1)?.to === node && findNodeWhereStartFailed(moves) !== undefined) return true;
  return moves.some(({ how, end, begun, from }) => how === 'offline-migration' && end === 'stayed' && begun !== false && from === node);
}

/** Returns whether this run moved the guest to its current node while it was stopped. */
function wasMovedOffline(guest: GuestFacts, change: TemporaryGuestChange, context: RunContext): boolean {
  if (guest.node === change.home || !context.runtime.config.return_guests) return false;
  return context
    .state()
    .guests.some(({ vmid, how, end, to }) => vmid === guest.vmid && how === 'offline-migration' && end === 'arrived' && to === guest.node);
}

/**
 * Logs a warning that a guest could not be moved back or started again.
 *
 * @param lock The lock that blocks the guest, if there is one. Only the administrator may remove it.
 */
export async function warnAboutStrandedGuest(
  change: TemporaryGuestChange,
  why: string,
  lock: string | undefined,
  context: RunContext,
): Promise<void> {
  const log = await formatGuestLogHint(change.vmid, context, change.kind === 'ha-moved' ? 'ha' : 'ours');
  const byHand =
    change.kind === 'ha-moved'
      ? formatRevertCommand(change)
      : change.kind === 'guest-moved'
        ? `migrate it to ${change.home} manually`
        : `start it on ${change.home} manually`;
  const node = change.kind === 'ha-moved' ? 'its node' : change.kind === 'guest-moved' ? change.to : change.home;
  const unlock = `check that no task is using the guest, then on ${node}: ${formatUnlockCommand({ kind: change.guest, vmid: change.vmid })}; then ${byHand}`;
  const stays = lock === undefined ? why : `it is locked (${lock}), and the lock was not released in time`;
  await context.record({
    type: 'warned',
    subject: change.title,
    what: `${formatStrandedState(change)}: ${stays}`,
    stays,
    next:
      lock !== undefined ? unlock : hasPendingShutdown(change) ? formatRevertCommand(change) : `${byHand} once the cause is fixed${log}`,
  });
}

/** Returns whether this step has already warned that the guest stays where it is. The step no longer waits for such a guest. */
export function wasStrandedGuestReported(change: TemporaryGuestChange, step: MoveGuestsBackStep, context: RunContext): boolean {
  const { steps, warnings } = context.state();
  const state = steps.get(step.id);
  const sinceMs = state === undefined || state.status === 'waiting' ? Number.POSITIVE_INFINITY : state.startedAtMs;
  return warnings.some(({ atMs, subject, stays }) => atMs >= sinceMs && subject === change.title && stays !== undefined);
}

function hasPendingShutdown(change: TemporaryGuestChange): boolean {
  return canChangeInvolveGuestShutdown(change) && change.askedAtMs !== undefined;
}

function formatStrandedState(change: TemporaryGuestChange): string {
  if (hasPendingShutdown(change))
    return `may still shut down on ${change.kind === 'guest-moved' ? change.to : ((change.kind === 'guest-stopped' ? change.on : undefined) ?? change.home)}`;
  if (change.kind === 'ha-moved') return `did not return to ${change.home}`;
  return change.kind === 'guest-moved' ? `remains on ${change.to}` : `is still stopped on ${change.home}`;
}

export function listGuestChangesToRevert({ node, vmids }: MoveGuestsBackStep, context: RunContext): readonly TemporaryGuestChange[] {
  const { loans } = context.state();
  return loans
    .filter((change) => !isAwaitingOfflineServer(change, loans))
    .filter(
      (change): change is TemporaryGuestChange =>
        'vmid' in change && (vmids?.includes(change.vmid) ?? true) && (change.home === node || ('sake' in change && change.sake === node)),
    );
}
