/**
 * Talks to a UniFi console, UniFi OS Server or the classic Network application. These allow only five logins a minute, so a run keeps one
 * session.
 */
import { z } from 'zod';
import { formatHttpsOrigin } from '../../../model/network/address.ts';
import type { PasswordCredentials, ApiKeyCredentials } from '../../../model/network/credentials.ts';
import { createRedactor } from '../../../model/text/redact.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { Http, HttpResponse, HttpRequest } from '../../../ports/http.ts';
import { parseJsonResponse, truncateWithEllipsis, sendServiceRequest, WebServiceError } from '../../../clients/core/web-service.ts';

export interface UnifiControllerAddress {
  /** This is the controller's key under `machines`. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly site: string;
}

const requestTimeoutMs = 20_000;
/** A response can hold hundreds of devices, each with all of its ports. */
const maxResponseBytes = 64 * 1024 * 1024;
const loginBackoffMs = 60_000;

const responseSchema = z.object({ meta: z.object({ rc: z.string(), msg: z.string().optional() }), data: z.array(z.unknown()) });
/** Consoles and the newer parts of the application report errors in this format. */
const errorSchema = z.object({
  code: z.union([z.string(), z.number()]).optional(),
  message: z.string().optional(),
  error: z.object({ message: z.string().optional() }).optional(),
});

interface ApiRequest {
  readonly path: string;
  readonly body?: object;
  readonly effect: HttpRequest['effect'];
}

export class UnifiController {
  #cookies: string | undefined;
  #token = '';
  #isClassic = false;
  #entering: Promise<void> | undefined;
  #nextLoginMs = Number.NEGATIVE_INFINITY;
  #logins = 0;

  /** Error messages are redacted, because the controller may echo the credentials. */
  readonly #redact: (text: string) => string;

  constructor(
    readonly address: UnifiControllerAddress,
    private readonly login: ApiKeyCredentials | PasswordCredentials,
    private readonly http: Http,
    private readonly clock: Clock,
  ) {
    this.#redact = createRedactor(['key' in login ? login.key : login.password]);
  }

  /** Lists the sites that this account can see, each with the account's role. */
  listSites(): Promise<readonly unknown[]> {
    return this.#rows({ path: '/api/self/sites', effect: 'reads' });
  }

  /** @param path A path within the site, such as `stat/device`. */
  async read(path: string, body?: object): Promise<readonly unknown[]> {
    return this.#rows({ path: `/api/s/${this.address.site}/${path}`, ...(body === undefined ? {} : { body }), effect: 'reads' });
  }

  /** Success only means that the controller accepted the command, not that the device has executed it. */
  async sendCommand(path: string, body: object): Promise<readonly unknown[]> {
    return this.#rows({ path: `/api/s/${this.address.site}/${path}`, body, effect: 'changes' });
  }

  /** Restarts the controller itself, which only consoles support. */
  async restart(): Promise<void> {
    const answer = await this.#asked({ path: '/api/system/reboot', body: {}, effect: 'changes' }, '');
    if (answer.status >= 400 && 'key' in this.login)
      throw this.#refused(
        `it does not restart for an API key (it answers ${answer.status})`,
        `name a local account in its place: machines.${this.address.name}.login`,
      );
    if (answer.status >= 300) throw this.#refusal(answer);
  }

