/**
 * Copies who depends on whom over the network: the servers of storages and shares, name servers, the quorum device and the guests that
 * route to them. Names and IP addresses stay as they are. MAC addresses only tie an address to a guest, so the copy has its own.
 */
import { isIP } from 'node:net';
import { listServersOfStorage, type ClusterState, type StorageServerLocation } from '../../../src/model/cluster/cluster-state.ts';
import type { NetworkShare, PathMount } from '../../../src/model/storage/mounts.ts';
import type { NetworkRoute } from '../../../src/model/network/routes.ts';
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import { valueOrDefault } from '../../../src/model/query-result.ts';
import { getStorageFolder } from '../../hosts/paths.ts';
import type { GuestSpec, NodeSpec, RouteSpec, StorageSpec, WorldSpec } from '../../world/spec.ts';
import type { CopyGapReporter } from './node.ts';

export function addNetworkToWorld(world: WorldSpec, cluster: ClusterState, missing: CopyGapReporter): WorldSpec {
  const { serverLocations = [] } = cluster;
  const nodes = Object.entries(world.nodes).map(([name, spec]) => [name, addNodeNetwork(name, spec, cluster, missing)] as const);
  const guests = Object.entries(world.guests ?? {}).map(([vmid, spec]) => [vmid, addGuestNetwork(Number(vmid), spec, cluster)] as const);
  const storages = Object.entries(world.storages ?? {}).map(([id, spec]) => [id, { ...spec, ...getStorageServer(id, cluster) }] as const);
  if (cluster.routes?.some(({ hop }) => hop.kind === 'hidden' && hop.gateway !== undefined) === true)
    missing('what lies behind a router that is not a guest; no guest is assumed to carry that traffic');
  const nameServers = listNameServers(cluster);
  const outsideNameServers = nameServers.flatMap(({ address, vmid }) => (vmid === undefined ? [address] : []));
  // A guest that is a name server waits for another one.
  if (outsideNameServers.length > 0 && outsideNameServers.length < nameServers.length)
    missing('whether the name servers outside the cluster answer; they are assumed to');
  const lists = {
    routes: (cluster.routes ?? []).flatMap(buildRouteSpecs),
    hostNames: serverLocations.flatMap((location) =>
      isIP(location.server) === 0 ? listServerAddresses(location, cluster).map((address) => ({ name: location.server, address })) : [],
    ),
    otherHosts: [
      ...serverLocations.filter((location) => isAnsweringFromOutside(location, cluster)).flatMap(({ addresses }) => addresses),
      ...outsideNameServers,
    ],
  };
  return {
    ...world,
    nodes: Object.fromEntries(nodes),
    guests: Object.fromEntries(guests),
    storages: Object.fromEntries(storages),
    ...Object.fromEntries(Object.entries(lists).filter(([, list]) => list.length > 0)),
  };
}

function listNameServers({ nameServers }: ClusterState): readonly { readonly address: string; readonly vmid?: number }[] {
  return nameServers === undefined ? [] : valueOrDefault(nameServers, []);
}

/** A simulated node serves at its main address only. */
function listServerAddresses({ node, addresses }: StorageServerLocation, { nodes }: ClusterState): readonly string[] {
  const address = nodes.find(({ name }) => name === node)?.address;
  return address === undefined ? addresses : [address];
}

/** Such a server is in a node's neighbour table, so it cannot be one of the stopped guests. */
function isAnsweringFromOutside({ server, node, vmid }: StorageServerLocation, { routes = [] }: ClusterState): boolean {
  return (
    node === undefined &&
    vmid === undefined &&
    routes.some(({ purpose, to, hop }) => purpose === 'storage' && to === server && hop.kind === 'direct')
  );
}

/** A simulated storage has one server. Of several portals, that is one which goes down with a node or a guest. */
function getStorageServer(storage: string, cluster: ClusterState): Pick<StorageSpec, 'server' | 'servedBy'> {
  const servers = listServersOfStorage(storage, cluster);
  const inside = cluster.serverLocations?.find(({ server, node, vmid }) => servers.includes(server) && (node ?? vmid) !== undefined);
  const server = inside?.server ?? servers[0];
  if (server === undefined) return {};
  const { vmid } = cluster.serverLocations?.find((location) => location.server === server) ?? {};
  return { server: getSimulatedServer(server, cluster), ...omitUndefined({ servedBy: vmid }) };
}

