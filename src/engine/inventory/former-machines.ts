/** Remembers the machines that have left the inventory, because a command from an earlier message may still name them. */
import { z } from 'zod';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import type { StateStore } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';

const path = 'inventory/former-machines.json';
const formerMachineSchema = z.object({ machine: z.string(), vmid: z.number().optional() });
export type FormerMachine = Readonly<z.infer<typeof formerMachineSchema>>;
const maxFormerMachines = 500;

export async function readFormerMachines(store: StateStore): Promise<readonly FormerMachine[]> {
  return (await readJsonFile(store, path, z.array(formerMachineSchema))) ?? [];
}

/** The oldest entries give way. The caller must hold the lock of the inventory. */
export async function saveFormerMachines(store: StateStore, before: readonly InventoryRow[], now: readonly InventoryRow[]): Promise<void> {
  const titles = new Set(now.map(({ title }) => title));
  const gone = before.flatMap(({ title, vmid }) => (titles.has(title) ? [] : { machine: title, vmid }));
  if (gone.length === 0) return;
  await store.write(path, `${JSON.stringify([...(await readFormerMachines(store)), ...gone].slice(-maxFormerMachines))}\n`);
}
