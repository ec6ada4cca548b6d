/** Reads what a machine's page shows of its past: its latest updates, and a guest's restore points and saves. */
import { getJournalPath } from '../engine/journal/journal.ts';
import { readMachineRecords } from '../engine/records/record-store.ts';
import { readRunIndex } from '../engine/stored-runs/run-index.ts';
import { listRuns, readRun } from '../engine/stored-runs/stored-runs.ts';
import { listSaves, type Save } from '../model/copies/saves.ts';
import { formatGuestTitle } from '../model/guests/guest.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import type { GuestFingerprint } from '../model/records/guest-fingerprint.ts';
import { findMachineRecord } from '../model/records/machine-record.ts';
import { listRollbackCopies, type RollbackSnapshot } from '../model/records/rollback-snapshots.ts';
import type { StateStore } from '../ports/store.ts';
import { findGuestPatch, findMachinePatch, type GuestPatch } from '../report/history/guest-patches.ts';
import type { RenderCache } from './render-cache.ts';

export const maxShownPatches = 10;

export interface MachineHistory {
  /** The newest comes first in each list. */
  readonly patches: readonly GuestPatch[];
  readonly restorePoints: readonly RollbackSnapshot[];
  readonly saves: readonly Save[];
}

export async function readMachineHistory(
  store: StateStore,
  { title, fingerprint }: InventoryRow,
  cache: RenderCache,
): Promise<MachineHistory> {
  const record = findMachineRecord(await cache('records', '', () => readMachineRecords(store)), title);
  const patches = await cache('patches', title, () => readLatestPatches(store, title, record?.guest ?? fingerprint));
  return {
    patches,
    restorePoints: [...listRollbackCopies(record)].reverse(),
    saves: record === undefined ? [] : [...listSaves(record)].reverse(),
  };
}

async function readLatestPatches(store: StateStore, title: string, guest: GuestFingerprint | undefined): Promise<readonly GuestPatch[]> {
  const index = await readRunIndex(store);
  // The journal of a run that has worked on the machine contains this, and searching a journal is much faster than parsing it.
  const mention = guest === undefined ? JSON.stringify(title) : `/${formatGuestTitle({ ...guest, name: '' })}`;
  const patches: GuestPatch[] = [];
  for (const run of [...(await listRuns(store))].reverse()) {
    if (index.get(run)?.isIdle === true || (await store.read(getJournalPath(run)))?.includes(mention) !== true) continue;
    const stored = await readRun(store, run);
    if (!stored.readable) continue;
    const patch = guest === undefined ? findMachinePatch(stored.state, title) : findGuestPatch(stored.state, guest);
    if (patch !== undefined) patches.push(patch);
    if (patches.length === maxShownPatches) break;
  }
  return patches;
}
