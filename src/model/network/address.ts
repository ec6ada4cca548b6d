/** Addresses and networks, IPv4 and IPv6, and where people open web pages. */
import { domainToASCII } from 'node:url';
import { BlockList, isIP } from 'node:net';
import { valueOrDefault, unknownValue, type QueryResult } from '../query-result.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';

/** @param network `10.1.2.0/24` @returns the addresses that are in it; nothing if it is not a network */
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

/** Programs take a name that ends in a number, such as `192.0.2`, for an address, and often for another one than was meant. */
const hostNamePattern = /^(?!(.*\.)?\d+$)[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$/;

/** @returns the address without brackets, and the port; nothing if it is neither an address nor a host name */
export function parseHostAndPort(text: string): { readonly host: string; readonly port?: number } | undefined {
  if (isIP(text) !== 0) return { host: text };
  const [, bracketed, name = '', behind] = /^(?:\[([^\]]*)\]|([^:]*?)\.?)(?::(\d{1,5}))?$/.exec(text) ?? [];
  const host = bracketed ?? (/^[\x00-\x7f]*$/.test(name) ? name : domainToASCII(name));
  const number = Number(behind ?? 22);
  if (bracketed === undefined ? isIP(host) !== 4 && !hostNamePattern.test(host) : isIP(host) !== 6) return undefined;
  if (number < 1 || number > 65535) return undefined;
  return { host, ...(behind === undefined ? {} : { port: number }) };
}

/** As in the files of ssh, and for `proxroll trust`. */
export function formatKnownHostsName({ address, port = 22 }: { readonly address: string; readonly port?: number }): string {
  return port === 22 ? address : `[${address}]:${port}`;
}

/** @param set `web_address` of the configuration @returns the node's own address if that is `auto`: phones rarely know its name */
export function resolveProxmoxWebUrl(set: string, { ownNode, nodes }: Pick<ClusterState, 'ownNode' | 'nodes'>): string {
  if (set !== 'auto') return set;
  const own = nodes.find(({ name }) => name === ownNode);
  const facts = own?.host.answered === true ? own.host.facts : undefined;
  return buildProxmoxWebUrl(ownNode, own?.address, facts?.addressesOfName);
}

/** @param address as pmxcfs knows it, which does so in a cluster alone */
export function buildProxmoxWebUrl(
  node: string,
  address: string | undefined,
  addressesOfName: QueryResult<readonly string[]> = unknownValue(''),
): string {
  const [ofName] = valueOrDefault(addressesOfName, []).filter((one) => !/^(127\.|::1$)/.test(one));
  return formatHttpsOrigin({ host: address ?? ofName ?? node, port: 8006 });
}

/** Where people open Proxmox VE in a browser: links of notifications and alerts lead there. */
export const webUiPort = 8016;

/** Our own page has the host name of Proxmox VE's: browsers send a login to no other. */
export function getWebUiUrl(web: string): string {
  return `https://${new URL(web).hostname}:${webUiPort}`;
}
