/** Stores the result of a refresh. The daily service, a run, the metrics and an operator may all refresh at the same time. */
import { saveFormerMachines } from '../engine/inventory/former-machines.ts';
import { readInventory, writeInventory } from '../engine/inventory/inventory-file.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import { mergeInventories } from '../model/inventory/merge.ts';
import type { Ports } from '../ports/ports.ts';
import { withStoreLock } from '../engine/locks/store-lock.ts';

export class InventoryBusyError extends Error {
  override readonly name = 'InventoryBusyError';
  constructor() {
    super('the update inventory was not saved, because another proxroll process has kept it locked for a minute');
  }
}

/**
 * Merges a refreshed inventory with what other processes have stored since the refresh began, and stores the result.
 *
 * @returns The inventory as it was stored.
 * @throws DiskFullError or InventoryBusyError.
 */
export function saveRefreshedInventory(ports: Pick<Ports, 'store' | 'clock'>, refreshed: Inventory): Promise<Inventory> {
  return withInventoryLock(ports, async () => {
    const stored = await readInventory(ports.store);
    if (!stored.known) return writeInventory(ports.store, refreshed);
    const merged = mergeInventories(refreshed, stored.value, ports.clock.now());
    await saveFormerMachines(ports.store, stored.value.rows, merged.rows);
    return writeInventory(ports.store, merged);
  });
}

/**
 * Changes the stored inventory, unless it is missing or damaged.
 *
 * @throws DiskFullError or InventoryBusyError.
 */
export function updateStoredInventory(ports: Pick<Ports, 'store' | 'clock'>, update: (stored: Inventory) => Inventory): Promise<void> {
  return withInventoryLock(ports, async () => {
    const stored = await readInventory(ports.store);
    if (stored.known) await writeInventory(ports.store, update(stored.value));
  });
}

function withInventoryLock<T>(ports: Pick<Ports, 'store' | 'clock'>, work: () => Promise<T>): Promise<T> {
  return withStoreLock(ports, 'inventory', work, () => {
    throw new InventoryBusyError();
  });
}
