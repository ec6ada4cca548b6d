/**
 * Parses the setting that says where a service listens. The setting is an IP address or a network, with an optional port. If it is a
 * network, each machine listens on its own address in that network.
 */
import { isIP } from 'node:net';
import { filterAddressesInNetwork } from './address.ts';

export interface ListenAddress {
  /** An IP address or a network in CIDR notation. IPv6 values have no square brackets. */
  readonly at: string;
  readonly port?: number;
}

/** The kernel assigns ports from this number upwards to outgoing connections, so a service must not use them. */
const firstEphemeralPort = 32_768;

/**
 * Parses an address or network with an optional port, such as `192.0.2.0/24` or `[2001:db8::5]:9100`. Returns `undefined` if it is invalid.
 */
export function parseListenAddress(text: string): ListenAddress | undefined {
  const [, bracketed, plain, portText] = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text) ?? [];
  const at = bracketed ?? plain ?? text;
  const port = portText === undefined ? undefined : Number(portText);
  if (port !== undefined && (port === 0 || port >= firstEphemeralPort)) return undefined;
  if (isIP(at) === 0 && filterAddressesInNetwork(at, []) === undefined) return undefined;
  return { at: isIP(at) === 6 ? normalizeIpv6(at) : at, ...(port === undefined ? {} : { port }) };
}

/** Returns the canonical spelling of an IPv6 address, so that addresses can be compared as strings. */
function normalizeIpv6(address: string): string {
  return new URL(`http://[${address}]`).hostname.slice(1, -1);
}

/** Formats an address and port, such as `192.0.2.5:9100` or `[2001:db8::5]:9100`. */
export function formatSocketAddress(address: string, port: number): string {
  return `${isIP(address) === 6 ? `[${address}]` : address}:${port}`;
}

/** Splits a socket address. The address is empty for a wildcard such as `:9100` or `*:9100`. */
export function parseSocketAddress(text: string): { readonly address: string; readonly port: number } | undefined {
  const [, bracketed, plain = '', port] = /^(?:\[([^\]]*)\]|([^[\]]*)):(\d{1,5})$/.exec(text) ?? [];
  if (port === undefined) return undefined;
  // The `ss` command appends `%INTERFACE` to the address of a service that listens on only one interface.
  const address = (bracketed ?? plain).replace(/%.*/s, '');
  if (/^(\*|0\.0\.0\.0|::)?$/.test(address)) return { address: '', port: Number(port) };
  if (address === 'localhost') return { address: '127.0.0.1', port: Number(port) };
  return { address: isIP(address) === 6 ? normalizeIpv6(address) : address, port: Number(port) };
}

export function isLoopbackAddress(address: string): boolean {
  return address === '::1' || address.startsWith('127.');
}
