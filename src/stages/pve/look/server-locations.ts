/** Finds out which node or guest is behind the server of a storage. */
import type { At } from '../../../clients/at.ts';
import { addressesQuery } from '../../../clients/network.ts';
import { attempt } from '../../../clients/query.ts';
import { isIpAddress, listRequiredStorages } from '../../../gates/dependencies.ts';
import { defined } from '../../../model/defined.ts';
import { known, valueOr, type Reading } from '../../../model/reading.ts';
import type { ServerLocation, Snapshot } from '../../../model/snapshot.ts';
import { ipv6NeighboursQuery, neighboursQuery } from '../tools/neighbours.ts';
import { addressesOfNameQuery } from '../tools/next-boot.ts';

/**
 * A node that uses a storage talks to its server every ten seconds, so the server's network card is in that node's neighbour table. All nodes
 * are asked, because the server may be on a bridge that only one of them has.
 *
 * @param nodes the nodes that answer
 * @param guestsByMac the VMID of each network card
 */
export async function locateStorageServers(
  { storageServers = {}, guests }: Pick<Snapshot, 'storageServers' | 'guests'>,
  nodes: readonly At[],
  guestsByMac: ReadonlyMap<string, number>,
): Promise<Pick<Snapshot, 'serverLocations'>> {
  if (Object.keys(storageServers).length === 0) return {};
  const used = new Set(valueOr(guests, []).flatMap(listRequiredStorages));
  const servers = [...new Set(Object.entries(storageServers).flatMap(([storage, server]) => (used.has(storage) ? [server] : [])))];
  if (servers.length === 0) return {};
  const resolved = await Promise.all(servers.map(async (server) => ({ server, addresses: await resolve(server, nodes) })));
  const needsIpv6 = resolved.some(({ addresses }) => valueOr(addresses, []).some((address) => address.includes(':')));
  const networks = await Promise.all(nodes.map((node) => readNetwork(node, needsIpv6)));
  const serverLocations = resolved.map(({ server, addresses: reading }): ServerLocation => {
    const addresses: readonly string[] = valueOr(reading, []);
    const node = networks.find(({ own }) => own.known && own.value.some((address) => addresses.includes(address)))?.name;
    const tables = networks.flatMap(({ neighbours }) => neighbours);
    const macs = tables.flatMap((table) => (table.known ? addresses.flatMap((address) => table.value.get(address) ?? []) : []));
    const [vmid] = macs.flatMap((mac) => guestsByMac.get(mac) ?? []);
    const failures = [reading, ...networks.map(({ own }) => own), ...tables].flatMap((one) => (one.known ? [] : [one.why]));
    const isLocated = node !== undefined || macs.length > 0;
    return { server, addresses, ...defined({ node, vmid, unknownBecause: isLocated ? undefined : failures[0] }) };
  });
  return { serverLocations };
}

async function resolve(server: string, nodes: readonly At[]): Promise<Reading<readonly string[]>> {
  const own = nodes.find(({ host }) => host.own);
  if (isIpAddress(server)) return known([server]);
  return own === undefined || server.startsWith('-') ? known([]) : attempt(own, addressesOfNameQuery(server));
}

async function readNetwork(node: At, needsIpv6: boolean) {
  const tables = needsIpv6 ? [neighboursQuery, ipv6NeighboursQuery] : [neighboursQuery];
  const [own, neighbours] = await Promise.all([attempt(node, addressesQuery), Promise.all(tables.map((query) => attempt(node, query)))]);
  return { name: node.host.name, own, neighbours };
}
