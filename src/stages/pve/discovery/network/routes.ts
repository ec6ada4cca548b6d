/** Finds out whether a node's route to the quorum device, another node or a storage server leads through a guest. */
import { isIP } from 'node:net';
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQueryList, tryQuery } from '../../../../clients/core/query.ts';
import { corosyncNetworkQuery, type CorosyncNetwork } from '../../../../clients/proxmox/cluster/corosync-config.ts';
import type { ClusterMemberList } from '../../../../clients/proxmox/cluster/pmxcfs.ts';
import { getVoteLossDelayMs } from '../../../../gates/disruption/routers.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { FirstHop, NetworkRoute, RouteDestination } from '../../../../model/network/routes.ts';
import { knownValue, unknownValue, valueOrDefault, type QueryResult } from '../../../../model/query-result.ts';
import { resolveHostnameQuery } from '../../clients/boot/next-boot.ts';
import { arpTableQuery, ipv6NeighboursQuery } from '../../clients/neighbours.ts';
import { kernelRouteQuery, type KernelRoute } from '../../clients/routes.ts';
import { tryRead } from '../try-read.ts';

/** A route as its node reports it. `mac` belongs to the gateway, or to the destination if there is no gateway. */
export interface ObservedRoute extends RouteDestination {
  readonly from: string;
  readonly nextHop: QueryResult<KernelRoute & { readonly mac?: string }>;
}

export interface ObservedClusterNetwork {
  readonly routes: readonly ObservedRoute[];
  /** The routes of an earlier discovery that were not read again. */
  readonly kept: readonly NetworkRoute[];
  readonly corosync?: CorosyncNetwork;
}

/** Reads the routes that the cluster's votes depend on. A route to a neighbouring node is read only once, because it hardly ever changes. */
export async function readClusterRoutes(
  members: ClusterMemberList,
  nodes: readonly HostShell[],
  previous: readonly NetworkRoute[] = [],
): Promise<ObservedClusterNetwork> {
  const local = nodes.find(({ host }) => host.own);
  if (members.kind === 'lone' || local === undefined) return { routes: [], kept: [] };
  const corosync = await tryQuery(local, corosyncNetworkQuery);
  if (!corosync.known) return { routes: [], kept: previous.filter(({ purpose }) => purpose !== 'storage') };
  const { deviceHost, members: peers } = corosync.value;
  const named: readonly RouteDestination[] = [
    ...(deviceHost === undefined ? [] : [{ purpose: 'qdevice', to: deviceHost, address: deviceHost } as const]),
    ...peers.flatMap(({ name: to, addresses }) =>
      addresses.flatMap((address) => (address ? [{ purpose: 'corosync', to, address } as const] : [])),
    ),
    ...members.nodes.flatMap(({ name: to, address }) => (address === undefined ? [] : [{ purpose: 'ssh', to, address } as const])),
  ];
  const destinations = await Promise.all(named.map(async (one) => ({ ...one, address: await resolveAddress(one.address, local) })));
  const isOnline = (node: string): boolean => members.nodes.some(({ name, online }) => name === node && online);
  const wanted = nodes.flatMap(({ host: { name: from } }) =>
    destinations.filter(({ purpose, to }) => purpose === 'qdevice' || to !== from).map((destination) => ({ ...destination, from })),
  );
  const isSettled = ({ purpose, from, to, hop }: NetworkRoute): boolean =>
    !isOnline(from) || (purpose !== 'qdevice' && (hop.kind === 'direct' || !isOnline(to)));
  const wantedKeys = new Set(wanted.map(getRouteKey));
  const kept = previous.filter((route) => isSettled(route) && wantedKeys.has(getRouteKey(route)));
  const keptKeys = new Set(kept.map(getRouteKey));
  const unread = wanted.filter((one) => isOnline(one.from) && !keptKeys.has(getRouteKey(one)));
  const readNode = (node: HostShell) =>
    readRoutes(
      node,
      unread.filter(({ from }) => from === node.host.name),
    );
  return { routes: (await Promise.all(nodes.map(readNode))).flat(), kept, corosync: corosync.value };
}

/** Returns the name itself if it cannot be resolved. */
async function resolveAddress(host: string, local: HostShell): Promise<string> {
  if (isIP(host) !== 0 || host.startsWith('-')) return host;
  return valueOrDefault(await tryQuery(local, resolveHostnameQuery(host)), [])[0] ?? host;
}

