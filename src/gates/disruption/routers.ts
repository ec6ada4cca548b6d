/** Decides what the cluster loses while a guest that routes its traffic is down. Routes to storages are in `dependencies.ts`. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { NetworkRoute, RouteTopology } from '../../model/network/routes.ts';
import type { TemporaryChange } from '../../model/run/temporary-change.ts';
import { formatShortList } from '../../model/text/format.ts';

export function leadsThroughGuest({ hop }: NetworkRoute, vmid: number | undefined): boolean {
  return hop.kind === 'guest' && hop.vmid === vmid;
}

/** Lists the nodes that reach the quorum device through this guest. */
export function listNodesRoutedToQdevice(vmid: number | undefined, { routes = [] }: RouteTopology): readonly string[] {
  return routes.filter((route) => route.purpose === 'qdevice' && leadsThroughGuest(route, vmid)).map(({ from }) => from);
}

export interface NodeConnection {
  readonly from: string;
  readonly to: string;
}

/** Lists the connections between nodes that break without this guest: all corosync links to a node, or proxroll's SSH login to it. */
export function listNodeConnectionsThroughGuest(
  vmid: number | undefined,
  { routes = [], ownNode }: RouteTopology & Pick<ClusterState, 'ownNode'>,
): readonly NodeConnection[] {
  const hasOtherLink = ({ from, to }: NetworkRoute): boolean =>
    routes.some((link) => link.purpose === 'corosync' && link.from === from && link.to === to && !leadsThroughGuest(link, vmid));
  const broken = routes
    .filter((route) => leadsThroughGuest(route, vmid))
    .filter((route) => (route.purpose === 'corosync' && !hasOtherLink(route)) || (route.purpose === 'ssh' && route.from === ownNode));
  return [...new Map(broken.map(({ from, to }) => [`${from} ${to}`, { from, to }])).values()];
}

/** Returns whether the route to the quorum device or to another node leads through this guest. */
export function isClusterRouter(vmid: number, { routes = [] }: RouteTopology): boolean {
  return routes.some((route) => route.purpose !== 'storage' && leadsThroughGuest(route, vmid));
}

export function formatNodeConnections(connections: readonly NodeConnection[]): string {
  return connections.map(({ from, to }) => `from ${from} to ${to}`).join(', ');
}

/** Returns whether two online nodes have no corosync link that is known to be direct, so that a guest may lie between them. */
function hasIndirectCorosyncRoute({ routes = [], nodes }: RouteTopology & Pick<ClusterState, 'nodes'>): boolean {
  const online = nodes.filter((node) => node.online).map(({ name }) => name);
  const links = routes.filter(({ purpose, from, to }) => purpose === 'corosync' && online.includes(from) && online.includes(to));
  return links.some(({ from, to }) => !links.some((link) => link.from === from && link.to === to && link.hop.kind === 'direct'));
}

/** Lists the nodes whose route to the quorum device may lead through a guest that cannot be seen from them. */
export function listNodesWithHiddenQdeviceRoute({ routes = [] }: RouteTopology): readonly string[] {
  return routes
    .filter(({ purpose, hop }) => purpose === 'qdevice' && (hop.kind === 'hidden' || hop.kind === 'unread'))
    .map(({ from }) => from);
}

/** A quorum device always counts, because even a neighbour may be reached through a guest that bridges or tunnels Ethernet. */
export function mayVotesDependOnUnseenGuest(cluster: Pick<ClusterState, 'membership' | 'nodes' | 'routes'>): boolean {
  const { membership } = cluster;
  if (membership.kind === 'lone') return false;
  return !membership.quorum.known || membership.quorum.value.qdevice.kind === 'configured' || hasIndirectCorosyncRoute(cluster);
}

export interface CorosyncTimeouts {
  readonly nodeCount: number;
  /** `totem.token` */
  readonly tokenMs?: number | undefined;
  /** `quorum.device.timeout` */
  readonly deviceTimeoutMs?: number | undefined;
}

/**
 * Returns how long corosync may go on counting a vote that is gone. corosync-qdevice sends a heartbeat every 0.8 timeouts and misses the
 * reply at the next one. A node is dropped after the token timeout and the consensus timeout, which is 1.2 times as long. Source: `man
 * corosync-qdevice` and `man corosync.conf`.
 */
export function getVoteLossDelayMs({ nodeCount, tokenMs = 3000, deviceTimeoutMs = 10_000 }: CorosyncTimeouts): number {
  const marginMs = 5000;
  return marginMs + Math.max(2 * deviceTimeoutMs, Math.round(2.2 * (tokenMs + 650 * Math.max(0, nodeCount - 2))));
}

export const defaultVoteLossDelayMs = getVoteLossDelayMs({ nodeCount: 2 });

/** Names the guests that the run has stopped as the likely reason for a missing vote. Returns `undefined` if it has stopped none. */
export function blameStoppedGuests(
  changes: readonly TemporaryChange[],
): { readonly evidence: string; readonly advice: string } | undefined {
  const titles = changes.flatMap((change) => (change.kind === 'guest-stopped' || change.kind === 'ha-stopped' ? [change.title] : []));
  if (titles.length === 0) return undefined;
  const names = formatShortList(titles);
  return {
    evidence: `the vote is missing since the run shut down ${names}`,
    advice: `if ${titles.length === 1 ? '' : 'one of '}${names} carries the cluster's traffic as a router or tunnel, let it migrate or give the nodes a route without it`,
  };
}
