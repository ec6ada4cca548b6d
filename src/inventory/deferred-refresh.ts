/** Lets a run pause or be cancelled without waiting for the inventory, which `proxroll-inventory.service` then brings up to date. */
import type { RunState } from '../engine/journal/run-state.ts';
import type { Inventory, InventoryRow } from '../model/inventory/inventory.ts';
import type { Ports } from '../ports/ports.ts';
import { addDrainToRow } from './drained-node.ts';
import { updateStoredInventory } from './save.ts';
import { listPackageListRefreshes } from './refresh.ts';
import { isSkippedAsUpToDate, listPlannedMachines } from '../model/plan/plan.ts';

/** `proxroll.service` deletes this file when it ends, and then starts `proxroll-inventory.service`. */
export const inventoryDueMarkerPath = 'inventory-due';

/** Somebody may be waiting to repair, resume or replace such a run. */
export function isInventoryDeferred({ phase }: RunState): boolean {
  return phase === 'paused' || phase === 'abandoned';
}

/**
 * Marks the machines that the run has affected as unknown, and asks for the refresh. It contacts no machine.
 *
 * @param isStopping - True if the service is being stopped, for example for a shutdown. No other unit is started then.
 * @throws DiskFullError or InventoryBusyError.
 */
export async function deferInventoryRefresh(ports: Pick<Ports, 'store' | 'clock'>, run: RunState, isStopping: boolean): Promise<void> {
  const { store, clock } = ports;
  if (!isStopping) await store.write(inventoryDueMarkerPath, '');
  await updateStoredInventory(ports, (stored) => markAffectedMachines(stored, run, clock.now()));
}

/** Lists the machines whose earlier readings no longer hold: the run has found work there, or has changed their package lists. */
export function listAffectedMachines(run: RunState): readonly string[] {
  const { plan } = run;
  const upToDate = new Set(plan?.skippedMachines.filter(isSkippedAsUpToDate).map(({ subject }) => subject));
  const refreshed = [...listPackageListRefreshes(run)].filter(([machine, { error }]) => error !== undefined || !upToDate.has(machine));
  return [...refreshed.map(([machine]) => machine), ...listPlannedMachines(plan)];
}

function markAffectedMachines(inventory: Inventory, run: RunState, nowMs: number): Inventory {
  const affected = new Set(listAffectedMachines(run));
  const readError = `it has not been inspected since run ${run.run} ${run.phase === 'paused' ? 'paused' : 'was cancelled'}`;
  // The new time keeps a refresh that began earlier from replacing the mark.
  const mark = ({ drainedSinceMs: _, ...row }: InventoryRow) => addDrainToRow({ ...row, readError, checkedAtMs: nowMs }, run);
  const rows = inventory.rows.map((row) => (row.enrolled && affected.has(row.title) ? mark(row) : row));
  // The web UI notices a change by this time. It must not become the present, because the other rows are as old as before.
  return { ...inventory, refreshedAtMs: inventory.refreshedAtMs + 1, rows };
}
