/** The page on this machine: a state folder with a run, and the login of Proxmox VE beside it; with its server for browsers. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withUpgradedState } from '../../src/upgrade/state-files.ts';
import { createFileStateStore } from '../../src/adapters/files/file-store.ts';
import { createHttpClient } from '../../src/adapters/network/http-client.ts';
import { startWebServer } from '../../src/adapters/network/web-server.ts';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { createWebUiRequestHandler } from '../../src/web/routes.ts';
import type { WebUiResponse, WebUiRequest } from '../../src/web/http-messages.ts';
import type { WebUiRootOnlyData, WebUiActionResult, WebUiActionRequest } from '../../src/web/page-actions.ts';
import type { StateStore } from '../../src/ports/store.ts';
import { getJournalPath } from '../../src/engine/journal/journal.ts';
import { createSelfSignedCertificate } from '../builders/certificate.ts';
import { startFakeProxmoxLogin, createTicket, type Accounts } from './fake-proxmox-login.ts';

/** The cluster of the run in `test/report/run-fixtures.ts`, with one more guest that the run does not touch. */
const nodes = ['pve1', 'pve2', 'pve3'];
const defaultGuests = [
  { vmid: 101, node: 'pve2' },
  { vmid: 102, node: 'pve2', pool: 'office' },
  { vmid: 200, node: 'pve2', pool: 'office' },
  { vmid: 300, node: 'pve3' },
];

interface Options {
  readonly accounts?: Accounts;
  readonly guests?: typeof defaultGuests;
  readonly answer?: (request: WebUiActionRequest) => WebUiActionResult;
  readonly root?: WebUiRootOnlyData;
  /** Replaces `root` for a root helper that fails. */
  readonly readFacts?: () => WebUiActionResult;
  /** Whether the service works on the run. */
  readonly isServiceActive?: boolean;
  /** How long the last entry is ago. */
  readonly sinceMs?: number;
}

export interface Answering {
  readonly store: StateStore;
  readonly asked: WebUiActionRequest[];
  /** Counts all requests to the root helper, including those that only read. */
  countHelperCalls(): number;
  readonly answers: (request: WebUiRequest) => Promise<WebUiResponse>;
  /** The time of the page. */
  now(): number;
  /** Lets time pass at once. */
  skip(ms: number): void;
  /** The account must exist in Proxmox VE. */
  cookie(name?: string): string;
  /** Sends a request like a logged-in browser, and returns the status and the body. */
  get(path: string, name?: string): Promise<{ readonly status: number; readonly body: string }>;
  /** Submits the form of a button, using its own token unless another is given. */
  press(
    fields: Readonly<Record<string, string>>,
    headers?: Readonly<Record<string, string>>,
    name?: string,
  ): Promise<{ readonly status: number; readonly body: string }>;
  close(): void;
}

export async function answering(entries: readonly JournalEntry[], options: Options = {}): Promise<Answering> {
  const { guests = defaultGuests } = options;
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-page-'));
  const store = withUpgradedState(createFileStateStore(folder));
  await writeRun(store, entries);
  const login = await startFakeProxmoxLogin({ accounts: options.accounts, guests, wrongTicketMs: 50 });
  const asked: WebUiActionRequest[] = [];
  const clock = createSystemClock();
  let aheadMs = (entries.at(-1)?.at ?? Date.now()) + (options.sinceMs ?? 40_000) - Date.now();
  let skippedMs = 0;
  let helperCalls = 0;
  const now = () => Date.now() + aheadMs;
  const answers = createWebUiRequestHandler({
    store,
    http: createHttpClient(),
    clock: { ...clock, now, elapsed: () => clock.elapsed() + skippedMs },
    secret: 'secret',
    sendAction: (request) => {
      helperCalls += 1;
      if (request.wish.wish === 'facts') return Promise.resolve(options.readFacts?.() ?? { facts: options.root ?? { holds: [] } });
      if (request.wish.wish === 'resources') return Promise.resolve({ resources: { nodes, guests } });
      if (request.wish.wish === 'approval-needed') return Promise.resolve({ isApprovalNeeded: options.root?.requiresApproval === true });
      asked.push(request);
      return Promise.resolve(options.answer?.(request) ?? { said: 'Done' });
    },
    isServiceActive: () => Promise.resolve(options.isServiceActive ?? true),
    api: login.api,
  });
  const cookie = (name = 'root@pam') => encodeURIComponent(createTicket(name, now()));
  const host = 'pve1:8016';
  const send = async (method: string, url: string, headers: Readonly<Record<string, string>>, body = '') => {
    const [path = '', query = ''] = url.split('?');
    const answer = await answers({ method, path, query, headers: { host, ...headers }, body, from: '192.0.2.7' });
    return 'live' in answer ? { status: 200, body: '' } : answer;
  };
  const get: Answering['get'] = (path, name) => send('GET', path, { cookie: `PVEAuthCookie=${cookie(name)}` });
  return {
    store,
    asked,
    countHelperCalls: () => helperCalls,
    answers,
    now,
    skip: (ms) => {
      aheadMs += ms;
      skippedMs += ms;
    },
    cookie,
    get,
    press: async (fields, headers = {}, name) => {
      const token = /name="token" value="(\w+)"/.exec((await get('/', name)).body)?.[1] ?? '';
      const own = { cookie: `PVEAuthCookie=${cookie(name)}`, origin: `https://${host}` };
      return send('POST', '/wish', { ...own, ...headers }, new URLSearchParams({ token, ...fields }).toString());
    },
    close: () => {
      login.close();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export interface PageFixture extends Omit<Answering, 'close'> {
  readonly url: string;
  /** Simulates a reboot of the node, during which nothing listens on the port. */
  leave(): Promise<void>;
  back(): Promise<void>;
  /** Something answers in its place: that there is nothing. */
  busy(): Promise<void>;
  close(): Promise<void>;
}

export async function startPageFixture(entries: readonly JournalEntry[], options: Options = {}): Promise<PageFixture> {
  const page = await answering(entries, options);
  const certificate = createSelfSignedCertificate();
  const listen = (port: number, answers = page.answers) =>
    startWebServer({ host: '127.0.0.1', port }, certificate, answers, (error) => {
      throw error;
    });
  let server = await listen(0);
  const { port } = server;
  return {
    ...page,
    url: `https://localhost:${port}`,
    leave: () => server.close(),
    back: async () => {
      server = await listen(port);
    },
    busy: async () => {
      server = await listen(port, () => Promise.resolve({ status: 503, headers: {}, body: '' }));
    },
    close: async () => {
      await server.close();
      page.close();
    },
  };
}

/** The journal as the run itself would have written it. */
export async function writeRun(store: StateStore, entries: readonly JournalEntry[]): Promise<void> {
  let before = '';
  let text = '';
  for (const { v, seq, at, event } of entries) {
    const line = JSON.stringify({ v, seq, at, before, event });
    text += `${line}\n`;
    before = createHash('sha256').update(line).digest('hex').slice(0, 32);
  }
  const [first] = entries;
  if (first?.event.type === 'run.began') await store.write(getJournalPath(first.event.run), text);
}
