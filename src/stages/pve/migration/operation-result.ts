/** Determines the result of a guest operation. The exit code of `qm` or `pct` is not trusted: the guest's node and status are queried. */
import { runCommandOrThrow } from '../../../clients/core/command.ts';
import {
  classifyGuestCommandFailure,
  guestStartArgv,
  guestUnlockCommand,
  didCommandFailBeforeTouchingGuest,
  type GuestStatusOnNode,
  type GuestCommandFailureKind,
} from '../../../clients/proxmox/guests/qm-pct.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { filterRunningTasks } from '../../../clients/proxmox/pvesh.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { quorumQuery } from '../../../clients/proxmox/cluster/quorum.ts';
import { stopUnit, unitLogQuery } from '../../../clients/linux/systemd.ts';
import { getGuestCliTool, formatUnlockCommand } from '../../../model/guests/guest.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { getDurationExcludingPausesMs } from '../../../model/time/active-duration.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { listMovesOfGuest, type GuestMove } from '../../../engine/journal/run-state.ts';
import { removeSystemdJob, pollSystemdJob, hasSystemdJobJustEnded, startSystemdJob, maxJobLogLines } from '../../debian/systemd-job.ts';
import { hasNodeBootedSince, readGuestState, readNodeBootState } from '../discovery/live-guests.ts';
import { readClusterTasks } from '../clients/tasks.ts';
import {
  getMoveCancellationReason,
  formatGuestLogHint,
  saveGuestOperationLog,
  getGuestOperationSystemdUnit,
  checkWhetherToCancelMove,
  shutdownGracePeriodMs,
} from './guest-operation.ts';

export type GuestOperationResult =
  | { readonly kind: 'working' }
  /** The guest is on its target, or on another node to which someone else moved it in the meantime. */
  | { readonly kind: 'arrived'; readonly on: string }
  /** The operation failed. Unless `stoppedOn` is set, the guest is on the same node and in the same state as before. */
  | {
      readonly kind: 'stayed';
      /** Why the operation failed, which is usually the error message of `qm` or `pct`. */
      readonly why: string;
      readonly refusal: GuestCommandFailureKind | 'cancelled';
      /** False if `qm` or `pct` was never started. */
      readonly begun: boolean;
      /**
       * The node on which the failure left the guest stopped, and on which it will be started next. This is set if a container was migrated
       * but did not start, or if the guest's node went down.
       */
      readonly stoppedOn?: string;
    };

/**
 * Checks whether a guest operation has ended, and journals its result if it has.
 *
 * @param onSuccess Called when the command has succeeded, before the guest's state is verified.
 * @throws PauseError with the code `guest.lost` if the guest ran before and now runs nowhere.
 */
export async function pollGuestOperation(move: GuestMove, context: RunContext, onSuccess?: () => void): Promise<GuestOperationResult> {
  const shell = getHostShell(context, move.from);
  const unit = getGuestOperationSystemdUnit(move, context);
  // If the unit is known to have ended, its result and the guest's status are queried in parallel.
  const targetStatus = hasSystemdJobJustEnded(shell, unit, context) ? readGuestState(move.to, move.vmid, move.kind, context) : undefined;
  targetStatus?.catch(() => undefined);
  const state = await pollSystemdJob(shell, unit, context);
  if (state.kind === 'working') {
    if ((await checkWhetherToCancelMove(move, unit, context)) !== undefined) await stopUnit(shell, unit);
    return { kind: 'working' };
  }
  if (state.kind === 'succeeded') onSuccess?.();
  // If proxroll cancelled the command, its log only mentions a signal, so the reason for the cancellation is reported instead.
  const cancelled = state.kind === 'succeeded' ? undefined : getMoveCancellationReason(unit, context);
  const why =
    cancelled ??
    (state.kind === 'failed' ? state.cause : state.kind === 'absent' ? `the background job (${unit}) ended without a result` : undefined);
  const refusal = cancelled !== undefined ? 'cancelled' : state.kind === 'failed' ? classifyGuestCommandFailure(state.log) : 'other';
  const log = state.kind === 'failed' ? state.log : undefined;
  const location = await locateGuest(move, why, log, targetStatus, context);
  if (location.kind === 'stayed' && move.how === 'start' && refusal === 'no-quorum') {
    await retryStartWhenQuorate(move, unit, context);
    return { kind: 'working' };
  }
  if (location.kind === 'stayed' && log !== undefined) await saveGuestOperationLog(move, log, context);
  if (state.kind !== 'absent') await removeSystemdJob(shell, unit, state.kind);
  const { vmid, title } = move;
  // The operation's duration excludes only those pauses of the run that began after the operation started. An earlier pause must not be
  // subtracted, because cancelling a paused run starts operations while that pause is still open.
  const pauses = context.state().pauses.filter(({ startedAtMs }) => startedAtMs > move.startedAtMs);
  const tookMs = getDurationExcludingPausesMs(move.startedAtMs, context.runtime.ports.clock.now(), pauses);
  if (location.kind === 'arrived') await context.record({ type: 'guest.arrived', vmid, title, on: location.on, tookMs });
  else {
    const begun = state.kind === 'absent' ? { begun: false as const } : {};
    const down = location.stoppedOn === undefined ? {} : { down: true as const };
    const mayStop = (log !== undefined && mayStopLater(move, refusal, log)) || repeatsPendingShutdown(move, context);
    const pendingStop = location.stoppedOn === undefined && mayStop ? { mayStop: true as const } : {};
    await context.record({
      type: 'guest.stays',
      vmid,
      title,
      on: location.stoppedOn ?? move.from,
      detail: location.why,
      ...begun,
      ...down,
      ...pendingStop,
    });
  }
  return location.kind === 'stayed' ? { ...location, refusal, begun: state.kind !== 'absent' } : location;
}