function getRouteKey({ from, purpose, to, address }: Omit<NetworkRoute, 'hop'>): string {
  return `${from}\n${purpose}\n${to}\n${address}`;
}

/** Reads a node's routes and its neighbour table in one round trip. IPv6 neighbours take another. */
export async function readRoutes(node: HostShell, destinations: readonly RouteDestination[]): Promise<readonly ObservedRoute[]> {
  const addresses = [...new Set(destinations.map(({ address }) => address))].filter((address) => isIP(address) !== 0);
  const read =
    addresses.length === 0 ? undefined : await tryRead(() => runQueryList(node, [arpTableQuery, ...addresses.map(kernelRouteQuery)]));
  let ipv6Neighbours: Promise<QueryResult<ReadonlyMap<string, string>>> | undefined;
  const findNextHop = async (address: string): Promise<ObservedRoute['nextHop']> => {
    if (read?.known === false) return read;
    const [ipv4Neighbours, ...routes] = read?.value ?? [];
    const route = routes[addresses.indexOf(address)];
    if (route === undefined || ipv4Neighbours === undefined) return unknownValue(`${address} does not resolve to an address`);
    if (!route.known) return route;
    const neighbour = route.value.kind === 'gateway' ? route.value.gateway : address;
    const table = neighbour.includes(':') ? await (ipv6Neighbours ??= tryQuery(node, ipv6NeighboursQuery)) : ipv4Neighbours;
    if (!table.known) return table;
    const mac = table.value.get(neighbour);
    return knownValue({ ...route.value, ...(mac === undefined || mac === incompleteMac ? {} : { mac }) });
  };
  return Promise.all(
    destinations.map(async ({ purpose, to, address }) => ({
      from: node.host.name,
      purpose,
      to,
      address,
      nextHop: await findNextHop(address),
    })),
  );
}

/** The ARP table shows this for a neighbour that has not answered. */
const incompleteMac = '00:00:00:00:00:00';

/**
 * Matches the first hop of each route with the guests' MAC addresses.
 *
 * @param previous The result of an earlier discovery. It identifies a router that is down now, and stands in for a route that cannot be read.
 */
export function buildRouteFacts(
  { routes: observed, kept, corosync }: ObservedClusterNetwork,
  storageRoutes: readonly ObservedRoute[],
  guestsByMac: ReadonlyMap<string, number>,
  previous: readonly NetworkRoute[] = [],
): Pick<ClusterState, 'routes' | 'voteLossDelayMs'> {
  const earlierHops = new Map([...previous].reverse().map((route) => [getRouteKey(route), route.hop]));
  const read = [...observed, ...storageRoutes].map((route): NetworkRoute => {
    const { nextHop: _, ...rest } = route;
    return { ...rest, hop: identifyFirstHop(route, guestsByMac, earlierHops.get(getRouteKey(route))) };
  });
  const routes = [...kept, ...read];
  return {
    ...(routes.length === 0 ? {} : { routes }),
    ...(corosync === undefined ? {} : { voteLossDelayMs: getVoteLossDelayMs({ ...corosync, nodeCount: corosync.members.length }) }),
  };
}

function identifyFirstHop(
  { nextHop, purpose, address }: ObservedRoute,
  guestsByMac: ReadonlyMap<string, number>,
  earlier: FirstHop | undefined,
): FirstHop {
  if (!nextHop.known) return earlier ?? { kind: 'unread', why: nextHop.why };
  const { value: route } = nextHop;
  const vmid = guestsByMac.get(route.mac ?? '');
  if (route.kind === 'gateway') {
    const { gateway, mac } = route;
    if (vmid !== undefined) return { kind: 'guest', gateway, vmid };
    const isUnidentified = mac === undefined || guestsByMac.size === 0;
    return isUnidentified && earlier?.kind === 'guest' && earlier.gateway === gateway ? earlier : { kind: 'hidden', gateway };
  }
  // A guest that answers for another node's address forwards to it (proxy ARP). A quorum device or storage server may be the guest itself.
  if (vmid !== undefined && (purpose === 'corosync' || purpose === 'ssh')) return { kind: 'guest', gateway: address, vmid };
  return route.kind === 'local' || route.mac !== undefined ? { kind: 'direct' } : { kind: 'hidden' };
}
