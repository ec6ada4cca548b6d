/** The page on this machine: a state folder with a run, and the login of Proxmox VE beside it; with its server for browsers. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileStore } from '../../src/adapters/file-store.ts';
import { nodeHttp } from '../../src/adapters/node-http.ts';
import { servePage } from '../../src/adapters/page-server.ts';
import { systemClock } from '../../src/adapters/system-clock.ts';
import type { Entry } from '../../src/model/event.ts';
import { pageAnswers } from '../../src/page/answers.ts';
import type { PageAnswer, PageRequest } from '../../src/page/request.ts';
import type { RootFacts, WishAnswer, WishRequest } from '../../src/page/wish.ts';
import type { Store } from '../../src/ports/store.ts';
import { journalPath } from '../../src/run/journal.ts';
import { selfSigned } from '../certificate.ts';
import { proxmoxLogin, ticketOf, type Accounts } from './proxmox-login.ts';

/** The cluster of the run in `test/report/a-run.ts`, with one more guest that the run does not touch. */
const nodes = ['pve1', 'pve2', 'pve3'];
const guests = [
  { vmid: 101, node: 'pve2' },
  { vmid: 102, node: 'pve2', pool: 'office' },
  { vmid: 200, node: 'pve2', pool: 'office' },
  { vmid: 300, node: 'pve3' },
];

interface Options {
  readonly accounts?: Accounts;
  readonly answer?: (request: WishRequest) => WishAnswer;
  readonly root?: RootFacts;
  /** Whether the service works on the run. */
  readonly isCarried?: boolean;
  /** How long the last entry is ago. */
  readonly sinceMs?: number;
}

export interface Answering {
  readonly store: Store;
  readonly asked: WishRequest[];
  readonly answers: (request: PageRequest) => Promise<PageAnswer>;
  /** The time of the page. */
  now(): number;
  /** Lets time pass at once. */
  skip(ms: number): void;
  /** Of an account that Proxmox VE knows. */
  cookie(name?: string): string;
  /** As a browser asks that is logged in. @returns the status and the text */
  get(path: string, name?: string): Promise<{ readonly status: number; readonly body: string }>;
  /** What a button sends, with its own token unless another is given. */
  press(
    fields: Readonly<Record<string, string>>,
    headers?: Readonly<Record<string, string>>,
    name?: string,
  ): Promise<{ readonly status: number; readonly body: string }>;
  close(): void;
}

export async function answering(entries: readonly Entry[], options: Options = {}): Promise<Answering> {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-page-'));
  const store = fileStore(folder);
  await writeRun(store, entries);
  const login = await proxmoxLogin({ accounts: options.accounts, guests, wrongTicketMs: 50 });
  const asked: WishRequest[] = [];
  const clock = systemClock();
  let aheadMs = (entries.at(-1)?.at ?? Date.now()) + (options.sinceMs ?? 40_000) - Date.now();
  let skippedMs = 0;
  const now = () => Date.now() + aheadMs;
  const answers = pageAnswers({
    store,
    http: nodeHttp(),
    clock: { ...clock, now, elapsed: () => clock.elapsed() + skippedMs },
    secret: 'secret',
    ask: (request) => {
      if (request.wish.wish === 'facts') return Promise.resolve({ facts: options.root ?? { holds: [] } });
      if (request.wish.wish === 'resources') return Promise.resolve({ resources: { nodes, guests } });
      asked.push(request);
      return Promise.resolve(options.answer?.(request) ?? { said: 'Done' });
    },
    isCarried: () => Promise.resolve(options.isCarried ?? true),
    api: login.api,
  });
  const cookie = (name = 'root@pam') => encodeURIComponent(ticketOf(name, now()));
  const host = 'pve1:8016';
  const send = async (method: string, path: string, headers: Readonly<Record<string, string>>, body = '') => {
    const answer = await answers({ method, path, headers: { host, ...headers }, body, from: '192.0.2.7' });
    return 'live' in answer ? { status: 200, body: '' } : answer;
  };
  const get: Answering['get'] = (path, name) => send('GET', path, { cookie: `PVEAuthCookie=${cookie(name)}` });
  return {
    store,
    asked,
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

export interface APage extends Omit<Answering, 'close'> {
  readonly url: string;
  /** As when its node reboots: nothing listens there until it is back. */
  leave(): Promise<void>;
  back(): Promise<void>;
  /** Something answers in its place: that there is nothing. */
  busy(): Promise<void>;
  close(): Promise<void>;
}

export async function aPage(entries: readonly Entry[], options: Options = {}): Promise<APage> {
  const page = await answering(entries, options);
  const certificate = selfSigned();
  const listen = (port: number, answers = page.answers) =>
    servePage({ host: '127.0.0.1', port }, certificate, answers, (error) => {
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
export async function writeRun(store: Store, entries: readonly Entry[]): Promise<void> {
  let before = '';
  let text = '';
  for (const { v, seq, at, event } of entries) {
    const line = JSON.stringify({ v, seq, at, before, event });
    text += `${line}\n`;
    before = createHash('sha256').update(line).digest('hex').slice(0, 32);
  }
  const [first] = entries;
  if (first?.event.type === 'run.began') await store.write(journalPath(first.event.run), text);
}
