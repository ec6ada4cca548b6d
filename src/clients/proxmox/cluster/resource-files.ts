/**
 * Guests, nodes and storages of the cluster, from files that pmxcfs has in memory. The result equals `/cluster/resources` (PVE::API2::Cluster and
 * ::Tools): milliseconds instead of a second of CPU and 137 MB for pvesh.
 */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { StorageFacts } from '../../../model/cluster/cluster-state.ts';
import { combineQueryResults, knownValue, type QueryResult } from '../../../model/query-result.ts';
import { readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../core/command.ts';
import { statusBroadcastQuery, type StatusBroadcast } from './status-broadcast.ts';
import { clusterConfigQuery, type ClusterConfig } from './cluster-config.ts';
import { clusterResourcesQuery, type ClusterResources, type GuestResource, type NodeResource } from './cluster-resources.ts';
import { guestConfigsQuery, type GuestConfigFile } from '../guests/guest-config.ts';
import { clusterMembersQuery, guestLocationsQuery, type ClusterMemberList, type GuestLocation } from './pmxcfs.ts';
import { rawQuery, runQueries, tryQuery, nonEmptyLines, unparsableOutput, type Query, type QueryResults } from '../../core/query.ts';

/** Reads only the lines about pools: the others are about users. */
export const guestPoolsQuery: Query<ReadonlyMap<number, string>> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'grep', '-s', '^pool:', '/etc/pve/user.cfg'),
  ({ exitCode, stdout }, source, fail) => {
    // 1: no pool. 2: there are no permissions yet.
    if (exitCode > 2) throw fail();
    return new Map(
      nonEmptyLines(stdout).flatMap((line) => {
        const [word, name, , vmids] = line.split(':');
        if (word !== 'pool' || name === undefined || vmids === undefined) throw unparsableOutput(source, 'a pool', line);
        return vmids.split(/[,;\s]+/).flatMap((vmid) => (/^\d+$/.test(vmid) ? [[Number(vmid), name] as const] : []));
      }),
    );
  },
);

export const resourceFileQueries = {
  broadcast: statusBroadcastQuery,
  members: clusterMembersQuery,
  placements: guestLocationsQuery,
  configs: guestConfigsQuery,
  cluster: clusterConfigQuery,
  pools: guestPoolsQuery,
} as const;

type ResourceFiles = QueryResults<typeof resourceFileQueries>;

/** @returns nothing if a file is missing or has an unknown form: then `pvesh` has to be asked */
export function buildResourcesFromFiles(readings: ResourceFiles): ClusterResources | undefined {
  const files = combineQueryResults(readings);
  if (!files.known) return undefined;
  const { members, placements, configs, cluster, broadcast, pools } = files.value;
  const storages = buildStorageFacts(members, cluster, broadcast);
  const guests = placements.map((place) => buildGuestResource(place, configs, broadcast, pools));
  // Its config was being moved, or is empty.
  if (storages === undefined || !guests.every((row): row is GuestResource => row !== undefined)) return undefined;
  return { guests, nodes: buildNodeResources(members, broadcast), storages };
}

export async function readClusterResources(own: HostShell): Promise<QueryResult<ClusterResources>> {
  return getResourcesWithApiFallback(own, await runQueries(own, resourceFileQueries));
}

/** Starts one pvesh process if the files do not suffice. */
export async function getResourcesWithApiFallback(own: HostShell, files: ResourceFiles): Promise<QueryResult<ClusterResources>> {
  const told = buildResourcesFromFiles(files);
  return told === undefined ? tryQuery(own, clusterResourcesQuery) : knownValue(told);
}

function buildGuestResource(
  { vmid, kind, node }: GuestLocation,
  configs: ReadonlyMap<number, GuestConfigFile>,
  { guests }: StatusBroadcast,
  pools: ReadonlyMap<number, string>,
): GuestResource | undefined {
  const marks = configs.get(vmid)?.marks;
  if (marks === undefined) return undefined;
  const said = guests.get(vmid);
  const usedBytes = Math.max(said?.memoryBytes ?? 0, said?.hostMemoryBytes ?? 0);
  return {
    vmid,
    kind,
    node,
    ...omitUndefined({ name: said?.name, maxMemoryBytes: said?.maxMemoryBytes, pool: pools.get(vmid) }),
    status: said?.status ?? 'unknown',
    ...(usedBytes === 0 ? {} : { usedBytes }),
    ...marks,
  };
}

function listMembers(members: ClusterMemberList): readonly { readonly name: string; readonly online: boolean }[] {
  return members.kind === 'lone' ? [{ name: members.ownNode, online: true }] : members.nodes;
}

/** Sizes stay known if a node is off, and its current use does not. */
function buildNodeResources(members: ClusterMemberList, { nodes }: StatusBroadcast): readonly NodeResource[] {
  return listMembers(members).map(({ name, online }) => {
    const { memoryBytes, uptimeS, maxMemoryBytes, processors } = nodes.get(name) ?? {};
    return {
      name,
      status: !online ? 'offline' : nodes.has(name) ? 'online' : 'unknown',
      ...omitUndefined({ maxMemoryBytes, processors, ...(online ? { memoryBytes, uptimeS } : {}) }),
    };
  });
}

function buildStorageFacts(
  members: ClusterMemberList,
  { storages }: ClusterConfig,
  broadcast: StatusBroadcast,
): readonly StorageFacts[] | undefined {
  return (
    storages &&
    listMembers(members).flatMap(({ name: node }) =>
      storages
        .filter(({ enabled, nodes }) => enabled && nodes?.includes(node) !== false)
        .map(({ storage, plugin, shared, content }): StorageFacts => {
          const said = broadcast.storages.get(`${node}/${storage}`);
          const { totalBytes = 0, usedBytes } = said ?? {};
          return {
            node,
            storage,
            plugin,
            shared,
            available: said !== undefined,
            content,
            // An iSCSI target reports the size 0.
            ...(usedBytes === undefined || totalBytes === 0 ? {} : { room: { totalBytes, freeBytes: totalBytes - usedBytes } }),
          };
        }),
    )
  );
}
