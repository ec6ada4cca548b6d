/** Helpers for waiting during a run: poll intervals, early wake-up when a remote job ends, and retries while the cluster is not ready. */
import { formatDuration } from '../../model/text/format.ts';
import { PauseError, type PauseReason } from '../../model/run/pause.ts';
import type { Clock } from '../../ports/clock.ts';
import { isTransientError } from './transient-errors.ts';

/**
 * Returns a poll interval that grows to a thirtieth of the time already waited. Polling backs off because each query starts a process on
 * the node, and some take a CPU second.
 *
 * @param maxMs - The default ensures that a request to pause or stop is noticed within ten seconds.
 */
export function getPollIntervalMs(waitedMs: number, pollMs: number, maxMs = 10_000): number {
  return Math.max(pollMs, Math.min(Math.round(waitedMs / 30), maxMs));
}

/** The remote background jobs that are being watched. Each key is the host name and the job name, separated by a space. */
export type RemoteJobWatcherMap = Map<string, CompletionWatch>;

export interface RemoteJobWaitContext {
  readonly watches: RemoteJobWatcherMap;
  readonly runtime: { readonly ports: { readonly clock: Clock } };
  readonly stop: AbortSignal;
}

/**
 * The result of waiting for a remote job. `not-yet` means that the wait timed out. `cannot` means that the host does not support waiting
 * for the job, so the wait is not tried again.
 */
export type RemoteJobWaitResult = 'ended' | 'not-yet' | 'cannot';

interface CompletionWatch {
  readonly host: string;
  /** Resolves when the remote job ends. The promise never rejects. */
  readonly end: Promise<void>;
  /** `ended` becomes `reported` once the end of the job has woken up a sleep, so that later sleeps are not cut short as well. */
  state: 'pending' | 'ended' | 'reported';
}

/** Each watch occupies one of the host's eight SSH sessions, and queries need some of them too. */
const maxWatchesPerHost = 4;

/**
 * Starts watching a background job on a host, so that a polling loop can wake up as soon as the job ends. If the host does not support
 * this, the loop polls at its normal interval.
 *
 * @param wait - Blocks until the job ends or a timeout expires. It is not called while an earlier call is pending, and it must not reject.
 */
export function watchRemoteJob(host: string, what: string, wait: () => Promise<RemoteJobWaitResult>, context: RemoteJobWaitContext): void {
  const { watches } = context;
  const key = `${host} ${what}`;
  const existing = watches.get(key);
  if (existing !== undefined && existing.state !== 'reported') return;
  if ([...watches.values()].filter((watch) => watch.host === host && watch.state !== 'reported').length >= maxWatchesPerHost) return;
  const end = new Promise<void>((resolve) => {
    void wait().then((result) => {
      if (result === 'ended') {
        one.state = 'ended';
        resolve();
      }
      if (result === 'not-yet') watches.delete(key);
    });
  });
  const one: CompletionWatch = { host, end, state: 'pending' };
  watches.set(key, one);
}

/**
 * Returns true if the host has reported completion. The watch is then removed, so that a caller whose follow-up query fails does not retry
 * in a tight loop.
 */
export function checkAndClearRemoteJobFinished(host: string, what: string, context: RemoteJobWaitContext): boolean {
  const state = context.watches.get(`${host} ${what}`)?.state;
  if (state !== 'ended' && state !== 'reported') return false;
  stopWatchingRemoteJob(host, what, context);
  return true;
}

export function stopWatchingRemoteJob(host: string, what: string, context: RemoteJobWaitContext): void {
  context.watches.delete(`${host} ${what}`);
}

/**
 * Sleeps for `ms`, or until watched work completes.
 *
 * @param host - If given, only work on this host ends the sleep.
 */
export async function sleepUntilRemoteJobEnds(ms: number, context: RemoteJobWaitContext, host?: string): Promise<void> {
  const { clock } = context.runtime.ports;
  const relevant = [...context.watches.values()].filter(
    (watch) => watch.state !== 'reported' && (host === undefined || watch.host === host),
  );
  if (relevant.length === 0) return clock.sleep(ms, context.stop);
  const awake = new AbortController();
  const wake = () => awake.abort('awake');
  context.stop.addEventListener('abort', wake, { once: true });
  if (context.stop.aborted) wake();
  const ends = relevant.map((watch) =>
    watch.end.then(() => {
      watch.state = 'reported';
      wake();
    }),
  );
  await Promise.race([clock.sleep(ms, awake.signal), ...ends]);
  context.stop.removeEventListener('abort', wake);
}

export interface RetryOptions {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly stop: AbortSignal;
  /** Describes the operation that keeps failing, such as `cannot lock the cluster`. */
  readonly what: string;
  readonly next: string;
  /** Called once if the retries last long enough to be worth reporting. */
  readonly onLongWait: (reason: PauseReason) => Promise<void>;
  /** Returns a clearer cause than the error message, if it can find one. It may throw a transient error. */
  readonly diagnose?: () => Promise<string | undefined>;
}

const readyPollMs = 2000;
const longWaitMs = 15_000;

/**
 * Retries `attempt` while it fails with transient errors. After a power cut, the cluster file system and quorum return only once the
 * slowest node has booted.
 *
 * @throws PauseError with the code `cluster.unready` on timeout, or `asked` if the process is stopped.
 */
export async function retryTransientErrors<T>(wait: RetryOptions, attempt: () => Promise<T>): Promise<T> {
  const { clock, timeoutMs, stop, what, next } = wait;
  const beganMs = clock.elapsed();
  let hasReported = false;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!isTransientError(error)) throw error;
      const waitedMs = clock.elapsed() - beganMs;
      if (stop.aborted)
        throw new PauseError('asked', { what: 'the run was asked to stop', seen: `${what}: ${await describeCause(error, wait)}`, next });
      if (waitedMs >= timeoutMs)
        throw new PauseError('cluster.unready', {
          what,
          seen: `${await describeCause(error, wait)}, for ${formatDuration(waitedMs)}`,
          next,
        });
      if (!hasReported && waitedMs >= longWaitMs) {
        hasReported = true;
        await wait.onLongWait({ what, seen: `${await describeCause(error, wait)}; retrying for up to ${formatDuration(timeoutMs)}`, next });
      }
      await clock.sleep(getPollIntervalMs(waitedMs, readyPollMs), stop);
    }
  }
}

async function describeCause(error: Error, { diagnose: look }: RetryOptions): Promise<string> {
  try {
    return (await look?.()) ?? error.message;
  } catch (diagnoseError) {
    if (!isTransientError(diagnoseError)) throw diagnoseError;
    return error.message;
  }
}
