/** For which start of the timer the plan was told ahead: once for each date, also if the machine restarts meanwhile. */
import type { StateStore } from '../../ports/store.ts';

const path = 'told-ahead';
const hourMs = 3_600_000;

/** Plans are told so long before the timer starts their run. */
export const advanceNoticeMs = 24 * hourMs;

export async function markAdvanceNoticeSent(store: StateStore, startsMs: number): Promise<void> {
  await store.write(path, `${startsMs}\n`);
}

export async function wasAdvanceNoticeSent(store: StateStore, startsMs: number): Promise<boolean> {
  const text = await store.read(path);
  return text !== undefined && isSameScheduledStart(Number(text), startsMs);
}

/** A timer with `RandomizedDelaySec` has another time after each boot, perhaps behind midnight; one that starts every hour has one date a day. */
export function isSameScheduledStart(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) < 12 * hourMs || new Date(oneMs).toDateString() === new Date(otherMs).toDateString();
}
