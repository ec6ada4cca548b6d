/**
 * Works out whether restarting a network device would cut nodes off from each other, or guests off from their disks. Nothing here does I/O.
 */
import { listStorageServers, listStoragesUsedByGuest } from '../../gates/disruption/dependencies.ts';
import { isKnownToBeRunning, formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { filterAddressesInNetwork } from '../../model/network/address.ts';
import { listUpstreamDevices } from '../../model/network/network-device.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { NetworkTopology, NodeNetworkLinks } from './topology.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export interface DeviceOutageImpact {
  /** The nodes that are disconnected from the UniFi network while the device restarts. */
  readonly nodes: readonly string[];
  /** If this is set, the device must not be restarted. */
  readonly blocker?: SkipReason;
  /** Set if the restart is only blocked because the controller's client list is incomplete, which may change shortly. */
  readonly isTransient?: true;
}

type ClusterFacts = Pick<ClusterState, 'membership' | 'ha' | 'guests' | 'storages' | 'storageServers' | 'pathMounts'>;

/**
 * The label of the network partition for machines that are not connected to any of this controller's devices. The restart does not affect
 * them.
 */
const otherNetwork = 'elsewhere';
/** The label of the network partition for machines that can still reach the gateway during the restart. */
const gatewaySide = 'outside';

export function assessDeviceOutage(device: string, network: NetworkTopology, cluster: ClusterFacts): DeviceOutageImpact {
  const { nodes, devices, wired } = network;
  // The controller lists no clients for a device that it has lost contact with, so any machine may be connected through such a device.
  const isAway = devices.find(({ mac }) => mac === device)?.condition.is === 'away';
  const carriesTraffic = isAway || wired.some(({ at }) => at === device || listUpstreamDevices(at, devices).includes(device));
  if (!carriesTraffic) return { nodes: [] };
  if (!nodes.known)
    return {
      nodes: [],
      blocker: {
        blocker: 'unreadable',
        why: `cannot tell which nodes are connected to the device: ${nodes.why}`,
        remedy: rich`fix the reported error, then run ${cmd`proxroll check`}`,
      },
    };
  /**
   * Returns the network partition that a MAC address is in while the device is down. Machines in the same partition can still reach each
   * other during the restart.
   */
  const getPartition: GetPartition = (mac) => {
    const uplink = wired.find((client) => client.mac === mac)?.at;
    if (uplink === undefined) return otherNetwork;
    if (uplink === device) return `alone ${mac ?? ''}`;
    const path = [uplink, ...listUpstreamDevices(uplink, devices)];
    const position = path.indexOf(device);
    return position === -1 ? gatewaySide : (path[position - 1] ?? gatewaySide);
  };
  const disconnected = nodes.value.filter((node) => losesNetwork(node, getPartition));
  const blocker = findQuorumRisk(nodes.value, getPartition, cluster) ?? findStorageRisk(nodes.value, getPartition, network, cluster);
  const unlisted =
    blocker === undefined ? findQuorumRisk(nodes.value, isolateUnlistedLinks(getPartition, network, nodes.value), cluster) : undefined;
  if (unlisted !== undefined)
    return { nodes: disconnected.map(({ name }) => name), blocker: explainUnlistedLinks(nodes.value, network), isTransient: true };
  return { nodes: disconnected.map(({ name }) => name), ...(blocker === undefined ? {} : { blocker }) };
}

type GetPartition = (mac: string | undefined) => string;

/**
 * Treats every link that is missing from the controller's client list as cut off, because it may run through the restarting device.
 * Controllers sometimes omit connected machines, especially after a link was down. If no node is listed at all, the cluster is assumed to
 * be on another network.
 */
function isolateUnlistedLinks(getPartition: GetPartition, { wired }: NetworkTopology, nodes: readonly NodeNetworkLinks[]): GetPartition {
  const isListed = (mac: string | undefined) => wired.some((client) => client.mac === mac);
  if (!nodes.some(({ interfaces }) => interfaces.some(({ mac }) => isListed(mac)))) return getPartition;
  return (mac) => (isListed(mac) ? getPartition(mac) : `unlisted ${mac ?? ''}`);
}

function explainUnlistedLinks(nodes: readonly NodeNetworkLinks[], { wired }: NetworkTopology): SkipReason {
  const unlisted = nodes.filter(({ links }) => links.some((mac) => mac !== undefined && !wired.some((client) => client.mac === mac)));
  const names = unlisted.map(({ name }) => name).join(', ');
  return {
    blocker: 'quorum',
    why: `the cluster might lose quorum: the controller does not show where a corosync link of ${names} is plugged in`,
    // A link on other equipment never appears in the client list, so waiting helps only in the second case.
    remedy: rich`restart the device by hand if those links do not run through UniFi devices; otherwise wait until they appear in the UniFi client list, then run ${cmd`proxroll run --stage unifi`}`,
  };
}

/** Returns whether the restart cuts the node off from the gateway. Only interfaces that the controller lists as clients are considered. */
function losesNetwork({ interfaces }: NodeNetworkLinks, getPartition: GetPartition): boolean {
  const parts = interfaces.map(({ mac }) => getPartition(mac)).filter((part) => part !== otherNetwork);
  return parts.length > 0 && !parts.includes(gatewaySide);
}

const secondLinkFix = rich`restart the device by hand, or add a second corosync link through another switch and verify it with ${cmd`corosync-cfgtool -s`}`;

function findQuorumRisk(
  nodes: readonly NodeNetworkLinks[],
  getPartition: GetPartition,
  { membership, ha }: ClusterFacts,
): SkipReason | undefined {
  if (membership.kind === 'lone') return undefined;
  const canReach = (first: NodeNetworkLinks, other: NodeNetworkLinks): boolean =>
    first.links.some(
      (mac, link) => mac !== undefined && other.links[link] !== undefined && getPartition(mac) === getPartition(other.links[link]),
    );
  const groups: NodeNetworkLinks[][] = [];
  for (const node of nodes) {
    const near = groups.filter((group) => group.some((other) => canReach(node, other)));
    const joined = [...near.flat(), node];
    groups.splice(0, groups.length, ...groups.filter((group) => !near.includes(group)), joined);
  }
  if (groups.length < 2) return undefined;
  const needed = membership.quorum.known ? membership.quorum.value.threshold : Number.POSITIVE_INFINITY;
  const quorate = groups.find((group) => group.reduce((sum, { votes }) => sum + votes, 0) >= needed);
  if (quorate === undefined)
    return {
      blocker: 'quorum',
      why: 'a restart would cut the nodes off from each other, and the cluster would lose quorum',
      remedy: secondLinkFix,
    };
  const cut = nodes.filter((node) => !quorate.includes(node)).map(({ name }) => name);
  const fenced = ha.known && ha.value.kind === 'unused' ? [] : cut.filter((name) => !ha.known || hasActiveWatchdog(name, ha.value));
  if (fenced.length === 0) return undefined;
  return {
    blocker: 'quorum',
    why: `a restart would cut ${fenced.join(', ')} off from the cluster, and HA fencing would take down the guests there`,
    remedy: secondLinkFix,
  };
}

/** A node's watchdog is armed while its HA resource manager (LRM) is active, which lasts for minutes after its last HA guest has left. */
function hasActiveWatchdog(node: string, ha: Extract<ClusterFacts['ha'], { known: true }>['value']): boolean {
  if (ha.kind === 'unused') return false;
  return ha.nodes[node]?.lrmState === 'active' || ha.services.some((service) => service.node === node && service.requested !== 'ignored');
}

/**
 * Returns a skip reason if the restart would cut running guests off from their disks. Many guests get I/O errors when that lasts for
 * minutes.
 */
function findStorageRisk(
  nodes: readonly NodeNetworkLinks[],
  getPartition: GetPartition,
  { wired, cephNetworks }: NetworkTopology,
  cluster: ClusterFacts,
): SkipReason | undefined {
  const { guests, storages } = cluster;
  if (!guests.known)
    return {
      blocker: 'unreadable',
      why: `cannot tell which guests would lose access to their disks: ${guests.why}`,
      remedy: rich`make sure that the guests can be listed (${cmd`pvesh get /cluster/resources`}), then run ${cmd`proxroll check`}`,
    };
  const cephStorages = new Set(storages.known ? storages.value.filter(({ plugin }) => plugin === 'rbd').map(({ storage }) => storage) : []);
  const isCephCut = cephNetworks.some((network) => new Set(nodes.map((node) => getPartition(findMacInNetwork(network, node)))).size > 1);
  const losesServer = (node: NodeNetworkLinks, server: string): boolean => {
    const partition = getPartition(wired.find(({ ip }) => ip === server)?.mac);
    const direct = node.interfaces.find(({ networks }) =>
      networks.some((network) => filterAddressesInNetwork(network, [server])?.length === 1),
    );
    if (direct !== undefined) return getPartition(direct.mac) !== partition;
    return losesNetwork(node, getPartition);
  };
  const loses = (guest: GuestFacts): boolean => {
    const node = nodes.find(({ name }) => name === guest.node);
    if (node === undefined) return false;
    return listStoragesUsedByGuest(guest, cluster).some((storage) => {
      const servers = listStorageServers(cluster).filter((one) => one.storage === storage);
      return cephStorages.has(storage) ? isCephCut : servers.some(({ server }) => losesServer(node, server));
    });
  };
  const affected = guests.value.filter((guest) => isKnownToBeRunning(guest) && loses(guest)).map(formatGuestTitle);
  if (affected.length === 0) return undefined;
  const named = affected.length > 5 ? `${affected.slice(0, 5).join(', ')} and ${affected.length - 5} more` : affected.join(', ');
  return {
    blocker: 'dependency',
    why: `${named} would lose disk access during the restart`,
    remedy: 'shut those guests down, then restart the device by hand',
  };
}

function findMacInNetwork(network: string, { interfaces }: NodeNetworkLinks): string | undefined {
  const match = interfaces.find(({ networks }) => {
    const addresses = networks.map((cidr) => cidr.split('/')[0] ?? '');
    return (filterAddressesInNetwork(network, addresses) ?? []).length > 0;
  });
  return match?.mac;
}
