/**
 * The one way to wait. It polls, sleeps, times out, reacts to requests to pause or cancel, and tells the user what the run is waiting for.
 * No other engine or stage code sleeps or polls, which `test/repository/tidy.test.ts` enforces.
 */
import { PauseError } from '../../model/run/pause.ts';
import { formatDuration } from '../../model/text/format.ts';
import type { Clock } from '../../ports/clock.ts';
import { throwIfPauseOrCancelRequested, isPauseOrCancelRequested } from '../requests/control-requests.ts';
import type { RunContext } from '../context/run-context.ts';
import { onRemoteJobEnd } from '../context/remote-jobs.ts';
import { retractRunWarning, type WarningEvent } from './unresponsive-hosts.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface WaitContext extends Pick<RunContext, 'stop' | 'readControlRequest' | 'record' | 'watches'> {
  readonly runtime: { readonly ports: { readonly clock: Clock } };
}

/**
 * Why the run waits, which decides what may end the wait early.
 *
 * | purpose        | a pause or cancel request       | the process is stopped |
 * | -------------- | ------------------------------- | ---------------------- |
 * | `precondition` | throws                          | throws                 |
 * | `completion`   | waits, as a change is under way | throws                 |
 * | `report`       | waits                           | counts as the timeout  |
 * | `optional`     | counts as the timeout           | counts as the timeout  |
 */
export type WaitPurpose = 'precondition' | 'completion' | 'report' | 'optional';

export interface Wait<T> {
  readonly purpose: WaitPurpose;
  readonly timeoutMs: number;
  readonly pollMs: number;
  /** The interval grows to this value during a long wait. By default it stays at `pollMs`. */
  readonly maxPollMs?: number;
  /** Makes the end of a watched job trigger the next poll. If `host` is missing, the jobs of all hosts count. */
  readonly wakesOnRemoteJob?: { readonly host?: string };
  readonly notice?: WaitNotice;
  /** True if the caller reports a timeout itself, so that the run's result need not repeat the notice. */
  readonly reportsTimeout?: true;
  /** Creates the error for a process that is stopped during the wait. The default is a pause. */
  createStopError?(): Error;
  poll(waitedMs: number): Promise<PollResult<T>>;
}

/** The warning that tells the user about a wait. */
export interface WaitNotice {
  readonly subject: string;
  readonly afterMs: number;
  /** If set, the warning is withdrawn with this text when the wait succeeds. */
  readonly cleared?: string;
}

export type PollResult<T> = { readonly value: T } | PendingPoll<T>;

export interface PendingPoll<T> {
  /** Completes the phrase "waiting for". */
  readonly waitingFor: string;
  /** What the user can do about it. */
  readonly advice?: RichText;
  /** The user is told again when this changes. */
  readonly noticeKey?: string;
  /** Replaces the wait's timeout. It also counts from the beginning of the wait. */
  readonly timeoutMs?: number;
  /** The limit to tell the user, if `timeoutMs` is extended while the problem lasts. */
  readonly limitMs?: number;
  /** Replaces the interval until the next poll. */
  readonly afterMs?: number | undefined;
  /** Throws the pause for a timeout, or returns the result with which the caller continues. */
  onTimeout(): T;
}

/** Requests to pause or cancel are read at least this often during a sleep. */
const requestPollMs = 5000;

/**
 * Polls until the condition holds or the time is up.
 *
 * @throws PauseError or CancelRequestedError, as `WaitPurpose` describes, and whatever `poll` and `onTimeout` throw.
 */
