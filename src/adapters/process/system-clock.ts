import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { setTimeout as after } from 'node:timers/promises';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';

// The longest delay that a Node.js timer supports. The delay is a signed 32-bit number, and a longer one makes the timer fire immediately.
const MAX_TIMER_MS = 2 ** 31 - 1;

export function createSystemClock(): Clock {
  return {
    now: () => Date.now(),
    elapsed: () => performance.now(),
    async sleep(ms, signal) {
      for (let remainingMs = ms; remainingMs > 0 && signal?.aborted !== true; remainingMs -= MAX_TIMER_MS)
        // The promise only rejects if the signal aborts the sleep, which is not an error.
        await after(Math.min(remainingMs, MAX_TIMER_MS), undefined, signal && { signal }).catch(() => undefined);
    },
  };
}

export function createSystemRandom(): RandomSource {
  return { hex: (bytes) => randomBytes(bytes).toString('hex') };
}
