/** Reads a controller's devices and finds out where the cluster's nodes are plugged in. */
import { buildNodeHost } from '../../clients/core/command.ts';
import { cephNetworksQuery } from '../../clients/proxmox/ceph.ts';
import { corosyncMembersQuery } from '../../clients/proxmox/cluster/corosync-config.ts';
import { connectedCorosyncLinkIdsQuery, networkInterfacesQuery, type NetworkInterface } from '../../clients/linux/network.ts';
import { runQueries } from '../../clients/core/query.ts';
import { listUnifiControllers } from '../../config/machine-settings.ts';
import type { NetworkDevice, WiredClient } from '../../model/network/network-device.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { ShellError } from '../../ports/shell.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { UnifiController } from './clients/controller.ts';
import { fetchUnifiDevices, fetchWiredClients } from './clients/site-api.ts';

export interface NetworkTopology {
  readonly devices: readonly NetworkDevice[];
  readonly wired: readonly WiredClient[];
  readonly nodes: QueryResult<readonly NodeCabling[]>;
  /** The list is empty if the cluster does not use Ceph. */
  readonly cephNetworks: readonly string[];
}

/** Describes a node by the MAC addresses that switches see. */
export interface NodeCabling {
  readonly name: string;
  readonly votes: number;
  readonly interfaces: readonly Omit<NetworkInterface, 'addresses'>[];
  /** Each corosync link has its MAC address here, or `undefined` if that is unknown or the link is down. A standalone node has no links. */
  readonly links: readonly (string | undefined)[];
}

export async function readNetworkTopology(
  controller: UnifiController,
  seen: ClusterState,
  site: Pick<Runtime, 'ports'>,
): Promise<NetworkTopology> {
  const own = { shell: site.ports.shell, host: { name: seen.ownNode, own: true } };
  const [devices, wired, nodes, { ceph }] = await Promise.all([
    fetchUnifiDevices(controller),
    fetchWiredClients(controller),
    readNodeCabling(seen, site),
    runQueries(own, { ceph: cephNetworksQuery }),
  ]);
  return { devices, wired, nodes: ceph.known ? nodes : ceph, cephNetworks: valueOrDefault(ceph, []) };
}

const cablingQueries = { members: corosyncMembersQuery, interfaces: networkInterfacesQuery, connected: connectedCorosyncLinkIdsQuery };

async function readNodeCabling(
  { nodes, ownNode }: ClusterState,
  { ports: { shell } }: Pick<Runtime, 'ports'>,
): Promise<QueryResult<readonly NodeCabling[]>> {
  const looked = nodes.map(async ({ name, address }) => {
    const host = buildNodeHost({ name, address }, ownNode);
    return { name, address, ...(await runQueries({ shell, host }, cablingQueries)) };
  });
  const settled = await Promise.allSettled(looked);
  const found: NodeCabling[] = [];
  for (const one of settled) {
    if (one.status === 'rejected') {
      if (one.reason instanceof ShellError) return { known: false, why: one.reason.message };
      throw one.reason;
    }
    const { name, address, members, interfaces, connected } = one.value;
    if (!members.known) return members;
    if (!interfaces.known) return interfaces;
    const { votes = 1, addresses = [] } = members.value.find((member) => member.name === name) ?? {};
    const behind = (wanted: string): string | undefined =>
      interfaces.value.find((link) => link.addresses.includes(wanted) || (wanted === name && link.addresses.includes(address ?? '')))?.mac;
    // A controller may omit the machines on a switch that is off, so corosync is asked which links still work.
    const isConnected = (link: number): boolean => connected.known && (connected.value === 'untold' || connected.value.has(link));
    const links = addresses.map((wanted, link) => (wanted !== undefined && isConnected(link) ? behind(wanted) : undefined));
    found.push({ name, votes, interfaces: interfaces.value, links });
  }
  return knownValue(found);
}

/** One session for each controller, because it blocks frequent logins. */
const sessions = new WeakMap<NonNullable<Runtime['logins']>, Map<string, UnifiController>>();

/** Returns `undefined` if the credentials of the controller `machines.NAME` could not be read. */
export function getControllerSession(name: string, { config, logins, ports }: Runtime): UnifiController | undefined {
  const login = logins?.[`machines.${name}`];
  const [, said] = listUnifiControllers(config).find(([other]) => other === name) ?? [];
  if (logins === undefined || login === undefined || !('key' in login || 'user' in login) || said === undefined) return undefined;
  const begun = sessions.get(logins) ?? new Map<string, UnifiController>();
  sessions.set(logins, begun);
  const session = begun.get(name) ?? new UnifiController({ name, ...said }, login, ports.http, ports.clock);
  begun.set(name, session);
  return session;
}
