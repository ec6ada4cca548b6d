/** Provides the login check of the page's root process, backed by a fake pvedaemon that needs no network. */
import type { WebUiProcessDependencies } from '../../src/cli/interfaces.ts';
import { verifyLogin } from '../../src/web/auth/login.ts';
import type { HttpClient } from '../../src/ports/http.ts';
import { answerApi, createTicket, type Acl } from '../web/fake-proxmox-login.ts';

/** Accepts any ticket as belonging to this account. */
export function createFakePageLogin(name: string, acl: Acl): WebUiProcessDependencies['login'] {
  return async (_ticket, clientAddress, listResources) => {
    const resources = await listResources();
    const guests = 'guests' in resources ? resources.guests : [];
    const http: HttpClient = {
      send: ({ url }) => Promise.resolve({ status: 200, headers: {}, body: JSON.stringify({ data: answerApi(acl, guests, url) }) }),
    };
    return verifyLogin({ http, clock: { now: () => 0 } }, createTicket(name, 0), clientAddress, () => Promise.resolve(resources));
  };
}
