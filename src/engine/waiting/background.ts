/** Timers for work that runs beside the steps, such as renewing a lock. The run never waits for them; `wait.ts` is for that. */
import type { Clock } from '../../ports/clock.ts';

/** Resolves with true after `ms`, or with false as soon as `cancel` is aborted. */
export async function startTimer(clock: Clock, ms: number, cancel: AbortSignal): Promise<boolean> {
  await clock.sleep(ms, cancel);
  return !cancel.aborted;
}

/**
 * Repeats `work` until `done` is aborted, beginning after `firstDelayMs`.
 *
 * @param work - Returns the delay until its next call, or `undefined` to end the repetition.
 */
export async function repeatInBackground(
  clock: Clock,
  firstDelayMs: number,
  done: AbortSignal,
  work: () => Promise<number | undefined>,
): Promise<void> {
  let delayMs: number | undefined = firstDelayMs;
  while (delayMs !== undefined && (await startTimer(clock, delayMs, done))) delayMs = await work();
}
