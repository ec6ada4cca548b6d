/** Finds the guests that the hourly check has to inspect, because they were off during the last refresh and may be during the next. */
import type { Runtime } from '../engine/context/runtime.ts';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import { formatGuestTitle } from '../model/guests/guest.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import { valueOrDefault } from '../model/query-result.ts';
import { getNotRunningSkipReason } from '../stages/guests/selection/select-guests.ts';
import { readGuestAndHaState } from '../stages/pve/discovery/guests/observe-guests.ts';

const maxCheckGapMs = 90 * 60_000;

/** Returns their titles. It reads only the cluster's own files. */
export async function listStartedGuests({ ports: { store, shell, clock } }: Runtime): Promise<readonly string[]> {
  const rows = valueOrDefault(await readInventory(store), undefined)?.rows ?? [];
  const vmids = new Set(rows.filter((row) => hasMissedRefresh(row, clock.now())).map(({ vmid }) => vmid));
  if (vmids.size === 0) return [];
  const { guests } = await readGuestAndHaState({ shell, host: { name: 'this node', own: true } }, clock.now());
  return valueOrDefault(guests, [])
    .filter((guest) => vmids.has(guest.vmid) && getNotRunningSkipReason(guest) === undefined)
    .map(formatGuestTitle);
}

/** The metrics may have seen the start first, but they fetch no package lists. */
function hasMissedRefresh({ enrolled, exclusion, isStopped, runningSinceMs = 0, lastListRefresh }: InventoryRow, nowMs: number): boolean {
  if (!enrolled || exclusion !== undefined) return false;
  return isStopped === true || (nowMs - runningSinceMs < maxCheckGapMs && (lastListRefresh?.atMs ?? 0) < runningSinceMs);
}
