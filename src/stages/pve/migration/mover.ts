/** Repeats rounds until a drain or return has reached its goal, and tells the user about errors that persist. */
import { listActiveGuestMoves } from '../../../engine/journal/run-state.ts';
import { ProcessStoppedError } from '../../../engine/requests/control-requests.ts';
import type { PerRunState } from '../../../engine/context/per-run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepProbeResult } from '../../../engine/context/step-handler.ts';
import { getStepHandler, getStepTimeoutAndRetryLimits } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import {
  createStuckWarning,
  createUnresponsiveHostPause,
  createUnresponsiveHostWarning,
  retractRunWarning,
  type WarningEvent,
} from '../../../engine/waiting/unresponsive-hosts.ts';
import { getPollIntervalMs, waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { formatStepTitle } from '../../../model/plan/step-descriptions.ts';
import type { StepId } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { ShellError } from '../../../ports/shell.ts';
import { getGuestPollWaitReason, recordGuestPoll } from '../discovery/polling.ts';
import type { RoundOutcome, WaitingOutcome } from '../guest-decisions/actions.ts';
import type { GuestGoal } from '../guest-decisions/decide.ts';
import { listAwaitedOperations } from '../guest-decisions/situation.ts';
import { runRound } from './round.ts';
import { beginRound, describeSituation, type Round, type Session } from './session.ts';
import { createLockNotices } from './lock-notices.ts';

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** Caches the final result of each drain or return step, so that verifying the step does not have to query the cluster again. */
    migrationResults?: Map<StepId, StepProbeResult>;
  }
}

export function getMigrationResultsByStep({ perRun }: RunContext): NonNullable<PerRunState['migrationResults']> {
  return (perRun.migrationResults ??= new Map());
}

type MoveGoal = Extract<GuestGoal, { step: unknown }>;

export type MoveResult = Extract<RoundOutcome, { kind: 'reached' | 'waiting' }>;

/**
 * How often running migrations, shutdowns and starts are polled. Reading the state of all guests is more expensive and is done less often.
 */
export const guestMoverPollIntervalMs = 1000;

/**
 * Works toward the goal until it is reached or the deadline has passed.
 *
 * A round that fails with a transient error is retried, and one warning is logged if such errors persist. Operations that have already
 * started keep running if this function throws.
 *
 * @param deadlineMs A monotonic time (`clock.elapsed()`).
 * @throws PauseError, with the code `host.silent` if a node stays unreachable for longer than the step allows.
 * @throws ProcessStoppedError if the process is asked to stop.
 */
