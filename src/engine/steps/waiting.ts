/** How a run waits: how often it looks again, what wakes it up earlier, and how long it waits for a cluster that is not ready. */
import { formatDuration } from '../../model/text/format.ts';
import { PauseError, type PauseReason } from '../../model/run/pause.ts';
import type { Clock } from '../../ports/clock.ts';
import { isTransientError } from './transient-errors.ts';

/**
 * The pause until the next look: at most a thirtieth of the time already waited is lost by looking late. Each look costs the node that is asked a
 * process, some of them a second of a core.
 * @param longestMs a person who asks for something is heard within ten seconds
 */
export function getPollIntervalMs(waitedMs: number, pollMs: number, longestMs = 10_000): number {
  return Math.max(pollMs, Math.min(Math.round(waitedMs / 30), longestMs));
}

export interface WaitContext {
  readonly runtime: { readonly ports: { readonly clock: Clock } };
  readonly stop: AbortSignal;
}

/** `not-yet`: it has waited long enough. `cannot`: the host will never tell, and is not asked again. */
export type CompletionWaitResult = 'ended' | 'not-yet' | 'cannot';

interface CompletionWatch {
  readonly host: string;
  /** Settles when the work has ended, and never otherwise. */
  readonly end: Promise<void>;
  /** `told`: a sleeper was woken for it. If the work is still not done then, the next look is by the clock. */
  state: 'awaited' | 'ended' | 'told';
}

/** Each of these commands takes one of the eight places on its host (`ssh-shell.ts`), and questions need some too. */
const maxWatchesPerHost = 4;

const awaited = new WeakMap<WaitContext, Map<string, CompletionWatch>>();

function awaitedIn(context: WaitContext): Map<string, CompletionWatch> {
  const all = awaited.get(context) ?? new Map<string, CompletionWatch>();
  awaited.set(context, all);
  return all;
}

/**
 * Has the host itself tell when some work there ends, so that no sleep lasts longer. Where the host cannot tell, the clock alone decides.
 * @param wait asks the host once; not called while an earlier one is under way, and must not reject
 */
export function watchForCompletion(host: string, what: string, wait: () => Promise<CompletionWaitResult>, context: WaitContext): void {
  const all = awaitedIn(context);
  const key = `${host} ${what}`;
  const before = all.get(key);
  if (before !== undefined && before.state !== 'told') return;
  if ([...all.values()].filter((one) => one.host === host && one.state !== 'told').length >= maxWatchesPerHost) return;
  const end = new Promise<void>((resolve) => {
    void wait().then((told) => {
      if (told === 'ended') {
        one.state = 'ended';
        resolve();
      }
      if (told === 'not-yet') all.delete(key);
    });
  });
  const one: CompletionWatch = { host, end, state: 'awaited' };
  all.set(key, one);
}

/** Whether the host has told the end. True only once: otherwise a question without an answer would be repeated for ever. */
export function consumeCompletion(host: string, what: string, context: WaitContext): boolean {
  const state = awaitedIn(context).get(`${host} ${what}`)?.state;
  if (state !== 'ended' && state !== 'told') return false;
  stopWatchingCompletion(host, what, context);
  return true;
}

/** The end was seen, or is not awaited any more. */
export function stopWatchingCompletion(host: string, what: string, context: WaitContext): void {
  awaitedIn(context).delete(`${host} ${what}`);
}

/** Sleeps for `ms`, or until awaited work has ended. @param host only work on this host counts */
export async function sleepUntilCompletion(ms: number, context: WaitContext, host?: string): Promise<void> {
  const { clock } = context.runtime.ports;
  const mine = [...awaitedIn(context).values()].filter((one) => one.state !== 'told' && (host === undefined || one.host === host));
  if (mine.length === 0) return clock.sleep(ms, context.stop);
  const awake = new AbortController();
  const wake = () => awake.abort('awake');
  context.stop.addEventListener('abort', wake, { once: true });
  if (context.stop.aborted) wake();
  const ends = mine.map((one) =>
    one.end.then(() => {
      one.state = 'told';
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
  /** What cannot be done meanwhile: `the cluster cannot be locked`. */
  readonly what: string;
  readonly next: string;
  /** Called once, when it lasts. */
  readonly onLongWait: (reason: PauseReason) => Promise<void>;
  /** The cause in better words than the error's, if there is one; may fail. */
  readonly diagnose?: () => Promise<string | undefined>;
}

const readyPollMs = 2000;
const longWaitMs = 15_000;

/**
 * Repeats `attempt` while its errors may pass: after a power cut, the cluster file system and quorum are as late as the slowest server.
 * @throws PauseError `cluster.unready` when the patience ends, `asked` when somebody stops it, or a bug
 */
export async function retryTransientErrors<T>(wait: RetryOptions, attempt: () => Promise<T>): Promise<T> {
  const { clock, timeoutMs: patienceMs, stop, what, next } = wait;
  const beganMs = clock.elapsed();
  let told = false;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!isTransientError(error)) throw error;
      const waitedMs = clock.elapsed() - beganMs;
      if (stop.aborted)
        throw new PauseError('asked', { what: 'the run was asked to stop', seen: `${what}: ${await describeCause(error, wait)}`, next });
      if (waitedMs >= patienceMs)
        throw new PauseError('cluster.unready', {
          what,
          seen: `${await describeCause(error, wait)}, for ${formatDuration(waitedMs)}`,
          next,
        });
      if (!told && waitedMs >= longWaitMs) {
        told = true;
        await wait.onLongWait({ what, seen: `${await describeCause(error, wait)}; it is tried for ${formatDuration(patienceMs)}`, next });
      }
      await clock.sleep(getPollIntervalMs(waitedMs, readyPollMs), stop);
    }
  }
}

async function describeCause(error: Error, { diagnose: look }: RetryOptions): Promise<string> {
  try {
    return (await look?.()) ?? error.message;
  } catch (worse) {
    if (!isTransientError(worse)) throw worse;
    return error.message;
  }
}
