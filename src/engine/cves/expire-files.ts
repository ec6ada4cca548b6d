/** Removes the tracked fixes and the cached changelogs of machines that are gone. */
import type { Inventory } from '../../model/inventory/inventory.ts';
import type { StateStore } from '../../ports/store.ts';
import { changelogCacheFolder, getMachineFileName } from './changelog-cache.ts';
import { trackedFixesFolder } from './unused-fixes.ts';

/**
 * A machine is gone if two complete inventories in a row lack it. A guest that was not read also keeps the files of its earlier names,
 * because it may get such a name back.
 */
export async function expireMachineFiles(store: StateStore, previous: Inventory, current: Inventory): Promise<void> {
  if (previous.guestListError !== undefined || current.guestListError !== undefined) return;
  const rows = [...previous.rows, ...current.rows];
  const kept = new Set(rows.map(({ title }) => getMachineFileName(title)));
  const unread = rows.flatMap(({ vmid, readError }) =>
    readError === undefined || vmid === undefined ? [] : [`ct-${vmid}-`, `vm-${vmid}-`],
  );
  for (const folder of [trackedFixesFolder, changelogCacheFolder])
    for (const name of await store.list(folder)) {
      const isNeeded = kept.has(name) || unread.some((prefix) => name.startsWith(prefix));
      if (!isNeeded && name.endsWith('.json')) await store.remove(`${folder}/${name}`);
    }
}
