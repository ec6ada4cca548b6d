/**
 * Decides how far two guests must stay out of each other's way when they restart. Two guests that may stand in for each other, or that
 * talk to each other, must never be in doubt together. A program that is not listed here counts as an application, which costs only time.
 */
import { getPortNumber, getSocketAddress, isLocalSocket } from './ports.ts';

/** What a machine does for others, as seen just before its turn. */
export interface MachineRole {
  /** The units that have a process. Without systemd, it is empty. */
  readonly services: readonly string[];
  /** `owner` is the unit that listens, if that is known. */
  readonly listeners: readonly { readonly socket: string; readonly owner: string | undefined }[];
  readonly addresses: readonly string[];
  /** The established TCP connections, with both ends written as `ADDRESS:PORT`. */
  readonly connections: readonly { readonly local: string; readonly peer: string }[];
}

/**
 * - `partners`: one restarts only after the other has passed its watch.
 * - `related`: they are never down together.
 * - `unrelated`: they may restart side by side.
 */
export type Relation = 'partners' | 'related' | 'unrelated';

/** Guests of all kinds run these, so they say nothing about a guest's purpose. */
const agentPattern =
  /^(sshd?|dropbear|rpcbind|systemd-|avahi|tailscaled|snmpd|(prometheus-)?node.exporter|zabbix.agent|check.mk|cmk-agent|netdata|telegraf|beszel-agent|glances|munin-node|(nagios-)?nrpe|promtail|alloy|cadvisor)/;
/** SSH, rpcbind, SNMP, LLMNR, NRPE, Checkmk, Portainer's agent, node_exporter and Zabbix. */
const agentPorts: readonly number[] = [22, 111, 161, 5355, 5666, 6556, 9001, 9100, 10_050];

/** These stand in front of all kinds of applications. */
const frontEndPattern = /^(nginx|apache2|httpd|lighttpd|caddy)\.service$/;
const webPorts: readonly number[] = [80, 443];
/** These own the ports of other programs, so only the port tells them apart. */
const launcherPattern = /^(docker|containerd|podman|cron)/;
const failoverPattern = /^(keepalived|corosync|pacemaker|ucarp|frr|bird)\b/;

const firstUnreservedPort = 1024;
const dnsPort = 53;

/** A role that could not be read is `undefined`. */
export function relateMachines(one: MachineRole | undefined, other: MachineRole | undefined): Relation {
  if (one === undefined || other === undefined) return 'partners';
  const [offers, otherOffers] = [listOffers(one), listOffers(other)];
  const shared = offers.filter((offer) => otherOffers.includes(offer));
  const isAlike = runsNothingBeyond(one, other) || runsNothingBeyond(other, one);
  if (shared.some((offer) => offer !== webFrontEnd || isAlike) || isConnected(one, other) || isConnected(other, one)) return 'partners';
  // A guest that boots may need a name server.
  return isAlike || [...offers, ...otherOffers].includes(`port ${dnsPort}`) ? 'related' : 'unrelated';
}

const webFrontEnd = 'web server';

/** Names what the machine offers, so that the same offer has the same name on another machine. */
function listOffers({ listeners, services }: MachineRole): readonly string[] {
  const offers = listeners.flatMap(({ socket, owner }) => {
    const port = getPortNumber(socket);
    if (isLocalSocket(socket) || agentPorts.includes(port) || agentPattern.test(owner ?? '')) return [];
    const isWeb = webPorts.includes(port);
    if (port < firstUnreservedPort && !isWeb) return `port ${port}`;
    if (owner === undefined || launcherPattern.test(owner)) return isWeb ? webFrontEnd : `port ${port}`;
    return frontEndPattern.test(owner) ? webFrontEnd : owner;
  });
  return [...offers, ...services.filter((name) => failoverPattern.test(name))];
}

function runsNothingBeyond({ services }: MachineRole, other: MachineRole): boolean {
  return services.every((name) => agentPattern.test(name) || other.services.includes(name));
}

function isConnected({ connections, addresses: own }: MachineRole, { addresses }: MachineRole): boolean {
  return connections.some(({ local, peer }) => {
    const address = getSocketAddress(peer);
    // Every Docker host has the same bridge addresses.
    return addresses.includes(address) && !own.includes(address) && ![local, peer].some((end) => agentPorts.includes(getPortNumber(end)));
  });
}
