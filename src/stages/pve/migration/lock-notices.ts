/** Tells the user which lock delays a guest's return. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { retractRunWarning, type WarningEvent } from '../../../engine/waiting/unresponsive-hosts.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';

const noticeAfterMs = 60_000;

/** Returns a function to call after each round, with the guests that are still waiting. */
export function createLockNotices(context: RunContext): (waiting: readonly GuestFacts[]) => Promise<void> {
  const waits = new Map<number, { readonly sinceMs: number; warning?: WarningEvent }>();
  return async (waiting) => {
    const nowMs = context.runtime.ports.clock.elapsed();
    const locked = waiting.filter(({ lock }) => lock !== undefined && lock !== 'migrate');
    for (const [vmid, { warning }] of waits) {
      if (locked.some((guest) => guest.vmid === vmid)) continue;
      await retractRunWarning(warning, 'no longer waiting for its lock', context);
      waits.delete(vmid);
    }
    for (const guest of locked) {
      const wait = waits.get(guest.vmid) ?? { sinceMs: nowMs };
      waits.set(guest.vmid, wait);
      if (wait.warning !== undefined || nowMs - wait.sinceMs < noticeAfterMs) continue;
      const headline = `its return is waiting for the task that has locked it (${guest.lock})`;
      wait.warning = { type: 'warned', subject: formatGuestTitle(guest), headline, advice: '', isWait: true };
      await context.record(wait.warning);
    }
  };
}
