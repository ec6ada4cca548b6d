/** Tells a guest that is off for the night or the weekend from one that is no longer used. */
import type { InventoryRow } from './inventory.ts';

const hourMs = 3_600_000;
/** It reaches from Friday's refresh to Monday's. */
const weekendMs = 73 * hourMs;
export const regularUseMs = 8 * 24 * hourMs;

export function wasStartedWithin(periodMs: number, { runningSinceMs = -Infinity }: InventoryRow, nowMs: number): boolean {
  return nowMs - runningSinceMs < periodMs;
}

/** Such a guest is judged as if it were running, because the daily refresh may never find it on. */
export function isBetweenUses(row: InventoryRow, nowMs: number): boolean {
  return wasStartedWithin(regularUseMs, row, nowMs) && getTimeOffMs(row, nowMs) < weekendMs;
}

/** The exposures of such a guest keep their age while it is off. */
export function hasRunLately(row: InventoryRow, nowMs: number): boolean {
  return wasStartedWithin(regularUseMs, row, nowMs) || getTimeOffMs(row, nowMs) < weekendMs;
}

function getTimeOffMs({ runningSinceMs = -Infinity, lastRunningAtMs = runningSinceMs }: InventoryRow, nowMs: number): number {
  return nowMs - lastRunningAtMs;
}
