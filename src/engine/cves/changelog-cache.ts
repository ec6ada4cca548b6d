/**
 * Stores the CVE ids that each machine's changelogs name. Each machine has its own file, so that a compromised guest cannot influence what
 * is reported or installed anywhere else.
 */
import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { SourceUpdateCves } from '../../model/cves/source-updates.ts';
import { FileTooLargeError, ignoreDiskFullError, type StateStore } from '../../ports/store.ts';

export interface CachedChangelog extends SourceUpdateCves {
  readonly readAtMs: number;
  /** True if the changelog could not be fetched, so a later attempt may succeed. */
  readonly isTransient?: true;
  /**
   * For a kernel update, the kernel that was running when the changelog was read. The cached result is invalid once another kernel runs.
   */
  readonly runningKernel?: string;
}

const cacheSchema = z.array(
  z.object({
    source: z.string(),
    version: z.string(),
    sinceVersion: z.string().optional(),
    isKernel: z.literal(true).optional(),
    packages: z.array(z.object({ name: z.string(), from: z.string().optional(), to: z.string() })),
    cves: z.union([
      z.object({ known: z.literal(true), value: z.array(z.string()) }),
      z.object({ known: z.literal(false), why: z.string() }),
    ]),
    readAtMs: z.number(),
    isTransient: z.literal(true).optional(),
    runningKernel: z.string().optional(),
  }),
);

/** Returns a name that is safe in a path, for a file that belongs to one machine. */
export function getMachineFileName(machine: string): string {
  const hash = createHash('sha256').update(machine).digest('hex').slice(0, 12);
  return `${machine.replaceAll(/[^A-Za-z0-9]+/g, '-').slice(0, 60)}-${hash}.json`;
}

export const changelogCacheFolder = 'changelogs';

function getCachePath(machine: string): string {
  return `${changelogCacheFolder}/${getMachineFileName(machine)}`;
}

/** Returns the cached entries, oldest first. A damaged file counts as empty, so its changelogs are read again. */
export async function readChangelogCache(store: StateStore, machine: string): Promise<readonly CachedChangelog[]> {
  try {
    const text = await store.read(getCachePath(machine));
    return text === undefined ? [] : ((cacheSchema.safeParse(JSON.parse(text)).data ?? []) as readonly CachedChangelog[]);
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof FileTooLargeError) return [];
    throw error;
  }
}

export async function writeChangelogCache(store: StateStore, machine: string, entries: readonly CachedChangelog[]): Promise<void> {
  await ignoreDiskFullError(store.write(getCachePath(machine), `${JSON.stringify(entries)}\n`));
}
