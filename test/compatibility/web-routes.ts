/** Records the HTTP status that the web page returns on each route, to a logged-in root user or to an auditor's API token. */
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { auditor, tokenSecret } from '../web/fake-proxmox-login.ts';
import { answering, type Answering } from '../web/page-fixture.ts';
import { buildSampleInventory } from '../web/sample-inventory.ts';
import { toJournalEntries, untilPaused } from '../report/run-fixtures.ts';

export interface WebRequest {
  readonly path: string;
  /** The fields of a POST request, without the CSRF token. */
  readonly form?: Readonly<Record<string, string>>;
}

export interface WebRoute extends WebRequest {
  readonly status: number;
}

const run = '20261122-0400-3fa9';
const tokenId = 'dashboard@pve!status';
const plan = '0123456789ab';

/** Add new routes and forms here, so that the next release records them. */
export const webRequests: readonly WebRequest[] = [
  ...[
    '/',
    '/?show=security&q=ssl',
    '/machines/node/pve1',
    '/machines/guest/300',
    '/packages',
    '/packages/sudo',
    '/plan',
    '/runs',
    `/runs/${run}`,
    '/live',
    '/api/status',
    '/style.css',
    '/script.js',
  ].map((path) => ({ path })),
  ...[
    { wish: 'look' },
    { wish: 'pause', run },
    { wish: 'resume', run, pausedAtMs: '1795320000000' },
    { wish: 'cancel', run },
    { wish: 'hold' },
    { wish: 'unhold' },
    { wish: 'start', plan },
    { wish: 'approve', plan },
    { wish: 'what-if', node: 'pve2' },
    { wish: 'withdraw' },
  ].map((form) => ({ path: '/wish', form })),
];

async function get(page: Answering, path: string): Promise<{ readonly status: number }> {
  if (!path.startsWith('/api/')) return page.get(path);
  const headers = { host: 'pve1:8016', authorization: `PVEAPIToken=${tokenId}=${tokenSecret}` };
  const answer = await page.answers({ method: 'GET', path, query: '', headers, body: '', from: '192.0.2.7' });
  if ('live' in answer) throw new Error(`${path} answers with a stream`);
  return answer;
}

export async function probeWebRoutes(requests: readonly WebRequest[]): Promise<readonly WebRoute[]> {
  const routes: WebRoute[] = [];
  for (const { path, form } of requests) {
    // Each request gets its own page, because the page refuses some actions while another is in progress.
    const page = await answering(toJournalEntries(untilPaused), { accounts: { [tokenId]: { '/': auditor } } });
    try {
      await writeInventory(page.store, buildSampleInventory(page.now()));
      const { status } = await (form === undefined ? get(page, path) : page.press(form));
      routes.push({ path, ...(form === undefined ? {} : { form }), status });
    } finally {
      page.close();
    }
  }
  return routes;
}
