/** Reads a controller's devices and finds out where the cluster's nodes are plugged in. */
import { buildNodeConnectionTarget } from '../../clients/core/command.ts';
import { cephNetworksQuery } from '../../clients/proxmox/ceph-config.ts';
import { corosyncMembersQuery } from '../../clients/proxmox/cluster/corosync-config.ts';
import { connectedCorosyncLinkIdsQuery, networkInterfacesQuery, type NetworkInterface } from '../../clients/linux/network.ts';
import { runQueries } from '../../clients/core/query.ts';
import { listUnifiControllers } from '../../config/machine-settings.ts';
import type { NetworkDevice, WiredNetworkClient } from '../../model/network/network-device.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../model/query-result.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { ShellError } from '../../ports/shell.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { UnifiController } from './clients/controller.ts';
import { fetchUnifiDevices, fetchWiredClients } from './clients/site-api.ts';

export interface NetworkTopology {
  readonly devices: readonly NetworkDevice[];
  readonly wired: readonly WiredNetworkClient[];
  readonly nodes: QueryResult<readonly NodeNetworkLinks[]>;
  /** The networks that Ceph uses. Empty if the cluster has no Ceph. */
  readonly cephNetworks: readonly string[];
}

/** A node's network interfaces and corosync links, identified by the MAC addresses that switches see. */
export interface NodeNetworkLinks {
  readonly name: string;
  readonly votes: number;
  readonly interfaces: readonly Omit<NetworkInterface, 'addresses'>[];
  /**
   * The MAC address of each corosync link, or `undefined` if the address is unknown or the link is down. A standalone node has no links.
   */
  readonly links: readonly (string | undefined)[];
}

export async function readNetworkTopology(
  controller: UnifiController,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports'>,
): Promise<NetworkTopology> {
  const localShell = { shell: runtime.ports.shell, host: { name: cluster.ownNode, own: true } };
  const [devices, wired, nodes, { ceph }] = await Promise.all([
    fetchUnifiDevices(controller),
    fetchWiredClients(controller),
    readNodeCabling(cluster, runtime),
    runQueries(localShell, { ceph: cephNetworksQuery }),
  ]);
  return { devices, wired, nodes: ceph.known ? nodes : ceph, cephNetworks: valueOrDefault(ceph, []) };
}

const cablingQueries = { members: corosyncMembersQuery, interfaces: networkInterfacesQuery, connected: connectedCorosyncLinkIdsQuery };

async function readNodeCabling(
  { nodes, ownNode }: ClusterState,
  { ports: { shell } }: Pick<Runtime, 'ports'>,
): Promise<QueryResult<readonly NodeNetworkLinks[]>> {
  const queries = nodes.map(async ({ name, address }) => {
    const host = buildNodeConnectionTarget({ name, address }, ownNode);
    return { name, address, ...(await runQueries({ shell, host }, cablingQueries)) };
  });
  const settled = await Promise.allSettled(queries);
  const cabling: NodeNetworkLinks[] = [];
  for (const outcome of settled) {
    if (outcome.status === 'rejected') {
      if (outcome.reason instanceof ShellError) return { known: false, why: outcome.reason.message };
      throw outcome.reason;
    }
    const { name, address, members, interfaces, connected } = outcome.value;
    if (!members.known) return members;
    if (!interfaces.known) return interfaces;
    const { votes = 1, addresses = [] } = members.value.find((member) => member.name === name) ?? {};
    const findMac = (wanted: string): string | undefined =>
      interfaces.value.find((link) => link.addresses.includes(wanted) || (wanted === name && link.addresses.includes(address ?? '')))?.mac;
    // A controller may omit the machines on a switch that is off, so corosync is asked which links still work.
    const isConnected = (link: number): boolean => connected.known && (connected.value === 'untold' || connected.value.has(link));
    const links = addresses.map((wanted, link) => (wanted !== undefined && isConnected(link) ? findMac(wanted) : undefined));
    cabling.push({ name, votes, interfaces: interfaces.value, links });
  }
  return knownValue(cabling);
}

/**
 * Returns the client for a UniFi controller. An existing session is reused, because controllers block frequent logins.
 *
 * @returns `undefined` if the credentials of the controller `machines.NAME` could not be read.
 */
export function getUnifiControllerSession(name: string, { config, logins, sessions, ports }: Runtime): UnifiController | undefined {
  const key = `machines.${name}`;
  const open = sessions?.get(key);
  if (open instanceof UnifiController) return open;
  const login = logins?.[key];
  const [, settings] = listUnifiControllers(config).find(([other]) => other === name) ?? [];
  if (login === undefined || !('key' in login || 'user' in login) || settings === undefined) return undefined;
  const session = new UnifiController({ name, ...settings }, login, ports.http, ports.clock);
  sessions?.set(key, session);
  return session;
}
