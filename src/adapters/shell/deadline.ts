/** A deadline with an abort signal, which can be extended when there was progress. */
import type { Clock } from '../../ports/clock.ts';

export interface Deadline {
  /** Aborted when the deadline passes, never by `stop`. */
  readonly signal: AbortSignal;
  /** Restarts it: `ms` from now. Without effect after it has passed or was stopped. */
  renew(ms: number): void;
  /** Must be called in any case, or the timer keeps the process alive. */
  stop(): void;
}

export function startDeadline(clock: Clock, ms: number): Deadline {
  const passed = new AbortController();
  let timer = new AbortController();
  const start = (wait: number): void => {
    const mine = (timer = new AbortController());
    void clock.sleep(wait, mine.signal).then(() => {
      if (!mine.signal.aborted) passed.abort();
    });
  };
  start(ms);
  let stopped = false;
  return {
    signal: passed.signal,
    renew(wait) {
      if (stopped || passed.signal.aborted) return;
      timer.abort();
      start(wait);
    },
    stop() {
      stopped = true;
      timer.abort();
    },
  };
}
