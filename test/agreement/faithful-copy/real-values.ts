/**
 * Gives a cluster the kind of names and addresses that real ones have. A copy that loses one of them would otherwise get it back from the
 * simulator's defaults.
 */
import { getGuestIpAddress } from '../../../sim/guests/guest.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import type { GuestSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { TestCluster } from '../clusters.ts';

/** These names do not sort in the order in which the nodes joined. */
const nodeNames = ['titan', 'atlas', 'rhea', 'kronos', 'hyperion', 'dione', 'mimas', 'io', 'europa'];

export function withRealValues(cluster: TestCluster, seed: number): TestCluster {
  const world = withNamedServers(withExplicitAddresses(cluster.world, seed));
  return {
    name: `${cluster.name} with real names and addresses`,
    world: JSON.parse(rename(JSON.stringify(world))) as WorldSpec,
    ownNode: rename(cluster.ownNode),
    config: rename(cluster.config),
  };
}

/** Versions such as `3.1.9-pve2` stay as they are, and so does the address of the simulator's built-in router. */
function rename(text: string): string {
  return text
    .replaceAll(/(?<![\w~+.-])pve([1-9])\b/g, (_name, number: string) => nodeNames[Number(number) - 1] ?? '')
    .replaceAll(/10\.98\.(\d+)\./g, (_prefix, third: string) => `192.168.${(Number(third) + 40) % 256}.`)
    .replaceAll(/10\.99\.(?!0\.1\b)/g, '172.20.');
}

function withExplicitAddresses(world: WorldSpec, seed: number): WorldSpec {
  const stream = new SeededRandom(seed).stream('mac-addresses');
  const drawMac = (): string => ['02', ...Array.from({ length: 5 }, () => stream.int(256).toString(16).padStart(2, '0'))].join(':');
  const nodes = Object.entries(world.nodes).map(([name, node], index) => [name, { address: `10.99.0.${11 + index}`, ...node }] as const);
  const guests = Object.entries(world.guests ?? {}).map(([vmid, guest]): readonly [string, GuestSpec] => {
    const mac = drawMac().toUpperCase();
    const net0 = guest.kind === 'lxc' ? `name=eth0,bridge=vmbr0,hwaddr=${mac},ip=dhcp,type=veth` : `virtio=${mac},bridge=vmbr0`;
    return [vmid, { addresses: [getGuestIpAddress(Number(vmid))], ...guest, config: { net0, ...guest.config } }];
  });
  const { qdevice } = world.quorum ?? {};
  return {
    ...world,
    nodes: Object.fromEntries(nodes),
    guests: Object.fromEntries(guests),
    ...(qdevice === undefined || qdevice.on !== undefined
      ? {}
      : { quorum: { ...world.quorum, qdevice: { address: '10.99.0.250', ...qdevice } } }),
  };
}

/** Storages and shares name their servers instead of giving addresses. Servers outside the cluster appear in the neighbour tables. */
function withNamedServers(world: WorldSpec): WorldSpec {
  const names = new Map<string, string>();
  const nameServer = (address: string): string => {
    if (!/^[\d.]+$/.test(address)) return address;
    names.set(address, names.get(address) ?? `store${names.size + 1}.home.arpa`);
    return names.get(address) ?? address;
  };
  const storages = Object.entries(world.storages ?? {}).map(([id, storage]) => {
    const server = storage.server ?? (storage.servedBy === undefined ? undefined : getGuestIpAddress(storage.servedBy));
    // proxroll resolves only the servers that hold disks of guests.
    const holdsDisks = Object.values(world.guests ?? {}).some((guest) => guest.storage === id);
    return [id, server === undefined || !holdsDisks ? storage : { ...storage, server: nameServer(server) }] as const;
  });
  const nodes = Object.entries(world.nodes).map(([name, node]) => {
    const fstab = node.files?.['/etc/fstab']?.replaceAll(/(?<=^|^\/\/)\d+\.[\d.]+/gm, nameServer);
    return [name, fstab === undefined ? node : { ...node, files: { ...node.files, '/etc/fstab': fstab } }] as const;
  });
  const isInCluster = (address: string): boolean =>
    Object.values(world.nodes).some((node) => node.address === address || node.addresses?.includes(address) === true) ||
    Object.values(world.storages ?? {}).some(({ server, servedBy }) => server === address && servedBy !== undefined) ||
    Object.values(world.guests ?? {}).some(({ addresses = [], inside }) => [...addresses, inside?.address].includes(address));
  return {
    ...world,
    nodes: Object.fromEntries(nodes),
    storages: Object.fromEntries(storages),
    hostNames: [...(world.hostNames ?? []), ...[...names].map(([address, name]) => ({ name, address }))],
    otherHosts: [...(world.otherHosts ?? []), ...[...names.keys()].filter((address) => !isInCluster(address))],
  };
}
