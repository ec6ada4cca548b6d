/** Joins the real web server and its root helper to a simulated program, so that the terminal and the page act on one site. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import type { HttpClient } from '../../src/ports/http.ts';
import type { WebUiRequest, WebUiResponse } from '../../src/web/http-messages.ts';
import { createWebUiRequestHandler } from '../../src/web/routes.ts';
import type { SummaryInputs } from '../../src/web/status-api/schedule-summary.ts';
import type { DashboardStatus } from '../../src/web/status-api/status-schema.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { administrator, answerApi, auditor, createTicket, tokenSecret, type Accounts } from './fake-proxmox-login.ts';
import { getPageText } from './page-text.ts';

const host = 'pve1:8016';
const tokenId = 'dash@pve!status';

export class JoinedSite {
  readonly handleRequest: (request: WebUiRequest) => Promise<WebUiResponse>;
  isServiceActive = false;
  /** Only this moves the clock by which the web server ages its caches. */
  elapsedMs = 0;
  /** While this is set, no summary is saved, and each request for one takes a second. */
  isSummaryStuck = false;
  #isHelperSlow = false;
  /** Only one caller at a time may drive the simulated clock. */
  #queue: Promise<unknown> = Promise.resolve();

  constructor(
    readonly program: SimulatedProgram,
    others: Accounts = {},
  ) {
    const accounts: Accounts = { 'anna@pam': { '/': administrator }, [tokenId]: { '/': auditor }, ...others };
    const findAcl = (credentials: string) => Object.entries(accounts).find(([name]) => decodeURIComponent(credentials).includes(name));
    const http: HttpClient = {
      send: ({ url, headers }) => {
        const data = answerApi(
          findAcl(JSON.stringify(headers))?.[1] ?? {},
          program.world.guests.all.map(({ vmid }) => ({ vmid })),
          url,
        );
        return Promise.resolve({ status: 200, headers: {}, body: JSON.stringify({ data }) });
      },
    };
    this.handleRequest = createWebUiRequestHandler({
      store: program.disk.open(),
      http,
      clock: {
        now: () => program.clock.now(),
        elapsed: () => this.elapsedMs,
        sleep: (ms, signal) => (this.#isHelperSlow ? Promise.resolve() : sleep(ms, signal)),
      },
      secret: 'secret',
      sendAction: ({ ticket, wish }) => {
        const [name, acl] = findAcl(ticket) ?? assert.fail(ticket);
        const answer = this.#queue.then(() => program.wishes(wish, acl, name));
        this.#queue = answer;
        return answer;
      },
      isServiceActive: () => Promise.resolve(this.isServiceActive),
      summaryService: { readInputs: () => Promise.resolve(this.#readInputs()), renew: () => this.#renewSummary() },
    });
  }

  async waitForHelper(): Promise<void> {
    await this.#queue;
  }

  /** Keeps the root helper from answering until the returned function is called. The server stops waiting for it at once. */
  delayHelper(): () => Promise<void> {
    const released = new AbortController();
    this.#isHelperSlow = true;
    this.#queue = once(released.signal, 'abort');
    return () => {
      this.#isHelperSlow = false;
      released.abort();
      return this.waitForHelper();
    };
  }

  cookie(name = 'anna@pam'): string {
    return encodeURIComponent(createTicket(name, this.program.clock.now()));
  }

  async get(url: string, name?: string): Promise<{ readonly status: number; readonly body: string }> {
    return this.#send('GET', url, { cookie: `PVEAuthCookie=${this.cookie(name)}` });
  }

  async read(url: string, name?: string): Promise<string> {
    return getPageText((await this.get(url, name)).body);
  }

  async reload(url: string): Promise<string> {
    return getPageText((await this.#send('GET', url, { cookie: `PVEAuthCookie=${this.cookie()}`, 'cache-control': 'max-age=0' })).body);
  }

  async readApi(): Promise<DashboardStatus> {
    const { body } = await this.#send('GET', '/api/status', { authorization: `PVEAPIToken=${tokenId}=${tokenSecret}` });
    return JSON.parse(body) as DashboardStatus;
  }

  /** Submits the first form of an action on a page, and returns the answer with its status. It is `undefined` if there is no such button. */
  async press(url: string, action: string, typed: Readonly<Record<string, string>> = {}, name?: string): Promise<string | undefined> {
    const [, form] = new RegExp(`<form id="do-${action}"[^>]*>([^]*?)</form>`).exec((await this.get(url, name)).body) ?? [];
    if (form === undefined) return undefined;
    const hidden = [...form.matchAll(/name="([^"]*)" value="([^"]*)"/g)].map(([, field = '', value = '']) => [field, value]);
    const headers = { cookie: `PVEAuthCookie=${this.cookie(name)}`, origin: `https://${host}` };
    const { status, body } = await this.#send(
      'POST',
      '/wish',
      headers,
      new URLSearchParams({ ...Object.fromEntries(hidden), ...typed }).toString(),
    );
    return `${status}${getPageText(body)}`;
  }

  async type(command: string): Promise<string> {
    const versions = command === 'web summarize' ? Object.values(this.#readInputs()) : [];
    const { exit, out, err } = await this.program.calls([...command.split(' '), ...versions]);
    return `${exit}: ${out}${err}`.replaceAll(/\s+/g, ' ');
  }

  /** Stands in for `share/watch-web-inputs`. */
  #readInputs(): SummaryInputs {
    const { config, nextStartMs, world } = this.program;
    const { files, sickUnits } = world.node('pve1');
    const others = [files.get('/etc/proxroll/maintenance'), files.get('/etc/proxroll/hold'), sickUnits.get('proxroll.timer'), nextStartMs];
    const digest = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex');
    return { config: digest(config), others: digest(others) };
  }

  #renewSummary(): Promise<unknown> {
    if (this.isSummaryStuck) return Promise.resolve((this.elapsedMs += 1000));
    return (this.#queue = this.#queue.then(() => this.type('web summarize')));
  }

  async #send(method: string, url: string, headers: Readonly<Record<string, string>>, body = '') {
    const [path = '', query = ''] = url.split('?');
    const response = await this.handleRequest({ method, path, query, headers: { host, ...headers }, body, from: '192.0.2.7' });
    return 'body' in response ? response : assert.fail(`${url} is a stream`);
  }
}

/** The server never gives up waiting for the root helper, however slow this machine is. Its shorter waits take real time. */
function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = ms < 1000 ? setTimeout(resolve, ms) : undefined;
    signal?.addEventListener('abort', () => (clearTimeout(timer), resolve()), { once: true });
  });
}
