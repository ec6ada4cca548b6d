/**
 * Moves guests in rounds: poll the active operations, observe the cluster, and start the moves that are possible now.
 *
 * `steps/drain.ts` and `steps/return-guests.ts` each supply a strategy that decides where guests belong and how failures are handled.
 */
import { formatDuration } from '../../../model/text/format.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { toPauseReason, PauseError } from '../../../model/run/pause.ts';
import type { Step, StepId } from '../../../model/plan/step.ts';
import { ShellError } from '../../../ports/shell.ts';
import { getPollIntervalMs, waitUntil, type PollResult } from '../../../engine/steps/wait.ts';
import type { PerRunState } from '../../../engine/per-run-state.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import type { StepProbeResult } from '../../../engine/steps/step-handler.ts';
import { ProcessStoppedError } from '../../../engine/lifecycle/control-requests.ts';
import { isTransientError } from '../../../engine/steps/transient-errors.ts';
import {
  createUnresponsiveHostWarning,
  createUnresponsiveHostPause,
  retractRunWarning,
  type WarningEvent,
} from '../../../engine/steps/unresponsive-hosts.ts';
import type { GuestMove } from '../../../engine/journal/run-state.ts';
import { getStepTimeoutAndRetryLimits, getStepHandler } from '../../../engine/steps/step-limits.ts';
import {
  getGuestPollWaitReason,
  readPmxcfsVersion,
  hasPmxcfsChanged,
  isGuestPollDue,
  recordGuestPoll,
  initialGuestPollState,
  type GuestPollState,
} from '../discovery/polling.ts';
import { getActiveGuestMoves } from './guest-operation.ts';
import { GuestMoveRecords, type FailedMoveAttempt } from './guest-records.ts';
import { pollGuestOperation, type GuestOperationResult } from './operation-result.ts';
import { formatStepTitle } from '../../../model/plan/step-descriptions.ts';

/** The in-memory state of a drain or return step, kept across the iterations of its polling loop. */
export interface MigrationStepState<S extends Step = Step> {
  readonly step: S;
  readonly context: RunContext;
  /** When the step began, as a monotonic time (`clock.elapsed()`). */
  readonly beganAtMs: number;
  readonly records: GuestMoveRecords;
  /** A pending pause. The error is thrown as soon as all running migrations, shutdowns and starts have finished. */
  pause: PauseError | undefined;
  lastPoll: GuestPollState;
  /** The progress that the last poll of all guests found. */
  lastProgress?: MoveProgress;
}

export function createGuestMoverState<S extends Step>(step: S, context: RunContext): MigrationStepState<S> {
  return {
    step,
    context,
    beganAtMs: context.runtime.ports.clock.elapsed(),
    records: new GuestMoveRecords(),
    pause: undefined,
    lastPoll: initialGuestPollState,
  };
}

declare module '../../../engine/per-run-state.ts' {
  interface PerRunState {
    /** Caches the final result of each drain or return step, so that verifying the step does not have to query the cluster again. */
    migrationResults?: Map<StepId, StepProbeResult>;
  }
}

export function getMigrationResultsByStep({ perRun }: RunContext): NonNullable<PerRunState['migrationResults']> {
  return (perRun.migrationResults ??= new Map());
}

/** The data that identifies what a step is waiting for. Polling speeds up again whenever it changes. */
export type MoveProgress = readonly unknown[];

export type GuestMoverRoundResult =
  | { readonly done: true }
  | { readonly done: false; readonly seen: string; readonly progress: MoveProgress };

export type FailedGuestOperation = Extract<GuestOperationResult, { kind: 'stayed' }>;

/** A strategy decides where guests belong and what happens when an operation fails. */
export interface GuestMoverStrategy {
  /** Called when `qm` or `pct` has reported success, before the guest's state is verified. */
  onCommandSuccess?(move: GuestMove): void;
  onArrived(move: GuestMove, node: string): Promise<void>;
  /**
   * Called when a migration, shutdown or start has failed.
   *
   * @throws PauseError if the administrator has to decide how to continue.
   */
  onFailed(move: GuestMove, result: FailedGuestOperation): Promise<void>;
  /** Returns a result to end this polling round without reading the cluster state, or `undefined` to continue with `dispatch`. */
  finishEarly(activeMoves: readonly GuestMove[]): Promise<GuestMoverRoundResult | undefined> | GuestMoverRoundResult | undefined;
  /** Observes the cluster and starts the operations that are possible now. */
  dispatch(activeMoves: readonly GuestMove[]): Promise<{ readonly done: true } | MoveDispatchResult>;
}

export interface MoveDispatchResult {
  readonly done: false;
  /** A description, shown to the user, of what the step is waiting for. */
  readonly seen: string;
  readonly progress: MoveProgress;
  readonly waiting: readonly GuestFacts[];
  /** True if a waiting guest has no migration, shutdown or start in progress and may need one, or if a guest may start by itself. */
  readonly hasIdleGuests: boolean;
  /** True if the concurrency limit allows another move. */
  readonly hasFreeSlot: boolean;
}

