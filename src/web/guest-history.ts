/** Reads what a guest's page shows of its past: its latest updates, and whether there is a way back. */
import { getJournalPath } from '../engine/journal/journal.ts';
import { readMachineRecords } from '../engine/records/record-store.ts';
import { readRunIndex } from '../engine/stored-runs/run-index.ts';
import { listRuns, readRun } from '../engine/stored-runs/stored-runs.ts';
import { parseGuestTitle } from '../model/guests/guest-title.ts';
import { formatGuestTitle } from '../model/guests/guest.ts';
import type { GuestFingerprint } from '../model/records/guest-fingerprint.ts';
import { findMachineRecord } from '../model/records/machine-record.ts';
import { listRollbackCopies } from '../model/records/rollback-snapshots.ts';
import type { StateStore } from '../ports/store.ts';
import { findGuestPatch, type GuestPatch } from '../report/history/guest-patches.ts';
import type { RenderCache } from './render-cache.ts';
import { summarizeSaves, type SaveSummary } from '../model/copies/saves.ts';

export const maxShownPatches = 10;

export interface GuestHistory {
  /** The newest comes first. */
  readonly patches: readonly GuestPatch[];
  /** The time of the newest snapshot or backup to which the guest can return. */
  readonly snapshotAtMs: number | undefined;
  readonly isBackup?: true;
  readonly saves?: SaveSummary;
}

/** Returns `undefined` for any other machine. */
export async function readGuestHistory(store: StateStore, title: string, cache: RenderCache): Promise<GuestHistory | undefined> {
  const named = parseGuestTitle(title);
  if (named === undefined) return undefined;
  const record = findMachineRecord(await readMachineRecords(store), title);
  const patches = await cache('guest-patches', title, () => readLatestPatches(store, record?.guest ?? named));
  const copy = listRollbackCopies(record).at(-1);
  const [saves] = summarizeSaves(record === undefined ? [] : [record]);
  return { patches, snapshotAtMs: copy?.atMs, ...(saves && { saves }), ...(copy?.backup === undefined ? {} : { isBackup: true }) };
}

async function readLatestPatches(store: StateStore, guest: GuestFingerprint): Promise<readonly GuestPatch[]> {
  const index = await readRunIndex(store);
  // The ids of the guest's steps contain this, and searching a journal is much faster than parsing it.
  const stepIdPart = `/${formatGuestTitle({ ...guest, name: '' })}`;
  const patches: GuestPatch[] = [];
  for (const run of [...(await listRuns(store))].reverse()) {
    if (index.get(run)?.isIdle === true || (await store.read(getJournalPath(run)))?.includes(stepIdPart) !== true) continue;
    const stored = await readRun(store, run);
    const patch = stored.readable ? findGuestPatch(stored.state, guest) : undefined;
    if (patch !== undefined) patches.push(patch);
    if (patches.length === maxShownPatches) break;
  }
  return patches;
}
