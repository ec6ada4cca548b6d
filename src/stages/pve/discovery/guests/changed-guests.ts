/**
 * Reads the files behind the list of cluster resources, but of the guests' configurations only those that may have changed.
 *
 * pmxcfs gives a guest a new version whenever its file is written or moved, and gives all guests new ones after it has synchronised with
 * other nodes. A version says nothing on another node, or after a restart of pmxcfs, which counts from zero again. Proxmox VE's own cache
 * follows the same rule (`cfs_update` in PVE::Cluster).
 */
import type { HostShell } from '../../../../clients/core/command.ts';
import { tryQuery, type Query, type QueryResults } from '../../../../clients/core/query.ts';
import { guestVersionsQuery, pmxcfsStartTimeQuery, type VersionedGuest } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { clusterResourceFileQueries } from '../../../../clients/proxmox/cluster/resource-files.ts';
import { guestConfigsQuery, selectedGuestConfigsQuery, type GuestConfigFile } from '../../../../clients/proxmox/guests/guest-config.ts';
import { getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { tryQueries } from '../try-read.ts';

interface VersionedConfigFile extends GuestConfigFile {
  readonly version: number;
}

interface GuestConfigCache {
  /** The start time of the pmxcfs process that issued the versions. */
  readonly startedAtS: number;
  /** Each file was read after its version, so it is at least as new. */
  readonly files: ReadonlyMap<number, VersionedConfigFile>;
  /** The list from which the versions were taken. A query returns the same object for as long as its output does not change. */
  readonly guests?: readonly VersionedGuest[];
}

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    guestConfigs?: GuestConfigCache;
  }
}

type GuestConfigs = QueryResult<ReadonlyMap<number, GuestConfigFile>>;

/** With fewer guests, all files are read every time, which saves starting the process that reads pmxcfs's start time. */
const minCachedGuests = 32;

/** This limits the length of one command line. */
const maxSelectedFiles = 200;

/**
 * @param others Further queries for the same call.
 * @param run Runs the call, and so decides whether a shell error is thrown or makes all results unknown.
 */
export async function readResourceFiles<const Q extends Readonly<Record<string, Query<unknown>>>>(
  context: RunContext,
  others: Q,
  run: typeof tryQueries = tryQueries,
): Promise<QueryResults<Q & typeof clusterResourceFileQueries>> {
  const local = getLocalShell(context);
  if (valueOrDefault(context.getClusterState().guests, []).length < minCachedGuests)
    return run(local, { ...others, ...clusterResourceFileQueries });
  // The versions are from the cache's process only if it was seen both before and after them. So the cache is taken before the call, and
  // the start time is the call's last query.
  const cache = context.perRun.guestConfigs;
  const { configs: _all, ...queries } = { ...clusterResourceFileQueries, placements: guestVersionsQuery };
  const results = await run(local, { ...others, ...queries, startedAtS: pmxcfsStartTimeQuery });
  const { startedAtS, placements, ...files } = results as QueryResults<typeof queries & { startedAtS: typeof pmxcfsStartTimeQuery }>;
  // If pmxcfs answers, the list may merely have a layout that only the slower query understands.
  if (!placements.known && startedAtS.known) return run(local, { ...others, ...clusterResourceFileQueries });
  const isSameProcess = cache !== undefined && startedAtS.known && startedAtS.value === cache.startedAtS;
  if (startedAtS.known && !isSameProcess) context.perRun.guestConfigs = { startedAtS: startedAtS.value, files: new Map() };
  const configs = !placements.known
    ? placements
    : await (isSameProcess ? readChangedConfigs(placements.value, cache, context) : tryQuery(local, guestConfigsQuery));
  return { ...files, placements, configs } as QueryResults<Q & typeof clusterResourceFileQueries>;
}

async function readChangedConfigs(guests: readonly VersionedGuest[], cache: GuestConfigCache, context: RunContext): Promise<GuestConfigs> {
  if (cache.guests === guests && cache.files.size === guests.length) return knownValue(cache.files);
  const local = getLocalShell(context);
  const files = new Map<number, VersionedConfigFile>();
  const changed: VersionedGuest[] = [];
  for (const guest of guests) {
    const cached = cache.files.get(guest.vmid);
    if (cached?.version === guest.version && cached.node === guest.node) files.set(guest.vmid, cached);
    else changed.push(guest);
  }
  const read = await readSelectedConfigs(changed, local);
  // A file may have been moved or deleted since the list was read. The search finds it wherever it is now, but may itself be incomplete.
  if (!read.known) return tryQuery(local, guestConfigsQuery);
  for (const { vmid, version } of changed) {
    const file = read.value.get(vmid);
    if (file !== undefined) files.set(vmid, { version, ...file });
  }
  context.perRun.guestConfigs = { startedAtS: cache.startedAtS, files, guests };
  return knownValue(files);
}

async function readSelectedConfigs(guests: readonly VersionedGuest[], local: HostShell): Promise<GuestConfigs> {
  const configs = new Map<number, GuestConfigFile>();
  const batches = Array.from({ length: Math.ceil(guests.length / maxSelectedFiles) }, (_, index) =>
    guests.slice(index * maxSelectedFiles, (index + 1) * maxSelectedFiles),
  );
  for (const read of await Promise.all(batches.map((batch) => tryQuery(local, selectedGuestConfigsQuery(batch))))) {
    if (!read.known) return read;
    for (const [vmid, file] of read.value) configs.set(vmid, file);
  }
  return knownValue(configs);
}
