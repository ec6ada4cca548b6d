/**
 * Models which machines depend on others for storage or a quorum vote. A dependency can block or reorder patching, but never adds a machine
 * to a run.
 */
import { mayGuestBeRunning, type GuestFacts, type GuestVolume } from '../model/guests/guest.ts';
import type { NodeFacts } from '../model/cluster/node.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';

/** The names and addresses by which a node, guest or other machine can be recognised as the server of a storage. */
export interface MachineIdentity {
  readonly name: string;
  readonly addresses: readonly string[];
  /** Set only if the machine is a node of the cluster. */
  readonly node?: string;
  /** Set only if the machine is a guest of the cluster. */
  readonly vmid?: number;
}

export type StorageTopology = Pick<ClusterState, 'storageServers' | 'serverLocations' | 'guests'>;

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

/** Lists the storages of the cluster whose server is this machine. */
export function listStoragesServedByMachine(
  machine: MachineIdentity,
  { storageServers = {}, serverLocations = [] }: Omit<StorageTopology, 'guests'>,
): readonly string[] {
  const located = serverLocations.filter(
    ({ addresses, node, vmid }) =>
      (node !== undefined && node === machine.node) ||
      (vmid !== undefined && vmid === machine.vmid) ||
      addresses.some((address) => machine.addresses.includes(address)),
  );
  return Object.entries(storageServers)
    .filter(([, server]) => hostRefersToMachine(server, machine) || located.some((location) => location.server === server))
    .map(([storage]) => storage);
}

/** Lists the storages without which a guest stalls. Installation images and detached disks do not count. */
export function listRequiredStorages({ config }: Pick<GuestFacts, 'config'>): readonly string[] {
  return config.known ? [...new Set(config.value.volumes.flatMap((volume) => getRequiredStorage(volume) ?? []))] : [];
}

function getRequiredStorage({ key, use, storage, volume }: GuestVolume): string | undefined {
  // Proxmox VE mounts network shares below /mnt/pve, and containers often bind a folder from there.
  if (use === 'bind-mount') return /^\/mnt\/pve\/([^/]+)/.exec(volume)?.[1];
  return use === 'disk' && !key.startsWith('unused') ? storage : undefined;
}

/**
 * Lists the guests that may be running and use a storage served by this machine. A guest with an unreadable configuration is included to be
 * safe.
 */
export function listGuestsUsingMachineStorage(machine: MachineIdentity, cluster: StorageTopology): readonly GuestFacts[] {
  const served = listStoragesServedByMachine(machine, cluster);
  if (served.length === 0 || !cluster.guests.known) return [];
  return cluster.guests.value.filter(
    (guest) =>
      guest.vmid !== machine.vmid &&
      mayGuestBeRunning(guest) &&
      (!guest.config.known || listRequiredStorages(guest).some((storage) => served.includes(storage))),
  );
}

/**
 * Returns the length of the longest chain of guests that this guest depends on for storage: 0 if no other guest serves its storage, 1
 * if one does, and so on. Guests with a greater depth are stopped earlier and started later.
 *
 * @param others the guests that stop or start together with it
 */
export function getStorageDependencyDepth(
  guest: GuestFacts,
  others: readonly GuestFacts[],
  cluster: Omit<StorageTopology, 'guests'>,
): number {
  const required = listRequiredStorages(guest);
  const rest = others.filter(({ vmid }) => vmid !== guest.vmid);
  const providers = rest.filter((other) =>
    listStoragesServedByMachine(guestToMachineIdentity(other), cluster).some((storage) => required.includes(storage)),
  );
  return Math.max(0, ...providers.map((provider) => 1 + getStorageDependencyDepth(provider, rest, cluster)));
}

/** Whether the quorum device of the cluster runs on this machine. */
export function providesQuorumVote(machine: Omit<MachineIdentity, 'name'>, { membership }: Pick<ClusterState, 'membership'>): boolean {
  if (membership.kind === 'lone' || !membership.quorum.known) return false;
  const { qdevice } = membership.quorum.value;
  if (qdevice.kind === 'none') return false;
  return (qdevice.guest !== undefined && qdevice.guest === machine.vmid) || machine.addresses.some((address) => address === qdevice.host);
}
