/** Finds the CVEs that the pending updates of one machine name. Each changelog is read once and then cached. */
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { runningKernelQuery } from '../../clients/linux/kernel/kernel.ts';
import { extractCveIds } from '../../model/cves/changelog.ts';
import {
  getKernelImageRelease,
  getPackageChangeKey,
  groupChangesBySource,
  isKernelSourceWithoutKernel,
  indexByPackageChange,
  type PackageVersionChange,
  type SourceUpdate,
} from '../../model/cves/source-updates.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { knownValue, unknownValue, valueOrDefault } from '../../model/query-result.ts';
import type { Ports } from '../../ports/ports.ts';
import type { StateStore } from '../../ports/store.ts';
import { readChangelogCache, writeChangelogCache, type CachedChangelog } from './changelog-cache.ts';
import { fetchSourceChangelog, readSourceFacts } from './fetch-changelog.ts';

/** The time limit for downloading the changelogs of one machine. Changelogs that were not started by then are left to a later attempt. */
const timeLimitMs = 5 * 60_000;
/** A cache entry is kept this long even if its update is no longer pending, because the run's report needs it after the installation. */
const retentionMs = 30 * 24 * 3_600_000;
/** Limits the size of the cache file, in case a machine returns changelogs with an implausible number of CVEs. */
const maxCveIdsPerMachine = 50_000;

/**
 * Planning does not retry a failed changelog download for this long. A run inspects each machine many times, and retrying each time would
 * delay the run and could change its plan.
 */
export const planningRetryAfterMs = 6 * 3_600_000;

/** Returns the cached CVE ids for these package updates, without contacting the machine. */
export async function readCachedCves(
  store: StateStore,
  machine: string,
  changes: readonly PackageVersionChange[],
): Promise<readonly CachedChangelog[]> {
  return changes.length === 0 ? [] : selectEntries(await readChangelogCache(store, machine), changes);
}

function selectEntries(cache: readonly CachedChangelog[], changes: readonly PackageVersionChange[]): readonly CachedChangelog[] {
  const index = indexByPackageChange(cache);
  const used = new Set(changes.map((change) => index.get(getPackageChangeKey(change))));
  return cache.filter((entry) => used.has(entry));
}

/**
 * Returns the CVE ids for each source package of these updates, and fetches the changelogs that are not cached. If a changelog cannot be
 * fetched, its CVEs are reported as unknown.
 *
 * @param retryAfterMs - A failed download is repeated only if the failure is at least this old.
 */
export async function fetchPendingCves(
  hostShell: HostShell,
  changes: readonly PackageVersionChange[],
  { store, clock }: Pick<Ports, 'store' | 'clock'>,
  retryAfterMs: number,
): Promise<readonly CachedChangelog[]> {
  if (changes.length === 0) return [];
  const [machine, nowMs, deadlineMs] = [hostShell.host.name, clock.now(), clock.elapsed() + timeLimitMs];
  const hasKernel = changes.some(({ name }) => getKernelImageRelease(name) !== undefined);
  const runningKernel = hasKernel ? valueOrDefault(await tryQuery(hostShell, runningKernelQuery), undefined) : undefined;
  const cache = await readChangelogCache(store, machine);
  const usable = selectEntries(cache, changes).filter(
    (entry) =>
      (entry.isTransient !== true || Math.abs(nowMs - entry.readAtMs) < retryAfterMs) &&
      (entry.isKernel !== true || runningKernel === undefined || entry.runningKernel === runningKernel),
  );
  const covered = indexByPackageChange(usable);
  if (changes.every((change) => covered.has(getPackageChangeKey(change)))) return usable;

  const facts = await readSourceFacts(hostShell, changes);
  if (!facts.known) {
    const missing = changes.filter((change) => !covered.has(getPackageChangeKey(change)));
    const updates = groupChangesBySource(missing, { available: [], installed: new Map(), runningKernel });
    return [...usable, ...updates.map((update) => ({ ...update, cves: facts, readAtMs: nowMs, isTransient: true as const }))];
  }
  const fetchEntry = async (update: SourceUpdate): Promise<CachedChangelog> => {
    const entry = { ...update, readAtMs: nowMs, ...(update.isKernel === true ? omitUndefined({ runningKernel }) : {}) };
    if (isKernelSourceWithoutKernel(update)) return { ...entry, cves: knownValue([]) };
    // A package that is installed for the first time fixes no CVEs, because it replaces no vulnerable code. A new kernel package is the
    // exception, because it replaces the running kernel.
    if (update.sinceVersion === undefined && update.isKernel !== true) return { ...entry, cves: knownValue([]) };
    if (update.sinceVersion === undefined) return { ...entry, cves: unknownValue('the version of the running kernel is unknown') };
    const { entries, isTransient } = await fetchSourceChangelog(
      hostShell,
      update,
      facts.value.available,
      () => clock.elapsed() >= deadlineMs,
    );
    return { ...entry, cves: entries.known ? extractCveIds(entries.value) : entries, ...(isTransient ? { isTransient } : {}) };
  };
  const current: CachedChangelog[] = [];
  const updates = groupChangesBySource(changes, { ...facts.value, runningKernel });
  // Kernels come first, so that the time limit never affects them.
  for (const update of [...updates].sort((a, b) => Number(b.isKernel ?? false) - Number(a.isKernel ?? false))) {
    const cached = usable.find((entry) => isSameUpdate(entry, update));
    const entry = cached === undefined ? await fetchEntry(update) : { ...cached, packages: update.packages };
    const isTooMany = countCveIds([...current, entry]) > maxCveIdsPerMachine;
    current.push(
      isTooMany
        ? {
            ...entry,
            cves: unknownValue(
              `the changelogs of the pending updates name too many CVEs to list (more than ${maxCveIdsPerMachine} in total)`,
            ),
          }
        : entry,
    );
  }
  const older = cache.filter((entry) => nowMs - entry.readAtMs < retentionMs && !current.some((other) => isSameUpdate(entry, other)));
  await writeChangelogCache(store, machine, [...(countCveIds(older) > maxCveIdsPerMachine ? [] : older), ...current]);
  return current;
}

function isSameUpdate(a: SourceUpdate, b: SourceUpdate): boolean {
  return a.source === b.source && a.version === b.version && a.sinceVersion === b.sinceVersion;
}

function countCveIds(entries: readonly CachedChangelog[]): number {
  return entries.reduce((sum, { cves }) => sum + valueOrDefault(cves, []).length, 0);
}
