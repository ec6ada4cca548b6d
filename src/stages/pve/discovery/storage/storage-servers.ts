/** Finds out which node or guest runs the server of each network storage. */
import type { HostShell } from '../../../../clients/core/command.ts';
import { ipAddressesQuery } from '../../../../clients/linux/network.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import type { Config } from '../../../../config/schema.ts';
import { isIpAddress, listStorageServers, listStoragesUsedByGuest } from '../../../../gates/disruption/dependencies.ts';
import { isKnownToBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import type { StorageServerLocation, ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { ipv6NeighboursQuery, arpTableQuery } from '../../clients/neighbours.ts';
import { resolveHostnameQuery } from '../../clients/boot/next-boot.ts';
import { readRoutes, type ObservedRoute } from '../network/routes.ts';

interface LocatedStorage extends Pick<ClusterState, 'serverLocations' | 'pathMounts'> {
  readonly storageRoutes: readonly ObservedRoute[];
}

/**
 * Finds the node or guest that runs each storage server, by looking up the server's MAC address in the nodes' neighbour tables. The address
 * is there because nodes contact their storage servers every ten seconds. All nodes are queried, because a server may be on a bridge that
 * only one node has.
 *
 * @param nodes The reachable nodes.
 * @param guestsByMac The VMID for each guest MAC address.
 */
export async function locateStorageServers(
  cluster: Pick<ClusterState, 'storageServers' | 'guests' | 'pathMounts' | 'mayHaveBackupJobs'>,
  nodes: readonly HostShell[],
  guestsByMac: ReadonlyMap<string, number>,
  config: Pick<Config, 'guests'>,
): Promise<LocatedStorage> {
  const { guests, pathMounts = [] } = cluster;
  const mounts = pathMounts.length === 0 ? {} : { pathMounts };
  const all = listStorageServers(cluster);
  // A guest may move, so the shares that it would use on another node count too.
  const listUsed = (guest: GuestFacts) => nodes.flatMap(({ host }) => listStoragesUsedByGuest({ ...guest, node: host.name }, cluster));
  const used = new Set(all.length === 0 ? [] : valueOrDefault(guests, []).flatMap(listUsed));
  const required = new Set(all.flatMap(({ storage, server }) => (used.has(storage) ? [server] : [])));
  // A backup, a job's or our own, may go to another server. Those are left out if they cannot be located, so that they never block a run.
  const ownTargets = Object.values(config.guests.patch).map((entry) => (typeof entry === 'object' ? entry.backup : undefined));
  const targets = all.filter(({ storage }) => cluster.mayHaveBackupJobs === true || ownTargets.includes(storage));
  const servers = [...new Set([...required, ...targets.map(({ server }) => server)])];
  if (servers.length === 0) return { ...mounts, storageRoutes: [] };
  const resolved = await Promise.all(servers.map(async (server) => ({ server, addresses: await resolveAddresses(server, nodes) })));
  const needsIpv6 = resolved.some(({ addresses }) => valueOrDefault(addresses, []).some((address) => address.includes(':')));
  const destinations = resolved
    .filter(({ server }) => required.has(server))
    .flatMap(({ server, addresses }) =>
      valueOrDefault(addresses, []).map((address) => ({ purpose: 'storage', to: server, address }) as const),
    );
  const [networks, routes] = await Promise.all([
    Promise.all(nodes.map((node) => readNetwork(node, needsIpv6))),
    Promise.all(nodes.map((node) => readRoutes(node, destinations))),
  ]);
  // The guests of a node that has lost power are reported as running for some time.
  const isRunning = (guest: GuestFacts) => isKnownToBeRunning(guest) && nodes.some(({ host }) => host.name === guest.node);
  const stoppedVmids = valueOrDefault(guests, []).flatMap((guest) => (guest.template || isRunning(guest) ? [] : [guest.vmid]));
  const locations = resolved.map(({ server, addresses: resolution }): StorageServerLocation => {
    const addresses: readonly string[] = valueOrDefault(resolution, []);
    const node = networks.find(({ own }) => own.known && own.value.some((address) => addresses.includes(address)))?.name;
    const tables = networks.flatMap(({ neighbours }) => neighbours);
    const macs = tables.flatMap((table) => (table.known ? addresses.flatMap((address) => table.value.get(address) ?? []) : []));
    const [vmid] = macs.flatMap((mac) => guestsByMac.get(mac) ?? []);
    const failures = [resolution, ...networks.map(({ own }) => own), ...tables].flatMap((result) => (result.known ? [] : [result.why]));
    const isLocated = node !== undefined || macs.length > 0;
    if (isLocated) return { server, addresses, ...omitUndefined({ node, vmid }) };
    return {
      server,
      addresses,
      ...omitUndefined({ unknownBecause: failures[0], stoppedVmids: stoppedVmids.length > 0 ? stoppedVmids : undefined }),
    };
  });
  const serverLocations = locations.filter(({ server, node, vmid }) => required.has(server) || (node ?? vmid) !== undefined);
  return { ...mounts, serverLocations, storageRoutes: routes.flat() };
}

async function resolveAddresses(server: string, nodes: readonly HostShell[]): Promise<QueryResult<readonly string[]>> {
  const own = nodes.find(({ host }) => host.own);
  if (isIpAddress(server)) return knownValue([server]);
  return own === undefined || server.startsWith('-') ? knownValue([]) : tryQuery(own, resolveHostnameQuery(server));
}

async function readNetwork(node: HostShell, needsIpv6: boolean) {
  const tables = needsIpv6 ? [arpTableQuery, ipv6NeighboursQuery] : [arpTableQuery];
  const [own, neighbours] = await Promise.all([
    tryQuery(node, ipAddressesQuery),
    Promise.all(tables.map((query) => tryQuery(node, query))),
  ]);
  return { name: node.host.name, own, neighbours };
}