/**
 * Returns whether this operation retries a shutdown that may still be in progress. The earlier shutdown request stays in effect even if the
 * retry never reaches the guest.
 */
function repeatsPendingShutdown({ vmid, how, from, startedAtMs }: GuestMove, context: RunContext): boolean {
  const previous = listMovesOfGuest(context.state(), vmid).at(-2);
  return (
    how === 'shutdown' && previous?.mayStop === true && previous.from === from && startedAtMs - previous.startedAtMs < shutdownGracePeriodMs
  );
}

/**
 * Returns whether the guest may still stop although the operation failed. `qm` and `pct` stop waiting at their timeout, but the guest
 * continues to shut down.
 */
function mayStopLater({ how }: GuestMove, refusal: GuestCommandFailureKind | 'cancelled', log: string): boolean {
  if (how === 'restart-migration') return refusal === 'still-up';
  return (how === 'shutdown' || how === 'halt') && !didCommandFailBeforeTouchingGuest(log);
}

/**
 * Retries starting a guest once its node has quorum again. Guests cannot start without quorum, and a guest that the run has stopped must
 * not stay down because of a short network outage.
 *
 * @throws UnreadableStateError as long as the node has no quorum.
 */
async function retryStartWhenQuorate(move: GuestMove, unit: string, context: RunContext): Promise<void> {
  const { title, from } = move;
  const shell = getHostShell(context, from);
  if (!(await runQuery(shell, quorumQuery)).quorate) throw new UnreadableStateError(`${title} cannot start: ${from} has no quorum`);
  await startSystemdJob(shell, unit, guestStartArgv(move));
}

type GuestLocation =
  | { readonly kind: 'arrived'; readonly on: string }
  | { readonly kind: 'stayed'; readonly why: string; readonly stoppedOn?: string };

/**
 * Finds out where the guest is and whether it is in the expected state.
 *
 * It queries whichever node holds the guest's configuration now, so that a dead target is not waited for. A migration that ends with errors
 * may leave a VM paused, so a VM that ran before must be running, unless the command reported success.
 *
 * @param why The command's error, or `undefined` if it succeeded.
 * @param targetStatus The target node's answer, if it was queried after the command ended.
 */
