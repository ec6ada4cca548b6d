/** Records the HTTP status that the web page returns to a logged-in root user on each route. */
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { answering } from '../web/page-fixture.ts';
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
const plan = '0123456789ab';

/** Add new routes and forms here, so that the next release records them. */
export const webRequests: readonly WebRequest[] = [
  ...[
    '/',
    '/?show=security&q=ssl',
    '/machines/node/pve1',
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

export async function probeWebRoutes(requests: readonly WebRequest[]): Promise<readonly WebRoute[]> {
  const routes: WebRoute[] = [];
  for (const { path, form } of requests) {
    // Each request gets its own page, because the page refuses some actions while another is in progress.
    const page = await answering(toJournalEntries(untilPaused));
    try {
      await writeInventory(page.store, buildSampleInventory(page.now()));
      const { status } = await (form === undefined ? page.get(path) : page.press(form));
      routes.push({ path, ...(form === undefined ? {} : { form }), status });
    } finally {
      page.close();
    }
  }
  return routes;
}