  async #rows(order: ApiRequest): Promise<readonly unknown[]> {
    const answer = await this.#asked(order, '/proxy/network');
    const said = parseJsonResponse(answer, responseSchema);
    if (said?.meta.rc === 'ok') return said.data;
    throw this.#refusal(answer, said?.meta.msg);
  }

  /** Logs in again, once, if the session has expired. */
  async #asked(order: ApiRequest, prefix: string): Promise<HttpResponse> {
    for (const isLast of [false, true]) {
      await this.#enter();
      const answer = await this.#send({ ...order, path: `${this.#isClassic ? '' : prefix}${order.path}` }, this.#identity(order));
      this.#token = answer.headers['x-updated-csrf-token'] ?? answer.headers['x-csrf-token'] ?? this.#token;
      // A proxy in front of the controller returns 5xx when it does not know the outcome, so the command may have been executed.
      if (answer.status >= 500 && order.effect === 'changes') throw new WebServiceError('lost', `it answers ${answer.status}`, '');
      if (answer.status !== 401 || isLast || 'key' in this.login) return answer;
      this.#cookies = undefined;
    }
    throw new Error('nobody gets here');
  }

  #identity({ body }: ApiRequest): Readonly<Record<string, string>> {
    if ('key' in this.login) return { 'x-api-key': this.login.key };
    return { cookie: this.#cookies ?? '', ...(body === undefined || this.#token === '' ? {} : { 'x-csrf-token': this.#token }) };
  }

  async #enter(): Promise<void> {
    if ('key' in this.login || this.#cookies !== undefined) return;
    this.#entering ??= this.#logIn(this.login).finally(() => (this.#entering = undefined));
    return this.#entering;
  }

  async #logIn({ user: username, password }: Exclude<ApiKeyCredentials | PasswordCredentials, { readonly key: string }>): Promise<void> {
    if (this.clock.elapsed() < this.#nextLoginMs) throw this.#silent('it takes no more logins for a moment');
    const front = await this.#send({ path: '/', effect: 'reads' }, {});
    if (front.status >= 500) throw this.#silent(`it starts (it answers ${front.status})`);
    this.#isClassic = front.status !== 200;
    this.#logins++;
    this.#nextLoginMs = this.clock.elapsed() + loginBackoffMs * Math.min(this.#logins, 10);
    const answer = await this.#send(
      { path: this.#isClassic ? '/api/login' : '/api/auth/login', body: { username, password, rememberMe: true }, effect: 'reads' },
      {},
    );
    const said = parseJsonResponse(answer, responseSchema.partial())?.meta;
    if (answer.status === 499 || said?.msg === 'api.err.Ubic2faTokenRequired')
      throw this.#refused(
        `the account ${username} wants a second factor`,
        `make a local account without one for proxroll, or an API key, and name it in machines.${this.address.name}`,
      );
    if (answer.status >= 400 && answer.status < 500 && answer.status !== 429)
      throw this.#refused(
        `it does not let ${username} in`,
        `see whether user and password in machines.${this.address.name}.login are right`,
      );
    const cookies = extractSessionCookies(answer);
    if (answer.status !== 200 || cookies === '') throw this.#silent(`it takes no logins now (it answers ${answer.status})`);
    this.#cookies = cookies;
    this.#logins = 0;
    this.#nextLoginMs = Number.NEGATIVE_INFINITY;
    this.#token = answer.headers['x-updated-csrf-token'] ?? answer.headers['x-csrf-token'] ?? '';
  }

  async #send({ path, body, effect }: ApiRequest, identity: Readonly<Record<string, string>>): Promise<HttpResponse> {
    const url = `${formatHttpsOrigin(this.address)}${path}`;
    const headers = { accept: 'application/json', ...identity };
    const request =
      body === undefined
        ? ({ method: 'GET', url, headers } as const)
        : ({ method: 'POST', url, headers: { ...headers, 'content-type': 'application/json' }, body: JSON.stringify(body) } as const);
    return sendServiceRequest(
      this.http,
      { ...request, deadlineMs: requestTimeoutMs, effect, accepted: true, maxBodyLength: maxResponseBytes },
      (detail) => this.#refused(detail, `proxroll trust ${this.address.name}`),
    );
  }

  #refusal(answer: HttpResponse, code?: string): WebServiceError {
    const { name, site } = this.address;
    const said = parseJsonResponse(answer, errorSchema);
    if (answer.status >= 500 || answer.status === 429 || (said === undefined && answer.status !== 404))
      return this.#silent(`it starts or has too much to do (it answers ${answer.status})`);
    if (code === 'api.err.DeviceBusy') return this.#silent('the device is busy');
    if (code === 'api.err.NoSiteContext' || answer.status === 404)
      return this.#refused(
        `it has no site ${site}`,
        `write the short name of the site, as in the address of its pages: machines.${name}.site`,
      );
    if (answer.status === 401 || code === 'api.err.LoginRequired')
      return 'key' in this.login
        ? this.#refused('it does not know this API key', `see whether machines.${name}.key is the one that it has made`)
        : this.#silent('the session has ended');
    if (answer.status === 403 || code === 'api.err.NoPermission')
      return this.#refused('this account may not do that', `give it a role that may restart and update devices`);
    const text = code ?? said?.message ?? said?.error?.message ?? `answer ${answer.status}`;
    return this.#refused(truncateWithEllipsis(this.#redact(text), 200), 'see what its own pages say');
  }

  #silent(what: string): WebServiceError {
    return new WebServiceError('silent', what, '');
  }

  #refused(what: string, next: string): WebServiceError {
    return new WebServiceError('refused', what, next);
  }
}

/** Keeps the session cookies and drops those that only a browser needs. */
function extractSessionCookies({ headers }: HttpResponse): string {
  const found = (headers['set-cookie'] ?? '').matchAll(/(?:^|,\s*)((?:TOKEN|unifises|csrf_token)=[^;,]+)/g);
  return [...found].map(([, cookie]) => cookie ?? '').join('; ');
}
