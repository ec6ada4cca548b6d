/** Lets tests of real processes wait for conditions instead of time, so that they also pass on a very busy machine. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Clock } from '../../src/ports/clock.ts';

/** A timeout that only a hanging command reaches. */
export const generousTimeoutMs = 300_000;

/** Polls for a condition in another process. It gives up well before `generousTimeoutMs`, so that timeout cannot make it come true. */
export async function waitUntil(condition: () => boolean): Promise<void> {
  const endMs = performance.now() + generousTimeoutMs / 2;
  while (!condition()) {
    assert.ok(performance.now() < endMs, `never came true: ${condition.toString()}`);
    await delay(10);
  }
}

/** A clock that stands still until the test advances it. */
export class ManualClock implements Clock {
  /** Counts the calls of `sleep`. */
  startedTimers = 0;
  #nowMs = 0;
  readonly #dueMsByTimer = new Map<() => void, number>();

  now(): number {
    return this.#nowMs;
  }

  elapsed(): number {
    return this.#nowMs;
  }

  sleep(ms: number, signal?: AbortSignal): Promise<void> {
    this.startedTimers++;
    return new Promise((resolve) => {
      if (signal?.aborted === true) return resolve();
      this.#dueMsByTimer.set(resolve, this.#nowMs + ms);
      signal?.addEventListener('abort', () => resolve());
    });
  }

  advance(ms: number): void {
    this.#nowMs += ms;
    for (const [wake, dueMs] of this.#dueMsByTimer) {
      if (dueMs > this.#nowMs) continue;
      this.#dueMsByTimer.delete(wake);
      wake();
    }
  }
}
