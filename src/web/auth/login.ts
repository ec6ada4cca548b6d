/**
 * Resolves a Proxmox VE login ticket or API token to an account and its permissions. The web UI has no accounts of its own, so Proxmox VE
 * verifies every login.
 */
import type { ClusterResources } from '../../model/cluster/cluster-resources.ts';
import type { Clock } from '../../ports/clock.ts';
import type { HttpClient } from '../../ports/http.ts';
import { PveApiUnavailableError, createPveAccessApi, LoginRejectedError, type PveAccessApi } from './access-api.ts';
import { formatPveApiTokenHeader, parsePveApiToken } from './api-token.ts';
import { resolvePermissions, type AccountPermissions } from './permissions.ts';
import { formatPveTicketCookieHeader, parsePveTicket } from './ticket.ts';
import { listAuditableRows, type AuditableRows } from './token-rows.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';

export interface WebAccount {
  readonly name: string;
  readonly permissions: AccountPermissions;
  /** For an API token, the ids of the inventory's rows that it may see. */
  readonly auditableRows?: AuditableRows;
  /** Asks Proxmox VE for a person's privileges on any ACL path. A token has none, because it cannot act. */
  readonly readPrivileges?: (path: string) => Promise<readonly string[]>;
}

export type LoginResult =
  | { readonly kind: 'person'; readonly account: WebAccount }
  /**
   * The user is not logged in. The kind `half` means that two-factor authentication is incomplete, and `over` means that the ticket has
   * expired.
   */
  | { readonly kind: 'none' | 'half' | 'over' | 'refused' }
  | { readonly kind: 'silent'; readonly why: string };

/** Lists every node and guest, including those that the account may not see. It is only called for a valid ticket. */
export type ClusterResourceLoader = () => Promise<ClusterResources | { readonly unavailable: string }>;

export interface LoginPorts {
  readonly http: HttpClient;
  readonly clock: Pick<Clock, 'now'>;
  /** Overrides the address of the Proxmox VE API. Only tests set this. */
  readonly api?: string;
}

export async function verifyLogin(
  { http, clock, api }: LoginPorts,
  ticket: string,
  clientAddress: string,
  listResources: ClusterResourceLoader,
): Promise<LoginResult> {
  const parsed = parsePveTicket(ticket, clock.now());
  if (typeof parsed === 'string') return { kind: parsed };
  const client = createPveAccessApi(http, { cookie: formatPveTicketCookieHeader(ticket) }, clientAddress, api);
  // ACLs do not restrict root@pam, so its privileges on `/` apply to every node and guest.
  return toLoginResult(async () => ({
    name: parsed.user,
    permissions: await (parsed.user === 'root@pam' ? loadTopLevelPermissions(client) : loadPermissions(client, listResources)),
    readPrivileges: async (path) => Object.keys((await client.getPermissions(path))[path] ?? {}),
  }));
}

/** The permissions ignore ACLs below `/`, so only `auditableRows` may decide whether a single machine is shown. */
export async function verifyApiToken(
  { http, api }: LoginPorts,
  authorizationHeader: string,
  clientAddress: string,
  listRows: () => Promise<readonly InventoryRow[]>,
): Promise<LoginResult> {
  const token = parsePveApiToken(authorizationHeader);
  if (token === undefined) return { kind: 'none' };
  const client = createPveAccessApi(http, { authorization: formatPveApiTokenHeader(token) }, clientAddress, api);
  return toLoginResult(async () => ({
    name: token.id,
    permissions: await loadTopLevelPermissions(client),
    auditableRows: await listAuditableRows(client, await listRows()),
  }));
}

async function toLoginResult(loadAccount: () => Promise<WebAccount>): Promise<LoginResult> {
  try {
    return { kind: 'person', account: await loadAccount() };
  } catch (error) {
    if (error instanceof LoginRejectedError) return { kind: 'refused' };
    if (error instanceof PveApiUnavailableError) return { kind: 'silent', why: error.message };
    throw error;
  }
}

/** Loads the privileges that propagate from `/`, which takes only one request. */
async function loadTopLevelPermissions(client: PveAccessApi): Promise<AccountPermissions> {
  const { '/': granted = {} } = await client.getPermissions('/');
  return resolvePermissions({ '/nodes': granted, '/vms': granted }, { nodes: [], guests: [] }, new Set());
}

async function loadPermissions(client: PveAccessApi, listResources: ClusterResourceLoader): Promise<AccountPermissions> {
  const dump = { ...(await client.getPermissions()) };
  const resources = await listResources();
  if ('unavailable' in resources) throw new PveApiUnavailableError(`cannot list the nodes and guests: ${resources.unavailable}`);
  // A node that is missing from the permission list either inherits its privileges or has NoAccess, so its path is queried separately. The
  // calls are sequential because pvedaemon has few workers.
  for (const path of resources.nodes.map((node) => `/nodes/${node}`)) dump[path] ??= (await client.getPermissions(path))[path] ?? {};
  return resolvePermissions(dump, resources, await client.listAuditableGuests());
}
