/** Decides how a migration, shutdown or start has ended. The exit code of `qm` or `pct` is not trusted: the guest itself is observed. */
import { guestOperationUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import {
  classifyGuestCommandFailure,
  didCommandFailBeforeTouchingGuest,
  wasContainerRestartedOnSource,
  type GuestStatusOnNode,
} from '../../../clients/proxmox/guests/qm-pct.ts';
import { listMovesOfGuest, type GuestMove, type RunState } from '../../../engine/journal/run-state.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { getBytesToCopyByStorage } from '../../../model/migration/disk-capacity.ts';
import { formatUnlockCommand, getGuestCliTool } from '../../../model/guests/guest.ts';
import { buildNodeStepId } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { GuestOperation, RunEvent } from '../../../model/run/event.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import { end, once, reportLostGuest, warn, type GuestAction, type GuestDecision } from './actions.ts';
import { isShutdownOperation } from './guest-state.ts';
import { isWithinGracePeriod } from './open-shutdown.ts';
import { mayTargetHaveCaused } from './return/return-failures.ts';
import {
  formatLogHint,
  getGuestLogName,
  hasBootedSince,
  type FailedGuestOperation,
  type GuestOperationResult,
  type GuestRef,
  type ObservedOperation,
  type Situation,
  findRunningTask,
} from './situation.ts';
import { isAtOrAfter, measureUnpausedMs } from '../../../model/time/age.ts';
import { formatRunFileLocation } from '../../../model/run/run-files.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

type StatusHere = Extract<GuestStatusOnNode, { kind: 'here' }>;

export function getOperationKey(vmid: number): string {
  return `operation:${vmid}`;
}

export function decideOperationResult(move: GuestMove, situation: Situation): GuestDecision | undefined {
  const { observed, decided } = situation;
  const key = getOperationKey(move.vmid);
  if (decided.has(key)) return undefined;
  const operation = observed.operation(move);
  if (operation.job.kind === 'working') {
    const why = findReasonToCancel(move, operation, situation);
    return why === undefined ? undefined : once(situation, key, () => [{ kind: 'cancel-operation', move, why }]);
  }
  const failure = describeCommandFailure(move, operation, situation);
  const node = observed.location(move.vmid);
  if (node === undefined)
    return recordResult(move, { ...failure, kind: 'stayed', why: 'the guest has been deleted', isDeleted: true }, operation, situation);
  const guest = { node, vmid: move.vmid, kind: move.kind };
  const current = observed.status(guest);
  if (current.kind === 'not-here') return retryLater(`${move.title} is moving to another node right now`);
  const unlock = current.lock === 'migrate' ? removeStaleLock(move, guest, situation) : undefined;
  if (unlock !== undefined) return unlock;
  const result = classifyResult(move, node, current, failure, situation);
  if (result === undefined) return handleGuestDown(move, node, current, failure, situation);
  const lacksQuorum = result.kind === 'stayed' && move.how === 'start' && failure.refusal === 'no-quorum';
  if (lacksQuorum && !hasFailedToRejoin(node, situation.run)) return startWhenQuorate(move, situation);
  return recordResult(move, result, operation, situation);
}

function retryLater(why: string): GuestDecision {
  return end({ kind: 'error', error: new UnreadableStateError(why) });
}

/** A node that is only restarting corosync rejoins sooner than this. */
export const targetOfflineTimeoutMs = 60_000;

/**
 * The transfer rate that timeouts assume, which is the share of one of several parallel copies on a gigabit link. It is deliberately low,
 * because a copy that times out has to start over, and a container is down for the whole copy.
 */
const slowCopyBytesPerMin = 20_000_000 * 60;

/**
 * With a dead target, `qm migrate` hangs silently until the target is back (measured: 356 s). Cancelling is safe: SIGTERM ends a migration,
 * and the guest keeps running on its source node (measured).
 */
function findReasonToCancel(move: GuestMove, operation: ObservedOperation, { config, cachedCluster }: Situation): string | undefined {
  const { vmid, how, from, to, memoryBytes = 0 } = move;
  const memoryMin = how === 'live-migration' || how === 'disk-migration' ? Math.ceil(memoryBytes / slowCopyBytesPerMin) : 0;
  const guest = from === to ? undefined : valueOrDefault(cachedCluster.guests, []).find((other) => other.vmid === vmid);
  const disks = guest === undefined ? [] : [...getBytesToCopyByStorage(guest, to, cachedCluster).values()];
  const allowedMin =
    Math.max(config.deadlines.guest, memoryMin) + Math.ceil(disks.reduce((sum, size) => sum + size, 0) / slowCopyBytesPerMin);
  if (operation.watchedMs > minutesToMs(allowedMin)) return `cancelled after ${allowedMin} min`;
  return operation.targetOfflineMs >= targetOfflineTimeoutMs
    ? `cancelled because ${to} dropped out of the cluster`
    : operation.cancelReason;
}

interface CommandFailure extends Pick<FailedGuestOperation, 'refusal' | 'begun'> {
  /** `undefined` if the command succeeded. */
  readonly why: string | undefined;
  readonly log: string | undefined;
}

function describeCommandFailure(move: GuestMove, { job, cancelReason }: ObservedOperation, { run }: Situation): CommandFailure {
  if (job.kind === 'succeeded') return { why: undefined, refusal: 'other', begun: true, log: undefined };
  const log = job.kind === 'failed' ? job.log : undefined;
  const begun = job.kind !== 'absent';
  // The log of a cancelled command only mentions a signal.
  if (cancelReason !== undefined) return { why: cancelReason, refusal: 'cancelled', begun, log };
  if (job.kind === 'failed') return { why: job.cause, refusal: classifyGuestCommandFailure(job.log), begun, log };
  return { why: `the background job (${getOperationUnit(move, run)}) ended without a result`, refusal: 'other', begun, log };
}

export function getOperationUnit({ vmid, attempt }: GuestMove, { run }: Pick<RunState, 'run'>): string {
  return guestOperationUnitName(vmid, run, attempt);
}

/**
 * Removes the `migrate` lock that an interrupted migration leaves behind, for example after a power failure.
 *
 * A locked guest can neither start nor move, and Proxmox VE never removes the lock by itself. Unlocking is safe if no task is working on
 * the guest: a migration by someone else would show up as a task, and the lock prevents a new one from starting. The HA manager unlocks the
 * guests of a fenced node in the same way.
 */
function removeStaleLock({ vmid, title, startedAtMs }: GuestMove, guest: GuestRef, situation: Situation): GuestDecision | undefined {
  const task = findRunningTask(situation, vmid);
  if (task !== undefined) return retryLater(`someone else is migrating ${title} (${task.type} on ${task.node})`);
  const text = `removing the stale "migrate" lock that an interrupted migration left on ${guest.node}; no task is using the guest`;
  // A node that has just booted rejects the unlock until it has quorum, so this may take several rounds.
  const hasWarned = situation.run.warnings.some(
    ({ atMs, subject, headline }) => isAtOrAfter(situation.timeline, atMs, startedAtMs) && subject === title && headline === text,
  );
  return once(situation, `unlock:${vmid}`, () => [...(hasWarned ? [] : [warn(title, text, '')]), { kind: 'unlock', guest }]);
}

/** Returns `undefined` if the guest ran before the operation and is down now, for no known reason. */
function classifyResult(
  move: GuestMove,
  node: string,
  { status, lock }: StatusHere,
  { why, log, ...failure }: CommandFailure,
  situation: Situation,
): GuestOperationResult | undefined {
  const { how, from, to } = move;
  const arrived = { kind: 'arrived', on: node } as const;
  const leftStopped = (reason: string): GuestOperationResult => ({ kind: 'stayed', ...failure, why: reason, stoppedOn: node });
  const isStopped = status.kind === 'stopped';
  // A migration that ends with errors may leave a VM paused, which only counts as up if it was paused before.
  const isRunning = status.kind === 'running' || (status.kind === 'paused' && (move.paused !== false || why === undefined));
  const isExpected = how === 'start' ? status.kind === 'running' : isShutdownOperation(how) ? isStopped : isRunning;
  if (node === to && (isExpected || (how === 'offline-migration' && isStopped))) return arrived;
  // A guest that was stopped before the operation may be running now, because an administrator or its booting node started it.
  const isUnharmed = isRunning || (isStopped && (how === 'start' || how === 'offline-migration'));
  const stoppedLate = isStopped && log !== undefined && mayStopLater(how, classifyGuestCommandFailure(log), log);
  if (node === from && (isUnharmed || stoppedLate))
    return { kind: 'stayed', ...failure, why: why ?? "the command succeeded, but the guest's state did not change" };
  if (how === 'start' && isStopped) return leftStopped(`someone migrated the guest to ${node} before it could be started`);
  if (isUnharmed) return arrived;
  if (!isStopped) return undefined;
  // `pct migrate` starts the container as its last action. If the command failed before that, proxroll starts the container itself.
  if (node === to && how === 'restart-migration' && lock === undefined)
    return leftStopped(`it was migrated but did not start: ${why ?? 'the command reported success'}`);
  if (node === to && why === undefined && situation.observed.wasMigratedOffline(move)) return arrived;
  // After a boot, pve-guests starts the guests one by one. It skips guests that are locked or do not have `onboot` set.
  if (lock === undefined && !situation.observed.boot(node).startsGuests && hasBootedSince(situation, node, move.startedAtMs))
    return leftStopped(`the guest is stopped because ${node} went down`);
  return undefined;
}

function mayStopLater(how: GuestOperation, refusal: FailedGuestOperation['refusal'], log: string): boolean {
  if (how === 'restart-migration') return refusal === 'still-up';
  return isShutdownOperation(how) && !didCommandFailBeforeTouchingGuest(log);
}

/** The operation stays open in the journal, so a resumed run looks at the guest again. */
function handleGuestDown(
  move: GuestMove,
  node: string,
  { status, lock }: StatusHere,
  { why, log }: CommandFailure,
  situation: Situation,
): GuestDecision | undefined {
  const { vmid, kind, title, from } = move;
  const boot = situation.observed.boot(node);
  if (lock === undefined && (boot.isRecent || boot.startsGuests))
    return retryLater(`${title} is not running, but ${node} has just booted and may still start it`);
  const unlock = lock === undefined ? '' : rich`check that no task is using the guest, then run ${formatUnlockCommand(move)}, followed by `;
  const logHint =
    log === undefined
      ? formatLogHint(situation, vmid)
      : `; see ${formatRunFileLocation(situation.run, getGuestLogName(vmid, move.attempt))}`;
  const start = cmd`${getGuestCliTool(kind)} ${status.kind === 'stopped' ? 'start' : 'resume'} ${vmid}`;
  const remedy = rich`on ${node}: ${unlock}${start}${logHint}`;
  const state = `${status.kind === 'odd' ? status.word : status.kind}${lock === undefined ? '' : `, locked (${lock})`}`;
  return once(situation, getOperationKey(vmid), () => [
    ...saveLog(move, log),
    ...reportLostGuest(situation, vmid, {
      headline: `${title} is no longer running after the attempt to evacuate it from ${from}`,
      evidence: `${node}: ${state}; ${why ?? 'the command reported success'}`,
      advice: rich`${remedy}; then: ${cmd`proxroll resume`}`,
      remedy,
    }),
  ]);
}

function saveLog(move: GuestMove, log: string | undefined): readonly GuestAction[] {
  return log === undefined ? [] : [{ kind: 'save-log', move, log }];
}

/** The run has already waited for such a node. Waiting for its quorum again would delay the rollback that the pause offers by hours. */
function hasFailedToRejoin(node: string, { phase, paused }: RunState): boolean {
  return phase === 'paused' && paused?.code === 'rejoin.deadline' && paused.step === buildNodeStepId(node, 'rejoin');
}

/** Guests cannot start without quorum, and a guest that the run has stopped must not stay down because of a short network outage. */
function startWhenQuorate(move: GuestMove, situation: Situation): GuestDecision | undefined {
  const { vmid, kind, title, from: node } = move;
  if (!situation.observed.isQuorate(node)) return retryLater(`${title} cannot start: ${node} has no quorum`);
  const unit = getOperationUnit(move, situation.run);
  return once(situation, getOperationKey(vmid), () => [{ kind: 'start-job', guest: { node, vmid, kind }, unit, command: 'start' }]);
}

function recordResult(move: GuestMove, result: GuestOperationResult, { job }: ObservedOperation, situation: Situation): GuestDecision {
  const log = job.kind === 'failed' ? job.log : undefined;
  const event = result.kind === 'arrived' ? buildArrival(move, result.on, situation) : buildFailure(move, result, log, situation);
  return {
    actions: [
      ...(result.kind === 'stayed' ? saveLog(move, log) : []),
      ...removeJob(move.from, getOperationUnit(move, situation.run), job),
      { kind: 'journal', event },
      { kind: 'remember', update: { finished: { move, result } } },
    ],
  };
}

export function removeJob(node: string, unit: string, { kind: result }: SystemdJobState): readonly GuestAction[] {
  return result === 'succeeded' || result === 'failed' ? [{ kind: 'remove-job', node, unit, result }] : [];
}

function buildArrival({ vmid, title, startedAtMs }: GuestMove, on: string, { run, timeline }: Situation): RunEvent {
  // An earlier pause must not be subtracted, because cancelling a paused run starts operations while that pause is still open.
  const pauses = run.pauses.filter((pause) => !isAtOrAfter(timeline, startedAtMs, pause.startedAtMs));
  return { type: 'guest.arrived', vmid, title, on, tookMs: measureUnpausedMs(timeline, startedAtMs, pauses) };
}

function buildFailure(move: GuestMove, failure: FailedGuestOperation, log: string | undefined, situation: Situation): RunEvent {
  const { vmid, title, how, from } = move;
  const { why, begun, refusal, stoppedOn } = failure;
  const previous = listMovesOfGuest(situation.run, vmid).at(-2);
  const repeatsOpenRequest =
    how === 'shutdown' && previous?.mayStop === true && previous.from === from && isWithinGracePeriod(previous.startedAtMs, situation);
  // A deleted guest no longer shows whether the operation has stopped it.
  const isUnobserved = failure.isDeleted === true && (isShutdownOperation(how) || how === 'restart-migration');
  const mayStop = repeatsOpenRequest || isUnobserved || (log !== undefined && mayStopLater(how, refusal, log));
  return {
    type: 'guest.stays',
    vmid,
    title,
    on: stoppedOn ?? from,
    detail: why,
    ...(begun ? {} : { begun }),
    ...(stoppedOn === undefined ? (mayStop ? { mayStop } : {}) : { down: true }),
    ...(stoppedOn === undefined && log !== undefined && wasContainerRestartedOnSource(log) ? { restarted: true } : {}),
    ...(isTargetSuspect(move, failure, log, situation) ? { isTargetSuspect: true } : {}),
  };
}

/** Returns whether the command itself failed to start the guest on the target or to migrate it there, and nothing points to another cause. */
function isTargetSuspect(
  { vmid, how, to }: GuestMove,
  { refusal, stoppedOn }: FailedGuestOperation,
  log: string | undefined,
  { observed }: Situation,
): boolean {
  if (observed.location(vmid) === undefined || (how === 'start' && stoppedOn !== undefined)) return false;
  // `pct migrate` may report success although the container has not started on its target.
  if (log === undefined) return how === 'restart-migration' && stoppedOn === to;
  return !isShutdownOperation(how) && (refusal === 'other' || refusal === 'unreachable') && mayTargetHaveCaused(log);
}
