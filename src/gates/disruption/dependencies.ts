/**
 * Models which machines depend on others for storage or a quorum vote. A dependency can block or reorder patching, but never adds a machine
 * to a run.
 */
import { mayGuestBeRunning, type GuestFacts, type GuestVolume } from '../../model/guests/guest.ts';
import type { NodeFacts } from '../../model/cluster/node.ts';
import { listServersOfStorage, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { listGuestPathMounts, listGuestShares, type NetworkShare } from '../../model/storage/mounts.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { leadsThroughGuest, listNodesRoutedToQdevice } from './routers.ts';

/** The names and addresses by which a node, guest or other machine can be recognised as the server of a storage. */
export interface MachineIdentity {
  readonly name: string;
  readonly addresses: readonly string[];
  /** Set only if the machine is a node of the cluster. */
  readonly node?: string;
  /** Set only if the machine is a guest of the cluster. */
  readonly vmid?: number;
}

export type StorageTopology = Pick<ClusterState, 'storageServers' | 'serverLocations' | 'pathMounts' | 'routes' | 'guests'>;
type ServerTopology = Omit<StorageTopology, 'guests'>;

export function nodeToMachineIdentity({ name, address }: Pick<NodeFacts, 'name' | 'address'>): MachineIdentity {
  return { name, node: name, addresses: address === undefined ? [] : [address] };
}

export function guestToMachineIdentity({ name, vmid }: Pick<GuestFacts, 'name' | 'vmid'>): MachineIdentity {
  return { name, vmid, addresses: [] };
}

export function isIpAddress(host: string): boolean {
  return /^[\d.]+$|:/.test(host);
}

/** Whether an address or host name means this machine. Names are compared without case and domain. */
export function hostRefersToMachine(host: string, { name, addresses }: MachineIdentity): boolean {
  if (isIpAddress(host)) return addresses.includes(host);
  if (name === '') return false;
  return addresses.includes(host) || `${host.toLowerCase()}.`.startsWith(`${name.toLowerCase()}.`);
}

/**
 * Lists the network storages with their servers, once for each portal. A share that a node mounts for a guest outside of storage.cfg counts as a storage too,
 * under the name of its source. That name contains a colon or a slash, so it cannot be the id of another storage.
 */
export function listStorageServers(cluster: ServerTopology): readonly { readonly storage: string; readonly server: string }[] {
  const shares = listShares(cluster).map(({ source, server }) => [source, server] as const);
  const configured = Object.keys(cluster.storageServers ?? {}).flatMap((storage) =>
    listServersOfStorage(storage, cluster).map((server) => [storage, server] as const),
  );
  return [...configured, ...new Map(shares)].map(([storage, server]) => ({ storage, server }));
}

export interface NodeShare extends NetworkShare {
  readonly node: string;
}

function listShares({ pathMounts = [] }: ServerTopology): readonly NodeShare[] {
  // A drain asks this for every guest in every round, so it avoids intermediate lists.
  const shares = new Map<string, NodeShare>();
  for (const { node, shares: found } of pathMounts)
    for (const share of valueOrDefault(found, [])) shares.set(`${node} ${share.mountPoint}`, { node, ...share });
  return [...shares.values()];
}

function isServer(server: string, machine: MachineIdentity, { serverLocations = [] }: ServerTopology): boolean {
  const located = serverLocations.filter(
    ({ addresses, node, vmid }) =>
      (node !== undefined && node === machine.node) ||
      (vmid !== undefined && vmid === machine.vmid) ||
      addresses.some((address) => machine.addresses.includes(address)),
  );
  return hostRefersToMachine(server, machine) || located.some((location) => location.server === server);
}

/** Lists the storages of the cluster whose server is this machine. */
export function listStoragesServedByMachine(machine: MachineIdentity, cluster: ServerTopology): readonly string[] {
  return listStoragesByServer(cluster, (server) => isServer(server, machine, cluster));
}

function listStoragesByServer(cluster: ServerTopology, matches: (server: string) => boolean): readonly string[] {
  return [...new Set(listStorageServers(cluster).flatMap(({ storage, server }) => (matches(server) ? [storage] : [])))];
}

/** Lists the shares that nodes mount for guests outside of storage.cfg, and that this machine serves or routes for them. */
export function listSharesProvidedByMachine(machine: MachineIdentity, cluster: ServerTopology): readonly NodeShare[] {
  return listShares(cluster).filter(({ source, node }) => listStoragesProvidedByMachine(machine, cluster, node).includes(source));
}

/**
 * Lists the storages that become unreachable without this machine, because it serves them or routes the traffic to them.
 *
 * @param node Considers only the routes of this node.
 */
export function listStoragesProvidedByMachine(machine: MachineIdentity, cluster: ServerTopology, node?: string): readonly string[] {
  const routed = (cluster.routes ?? []).filter(
    (route) => route.purpose === 'storage' && leadsThroughGuest(route, machine.vmid) && (node === undefined || route.from === node),
  );
  return listStoragesByServer(cluster, (server) => isServer(server, machine, cluster) || routed.some(({ to }) => to === server));
}

/** Lists the storages and shares without which a guest stalls on its current node. */
export function listStoragesUsedByGuest(guest: Pick<GuestFacts, 'node' | 'config'>, cluster: ServerTopology): readonly string[] {
  return [...listRequiredStorages(guest), ...listGuestShares(guest, cluster).map(({ source }) => source)];
}

export function needsMachineForStorage(guest: GuestFacts, machine: MachineIdentity, cluster: ServerTopology): boolean {
  const provided = listStoragesProvidedByMachine(machine, cluster, guest.node);
  return guest.vmid !== machine.vmid && listStoragesUsedByGuest(guest, cluster).some((storage) => provided.includes(storage));
}

/** Describes the mounts and storage routes of running guests that could not be read, so that a dependency may have been missed. */
export function listUnreadStorageFacts(
  cluster: StorageTopology & Pick<ClusterState, 'nodes'>,
): readonly { readonly node: string; readonly what: string; readonly why: string }[] {
  const { routes = [], pathMounts = [], nodes, guests } = cluster;
  // Every decision of a drain asks, so the guests are not searched if everything has been read.
  if (pathMounts.every(({ shares }) => shares.known) && routes.every(({ hop }) => hop.kind !== 'unread')) return [];
  // The guests of a node that has lost power are reported as running for some time.
  const mayBeRunning = (guest: GuestFacts): boolean =>
    mayGuestBeRunning(guest) && nodes.some(({ name, online }) => online && name === guest.node);
  const running = valueOrDefault(guests, []).filter(mayBeRunning);
  return [
    ...[...new Set(running.flatMap((guest) => listGuestPathMounts(guest, cluster)))].flatMap(({ node, path, shares }) =>
      shares.known ? [] : [{ node, what: `the mount behind ${path}`, why: shares.why }],
    ),
    ...routes.flatMap(({ purpose, from, to, hop }) =>
      purpose === 'storage' && hop.kind === 'unread' && running.some(({ node }) => node === from)
        ? [{ node: from, what: `the route to storage server ${to}`, why: hop.why }]
        : [],
    ),
  ];
}

/** Lists the storages of storage.cfg without which a guest stalls. Installation images and detached disks do not count. */
export function listRequiredStorages({ config }: Pick<GuestFacts, 'config'>): readonly string[] {
  return config.known ? [...new Set(config.value.volumes.flatMap((volume) => getRequiredStorage(volume) ?? []))] : [];
}

function getRequiredStorage({ key, use, storage, volume }: GuestVolume): string | undefined {
  // Proxmox VE mounts network shares below /mnt/pve, and containers often bind a folder from there.
  if (use === 'bind-mount') return /^\/mnt\/pve\/([^/]+)/.exec(volume)?.[1];
  return use === 'disk' && !key.startsWith('unused') ? storage : undefined;
}

/**
 * Lists the guests that may be running and use a storage that this machine serves or routes. A guest with an unreadable configuration is included to be
 * safe.
 */
export function listGuestsUsingMachineStorage(machine: MachineIdentity, cluster: StorageTopology): readonly GuestFacts[] {
  if (listStoragesProvidedByMachine(machine, cluster).length === 0 || !cluster.guests.known) return [];
  return cluster.guests.value.filter(
    (guest) =>
      guest.vmid !== machine.vmid && mayGuestBeRunning(guest) && (!guest.config.known || needsMachineForStorage(guest, machine, cluster)),
  );
}

/** Lists the guests that need this machine for their storage, and that their node starts when it boots. */
export function listAutostartGuestsUsingMachineStorage(machine: MachineIdentity, cluster: StorageTopology): readonly GuestFacts[] {
  if (!cluster.guests.known) return [];
  return cluster.guests.value.filter(
    (guest) =>
      guest.vmid !== machine.vmid &&
      !guest.template &&
      guest.ha === undefined &&
      guest.config.known &&
      guest.config.value.onBoot &&
      needsMachineForStorage(guest, machine, cluster),
  );
}

/**
 * Returns the length of the longest chain of guests that this guest depends on for storage: 0 if no other guest serves its storage, 1
 * if one does, and so on. Guests with a greater depth are stopped earlier and started later.
 *
 * @param others the guests that stop or start together with it
 */
export function getStorageDependencyDepth(guest: GuestFacts, others: readonly GuestFacts[], cluster: ServerTopology): number {
  const rest = others.filter(({ vmid }) => vmid !== guest.vmid);
  const providers = rest.filter((other) => needsMachineForStorage(guest, guestToMachineIdentity(other), cluster));
  return Math.max(0, ...providers.map((provider) => 1 + getStorageDependencyDepth(provider, rest, cluster)));
}

/** Whether the quorum device of the cluster runs on this machine, or is reached through it. */
export function providesQuorumVote(machine: Omit<MachineIdentity, 'name'>, cluster: Pick<ClusterState, 'membership' | 'routes'>): boolean {
  const { membership } = cluster;
  if (listNodesRoutedToQdevice(machine.vmid, cluster).length > 0) return true;
  if (membership.kind === 'lone' || !membership.quorum.known) return false;
  const { qdevice } = membership.quorum.value;
  if (qdevice.kind === 'none') return false;
  return (qdevice.guest !== undefined && qdevice.guest === machine.vmid) || machine.addresses.some((address) => address === qdevice.host);
}
