/** What would be disconnected while a device restarts: nodes from each other, guests from their disks. Pure. */
import { listRequiredStorages } from '../../gates/dependencies.ts';
import { seenRunning, guestTitle, type GuestFacts } from '../../model/guest.ts';
import { addressesIn } from '../../model/address.ts';
import { wayOut } from '../../model/network-device.ts';
import type { Reason } from '../../model/plan.ts';
import type { Snapshot } from '../../model/snapshot.ts';
import type { Network, WiredNode } from './network.ts';

export interface Dark {
  /** Nodes without this network meanwhile. */
  readonly nodes: readonly string[];
  /** Why the device must not restart. */
  readonly against?: Reason;
  /** The controller's list may be complete later. */
  readonly mayPass?: true;
}

type Seen = Pick<Snapshot, 'membership' | 'ha' | 'guests' | 'storages' | 'storageServers'>;

/** Not connected to a device of this controller, so not affected. */
const elsewhere = 'elsewhere';
/** On the side of the gateway. */
const outside = 'outside';

export function darkWithout(device: string, network: Network, seen: Seen): Dark {
  const { nodes, devices, wired } = network;
  // Nobody is listed on a device that its controller does not hear of.
  const isAway = devices.find(({ mac }) => mac === device)?.condition.is === 'away';
  const carries = isAway || wired.some(({ at }) => at === device || wayOut(at, devices).includes(device));
  if (!carries) return { nodes: [] };
  if (!nodes.known)
    return {
      nodes: [],
      against: { why: `it is not known which nodes are connected to it: ${nodes.why}`, lift: 'fix that, then: proxroll check' },
    };
  /** Machines with the same value can still reach each other. */
  const partOf: PartOf = (mac) => {
    const at = wired.find((one) => one.mac === mac)?.at;
    if (at === undefined) return elsewhere;
    if (at === device) return `alone ${mac ?? ''}`;
    const way = [at, ...wayOut(at, devices)];
    const place = way.indexOf(device);
    return place === -1 ? outside : (way[place - 1] ?? outside);
  };
  const dark = nodes.value.filter((node) => isDark(node, partOf));
  const against = cutCluster(nodes.value, partOf, seen) ?? standingDisks(nodes.value, partOf, network, seen);
  const unlisted = against === undefined ? cutCluster(nodes.value, listedOr(partOf, network, nodes.value), seen) : undefined;
  if (unlisted !== undefined) return { nodes: dark.map(({ name }) => name), against: whereIsIt(nodes.value, network), mayPass: true };
  return { nodes: dark.map(({ name }) => name), ...(against === undefined ? {} : { against }) };
}

type PartOf = (mac: string | undefined) => string;

/**
 * A controller may omit a machine although its port is up, and lists it late after its link was down. So a connected link that is not listed may be
 * on this device. Only if no node is listed, the cluster has another network.
 */
function listedOr(partOf: PartOf, { wired }: Network, nodes: readonly WiredNode[]): PartOf {
  const isListed = (mac: string | undefined) => wired.some((one) => one.mac === mac);
  if (!nodes.some(({ interfaces }) => interfaces.some(({ mac }) => isListed(mac)))) return partOf;
  return (mac) => (isListed(mac) ? partOf(mac) : `unlisted ${mac ?? ''}`);
}

function whereIsIt(nodes: readonly WiredNode[], { wired }: Network): Reason {
  const unlisted = nodes.filter(({ links }) => links.some((mac) => mac !== undefined && !wired.some((one) => one.mac === mac)));
  const names = unlisted.map(({ name }) => name).join(', ');
  return {
    why: `the cluster might lose its quorum: the controller does not list where a link of ${names} is plugged in`,
    lift: 'look for it among the client devices there, then: proxroll run --stage unifi; or restart the device by hand',
  };
}

/** None of its listed links leads to the gateway. */
function isDark({ interfaces }: WiredNode, partOf: PartOf): boolean {
  const parts = interfaces.map(({ mac }) => partOf(mac)).filter((part) => part !== elsewhere);
  return parts.length > 0 && !parts.includes(outside);
}