export async function waitUntil<T>(wait: Wait<T>, context: WaitContext): Promise<T> {
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  const warnings = new Map<string | undefined, WarningEvent>();
  for (;;) {
    const result = await wait.poll(clock.elapsed() - beganMs);
    if ('value' in result) {
      const cleared = wait.notice?.cleared;
      if (cleared !== undefined) for (const warning of warnings.values()) await retractRunWarning(warning, cleared, context);
      return result.value;
    }
    const waitedMs = clock.elapsed() - beganMs;
    const timeoutMs = result.timeoutMs ?? wait.timeoutMs;
    if ((await endsEarly(wait, result, context)) || waitedMs >= timeoutMs) return result.onTimeout();
    if (wait.notice !== undefined && waitedMs >= wait.notice.afterMs && !warnings.has(result.noticeKey)) {
      const headline = `waiting up to ${formatDuration(result.limitMs ?? timeoutMs)} for ${result.waitingFor}`;
      // The run may continue after the timeout of another kind of wait, and the warning is then the only record of that.
      const kind =
        wait.purpose === 'precondition' || wait.purpose === 'report' || wait.reportsTimeout === true ? ({ isWait: true } as const) : {};
      const warning: WarningEvent = { type: 'warned', subject: wait.notice.subject, headline, advice: result.advice ?? '', ...kind };
      warnings.set(result.noticeKey, warning);
      await context.record(warning);
    }
    const intervalMs = result.afterMs ?? getPollIntervalMs(waitedMs, wait.pollMs, wait.maxPollMs ?? wait.pollMs);
    if (await sleepUntilNextPoll(Math.min(intervalMs, timeoutMs - waitedMs), wait, result, context)) return result.onTimeout();
  }
}

/** Waits for a fixed time, for a state that cannot be observed. Only the end of the process cuts it short. */
export function waitForDuration(ms: number, context: WaitContext): Promise<void> {
  const pending = { waitingFor: 'time to pass', onTimeout: () => undefined };
  return waitUntil({ purpose: 'report', timeoutMs: ms, pollMs: ms, poll: () => Promise.resolve(pending) }, context);
}

/** Creates the context for a wait that is not part of an executing run. No request reaches such a wait unless `overrides` say so. */
export function createWaitContext(clock: Clock, overrides: Partial<Omit<WaitContext, 'runtime'>> = {}): WaitContext {
  return {
    runtime: { ports: { clock } },
    stop: new AbortController().signal,
    readControlRequest: () => Promise.resolve('nothing'),
    record: () => Promise.reject(new Error('a wait outside a run has no journal')),
    watches: new Map(),
    ...overrides,
  };
}

/**
 * Returns a poll interval that grows to a thirtieth of the time already waited. Polling backs off because each query starts a process on
 * the node, and some take a CPU second.
 */
export function getPollIntervalMs(waitedMs: number, pollMs: number, maxMs = defaultMaxPollMs): number {
  return Math.max(pollMs, Math.min(Math.round(waitedMs / 30), maxMs));
}

export const defaultMaxPollMs = 10_000;

async function endsEarly<T>(wait: Wait<T>, { waitingFor }: PendingPoll<T>, context: WaitContext): Promise<boolean> {
  if (await isEndedByRequest(wait, waitingFor, context)) return true;
  if (!context.stop.aborted) return false;
  if (wait.purpose === 'report' || wait.purpose === 'optional') return true;
  const reason = {
    headline: 'the run was asked to stop',
    evidence: `the run was waiting for ${waitingFor}`,
    advice: rich`continue with: ${cmd`proxroll resume`}`,
  };
  throw wait.createStopError?.() ?? new PauseError('asked', reason);
}

async function isEndedByRequest<T>({ purpose }: Wait<T>, waitingFor: string, context: WaitContext): Promise<boolean> {
  if (purpose === 'precondition') await throwIfPauseOrCancelRequested(`the run was waiting for ${waitingFor}`, context);
  return purpose === 'optional' && isPauseOrCancelRequested(context);
}

/**
 * A stopped process polls once more instead of ending here, so that a change that has just finished is still journaled.
 *
 * @returns True if a request has ended the wait.
 */
async function sleepUntilNextPoll<T>(ms: number, wait: Wait<T>, { waitingFor }: PendingPoll<T>, context: WaitContext): Promise<boolean> {
  const { clock } = context.runtime.ports;
  const awake = new AbortController();
  // Stryker disable next-line StringLiteral: nothing reads the reason; without one, `abort` would create a DOMException.
  const wake = (): void => awake.abort('awake');
  context.stop.addEventListener('abort', wake);
  if (context.stop.aborted) wake();
  if (wait.wakesOnRemoteJob !== undefined) onRemoteJobEnd(wake, context, wait.wakesOnRemoteJob.host);
  try {
    for (let leftMs = ms; leftMs > 0 && !awake.signal.aborted; leftMs -= requestPollMs) {
      await clock.sleep(Math.min(leftMs, requestPollMs), awake.signal);
      if (await isEndedByRequest(wait, waitingFor, context)) return true;
    }
    return false;
  } finally {
    context.stop.removeEventListener('abort', wake);
  }
}
