/** Nothing else in the code may read a clock or set a timer; `test/tidy.test.ts` checks it. */
export interface Clock {
  /** Milliseconds since the epoch. May jump, so it is no measure of durations. */
  now(): number;
  /** Milliseconds since some fixed moment of this process; never jumps. */
  elapsed(): number;
  /** Resolves after `ms`, or as soon as `signal` is aborted. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

/** @returns whether the work has ended within the time; otherwise it goes on */
export async function finishesWithinTimeout(clock: Clock, ms: number, work: Promise<unknown>): Promise<boolean> {
  const over = new AbortController();
  const done = work.then(() => over.abort());
  await clock.sleep(ms, over.signal);
  if (over.signal.aborted) await done;
  return over.signal.aborted;
}
