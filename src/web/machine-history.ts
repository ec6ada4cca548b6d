/** Reads what a machine's page shows of its past: its latest updates, and a guest's restore points and saves. */
import { getJournalPath, JournalDamagedError, parseJournalInSlices } from '../engine/journal/journal.ts';
import { readMachineRecords } from '../engine/records/record-store.ts';
import { readRunIndex } from '../engine/stored-runs/run-index.ts';
import { listRuns } from '../engine/stored-runs/stored-runs.ts';
import { listSaves, type Save } from '../model/copies/saves.ts';
import { formatGuestTitle } from '../model/guests/guest.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import type { GuestFingerprint } from '../model/records/guest-fingerprint.ts';
import { findMachineRecord } from '../model/records/machine-record.ts';
import { listRollbackCopies, type RollbackSnapshot } from '../model/records/rollback-snapshots.ts';
import type { StateStore } from '../ports/store.ts';
import { findGuestPatch, findMachinePatch, type GuestPatch } from '../report/history/guest-patches.ts';
import type { WebUiStoredData } from './page-data.ts';
import type { RunState } from '../engine/journal/run-state.ts';

export const maxShownPatches = 10;
/** The journals of a large cluster take seconds to read, so a request reads only this much of them. The rest follows in the background. */
const maxBytesParsedPerRequest = 1_000_000;
/** Searching a journal takes about this share of the time that parsing it takes. */
const searchCostShare = 0.05;
const maxRememberedMachines = 100;

export interface MachineHistory {
  /** The newest comes first in each list. */
  readonly patches: readonly GuestPatch[];
  readonly restorePoints: readonly RollbackSnapshot[];
  readonly saves: readonly Save[];
  /** True if older runs have yet to be read. A later request has them. */
  readonly isPartial: boolean;
}

interface HistorySubject {
  readonly title: string;
  readonly guest: GuestFingerprint | undefined;
  /** What each run that has been read did to the machine, by `getRunVersion`. */
  readonly patchesByRun: Map<string, GuestPatch | undefined>;
}

/** @param yieldToRequests - The reading in the background waits for this between two slices of a journal. */
export function createMachineHistoryReader(
  store: StateStore,
  yieldToRequests: () => Promise<void>,
): (row: InventoryRow, stored: WebUiStoredData) => Promise<MachineHistory> {
  const subjects = new Map<string, HistorySubject>();
  /** Only one history is read in the background at a time, because a parsed journal needs much memory. */
  let background: { readonly state: 'idle' | 'reading' } | { readonly state: 'failed'; readonly error: unknown } = { state: 'idle' };

  function getSubject(title: string, guest: GuestFingerprint | undefined): HistorySubject {
    const key = JSON.stringify([title, guest]);
    const subject = subjects.get(key) ?? { title, guest, patchesByRun: new Map() };
    subjects.delete(key);
    subjects.set(key, subject);
    for (const older of [...subjects.keys()].slice(0, -maxRememberedMachines)) subjects.delete(older);
    return subject;
  }

  async function readPatches(
    subject: HistorySubject,
    stored: WebUiStoredData,
    reader: 'request' | 'background',
  ): Promise<Pick<MachineHistory, 'patches' | 'isPartial'>> {
    const { title, guest, patchesByRun } = subject;
    const index = await readRunIndex(store);
    // The journal of a run that has worked on the machine contains this, and searching a journal is much faster than parsing it.
    const mention = guest === undefined ? JSON.stringify(title) : `/${formatGuestTitle({ ...guest, name: '' })}`;
    const patches: GuestPatch[] = [];
    const pause = reader === 'background' ? yieldToRequests : () => Promise.resolve();
    let parsedBytes = 0;
    for (const run of [...(await listRuns(store))].reverse()) {
      if (patches.length === maxShownPatches) break;
      if (index.get(run)?.isIdle === true) continue;
      const [version, displayed] = [getRunVersion(run, stored), stored.run?.state.run === run ? stored.run.state : undefined];
      if (displayed === undefined && !patchesByRun.has(version)) {
        const text = (await store.read(getJournalPath(run))) ?? '';
        const isMentioned = text.includes(mention);
        parsedBytes += isMentioned ? text.length : text.length * searchCostShare;
        if (reader === 'request' && parsedBytes > maxBytesParsedPerRequest) return { patches, isPartial: true };
        patchesByRun.set(version, isMentioned ? await readPatch(subject, run, text, pause) : undefined);
      }
      const patch = displayed === undefined ? patchesByRun.get(version) : findPatch(subject, displayed);
      if (patch !== undefined) patches.push(patch);
    }
    return { patches, isPartial: false };
  }

  return async ({ title, fingerprint }, stored) => {
    if (background.state === 'failed') {
      const { error } = background;
      background = { state: 'idle' };
      throw error;
    }
    const record = findMachineRecord(await stored.cache('records', '', () => readMachineRecords(store)), title);
    const subject = getSubject(title, record?.guest ?? fingerprint);
    // Each run that is read changes the version, so a partial history is never the last word.
    const version = `${title} ${subject.patchesByRun.size}`;
    const history = await stored.cache('patches', version, () => readPatches(subject, stored, 'request'));
    if (history.isPartial && background.state === 'idle') {
      background = { state: 'reading' };
      readPatches(subject, stored, 'background').then(
        () => (background = { state: 'idle' }),
        (error: unknown) => (background = { state: 'failed', error }),
      );
    }
    return {
      ...history,
      restorePoints: [...listRollbackCopies(record)].reverse(),
      saves: record === undefined ? [] : [...listSaves(record)].reverse(),
    };
  };
}

/** Returns `undefined` for a damaged journal, whose own page says what is wrong with it. */
async function readPatch(subject: HistorySubject, run: string, text: string, pause: () => Promise<void>): Promise<GuestPatch | undefined> {
  try {
    return findPatch(subject, await parseJournalInSlices(run, text, pause));
  } catch (error) {
    if (error instanceof JournalDamagedError) return undefined;
    throw error;
  }
}

function findPatch({ title, guest }: HistorySubject, state: RunState): GuestPatch | undefined {
  return guest === undefined ? findMachinePatch(state, title) : findGuestPatch(state, guest);
}

/** What a run has done to a machine no longer changes once the run has ended. */
function getRunVersion(run: string, { fingerprint: { runFolders, watchedRuns }, otherUnfinishedRuns }: WebUiStoredData): string {
  const hasEnded = runFolders.includes(run) && !watchedRuns.includes(run);
  return hasEnded ? run : `${run} ${otherUnfinishedRuns?.find((state) => state.run === run)?.lastAtMs}`;
}
