/** How an errand of a guest ended. The exit code of its tool only says that it is over: where and how the guest is now is asked. */
import { runOrThrow } from '../../../clients/core/command.ts';
import {
  classifyGuestCommandFailure,
  guestStartArgv,
  guestUnlockCommand,
  failedBeforeReachingGuest,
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
import { getActiveDurationMs } from '../../../model/time/active-duration.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { removeSystemdJob, pollSystemdJob, hasSystemdJobJustEnded, startSystemdJob, maxJobLogLines } from '../../debian/systemd-job.ts';
import { hasBootedSince, readGuestState, readNodeBootState } from '../discovery/live-guests.ts';
import { readClusterTasks } from '../clients/tasks.ts';
import {
  getMoveCancellationReason,
  formatGuestLogHint,
  saveGuestOperationLog,
  getGuestOperationUnit,
  checkMoveCancellation,
} from './guest-operation.ts';

export type GuestOperationResult =
  | { readonly kind: 'working' }
  /** Where it was sent, or where somebody else took it meanwhile. */
  | { readonly kind: 'arrived'; readonly on: string }
  /** It is where it was, and runs or is down as before. */
  | {
      readonly kind: 'stayed';
      /** In the tool's words. */
      readonly why: string;
      readonly refusal: GuestCommandFailureKind | 'cancelled';
      /** The tool ran and failed; else it was never started. */
      readonly begun: boolean;
      /** The node where it is down instead, and waits for its next errand: a container that was moved and not started, or a guest whose node went down. */
      readonly lies?: string;
    };

/**
 * The journal gets the answer.
 * @param onEnd called when the tool has reported success, before the guest is asked
 * @throws PauseError `guest.lost` when it runs nowhere although it ran before
 */
export async function pollGuestOperation(trip: GuestMove, context: RunContext, onEnd?: () => void): Promise<GuestOperationResult> {
  const on = getHostShell(context, trip.from);
  const unit = getGuestOperationUnit(trip, context);
  // Once its tool has ended, how it went and how the guest is now are asked together.
  const asked = hasSystemdJobJustEnded(on, unit, context) ? readGuestState(trip.to, trip.vmid, trip.kind, context) : undefined;
  asked?.catch(() => undefined);
  const state = await pollSystemdJob(on, unit, context);
  if (state.kind === 'working') {
    if ((await checkMoveCancellation(trip, unit, context)) !== undefined) await stopUnit(on, unit);
    return { kind: 'working' };
  }
  if (state.kind === 'succeeded') onEnd?.();
  // A tool that we cancelled only knows that there was a signal.
  const cancelled = state.kind === 'succeeded' ? undefined : getMoveCancellationReason(unit, context);
  const why = cancelled ?? (state.kind === 'failed' ? state.cause : state.kind === 'absent' ? `${unit} is not there any more` : undefined);
  const refusal = cancelled !== undefined ? 'cancelled' : state.kind === 'failed' ? classifyGuestCommandFailure(state.log) : 'other';
  const log = state.kind === 'failed' ? state.log : undefined;
  const end = await locateGuest(trip, why, log, asked, context);
  if (end.kind === 'stayed' && trip.how === 'start' && refusal === 'no-quorum') {
    await retryStartWhenQuorate(trip, unit, context);
    return { kind: 'working' };
  }
  if (end.kind === 'stayed' && log !== undefined) await saveGuestOperationLog(trip, log, context);
  if (state.kind !== 'absent') await removeSystemdJob(on, unit, state.kind);
  const { vmid, title } = trip;
  // A pause in which it was sent off itself, as at the end of a run that was given up, does not count.
  const pauses = context.state().pauses.filter(({ startedAtMs }) => startedAtMs > trip.startedAtMs);
  const tookMs = getActiveDurationMs(trip.startedAtMs, context.runtime.ports.clock.now(), pauses);
  if (end.kind === 'arrived') await context.record({ type: 'guest.arrived', vmid, title, on: end.on, tookMs });
  else {
    const begun = state.kind === 'absent' ? { begun: false as const } : {};
    const down = end.lies === undefined ? {} : { down: true as const };
    const later = end.lies === undefined && log !== undefined && mayStopLater(trip, refusal, log) ? { mayStop: true as const } : {};
    await context.record({ type: 'guest.stays', vmid, title, on: end.lies ?? trip.from, detail: end.why, ...begun, ...down, ...later });
  }
  return end.kind === 'stayed' ? { ...end, refusal, begun: state.kind !== 'absent' } : end;
}

/** The tool stops waiting when its time is up, and the guest goes on shutting down. */
function mayStopLater({ how }: GuestMove, refusal: GuestCommandFailureKind | 'cancelled', log: string): boolean {
  if (how === 'restart-migration') return refusal === 'still-up';
  return (how === 'shutdown' || how === 'halt') && !failedBeforeReachingGuest(log);
}

/** Nothing starts without quorum, and a guest that we stopped must not stay down because a link was gone for a minute. @throws UnreadableStateError until then */
async function retryStartWhenQuorate(trip: GuestMove, unit: string, context: RunContext): Promise<void> {
  const { title, from } = trip;
  const on = getHostShell(context, from);
  if (!(await runQuery(on, quorumQuery)).quorate) throw new UnreadableStateError(`${title} cannot start: ${from} has no quorum`);
  await startSystemdJob(on, unit, guestStartArgv(trip));
}

type GuestLocation =
  | { readonly kind: 'arrived'; readonly on: string }
  | { readonly kind: 'stayed'; readonly why: string; readonly lies?: string };

/**
 * Asks the node that has the guest's config now, whichever it is: a target that died must not be waited for. A migration that ends with
 * problems may leave a VM behind that does not go on, so one that ran must run, unless the tool is content.
 * @param why what the tool has against it; missing when it reported success
 * @param asked the answer of the node to which it was sent, where that was asked after the tool had ended
 */
async function locateGuest(
  trip: GuestMove,
  why: string | undefined,
  log: string | undefined,
  asked: Promise<GuestStatusOnNode> | undefined,
  context: RunContext,
): Promise<GuestLocation> {
  const placement = (await runQuery(getLocalShell(context), guestLocationsQuery)).find((entry) => entry.vmid === trip.vmid);
  if (placement === undefined) return { kind: 'stayed', why: 'the guest was deleted meanwhile' };
  const { node } = placement;
  const there = await (asked !== undefined && node === trip.to ? asked : readGuestState(node, trip.vmid, trip.kind, context));
  const now = await removeStaleMigrationLock(trip, node, there, context);
  if (now.kind === 'not-here') throw new UnreadableStateError(`${trip.title} is just changing its node`);
  const goesOn = now.status.kind === 'running' || (now.status.kind === 'paused' && (trip.paused !== false || why === undefined));
  if (node === trip.to && hasExpectedStatus(trip, now, goesOn)) return { kind: 'arrived', on: node };
  const wasDown = trip.how === 'start' || trip.how === 'offline-migration';
  // A guest that was down may have been started meanwhile, by its node as that booted or by a person: it is not lost then.
  const asBefore = goesOn || (wasDown && now.status.kind === 'stopped');
  // A guest that stopped only after its tool had given up waits for its next errand.
  const stoppedLate = now.status.kind === 'stopped' && log !== undefined && mayStopLater(trip, classifyGuestCommandFailure(log), log);
  if (node === trip.from && (asBefore || stoppedLate))
    return { kind: 'stayed', why: why ?? 'the tool reported success, but nothing changed' };
  if (node !== trip.to && trip.how === 'start' && now.status.kind === 'stopped')
    return { kind: 'stayed', why: `somebody moved it to ${node} before it had started`, lies: node };
  if (node !== trip.to && asBefore) return { kind: 'arrived', on: node };
  // The tool starts it there last; where it has not, our next errand does.
  if (node === trip.to && trip.how === 'restart-migration' && now.status.kind === 'stopped' && now.lock === undefined)
    return { kind: 'stayed', why: `it was moved there and not started: ${why ?? 'the tool reported success'}`, lies: node };
  if (node === trip.to && why === undefined && now.status.kind === 'stopped' && (await wasStoppedBeforeMigration(trip, context)))
    return { kind: 'arrived', on: node };
  // pve-guests starts guests one by one after a boot, but none that is locked, nor one that is not to start with its node.
  const boot = await readNodeBootState(node, context);
  const isDown = now.lock === undefined && now.status.kind === 'stopped';
  if (isDown && !boot.startsGuests && hasBootedSince(trip.startedAtMs, boot, context))
    return { kind: 'stayed', why: `it does not run: ${node} went down meanwhile`, lies: node };
  if (now.lock === undefined && (boot.isRecent || boot.startsGuests))
    throw new UnreadableStateError(`${trip.title} does not run, and ${node}, which has just booted, may be about to start it`);
  const unlock = now.lock === undefined ? '' : `make sure that nothing works on it, then ${formatUnlockCommand(trip)}, and `;
  const wake = now.status.kind === 'stopped' ? 'start' : 'resume';
  if (log !== undefined) await saveGuestOperationLog(trip, log, context);
  throw new PauseError('guest.lost', {
    what: `${trip.title} does not run as it did before it was asked to leave ${trip.from}`,
    seen: `${formatGuestState(node, now)}; ${why ?? 'the tool reported success'}`,
    next: `on ${node}: ${unlock}${getGuestCliTool(trip.kind)} ${wake} ${trip.vmid}${await formatGuestLogHint(trip.vmid, context)}; then: proxroll resume`,
  });
}

/** Somebody has stopped it just before it was sent off: `qm` says so, and moves it as it is. */
async function wasStoppedBeforeMigration(trip: GuestMove, context: RunContext): Promise<boolean> {
  const log = await runQuery(getHostShell(context, trip.from), unitLogQuery(getGuestOperationUnit(trip, context), maxJobLogLines));
  return log.includes("VM isn't running. Doing offline migration");
}

function hasExpectedStatus(trip: GuestMove, now: Extract<GuestStatusOnNode, { kind: 'here' }>, goesOn: boolean): boolean {
  switch (trip.how) {
    case 'live-migration':
    case 'disk-migration':
    case 'restart-migration':
      return goesOn;
    case 'start':
      return now.status.kind === 'running';
    case 'offline-migration':
      return goesOn || now.status.kind === 'stopped';
    case 'shutdown':
    case 'halt':
      return now.status.kind === 'stopped';
    default:
      return trip.how satisfies never;
  }
}

function formatGuestState(node: string, state: Extract<GuestStatusOnNode, { kind: 'here' }>): string {
  const word = state.status.kind === 'odd' ? state.status.word : state.status.kind;
  return `${node}: ${word}${state.lock === undefined ? '' : `, locked (${state.lock})`}`;
}

/**
 * A migration that is cut off, as by the power of its node, leaves a lock. With it a guest neither starts nor moves, its node does not start it
 * after a boot, and only a person removes it. The HA manager does the same with the guests of a node that it has fenced. Another person who moves
 * the guest has a task, and none can begin while the lock is there.
 * @throws UnreadableStateError while a task works on it, CommandFailedError, UnparsableOutputError, ShellError
 */
async function removeStaleMigrationLock(
  trip: GuestMove,
  node: string,
  now: GuestStatusOnNode,
  context: RunContext,
): Promise<GuestStatusOnNode> {
  if (now.kind === 'not-here' || now.lock !== 'migrate') return now;
  const { vmid, title } = trip;
  const task = filterRunningTasks(await readClusterTasks(getLocalShell(context))).find(({ id }) => id === String(vmid));
  if (task !== undefined) throw new UnreadableStateError(`${title} is being moved by somebody else (${task.type} on ${task.node})`);
  const what = `its migration was cut off and has left it locked (migrate) on ${node}; no task works on it, so the lock is taken away`;
  // A node that has just booted refuses it until it has quorum.
  const isTold = context.state().warnings.some((told) => told.atMs >= trip.startedAtMs && told.subject === title && told.what === what);
  if (!isTold) await context.record({ type: 'warned', subject: title, what, next: '' });
  await runOrThrow(getHostShell(context, node), guestUnlockCommand(trip));
  return { kind: 'here', status: now.status };
}