/**
 * How often running migrations, shutdowns and starts are polled. Reading the state of all guests is more expensive and is done less often.
 */
export const guestMoverPollIntervalMs = 1000;

/**
 * Polls and starts guest operations in a loop, until the strategy reports that it is done or the deadline has passed.
 *
 * An iteration that fails with a transient error is retried, and one warning is logged if such errors persist. Operations that have already
 * started keep running if this function throws.
 *
 * @param deadlineMs A monotonic time (`clock.elapsed()`).
 * @throws PauseError, with the code `host.silent` if a node stays unreachable for longer than the step allows.
 * @throws ProcessStoppedError if the process is asked to stop.
 */
export function moveGuests(mover: MigrationStepState, strategy: GuestMoverStrategy, deadlineMs: number): Promise<GuestMoverRoundResult> {
  const { step, context } = mover;
  const { clock } = context.runtime.ports;
  const { silenceMs = Number.POSITIVE_INFINITY } = getStepTimeoutAndRetryLimits(
    getStepHandler(step, context.runtime.stages).traits,
    context.runtime.config,
  );
  let lastResponseMs = clock.elapsed();
  let activeWarning: WarningEvent | undefined;
  let lastProgress = { key: '', state: context.state(), sinceMs: lastResponseMs };
  const poll = async (): Promise<PollResult<GuestMoverRoundResult>> => {
    const { error, ...result } = await catchTransientError(() => runRound(mover, strategy));
    const now = clock.elapsed();
    const state = context.state();
    const key = result.done ? '' : JSON.stringify(result.progress);
    if (key !== lastProgress.key || state !== lastProgress.state) lastProgress = { key, state, sinceMs: now };
    if (error === undefined) {
      lastResponseMs = now;
      activeWarning = await retractRunWarning(activeWarning, 'the problem has cleared, and the run continues', context);
    }
    if (result.done || now >= deadlineMs) return { value: result };
    if (context.stop.aborted) throw new ProcessStoppedError(step);
    if (error instanceof ShellError && now - lastResponseMs >= silenceMs)
      throw createUnresponsiveHostPause(error.host, error, `, in the middle of the step "${formatStepTitle(step.id)}"`);
    if (activeWarning === undefined && error !== undefined) {
      const leftMs = Math.min(deadlineMs - now, error instanceof ShellError ? lastResponseMs + silenceMs - now : Number.POSITIVE_INFINITY);
      const warning =
        createUnresponsiveHostWarning(error, now - lastResponseMs, leftMs, `, in the middle of the step "${formatStepTitle(step.id)}"`) ??
        buildStuckWarning(step, result.seen, now - lastResponseMs, leftMs);
      if (warning !== undefined) await context.record(warning);
      activeWarning = warning;
      // Progress is detected by changes to the journal, so the entry for the warning that was just logged must be excluded.
      lastProgress = { ...lastProgress, state: context.state() };
    }
    // We poll without backoff during an offline move, because the guest stays down until its next operation starts.
    const hasStoppedGuest = getActiveGuestMoves(context).some(
      ({ how }) => how === 'halt' || how === 'offline-migration' || how === 'start',
    );
    const afterMs = hasStoppedGuest ? guestMoverPollIntervalMs : getPollIntervalMs(now - lastProgress.sinceMs, guestMoverPollIntervalMs);
    return { waitingFor: result.seen, afterMs, onTimeout: () => result };
  };
  // The strategy reads requests to pause or cancel, because the operations in progress have to end first.
  return waitUntil(
    {
      purpose: 'completion',
      timeoutMs: deadlineMs - clock.elapsed(),
      pollMs: guestMoverPollIntervalMs,
      wakesOnRemoteJob: {},
      createStopError: () => new ProcessStoppedError(step),
      poll,
    },
    context,
  );
}

async function catchTransientError(
  runOnce: () => Promise<GuestMoverRoundResult>,
): Promise<GuestMoverRoundResult & { readonly error?: Error }> {
  try {
    return await runOnce();
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return { done: false, seen: error.message, progress: error instanceof ShellError ? [error.kind, error.host] : [error.name], error };
  }
}

/**
 * How long a transient error must persist before a warning is logged. The delay is longer than the one for an unreachable node, because
 * transient errors often clear by themselves.
 */
const stuckWarningDelayMs = 5 * 60_000;

function buildStuckWarning({ node }: Step, seen: string, stuckMs: number, leftMs: number): WarningEvent | undefined {
  if (stuckMs < stuckWarningDelayMs) return undefined;
  const what = `no progress for ${formatDuration(stuckMs)}: ${seen}`;
  const waits = Number.isFinite(leftMs)
    ? `will pause if the error persists for another ${formatDuration(leftMs)}`
    : 'will wait until the error clears';
  return { type: 'warned', subject: node, what, next: `investigate the error; the run ${waits}` };
}

