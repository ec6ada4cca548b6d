/** Where a service listens: an address, or a network in which each machine uses its own address, and perhaps a port. */
import { isIP } from 'node:net';
import { filterAddressesInNetwork } from './address.ts';

export interface ListenAddress {
  /** An address or a network, without brackets. */
  readonly at: string;
  readonly port?: number;
}

/** The kernel gives ports from here on to outgoing connections. */
const firstEphemeralPort = 32_768;

/** @returns nothing for what is neither `192.0.2.5`, `192.0.2.0/24`, `2001:db8::/64` nor one of them with a port, such as `[2001:db8::5]:9100` */
export function parseListenAddress(text: string): ListenAddress | undefined {
  const [, bracketed, plain, behind] = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const at = bracketed ?? plain ?? text;
  const port = behind === undefined ? undefined : Number(behind);
  if (port !== undefined && (port === 0 || port >= firstEphemeralPort)) return undefined;
  if (isIP(at) === 0 && filterAddressesInNetwork(at, []) === undefined) return undefined;
  return { at: isIP(at) === 6 ? normalizeIpv6(at) : at, ...(port === undefined ? {} : { port }) };
}

/** One spelling for each IPv6 address. */
function normalizeIpv6(address: string): string {
  return new URL(`http://[${address}]`).hostname.slice(1, -1);
}

/** `192.0.2.5:9100`, `[2001:db8::5]:9100` */
export function formatSocketAddress(address: string, port: number): string {
  return `${isIP(address) === 6 ? `[${address}]` : address}:${port}`;
}

/** The address is empty if it means all, as in `:9100` or `*:9100`. */
export function parseSocketAddress(text: string): { readonly address: string; readonly port: number } | undefined {
  const [, bracketed, plain = '', port] = /^(?:\[([^\]]*)\]|([^[\]]*)):(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined) return undefined;
  // `ss` adds `%INTERFACE` to a service that listens on one interface only.
  const address = (bracketed ?? plain).replace(/%.*/s, '');
  if (/^(\*|0\.0\.0\.0|::)?$/.test(address)) return { address: '', port: Number(port) };
  if (address === 'localhost') return { address: '127.0.0.1', port: Number(port) };
  return { address: isIP(address) === 6 ? normalizeIpv6(address) : address, port: Number(port) };
}

export function isLoopback(address: string): boolean {
  return address === '::1' || address.startsWith('127.');
}
