import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { setTimeout as after } from 'node:timers/promises';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';

// A longer timer fires at once (Node keeps the delay in a signed 32-bit number).
const MAX_TIMER_MS = 2 ** 31 - 1;

export function createSystemClock(): Clock {
  return {
    now: () => Date.now(),
    elapsed: () => performance.now(),
    async sleep(ms, signal) {
      for (let left = ms; left > 0 && signal?.aborted !== true; left -= MAX_TIMER_MS)
        // It rejects when it is woken early, and for nothing else.
        await after(Math.min(left, MAX_TIMER_MS), undefined, signal && { signal }).catch(() => undefined);
    },
  };
}

export function createSystemRandom(): RandomSource {
  return { hex: (bytes) => randomBytes(bytes).toString('hex') };
}