async function runRound(mover: MigrationStepState, strategy: GuestMoverStrategy): Promise<GuestMoverRoundResult> {
  const { context } = mover;
  const { clock } = context.runtime.ports;
  // Running operations are polled before the cluster state is read. In this order, a guest whose migration ends between the two still
  // counts as migrating, so it is not migrated a second time.
  for (const move of getActiveGuestMoves(context)) await pollAndHandleMove(move, mover, strategy);
  const activeMoves = listAwaitedMoves(mover);
  const finishEarly = await strategy.finishEarly(activeMoves);
  if (finishEarly !== undefined) return finishEarly;
  if (!isGuestPollDue(clock.elapsed(), activeMoves.length, mover.lastPoll) && !(await hasPmxcfsChanged(mover.lastPoll.files, context)))
    return { done: false, seen: mover.lastPoll.seen, progress: mover.lastProgress ?? [] };
  const files = await readPmxcfsVersion(context);
  try {
    const dispatched = await strategy.dispatch(activeMoves);
    if (dispatched.done) return dispatched;
    const operations = listAwaitedMoves(mover).length;
    const waitsFor = getGuestPollWaitReason(operations, dispatched.hasIdleGuests, dispatched.hasFreeSlot);
    mover.lastPoll = recordGuestPoll(
      clock.elapsed(),
      { seen: dispatched.seen, waiting: dispatched.waiting, operations, waitsFor, files },
      mover.lastPoll,
    );
    mover.lastProgress = dispatched.progress;
    return { done: false, seen: dispatched.seen, progress: dispatched.progress };
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    mover.pause = error;
    const deferred = await strategy.finishEarly(listAwaitedMoves(mover));
    if (deferred !== undefined) return deferred;
    // The operations in progress are followed to their end, because the journal would otherwise show their guests in the wrong place.
    if (listAwaitedMoves(mover).length === 0) throw error;
    return { done: false, seen: error.reason.what, progress: ['pausing'] };
  }
}

function listAwaitedMoves({ records, context }: MigrationStepState): readonly GuestMove[] {
  return getActiveGuestMoves(context).filter(({ vmid }) => !records.get(vmid).isLost);
}

/**
 * Polls one operation and passes its result to the strategy. A PauseError is stored instead of thrown, so that the run only pauses once all
 * active operations have ended.
 */
async function pollAndHandleMove(move: GuestMove, mover: MigrationStepState, strategy: GuestMoverStrategy): Promise<void> {
  try {
    const result = await pollGuestOperation(move, mover.context, () => strategy.onCommandSuccess?.(move));
    if (result.kind === 'arrived') await strategy.onArrived(move, result.on);
    if (result.kind === 'stayed') await strategy.onFailed(move, result);
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    const record = mover.records.get(move.vmid);
    const wasLost = record.isLost;
    if (error.code === 'guest.lost') record.isLost = true;
    if (mover.pause === undefined) mover.pause = error;
    else if (!wasLost) mover.pause = mergePauses(mover.pause, error);
  }
}

/** Combines two reasons to pause into one. Otherwise the administrator would fix the first problem and hit the second after resuming. */
function mergePauses(first: PauseError, second: PauseError): PauseError {
  const joined = (...texts: readonly string[]) => [...new Set(texts)].join('; ');
  const getRemedy = ({ draft, reason }: PauseError) => draft.remedy ?? reason.next;
  return new PauseError(first.code, {
    ...first.reason,
    what: joined(first.reason.what, second.reason.what),
    seen: joined(first.reason.seen, second.reason.seen),
    next: (retry) => joined(getRemedy(first), toPauseReason(second.draft, retry).next),
    remedy: joined(getRemedy(first), getRemedy(second)),
  });
}

/** Records a failed attempt to move the guest, and returns how many of its attempts have failed so far. */
export function addFailedMoveAttempt(vmid: number, attempt: FailedMoveAttempt, { records }: MigrationStepState): number {
  const record = records.get(vmid);
  record.failedAttempts = [...record.failedAttempts, attempt];
  return record.failedAttempts.length;
}

/** Marks the guest as blocked, and returns whether it has now been blocked for at least `timeoutMs`. */
export function hasGuestWaitedTooLong(vmid: number, timeoutMs: number, { records, context }: MigrationStepState): boolean {
  const now = context.runtime.ports.clock.elapsed();
  const record = records.get(vmid);
  record.blockedSinceMs ??= now;
  return now - record.blockedSinceMs >= timeoutMs;
}

/** Returns whether the guest is unlocked and its retry delay has passed. */
export function isGuestUnlockedAndRetryDue({ vmid, lock }: GuestFacts, { records, context }: MigrationStepState): boolean {
  return lock === undefined && records.get(vmid).retryAtMs <= context.runtime.ports.clock.elapsed();
}

/** Returns whether at least one of the guests has no active operation. */
export function hasGuestWithoutActiveMove(guests: readonly GuestFacts[], context: RunContext): boolean {
  const busyVmids = new Set(getActiveGuestMoves(context).map(({ vmid }) => vmid));
  return guests.some(({ vmid }) => !busyVmids.has(vmid));
}
