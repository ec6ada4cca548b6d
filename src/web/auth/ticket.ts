/**
 * Reads the login ticket of Proxmox VE from a browser's cookies.
 *
 * A ticket is kept as a string of bytes (one character each). The web interface encodes non-ASCII user names as Latin-1 and other clients as
 * UTF-8, and the signature only verifies if Proxmox VE gets back the bytes that the browser sent.
 */
import { isUtf8 } from 'node:buffer';
import { toSingleLine } from '../../model/text/untrusted-text.ts';

/**
 * The cookies that may hold the login ticket. Proxmox VE uses `PVEAuthCookie`. The name with the `__Host-` prefix is accepted too, because
 * other Proxmox products already use that prefix.
 */
const cookieNames = ['__Host-PVEAuthCookie', 'PVEAuthCookie'] as const;
const maxTicketLength = 4096;
const ticketLifetimeMs = 2 * 60 * 60_000;

export function extractPveTicketFromCookies(cookieHeader = ''): string | undefined {
  const cookies = new Map(cookieHeader.split(';').map((pair) => [pair.split('=')[0]?.trim(), pair.slice(pair.indexOf('=') + 1).trim()]));
  const value = cookieNames.map((name) => cookies.get(name)).find((found) => found !== undefined && found !== '');
  if (value === undefined || value.length > maxTicketLength) return undefined;
  return value.replaceAll(/%([0-9a-f]{2})/gi, (_match, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
}

export function formatPveTicketCookieHeader(ticket: string): string {
  const value = ticket.replaceAll(/[^\w.-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`);
  return cookieNames.map((name) => `${name}=${value}`).join('; ');
}

/**
 * The user that a ticket names, or why the ticket is unusable: `half` if two-factor authentication is incomplete, `over` if the ticket has
 * expired, and `none` if it is malformed.
 */
export type ParsedPveTicket = { readonly user: string } | 'half' | 'over' | 'none';

/** Parses `PVE:USER@REALM:HEXTIME::SIGNATURE`. Only Proxmox VE verifies the signature. */
export function parsePveTicket(ticket: string, nowMs: number): ParsedPveTicket {
  if (!/^[\x21-\x7e\x80-\xff]+$/.test(ticket)) return 'none';
  if (ticket.startsWith('PVE:!')) return 'half';
  const [, user, time] = /^PVE:([^:/]+@[A-Za-z0-9._-]+):([0-9A-F]{8}):/.exec(ticket) ?? [];
  if (user === undefined || time === undefined) return 'none';
  if (nowMs - Number.parseInt(time, 16) * 1000 > ticketLifetimeMs) return 'over';
  const bytes = Buffer.from(user, 'latin1');
  return { user: toSingleLine(isUtf8(bytes) ? bytes.toString('utf8') : user, 100) };
}
