/** Keeps `status` and `history` from reading years of journals again and again. */
import { createHash } from 'node:crypto';
import { maxRecentRunsToInspect, readRunIndex } from '../../engine/stored-runs/run-index.ts';
import { updateRunIndex } from '../../engine/stored-runs/stored-runs.ts';
import { updateMachineRecords } from '../../engine/records/record-store.ts';
import { getLocalOffsetMs } from '../../model/time/time-zone.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreFileError, type StateStore } from '../../ports/store.ts';

/** Each run updates the index and the records, so they lag far behind only after an upgrade or a restore. */
export async function catchUpWithJournals(ports: Pick<Ports, 'store' | 'clock'>): Promise<void> {
  const index = await readRunIndex(ports.store);
  if ((await ports.store.list('runs')).filter((run) => !index.has(run)).length <= maxRecentRunsToInspect) return;
  await updateRunIndex(ports.store);
  await updateMachineRecords(ports, (records) => records).catch(ignoreFileError);
}

export interface RunCache<T> {
  get(run: string): T | undefined;
  set(run: string, value: T): void;
  /** Stores the values that were used or added. */
  save(): Promise<void>;
}

/** The file's first line is a digest of its content, the release and the time zone. A file that does not match it is ignored. */
export async function openRunCache<T>(store: StateStore, name: string, version: string): Promise<RunCache<T>> {
  const path = `cache/${name}`;
  const offsetsMs = [0, 6].map((month) => getLocalOffsetMs(Date.UTC(2026, month)));
  const computeDigest = (text: string): string => createHash('sha256').update(`${version} ${offsetsMs.join()} ${text}`).digest('hex');
  const [digest, content = ''] = ((await store.read(path).catch(ignoreFileError)) ?? '').split('\n');
  const stored = new Map<string, T>(digest === computeDigest(content) ? (JSON.parse(content) as [string, T][]) : []);
  const used = new Map<string, T>();
  return {
    get: (run) => {
      const value = stored.get(run);
      if (value !== undefined) used.set(run, value);
      return value;
    },
    set: (run, value) => void used.set(run, value),
    save: async () => {
      if (used.size === stored.size && [...used.keys()].every((run) => stored.has(run))) return;
      const text = JSON.stringify([...used]);
      await store.write(path, `${computeDigest(text)}\n${text}\n`, 'passing').catch(ignoreFileError);
    },
  };
}
