/** Stores which machines and schedules the configuration now selects, so that the views need not wait for the next refresh. */
import type { Runtime } from '../engine/context/runtime.ts';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import { listUpgradingSchedules } from '../engine/schedules/schedule-scope.ts';
import { getInventoryRowId, type InventoryRow } from '../model/inventory/inventory.ts';
import { findContinuedRow, mergeInventoryRow } from '../model/inventory/merge.ts';
import { discoverCluster } from '../stages/pve/discovery/discover.ts';
import { updateExposureVerdicts } from './judge-exposure.ts';
import { addSchedules } from './refresh.ts';
import { updateStoredInventory } from './save.ts';
import { listInventoryTargets } from './targets.ts';

/** It enters no guest, so one that has just been selected has no current data until it is inspected. */
export async function updateEnrolment(runtime: Runtime): Promise<void> {
  if (!(await readInventory(runtime.ports.store)).known) return;
  const cluster = await discoverCluster(runtime);
  const schedules = listUpgradingSchedules(runtime.config, cluster);
  const unread = { readError: 'it has not been inspected since its settings were changed', checkedAtMs: cluster.takenAtMs };
  await updateStoredInventory(runtime.ports, (inventory) => {
    const rows = new Map(inventory.rows.map((row) => [getInventoryRowId(row), row]));
    for (const { row: listed } of listInventoryTargets(cluster, runtime.config)) {
      const stored = rows.get(getInventoryRowId(listed));
      const { schedules: _earlier, ...row } =
        stored !== undefined && hasSameEnrolment(listed, stored)
          ? stored
          : mergeInventoryRow({ ...unread, ...listed }, findContinuedRow(listed, stored));
      rows.set(getInventoryRowId(row), addSchedules(row, schedules, runtime));
    }
    return { ...inventory, rows: [...rows.values()] };
  });
  await updateExposureVerdicts(runtime);
}

function hasSameEnrolment(a: InventoryRow, b: InventoryRow): boolean {
  return a.enrolled === b.enrolled && (a.exclusion === 'excluded') === (b.exclusion === 'excluded') && a.isReportOnly === b.isReportOnly;
}
