/** Stores the result of a refresh. The daily service, a run, the metrics and an operator may all refresh at the same time. */
import { readInventory, writeInventory } from '../engine/inventory/inventory-file.ts';
import { createWaitContext, waitUntil } from '../engine/steps/wait.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import { mergeInventories } from '../model/inventory/merge.ts';
import type { Ports } from '../ports/ports.ts';
import type { StoreLock } from '../ports/store.ts';

/** The lock is held only while the file is read and written, never while machines are inspected. */
const lockTimeoutMs = 60_000;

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
    return writeInventory(ports.store, stored.known ? mergeInventories(refreshed, stored.value, ports.clock.now()) : refreshed);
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

async function withInventoryLock<T>({ store, clock }: Pick<Ports, 'store' | 'clock'>, work: () => Promise<T>): Promise<T> {
  const onTimeout = (): never => {
    throw new InventoryBusyError();
  };
  const poll = async () => {
    const value = await store.lock('inventory');
    return value === 'busy' ? { waitingFor: 'the lock of the inventory', onTimeout } : { value };
  };
  const lock = await waitUntil<StoreLock>({ purpose: 'completion', timeoutMs: lockTimeoutMs, pollMs: 250, poll }, createWaitContext(clock));
  try {
    return await work();
  } finally {
    await lock.release();
  }
}
