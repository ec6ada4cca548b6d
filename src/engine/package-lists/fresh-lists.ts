/**
 * Remembers whose package lists were refreshed in the last hour, so that `proxroll plan` need not refresh them again. A run and the daily
 * check never rely on this. Losing an entry costs only a refresh, so the file needs no lock.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import { aptFilesFingerprintQuery } from '../../clients/apt/package-state.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { measureAge } from '../../model/time/age.ts';
import type { Ports } from '../../ports/ports.ts';
import { ignoreFileError } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';

const path = 'fresh-lists.json';
const maxAgeMs = 3_600_000;

const fileSchema = z.array(z.object({ machine: z.string(), atMs: z.number(), aptFiles: z.string() }));
type Entry = z.infer<typeof fileSchema>[number];

export interface FreshLists {
  /** Returns when the machine's lists were refreshed, unless that is too long ago, or its packages or sources have changed since. */
  find(hostShell: HostShell): Promise<number | undefined>;
  noteRefresh(hostShell: HostShell, hasSucceeded: boolean): Promise<void>;
  save(): Promise<void>;
}

export async function openFreshLists({ store, clock }: Pick<Ports, 'store' | 'clock'>): Promise<FreshLists> {
  const isFresh = ({ atMs }: Entry): boolean => {
    const { ms, isCertain } = measureAge({ nowMs: clock.now(), clockChanges: [] }, atMs);
    return isCertain && ms <= maxAgeMs;
  };
  const stored = (await readJsonFile(store, path, fileSchema).catch(ignoreFileError)) ?? [];
  const entries = new Map(stored.filter(isFresh).map((entry) => [entry.machine, entry]));
  let isChanged = false;
  return {
    find: async (hostShell) => {
      const entry = entries.get(hostShell.host.name);
      return entry !== undefined && entry.aptFiles === (await readAptFilesDigest(hostShell)) ? entry.atMs : undefined;
    },
    noteRefresh: async (hostShell, hasSucceeded) => {
      const [machine, aptFiles] = [hostShell.host.name, hasSucceeded ? await readAptFilesDigest(hostShell) : undefined];
      if (aptFiles === undefined) entries.delete(machine);
      else entries.set(machine, { machine, atMs: clock.now(), aptFiles });
      isChanged = true;
    },
    save: async () => {
      if (isChanged) await store.write(path, JSON.stringify([...entries.values()])).catch(ignoreFileError);
    },
  };
}

/** Returns `undefined` for a machine without apt. */
async function readAptFilesDigest(hostShell: HostShell): Promise<string | undefined> {
  const files = await tryQuery(hostShell, aptFilesFingerprintQuery);
  return files.known ? createHash('sha256').update(files.value).digest('hex') : undefined;
}
