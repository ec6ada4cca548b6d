/** Asks each node which network shares lie behind the paths that guests use: bind mounts, directory storages and directory mappings. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQuery, runQueries } from '../../../../clients/core/query.ts';
import { activeMountsQuery, autofsMapQuery, fstabMountsQuery, mountUnitQuery, type MountEntry } from '../../clients/mounts.ts';
import type { ClusterConfig } from '../../../../clients/proxmox/cluster/cluster-config.ts';
import { listGuestDataPaths, listGuestDiskStorages, listGuestMappedFolders, type PathMount } from '../../../../model/storage/mounts.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { getStorageIdFromPath } from '../../../../model/migration/host-paths.ts';
import { combineQueryResults, knownValue, unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { GuestAndHaState } from '../guests/observe-guests.ts';
import { expandAutofsMap, listIdleAutomounts, resolveShares } from './share-resolution.ts';
import { tryRead } from '../try-read.ts';

type PathUse = Pick<PathMount, 'path' | 'storage' | 'mapping'>;
type PathShares = Pick<PathMount, 'shares' | 'unidentified'>;

/**
 * Every node is asked about every path, because guests move. Nothing is queried if no guest uses a path.
 *
 * @param previous The result of an earlier discovery. It stands in for a node that cannot be read now.
 */
export async function locatePathMounts(
  { guests, cluster: config }: Pick<GuestAndHaState, 'guests' | 'cluster'>,
  nodes: readonly string[],
  reachable: readonly HostShell[],
  previous: readonly PathMount[] = [],
): Promise<readonly PathMount[]> {
  if (!guests.known || !config.known) return previous;
  const readNode = async (node: string): Promise<readonly PathMount[]> => {
    const uses = listPathUses(node, guests.value, config.value);
    if (uses.length === 0) return [];
    const shell = reachable.find(({ host }) => host.name === node);
    const paths = uses.map(({ path }) => path);
    const found = shell === undefined ? unknownValue(`${node} is not responding`) : await readNetworkShares(shell, paths);
    return uses.map((use): PathMount => {
      const earlier = previous.find((mount) => mount.node === node && mount.path === use.path && mount.shares.known);
      const current = found.known ? found.value.get(use.path) : undefined;
      return { node, ...use, ...(current ?? { shares: earlier?.shares ?? (found.known ? knownValue([]) : found) }) };
    });
  };
  return (await Promise.all(nodes.map(readNode))).flat();
}

function listPathUses(node: string, guests: readonly GuestFacts[], config: ClusterConfig): readonly PathUse[] {
  const { storageServers, storageFolders, mappedFolders } = config;
  const collect = (list: (guest: GuestFacts) => readonly string[]): readonly string[] => [...new Set(guests.flatMap(list))].sort();
  return [
    // storage.cfg already names the server of what Proxmox VE mounts below /mnt/pve.
    ...collect(listGuestDataPaths).flatMap((path) => (Object.hasOwn(storageServers, getStorageIdFromPath(path) ?? '') ? [] : [{ path }])),
    ...storageFolders.filter(({ storage }) => collect(listGuestDiskStorages).includes(storage)),
    ...mappedFolders.flatMap(({ node: on, ...use }) => (on === node && collect(listGuestMappedFolders).includes(use.mapping) ? [use] : [])),
  ];
}

/** Reads the shares behind each of these absolute paths on one node. */
export async function readNetworkShares(node: HostShell, paths: readonly string[]): Promise<QueryResult<ReadonlyMap<string, PathShares>>> {
  const read = await tryRead(() => runQueries(node, { active: activeMountsQuery, fstab: fstabMountsQuery }));
  const tables = read.known ? combineQueryResults(read.value) : read;
  if (!tables.known) return tables;
  return tryRead(async () => {
    const found = new Map<string, PathShares>();
    for (const path of new Set(paths)) {
      const onDemand: MountEntry[] = [];
      const unidentified: string[] = [];
      for (const automount of listIdleAutomounts(path, tables.value)) {
        const entries = await readAutomount(node, path, automount);
        onDemand.push(...entries);
        if (entries.length === 0) unidentified.push(automount.target);
      }
      const shares = knownValue(resolveShares(path, { ...tables.value, onDemand }));
      found.set(path, { shares, ...(unidentified.length === 0 ? {} : { unidentified }) });
    }
    return found;
  });
}

async function readAutomount(node: HostShell, path: string, automount: MountEntry): Promise<readonly MountEntry[]> {
  if (automount.source.startsWith('systemd-'))
    return [await runQuery(node, mountUnitQuery(automount.target))].filter(({ source }) => source !== '');
  return expandAutofsMap(path, automount, automount.source.startsWith('/') ? await runQuery(node, autofsMapQuery(automount.source)) : []);
}
