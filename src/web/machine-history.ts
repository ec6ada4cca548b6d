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
import type { WebUiStoredData } from './page-data.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';

export const maxShownPatches = 10;
/** The journals of a large cluster take seconds to read, so one request reads only about this much of them. */
const maxParsedBytes = 1_000_000;
const maxRememberedTurns = 2000;

export interface MachineHistory {
  /** The newest comes first in each list. */
  readonly patches: readonly GuestPatch[];
  readonly restorePoints: readonly RollbackSnapshot[];
  readonly saves: readonly Save[];
  /** True if older runs have yet to be read. The next request goes on with them. */
  readonly isPartial: boolean;
}

export function createMachineHistoryReader(store: StateStore): (row: InventoryRow, stored: WebUiStoredData) => Promise<MachineHistory> {
  /** What a run has done to a machine no longer changes once the run has ended. */
  const remembered = new Map<string, GuestPatch | undefined>();

  async function readPatches(
    title: string,
    guest: GuestFingerprint | undefined,
    displayed: RunState | undefined,
  ): Promise<Pick<MachineHistory, 'patches' | 'isPartial'>> {
    const findPatch = (state: RunState) => (guest === undefined ? findMachinePatch(state, title) : findGuestPatch(state, guest));
    if (remembered.size > maxRememberedTurns) remembered.clear();
    const index = await readRunIndex(store);
    // The journal of a run that has worked on the machine contains this, and searching a journal is much faster than parsing it.
    const mention = guest === undefined ? JSON.stringify(title) : `/${formatGuestTitle({ ...guest, name: '' })}`;
    const patches: GuestPatch[] = [];
    let parsedBytes = 0;
    for (const run of [...(await listRuns(store))].reverse()) {
      if (patches.length === maxShownPatches) break;
      if (index.get(run)?.isIdle === true) continue;
      const key = JSON.stringify([run, title, guest]);
      let patch = run === displayed?.run ? findPatch(displayed) : remembered.get(key);
      if (run !== displayed?.run && !remembered.has(key)) {
        if (parsedBytes > maxParsedBytes) return { patches, isPartial: true };
        const text = (await store.read(getJournalPath(run))) ?? '';
        const stored = text.includes(mention) ? await readRun(store, run) : undefined;
        if (stored?.readable !== true) continue;
        patch = findPatch(stored.state);
        if (isRunOver(stored.state)) {
          remembered.set(key, patch);
          parsedBytes += text.length;
        }
      }
      if (patch !== undefined) patches.push(patch);
    }
    return { patches, isPartial: false };
  }

  return async ({ title, fingerprint }, { cache, run }) => {
    const record = findMachineRecord(await cache('records', '', () => readMachineRecords(store)), title);
    const read = () => readPatches(title, record?.guest ?? fingerprint, run?.state);
    return {
      // Each part that is read changes the version, so a partial history is never the last word.
      ...(await cache('patches', `${title} ${remembered.size}`, read)),
      restorePoints: [...listRollbackCopies(record)].reverse(),
      saves: record === undefined ? [] : [...listSaves(record)].reverse(),
    };
  };
}
