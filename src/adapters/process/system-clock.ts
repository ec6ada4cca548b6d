import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';
import { setTimeout as after } from 'node:timers/promises';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';

// The longest delay that a Node.js timer supports. The delay is a signed 32-bit number, and a longer one makes the timer fire immediately.
const MAX_TIMER_MS = 2 ** 31 - 1;

const bootIdPath = '/proc/sys/kernel/random/boot_id';

export function createSystemClock(): Clock {
  let bootId: string | undefined;
  return {
    now: () => Date.now(),
    elapsed: () => performance.now(),
    uptime() {
      bootId ??= existsSync(bootIdPath) ? readFileSync(bootIdPath, 'utf8').trim() : undefined;
      return bootId === undefined ? undefined : { bootId, uptimeMs: Math.round(uptime() * 1000) };
    },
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
