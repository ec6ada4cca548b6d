/** Parses and formats IP addresses, host names and the URLs of the web interfaces. */
import { domainToASCII } from 'node:url';
import { BlockList, isIP } from 'node:net';
import { valueOrDefault, unknownValue, type QueryResult } from '../query-result.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';

/**
 * Returns the addresses that are inside the network, or `undefined` if the network is invalid.
 *
 * @param network - A network in CIDR notation, such as `10.1.2.0/24`.
 */
export function filterAddressesInNetwork(network: string, addresses: readonly string[]): readonly string[] | undefined {
  const [base = '', length = ''] = network.split('/');
  const family = isIP(base);
  if (family === 0 || !/^\d{1,3}$/.test(length) || Number(length) > (family === 4 ? 32 : 128)) return undefined;
  const list = new BlockList();
  list.addSubnet(base, Number(length), family === 4 ? 'ipv4' : 'ipv6');
  return addresses.filter((address) => isIP(address) === family && list.check(address, family === 4 ? 'ipv4' : 'ipv6'));
}

export function formatHttpsOrigin({ host, port }: { readonly host: string; readonly port: number }): string {
  return `https://${isIP(host) === 6 ? `[${host}]` : host}${port === 443 ? '' : `:${port}`}`;
}

/** Names that end in a number, such as `192.0.2`, are rejected, because many programs would parse them as an unintended IP address. */
const hostNamePattern = /^(?!(.*\.)?\d+$)[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/;

/** Splits `host:port` and removes IPv6 brackets. Returns `undefined` if the host is neither an IP address nor a host name. */
export function parseHostAndPort(text: string): { readonly host: string; readonly port?: number } | undefined {
  if (isIP(text) !== 0) return { host: text };
  const [, bracketed, name = '', portText] = /^(?:\[([^\]]*)\]|([^:]*?)\.?)(?::(\d{1,5}))?$/.exec(text) ?? [];
  const host = bracketed ?? (/^[\x00-\x7f]*$/.test(name) ? name : domainToASCII(name));
  const port = Number(portText ?? 22);
  if (bracketed === undefined ? isIP(host) !== 4 && !hostNamePattern.test(host) : isIP(host) !== 6) return undefined;
  if (port < 1 || port > 65535) return undefined;
  return { host, ...(portText === undefined ? {} : { port }) };
}

/** Formats an address the way `known_hosts` and `proxroll trust` expect it. */
export function formatKnownHostsName({ address, port = 22 }: { readonly address: string; readonly port?: number }): string {
  return port === 22 ? address : `[${address}]:${port}`;
}

/**
 * Returns the URL of the Proxmox VE web interface. If the setting is `auto`, the URL contains the local node's IP address, because phones
 * can rarely resolve the node's name.
 *
 * @param configured - The `web_address` setting.
 */
export function resolveProxmoxWebUrl(configured: string, { ownNode, nodes }: Pick<ClusterState, 'ownNode' | 'nodes'>): string {
  if (configured !== 'auto') return configured;
  const own = nodes.find(({ name }) => name === ownNode);
  const facts = own?.host.answered === true ? own.host.facts : undefined;
  return buildProxmoxWebUrl(ownNode, own?.address, facts?.addressesOfName);
}

/**
 * Builds the URL of a node's web interface from the best address that is known for the node.
 *
 * @param address - The node's address according to pmxcfs. pmxcfs does not report one for a standalone node.
 */
export function buildProxmoxWebUrl(
  node: string,
  address: string | undefined,
  addressesOfName: QueryResult<readonly string[]> = unknownValue(''),
): string {
  const [resolved] = valueOrDefault(addressesOfName, []).filter((candidate) => !/^(127\.|::1$)/.test(candidate));
  return formatHttpsOrigin({ host: address ?? resolved ?? node, port: 8006 });
}

/** The port on which proxroll serves its own web UI. */
export const webUiPort = 8016;

/** The web UI uses the same host name as Proxmox VE, because browsers send the login cookie only to that host. */
export function getWebUiUrl(web: string): string {
  return `https://${new URL(web).hostname}:${webUiPort}`;
}

/**
 * The manual is installed next to the Proxmox VE manual, which every node serves.
 *
 * @param web - The URL of the Proxmox VE web interface.
 */
export function getManualUrl(web: string): string {
  return `${web}/pve-docs/proxroll.html`;
}

/** This path of the web UI redirects to the manual. Browsers keep a link's fragment, so `/manual#CODE` opens that entry. */
export const manualPagePath = '/manual';

/** Returns the path of the web UI's page that shows the plan of a named schedule, or else the plan of all machines. */
export function getPlanPagePath(schedule: string | undefined): string {
  return schedule === undefined ? '/plan' : `/plan?schedule=${schedule}`;
}