function getSimulatedServer(server: string, cluster: ClusterState): string {
  const location = cluster.serverLocations?.find((candidate) => candidate.server === server);
  return location === undefined || isIP(server) === 0 ? server : (listServerAddresses(location, cluster)[0] ?? server);
}

/** Only a route that leaves the node's own network matters, whether through a guest or through a physical router. */
function buildRouteSpecs({ purpose, from, to, address, hop }: NetworkRoute): readonly RouteSpec[] {
  const route = { from: [from], to: purpose === 'qdevice' ? purpose : purpose === 'storage' ? address : to };
  if (hop.kind === 'guest') return [{ through: hop.vmid, ...route }];
  return hop.kind === 'hidden' && (hop.gateway !== undefined || purpose === 'qdevice') ? [route] : [];
}

/** Gives a name server a DNS service, so that it answers. If the guest is patched, its real services are copied later. */
function addGuestNetwork(vmid: number, spec: GuestSpec, cluster: ClusterState): GuestSpec {
  const { serverLocations = [], routes = [] } = cluster;
  const nameServer = listNameServers(cluster).find((server) => server.vmid === vmid);
  const addresses = [
    ...(nameServer === undefined ? [] : [nameServer.address]),
    ...serverLocations.filter((location) => location.vmid === vmid).flatMap((location) => location.addresses),
    ...routes.flatMap(({ hop, address }) => (hop.kind === 'guest' && hop.vmid === vmid && hop.gateway !== address ? [hop.gateway] : [])),
  ];
  return {
    ...spec,
    ...(addresses.length === 0 ? {} : { addresses: [...new Set(addresses)] }),
    ...(nameServer === undefined ? {} : { inside: { ...spec.inside, services: ['unbound.service'] } }),
  };
}

function addNodeNetwork(name: string, spec: NodeSpec, cluster: ClusterState, missing: CopyGapReporter): NodeSpec {
  const fstab = (cluster.pathMounts ?? [])
    .filter(({ node }) => node === name)
    .flatMap((mount) => valueOrDefault(mount.shares, []).flatMap((share) => formatFstabLine(mount, share, cluster, missing) ?? []));
  const resolvers = name === cluster.ownNode ? listNameServers(cluster).map(({ address }) => `nameserver ${address}\n`) : [];
  const links = new Set(
    (cluster.routes ?? []).flatMap(({ purpose, to, address }) => (purpose === 'corosync' && to === name ? [address] : [])),
  );
  const files = Object.entries({ '/etc/fstab': [...new Set(fstab)].join(''), '/etc/resolv.conf': resolvers.join('') });
  return {
    ...spec,
    ...omitUndefined({ secondAddress: links.size > 1 ? [...links].find((address) => address !== spec.address) : undefined }),
    files: { ...spec.files, ...Object.fromEntries(files.filter(([, text]) => text !== '')) },
  };
}

/** The folder of a directory mapping may differ between real nodes, but not between simulated ones. */
export function getMappedFolder(mapping: string): string {
  return `/srv/mappings/${mapping}`;
}

const mountOptionsByState = { mounted: '_netdev', 'on-demand': 'x-systemd.automount', unmounted: 'noauto' } as const;

function formatFstabLine(
  { node, storage, mapping }: PathMount,
  { mountPoint, source, server, state }: NetworkShare,
  cluster: ClusterState,
  missing: CopyGapReporter,
): string | undefined {
  const target = storage !== undefined ? getStorageFolder(storage) : mapping !== undefined ? getMappedFolder(mapping) : mountPoint;
  const simulated = getSimulatedServer(server, cluster);
  // The simulator knows NFS and SMB. Any other source may also contain a user name.
  const isPlain = /^(\/\/[\w.-]+\/|[\w.-]+:\/)[^\s#]*$/.test(source);
  const copied = isPlain ? source.replace(server, simulated) : `${simulated}:/share`;
  if (/[\s#]/.test(target) || simulated.includes(':')) {
    missing(`${node}: the share of ${server} at ${mountPoint}`);
    return undefined;
  }
  return `${copied} ${target} ${copied.startsWith('//') ? 'cifs' : 'nfs'} ${mountOptionsByState[state]} 0 0\n`;
}
