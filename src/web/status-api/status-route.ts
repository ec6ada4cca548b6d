/**
 * Serves the status for dashboards, which is the only route that accepts a Proxmox VE API token. It has no access to the root helper, so a
 * token cannot reach it.
 */
import type { Clock } from '../../ports/clock.ts';
import { createCachingLoginVerifier } from '../auth/login-cache.ts';
import { verifyApiToken, type LoginPorts } from '../auth/login.ts';
import { getClusterVisibility } from '../auth/permissions.ts';
import { buildJsonResponse, type WebUiRequest, type WebUiTextResponse } from '../http-messages.ts';
import type { WebUiViewData } from '../page-data.ts';
import { buildDashboardStatus } from './status.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';

export function createDashboardStatusRoute(
  ports: LoginPorts & { readonly clock: Clock },
  getViewData: () => Promise<WebUiViewData>,
): (request: WebUiRequest) => Promise<WebUiTextResponse> {
  const listRows = async (): Promise<readonly InventoryRow[]> => {
    const { inventory } = (await getViewData()).stored;
    return inventory.known ? inventory.value.rows : [];
  };
  // The cache is separate from that of the browsers, so that a verified token is never taken for a login.
  const getLogin = createCachingLoginVerifier(ports.clock, (header, from) => verifyApiToken(ports, header, from, listRows));

  return async ({ method, headers, from }) => {
    if (method !== 'GET') return buildErrorResponse(405, 'this route accepts only GET', { allow: 'GET' });
    const login = await getLogin(headers['authorization'] ?? '', from);
    if (login.kind === 'silent') return buildErrorResponse(503, `the token cannot be verified: ${login.why}`);
    if (login.kind !== 'person') {
      const error =
        login.kind === 'refused'
          ? 'Proxmox VE has rejected the token; it is wrong or has expired, or its user is disabled'
          : 'send a Proxmox VE API token in this header: Authorization: PVEAPIToken=USER@REALM!NAME=SECRET';
      return buildErrorResponse(401, error, { 'www-authenticate': 'PVEAPIToken' });
    }
    if (getClusterVisibility(login.account.permissions) !== 'full')
      return buildErrorResponse(403, 'both the token and its user need the role PVEAuditor on /, with propagation');
    const data = await getViewData();
    const { auditableRows = { ids: new Set<string>(), isRestricted: true } } = login.account;
    // Bad news has the status 200 too, because dashboards hide the values of any other response.
    return buildJsonResponse(200, buildDashboardStatus(data, auditableRows));
  };
}

/** Home Assistant ignores the HTTP status, and would show a missing `needsAttention` as "OK". */
function buildErrorResponse(status: number, error: string, headers: Readonly<Record<string, string>> = {}): WebUiTextResponse {
  return buildJsonResponse(status, { error, needsAttention: true }, headers);
}
