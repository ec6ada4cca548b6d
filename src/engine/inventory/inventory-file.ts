/** Reads and writes the stored inventory. */
import type { Inventory } from '../../model/inventory/inventory.ts';
import { unknownValue, type QueryResult } from '../../model/query-result.ts';
import { formatBytes } from '../../model/text/format.ts';
import type { StateStore } from '../../ports/store.ts';
import { decodeInventory, serializeInventory } from './inventory-format.ts';
import { fitInventory, inventoryLimits } from './inventory-limits.ts';
import { restoreCommands } from '../../model/text/command-ranges.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import type { StoredInventory } from '../../model/inventory/stored-inventory.ts';

/** The file has a folder of its own, because the web UI is given access to whole folders. */
export const inventoryPath = 'inventory/inventory.json';

const refreshHint = rich`run: ${cmd`proxroll updates --refresh`}`;

function explainUnknown(explanation: RichText): StoredInventory {
  return { ...unknownValue(String(explanation)), explanation };
}

/** Reads the inventory. If the file is missing, unreadable or damaged, the result is unknown and its reason says what to do. */
export async function readInventory(store: StateStore): Promise<StoredInventory> {
  let content: string | undefined;
  try {
    content = await store.readPart(inventoryPath, 'beginning', inventoryLimits.fileBytes + 1);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error;
    return explainUnknown(rich`the update inventory cannot be read (${error.message}); ${refreshHint}`);
  }
  if (content === undefined) return explainUnknown(rich`the machines have not been checked for updates yet; ${refreshHint}`);
  const inventory = parseInventory(content);
  return inventory.known
    ? inventory
    : explainUnknown(rich`the update inventory is damaged (${inventory.why}); to rebuild it, ${refreshHint}`);
}

/**
 * Replaces the stored inventory. A refresh must use `saveRefreshedInventory` instead, because another one may be running.
 *
 * @returns The inventory as it was stored, within the limits.
 * @throws DiskFullError if there is no space for the file.
 */
export async function writeInventory(store: StateStore, inventory: Inventory): Promise<Inventory> {
  const fitted = fitInventory(inventory, inventoryLimits);
  await store.write(inventoryPath, serializeInventory(fitted));
  return fitted;
}

function parseInventory(content: string): QueryResult<Inventory> {
  const { fileBytes } = inventoryLimits;
  if (Buffer.byteLength(content) > fileBytes) return unknownValue(`it is larger than ${formatBytes(fileBytes)}`);
  let json: unknown;
  try {
    json = restoreCommands(JSON.parse(content));
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return unknownValue('it is not valid JSON');
  }
  return decodeInventory(json);
}