export function moveGuests(goal: MoveGoal, session: Session, deadlineMs: number): Promise<MoveResult> {
  const { step } = goal;
  const { context } = session;
  const { clock } = context.runtime.ports;
  const { silenceMs = Number.POSITIVE_INFINITY } = getStepTimeoutAndRetryLimits(
    getStepHandler(step, context.runtime.stages).traits,
    context.runtime.config,
  );
  let lastResponseMs = clock.elapsed();
  let activeWarning: WarningEvent | undefined;
  let lastProgress = { key: '', state: context.state(), sinceMs: lastResponseMs };
  const reportLocks = createLockNotices(context);
  const poll = async (): Promise<PollResult<MoveResult>> => {
    const { error, result } = await catchTransientError(() => runMoveRound(goal, beginRound(session)));
    const now = clock.elapsed();
    const state = context.state();
    const key = result.kind === 'reached' ? '' : JSON.stringify(result.progress);
    if (key !== lastProgress.key || state !== lastProgress.state) lastProgress = { key, state, sinceMs: now };
    if (error === undefined) {
      lastResponseMs = now;
      // A round can succeed without asking a node that is still offline.
      const isStillOffline = result.kind === 'waiting' && result.mayNodeBeSilent === true && activeWarning?.subject === step.machine;
      if (!isStillOffline)
        activeWarning = await retractRunWarning(activeWarning, 'the problem has cleared, and the run continues', context);
    }
    if (step.kind === 'return' && error === undefined) await reportLocks(result.kind === 'waiting' ? (result.queue?.guests ?? []) : []);
    if (result.kind === 'reached' || now >= deadlineMs) return { value: result };
    if (context.stop.aborted) throw new ProcessStoppedError(step);
    if (error instanceof ShellError && now - lastResponseMs >= silenceMs)
      throw createUnresponsiveHostPause(error.host, error, `, in the middle of the step "${formatStepTitle(step.id)}"`);
    if (activeWarning === undefined && error !== undefined) {
      const leftMs = Math.min(deadlineMs - now, error instanceof ShellError ? lastResponseMs + silenceMs - now : Number.POSITIVE_INFINITY);
      const warning =
        createUnresponsiveHostWarning(error, now - lastResponseMs, leftMs, `, in the middle of the step "${formatStepTitle(step.id)}"`) ??
        createStuckWarning(step.machine, result.waitingFor, now - lastResponseMs, leftMs);
      if (warning !== undefined) await context.record(warning);
      activeWarning = warning;
      // Progress is detected by changes to the journal, so the entry for the warning that was just logged must be excluded.
      lastProgress = { ...lastProgress, state: context.state() };
    }
    // We poll without backoff during an offline move, because the guest stays down until its next operation starts.
    const hasStoppedGuest = listActiveGuestMoves(context.state()).some(
      ({ how }) => how === 'halt' || how === 'offline-migration' || how === 'start',
    );
    const afterMs = hasStoppedGuest ? guestMoverPollIntervalMs : getPollIntervalMs(now - lastProgress.sinceMs, guestMoverPollIntervalMs);
    return { waitingFor: result.waitingFor, afterMs, onTimeout: () => result };
  };
  // The decisions read requests to pause or cancel, because the operations in progress have to end first.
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

async function catchTransientError(runOnce: () => Promise<MoveResult>): Promise<{ readonly result: MoveResult; readonly error?: Error }> {
  try {
    return { result: await runOnce() };
  } catch (error) {
    if (!isTransientError(error)) throw error;
    const progress = error instanceof ShellError ? [error.kind, error.host] : [error.name];
    return { result: { kind: 'waiting', waitingFor: error.message, progress }, error };
  }
}

async function runMoveRound(goal: MoveGoal, round: Round): Promise<MoveResult> {
  const { session } = round;
  const outcome = await runRound(goal, round).catch((error: unknown) => {
    // A failed hook or a refused plan pauses the run like any other reason: once the operations in progress have ended.
    if (!(error instanceof PauseError) || session.memory.pause !== undefined) throw error;
    session.memory = { ...session.memory, pause: error };
    return runRound(goal, round);
  });
  if (outcome.kind === 'error') throw outcome.error;
  if (outcome.kind === 'unchanged' && session.lastListing !== undefined) return session.lastListing;
  if (outcome.kind !== 'reached' && outcome.kind !== 'waiting')
    throw new Error(`internal error: the goal "${goal.goal}" ended as "${outcome.kind}"`);
  if (outcome.result !== undefined) getMigrationResultsByStep(session.context).set(goal.step.id, outcome.result);
  if (outcome.kind === 'waiting') scheduleNextListing(outcome, round);
  return outcome;
}

function scheduleNextListing(outcome: WaitingOutcome, round: Round): void {
  const { session, pmxcfsVersion: files } = round;
  const { queue } = outcome;
  if (queue === undefined) return;
  const situation = describeSituation(round);
  const operations = listAwaitedOperations(situation).length;
  const waitsFor = getGuestPollWaitReason(operations, queue.hasIdleGuests, queue.hasFreeSlot);
  session.lastPoll = recordGuestPoll(situation.nowMs, { waiting: queue.guests, operations, waitsFor, files }, session.lastPoll);
  session.lastListing = outcome;
}