async function locateGuest(
  move: GuestMove,
  why: string | undefined,
  log: string | undefined,
  targetStatus: Promise<GuestStatusOnNode> | undefined,
  context: RunContext,
): Promise<GuestLocation> {
  const placement = (await runQuery(getLocalShell(context), guestLocationsQuery)).find((entry) => entry.vmid === move.vmid);
  if (placement === undefined) return { kind: 'stayed', why: 'the guest has been deleted' };
  const { node } = placement;
  const reported = await (targetStatus !== undefined && node === move.to
    ? targetStatus
    : readGuestState(node, move.vmid, move.kind, context));
  const current = await removeStaleMigrationLock(move, node, reported, context);
  if (current.kind === 'not-here') throw new UnreadableStateError(`${move.title} is moving to another node right now`);
  const isUp = current.status.kind === 'running' || (current.status.kind === 'paused' && (move.paused !== false || why === undefined));
  if (node === move.to && hasExpectedStatus(move, current, isUp)) return { kind: 'arrived', on: node };
  const wasDown = move.how === 'start' || move.how === 'offline-migration';
  // A guest that was stopped before the operation may be running now, because an administrator or its booting node started it. That is not
  // an error.
  const asBefore = isUp || (wasDown && current.status.kind === 'stopped');
  // A guest that stopped after the command had timed out is handled by the next operation.
  const stoppedLate = current.status.kind === 'stopped' && log !== undefined && mayStopLater(move, classifyGuestCommandFailure(log), log);
  if (node === move.from && (asBefore || stoppedLate))
    return { kind: 'stayed', why: why ?? "the command succeeded, but the guest's state did not change" };
  if (node !== move.to && move.how === 'start' && current.status.kind === 'stopped')
    return { kind: 'stayed', why: `someone migrated the guest to ${node} before it could be started`, stoppedOn: node };
  if (node !== move.to && asBefore) return { kind: 'arrived', on: node };
  // `pct migrate` starts the container as its last action. If the command failed before that, proxroll starts the container itself.
  if (node === move.to && move.how === 'restart-migration' && current.status.kind === 'stopped' && current.lock === undefined)
    return { kind: 'stayed', why: `it was migrated but did not start: ${why ?? 'the command reported success'}`, stoppedOn: node };
  if (node === move.to && why === undefined && current.status.kind === 'stopped' && (await wasStoppedBeforeMigration(move, context)))
    return { kind: 'arrived', on: node };
  // After a boot, pve-guests starts the guests one by one. It skips guests that are locked or do not have `onboot` set.
  const boot = await readNodeBootState(node, context);
  const isDown = current.lock === undefined && current.status.kind === 'stopped';
  if (isDown && !boot.startsGuests && hasNodeBootedSince(move.startedAtMs, boot, context))
    return { kind: 'stayed', why: `the guest is stopped because ${node} went down`, stoppedOn: node };
  if (current.lock === undefined && (boot.isRecent || boot.startsGuests))
    throw new UnreadableStateError(`${move.title} is not running, but ${node} has just booted and may still start it`);
  const unlock =
    current.lock === undefined ? '' : `check that no task is using the guest, then run ${formatUnlockCommand(move)}, followed by `;
  const action = current.status.kind === 'stopped' ? 'start' : 'resume';
  if (log !== undefined) await saveGuestOperationLog(move, log, context);
  const remedy = `on ${node}: ${unlock}${getGuestCliTool(move.kind)} ${action} ${move.vmid}${await formatGuestLogHint(move.vmid, context)}`;
  throw new PauseError('guest.lost', {
    what: `${move.title} is no longer running after the attempt to evacuate it from ${move.from}`,
    seen: `${formatGuestState(node, current)}; ${why ?? 'the command reported success'}`,
    next: `${remedy}; then: proxroll resume`,
    remedy,
  });
}

/**
 * Returns whether someone stopped the VM just before its live migration began. In that case `qm` logs a notice and migrates the VM offline.
 */
async function wasStoppedBeforeMigration(move: GuestMove, context: RunContext): Promise<boolean> {
  const log = await runQuery(getHostShell(context, move.from), unitLogQuery(getGuestOperationSystemdUnit(move, context), maxJobLogLines));
  return log.includes("VM isn't running. Doing offline migration");
}

function hasExpectedStatus(move: GuestMove, current: Extract<GuestStatusOnNode, { kind: 'here' }>, isUp: boolean): boolean {
  switch (move.how) {
    case 'live-migration':
    case 'disk-migration':
    case 'restart-migration':
      return isUp;
    case 'start':
      return current.status.kind === 'running';
    case 'offline-migration':
      return isUp || current.status.kind === 'stopped';
    case 'shutdown':
    case 'halt':
      return current.status.kind === 'stopped';
    default:
      return move.how satisfies never;
  }
}

function formatGuestState(node: string, state: Extract<GuestStatusOnNode, { kind: 'here' }>): string {
  const word = state.status.kind === 'odd' ? state.status.word : state.status.kind;
  return `${node}: ${word}${state.lock === undefined ? '' : `, locked (${state.lock})`}`;
}

/**
 * Removes the `migrate` lock that an interrupted migration leaves behind, for example after a power failure.
 *
 * A locked guest can neither start nor move, even when its node boots, and Proxmox VE never removes the lock by itself. Unlocking is safe
 * if no task is working on the guest: a migration by someone else would show up as a task, and the lock prevents a new one from starting.
 * The HA manager unlocks the guests of a fenced node in the same way.
 *
 * @throws UnreadableStateError while a task is working on the guest.
 */
async function removeStaleMigrationLock(
  move: GuestMove,
  node: string,
  current: GuestStatusOnNode,
  context: RunContext,
): Promise<GuestStatusOnNode> {
  if (current.kind === 'not-here' || current.lock !== 'migrate') return current;
  const { vmid, title } = move;
  const task = filterRunningTasks(await readClusterTasks(getLocalShell(context))).find(({ id }) => id === String(vmid));
  if (task !== undefined) throw new UnreadableStateError(`someone else is migrating ${title} (${task.type} on ${task.node})`);
  const what = `removing the stale "migrate" lock that an interrupted migration left on ${node}; no task is using the guest`;
  // A node that has just booted rejects the unlock until it has quorum, so this code may run several times. The warning is only logged
  // once.
  const hasWarned = context
    .state()
    .warnings.some((warning) => warning.atMs >= move.startedAtMs && warning.subject === title && warning.what === what);
  if (!hasWarned) await context.record({ type: 'warned', subject: title, what, next: '' });
  await runCommandOrThrow(getHostShell(context, node), guestUnlockCommand(move));
  return { kind: 'here', status: current.status };
}
