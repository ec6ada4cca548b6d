/** Provides a timeout with an abort signal. The timeout can be extended when there is progress. */
import type { Clock } from '../../ports/clock.ts';

export interface Deadline {
  /** The signal is aborted when the deadline passes. Calling `stop` does not abort it. */
  readonly signal: AbortSignal;
  /** Moves the deadline to `ms` milliseconds from now. This has no effect if the deadline has already passed or was stopped. */
  renew(ms: number): void;
  /** Cancels the deadline's timer. Always call this method, because the timer would otherwise keep the process alive. */
  stop(): void;
}

export function startDeadline(clock: Clock, ms: number): Deadline {
  const expired = new AbortController();
  let timer = new AbortController();
  const start = (delayMs: number): void => {
    const current = (timer = new AbortController());
    void clock.sleep(delayMs, current.signal).then(() => {
      if (!current.signal.aborted) expired.abort();
    });
  };
  start(ms);
  let stopped = false;
  return {
    signal: expired.signal,
    renew(delayMs) {
      if (stopped || expired.signal.aborted) return;
      timer.abort();
      start(delayMs);
    },
    stop() {
      stopped = true;
      timer.abort();
    },
  };
}
