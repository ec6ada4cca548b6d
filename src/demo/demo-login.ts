/**
 * Lets every local browser use the demo as root. The web UI's own login check stays as it is: the demo supplies a made-up ticket, and a
 * stand-in for Proxmox VE that accepts it.
 */
import type { HttpClient } from '../ports/http.ts';
import { formatPveTicketCookieHeader } from '../web/auth/ticket.ts';
import { buildHtmlResponse, type WebUiRequest, type WebUiResponse } from '../web/http-messages.ts';

type RequestHandler = (request: WebUiRequest) => Promise<WebUiResponse>;

/** The ticket is dated far in the future, so that it does not expire as simulated time passes. */
const demoTicket = 'PVE:root@pam:FFFFFFFF::demo';

const rootPrivileges = [
  ...['Sys.Audit', 'Sys.Modify', 'Sys.PowerMgmt', 'Sys.Syslog'],
  ...['VM.Audit', 'VM.Console', 'VM.GuestAgent.Unrestricted', 'VM.Migrate', 'VM.PowerMgmt', 'VM.Snapshot'],
];

/** Answers the only request that the login check makes for root, without any network access. */
export const demoProxmoxApi: HttpClient = {
  send: () => {
    const data = { '/': Object.fromEntries(rootPrivileges.map((privilege) => [privilege, 1])) };
    return Promise.resolve({ status: 200, headers: {}, body: JSON.stringify({ data }) });
  },
};

/** Replaces the browser's cookies, which may hold a real Proxmox VE login, with the demo's ticket. */
export function withDemoLogin(handleRequest: RequestHandler): RequestHandler {
  return (request) => {
    const { host = '', origin } = request.headers;
    // Any other `Host` header is refused, because it indicates DNS rebinding: another website has pointed its own name at this machine.
    if (!/^(127\.0\.0\.1|localhost)(:\d+)?$/.test(host))
      return Promise.resolve(buildHtmlResponse(403, 'Open the demo at 127.0.0.1 or localhost.'));
    const headers = {
      ...request.headers,
      cookie: formatPveTicketCookieHeader(demoTicket),
      // The demo's HTTP origin is rewritten to HTTPS, because the web UI accepts forms only from its own HTTPS origin.
      origin: origin === `http://${host}` ? `https://${host}` : undefined,
    };
    return handleRequest({ ...request, headers });
  };
}
