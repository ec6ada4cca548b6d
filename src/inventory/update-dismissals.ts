/** Changes the stored dismissals. A person and a refresh may do so at the same time. */
import { readDismissals, writeDismissals } from '../engine/inventory/dismissal-file.ts';
import { withStoreLock } from '../engine/locks/store-lock.ts';
import { readSiteProblems } from '../engine/records/record-store.ts';
import { endDismissals } from '../model/inventory/dismissals.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import type { Dismissal } from '../model/records/dismissal.ts';
import type { Ports } from '../ports/ports.ts';
import { ignoreDiskFullError } from '../ports/store.ts';

/** Returns false if another process keeps the file locked. */
export function updateDismissals(
  ports: Pick<Ports, 'store' | 'clock'>,
  update: (stored: readonly Dismissal[]) => readonly Dismissal[],
): Promise<boolean> {
  const save = async (): Promise<boolean> => {
    await writeDismissals(ports.store, update(await readDismissals(ports.store)), ports.clock.now());
    return true;
  };
  return withStoreLock(ports, 'dismissals', save, () => false);
}

/** @param rows - They are given after a full refresh. */
export async function deleteEndedDismissals(
  ports: Pick<Ports, 'store' | 'clock'>,
  rows: readonly InventoryRow[] | undefined,
): Promise<void> {
  if ((await readDismissals(ports.store)).length === 0) return;
  const site = await readSiteProblems(ports.store);
  // If the file is locked, the next check makes up for it.
  await ignoreDiskFullError(
    updateDismissals(ports, (stored) => endDismissals(stored, site, rows, ports.clock.now())).then(() => undefined),
  );
}
