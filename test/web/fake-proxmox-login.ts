/**
 * A stand-in for pvedaemon that answers the page's questions about a ticket or an API token. It evaluates ACLs by the rules of
 * PVE/RPCEnvironment.pm and PVE/AccessControl.pm in pve-access-control 9.1.1. The lab runs this file on its own, so it imports nothing from
 * the project.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Builds a ticket that was issued at `atMs`. */
export function createTicket(name: string, atMs: number, signature = 'SIGNATURE'): string {
  return `PVE:${name}:${Math.floor(atMs / 1000)
    .toString(16)
    .toUpperCase()
    .padStart(8, '0')}::${signature}==`;
}

export const tokenSecret = '00000000-1111-2222-3333-444444444444';

/** Privileges with their propagation flag. */
type Granted = Readonly<Record<string, 0 | 1>>;

/** One account's ACL entries by path. */
export type Acl = Readonly<Record<string, Granted>>;
/** An API token is listed by its id, with its effective ACL. Proxmox VE answers an expired token like one that is not listed. */
export type Accounts = Readonly<Record<string, Acl>>;

export const noAccess: Granted = { NoAccess: 1 };
export const auditor: Granted = { 'Sys.Audit': 1, 'VM.Audit': 1 };
export const administrator: Granted = {
  ...auditor,
  'Sys.PowerMgmt': 1,
  'Sys.Modify': 1,
  'Sys.Syslog': 1,
  'VM.PowerMgmt': 1,
  'VM.Migrate': 1,
  'VM.Snapshot': 1,
  'VM.Backup': 1,
  'VM.Console': 1,
  'VM.GuestAgent.Unrestricted': 1,
};

export interface Guest {
  readonly vmid: number;
  readonly pool?: string;
}

function getAclPrivileges(acl: Acl, path: string): Granted {
  const parts = path.split('/').filter(Boolean);
  let granted: Granted = {};
  for (let depth = 0; depth <= parts.length; depth++) {
    const entry = Object.entries(acl[`/${parts.slice(0, depth).join('/')}`] ?? {});
    const applying = entry.filter(([, propagates]) => propagates === 1 || depth === parts.length);
    // A deeper entry replaces what is inherited.
    if (applying.length > 0) granted = Object.fromEntries(applying);
  }
  return granted;
}

function getPrivileges(acl: Acl, guests: readonly Guest[], path: string): Granted {
  const pool = guests.find(({ vmid }) => path === `/vms/${vmid}`)?.pool;
  const fromPool = Object.keys(pool === undefined ? {} : getAclPrivileges(acl, `/pool/${pool}`)).map((name) => [name, 0] as const);
  const granted = { ...Object.fromEntries(fromPool), ...getAclPrivileges(acl, path) };
  return 'NoAccess' in granted ? {} : granted;
}

/** Returns the `data` of the answer to a GET request, or nothing for an unknown path. */
export function answerApi(acl: Acl, guests: readonly Guest[], url: string): unknown {
  const { pathname, searchParams } = new URL(url, 'http://localhost');
  if (pathname === '/api2/json/cluster/resources')
    return guests.filter(({ vmid }) => 'VM.Audit' in getPrivileges(acl, guests, `/vms/${vmid}`)).map(({ vmid }) => ({ vmid }));
  if (pathname !== '/api2/json/access/permissions') return undefined;
  const asked = searchParams.get('path');
  if (asked !== null) return { [asked]: getPrivileges(acl, guests, asked) };
  const pooled = guests.flatMap(({ vmid, pool }) => (pool === undefined ? [] : `/vms/${vmid}`));
  const all = ['/', '/nodes', '/vms', ...Object.keys(acl), ...pooled].map((path) => [path, getPrivileges(acl, guests, path)] as const);
  // The dump omits paths without privileges, which hides NoAccess.
  return Object.fromEntries(all.filter(([, granted]) => Object.keys(granted).length > 0));
}

interface Options {
  /** It is read for every request, so a test can change it. root@pam always exists. */
  readonly accounts?: Accounts | undefined;
  /** It is also read for every request. */
  readonly guests?: readonly Guest[];
  readonly wrongTicketMs?: number;
  /** The real pvedaemon listens on port 85. */
  readonly port?: number;
}

export async function startFakeProxmoxLogin(options: Options = {}): Promise<{ readonly api: string; close(): void }> {
  const { accounts = {}, wrongTicketMs = 3000, port = 0 } = options;
  const server = createServer((request, response) => {
    const cookie = /(?:^|; )PVEAuthCookie=([^;]*)/.exec(request.headers.cookie ?? '')?.[1];
    // Like Perl's uri_unescape, this gives one character for each byte.
    const ticket = (cookie ?? '').replaceAll(/%(..)/g, (_match, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
    const [, name = '', signature] = /^PVE:([^:]+):[0-9A-F]{8}::(.*)$/.exec(ticket) ?? [];
    const [, tokenId, secret] = /^PVEAPIToken=(.*)=(.*)$/.exec(request.headers.authorization ?? '') ?? [];
    const acl = name === 'root@pam' ? { '/': administrator } : accounts[tokenId ?? name];
    if (cookie === undefined && tokenId === undefined) return void response.writeHead(401, 'No ticket').end();
    if (acl === undefined || (tokenId === undefined ? signature !== 'SIGNATURE==' : secret !== tokenSecret))
      return void setTimeout(() => response.writeHead(401, 'Authentication failed!').end(), wrongTicketMs);
    const data = answerApi(acl, options.guests ?? [], request.url ?? '');
    response.writeHead(data === undefined ? 501 : 200, { 'content-type': 'application/json;charset=UTF-8' }).end(JSON.stringify({ data }));
  });
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  return {
    api: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}