const otherSwitch =
  'give corosync a second link that goes over another switch, and see that it is connected (corosync-cfgtool -s); or restart it by hand';

function cutCluster(nodes: readonly WiredNode[], partOf: PartOf, { membership, ha }: Seen): Reason | undefined {
  if (membership.kind === 'lone') return undefined;
  const reach = (one: WiredNode, other: WiredNode): boolean =>
    one.links.some((mac, link) => mac !== undefined && other.links[link] !== undefined && partOf(mac) === partOf(other.links[link]));
  const groups: WiredNode[][] = [];
  for (const node of nodes) {
    const near = groups.filter((group) => group.some((other) => reach(node, other)));
    const joined = [...near.flat(), node];
    groups.splice(0, groups.length, ...groups.filter((group) => !near.includes(group)), joined);
  }
  if (groups.length < 2) return undefined;
  const needed = membership.quorum.known ? membership.quorum.value.threshold : Number.POSITIVE_INFINITY;
  const quorate = groups.find((group) => group.reduce((sum, { votes }) => sum + votes, 0) >= needed);
  if (quorate === undefined) return { why: 'the nodes would lose each other, and the cluster its quorum', lift: otherSwitch };
  const cut = nodes.filter((node) => !quorate.includes(node)).map(({ name }) => name);
  const fenced = ha.known && ha.value.kind === 'unused' ? [] : cut.filter((name) => !ha.known || runsHa(name, ha.value));
  if (fenced.length === 0) return undefined;
  return { why: `${fenced.join(', ')} would lose the cluster and be fenced, with the guests that run there`, lift: otherSwitch };
}

/** Its watchdog is active while its LRM is, which lasts for minutes after its last guest has gone. */
function runsHa(node: string, ha: Extract<Seen['ha'], { known: true }>['value']): boolean {
  if (ha.kind === 'unused') return false;
  return ha.nodes[node]?.lrmState === 'active' || ha.services.some((one) => one.node === node && one.requested !== 'ignored');
}

/** Many guests report an error if a disk does not answer for minutes. */
function standingDisks(
  nodes: readonly WiredNode[],
  partOf: PartOf,
  { wired, cephNetworks }: Network,
  { guests, storages, storageServers = {} }: Seen,
): Reason | undefined {
  if (!guests.known) return { why: `it is not known which guests would lose their disks: ${guests.why}`, lift: 'fix that first' };
  const ofCeph = new Set(storages.known ? storages.value.filter(({ plugin }) => plugin === 'rbd').map(({ storage }) => storage) : []);
  const isCephCut = cephNetworks.some((network) => new Set(nodes.map((node) => partOf(macIn(network, node)))).size > 1);
  const losesServer = (node: WiredNode, server: string): boolean => {
    const place = partOf(wired.find(({ ip }) => ip === server)?.mac);
    const direct = node.interfaces.find(({ networks }) => networks.some((network) => addressesIn(network, [server])?.length === 1));
    if (direct !== undefined) return partOf(direct.mac) !== place;
    return isDark(node, partOf);
  };
  const loses = (guest: GuestFacts): boolean => {
    const node = nodes.find(({ name }) => name === guest.node);
    if (node === undefined) return false;
    return listRequiredStorages(guest).some((storage) => {
      const server = storageServers[storage];
      return ofCeph.has(storage) ? isCephCut : server !== undefined && losesServer(node, server);
    });
  };
  const standing = guests.value.filter((guest) => seenRunning(guest) && loses(guest)).map(guestTitle);
  if (standing.length === 0) return undefined;
  const named = standing.length > 5 ? `${standing.slice(0, 5).join(', ')} and ${standing.length - 5} more` : standing.join(', ');
  return { why: `${named} would lose their disks meanwhile`, lift: 'shut them down and restart it by hand' };
}

function macIn(network: string, { interfaces }: WiredNode): string | undefined {
  const own = interfaces.find(({ networks }) => {
    const addresses = networks.map((one) => one.split('/')[0] ?? '');
    return (addressesIn(network, addresses) ?? []).length > 0;
  });
  return own?.mac;
}
