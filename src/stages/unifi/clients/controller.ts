/**
 * An API client for a UniFi console, UniFi OS Server or the classic UniFi Network application. These controllers allow only five logins a
 * minute, so a run reuses one session.
 */
import { z } from 'zod';
import { formatHttpsOrigin } from '../../../model/network/address.ts';
import type { PasswordCredentials, ApiKeyCredentials } from '../../../model/network/credentials.ts';
import { createRedactor } from '../../../model/secrets/redact.ts';
import type { Clock } from '../../../ports/clock.ts';
import type { HttpClient, HttpResponse, HttpRequest } from '../../../ports/http.ts';
import { parseJsonResponse, truncateWithEllipsis, sendWebServiceRequest, WebServiceError } from '../../../clients/core/web-service.ts';
import { cmd, type RichText } from '../../../model/text/rich-text.ts';

export interface UnifiControllerAddress {
  /** The controller's name under `machines` in the configuration. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly site: string;
}

const requestTimeoutMs = 20_000;
/** The size limit is generous, because one response can describe hundreds of devices, each with all of its ports. */
const maxResponseBytes = 64 * 1024 * 1024;
const loginBackoffMs = 60_000;

const responseSchema = z.object({ meta: z.object({ rc: z.string(), msg: z.string().optional() }), data: z.array(z.unknown()) });
/** The error response format of UniFi consoles and of the newer API endpoints of the Network application. */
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
  #csrfToken = '';
  #isClassic = false;
  #pendingLogin: Promise<void> | undefined;
  #nextLoginMs = Number.NEGATIVE_INFINITY;
  #failedLogins = 0;

  /** Removes the credentials from an error message, because the controller may echo them back. */
  readonly #redact: (text: string) => string;

  constructor(
    readonly address: UnifiControllerAddress,
    private readonly login: ApiKeyCredentials | PasswordCredentials,
    private readonly http: HttpClient,
    private readonly clock: Clock,
  ) {
    this.#redact = createRedactor(['key' in login ? login.key : login.password]);
  }

  /** Lists the sites that this account can see, each with the account's role. */
  listSites(): Promise<readonly unknown[]> {
    return this.#requestRows({ path: '/api/self/sites', effect: 'reads' });
  }

  /**
   * Reads data from the site's API.
   *
   * @param path A path relative to the site, such as `stat/device`.
   */
  async read(path: string, body?: object): Promise<readonly unknown[]> {
    return this.#requestRows({ path: `/api/s/${this.address.site}/${path}`, ...(body === undefined ? {} : { body }), effect: 'reads' });
  }

  /**
   * Sends a command to the site's API. Success only means that the controller accepted the command, not that the device has executed it.
   */
  async sendCommand(path: string, body: object): Promise<readonly unknown[]> {
    return this.#requestRows({ path: `/api/s/${this.address.site}/${path}`, body, effect: 'changes' });
  }

  /** Restarts the controller itself, which only consoles support. */
  async restart(): Promise<void> {
    const response = await this.#request({ path: '/api/system/reboot', body: {}, effect: 'changes' }, '');
    if (response.status >= 400 && 'key' in this.login)
      throw this.#permanentError(
        `the UniFi console does not allow a restart with an API key (HTTP ${response.status})`,
        `use a local account instead: machines.${this.address.name}.login`,
      );
    if (response.status >= 300) throw this.#toError(response);
  }

  async #requestRows(request: ApiRequest): Promise<readonly unknown[]> {
    const response = await this.#request(request, '/proxy/network');
    const parsed = parseJsonResponse(response, responseSchema);
    if (parsed?.meta.rc === 'ok') return parsed.data;
    throw this.#toError(response, parsed?.meta.msg);
  }

  /** Sends a request to the controller. If the session has expired, the client logs in again and retries the request once. */
  async #request(request: ApiRequest, prefix: string): Promise<HttpResponse> {
    for (const isLast of [false, true]) {
      await this.#ensureLoggedIn();
      const response = await this.#send(
        { ...request, path: `${this.#isClassic ? '' : prefix}${request.path}` },
        this.#getAuthHeaders(request),
      );
      this.#csrfToken = response.headers['x-updated-csrf-token'] ?? response.headers['x-csrf-token'] ?? this.#csrfToken;
      // A proxy in front of the controller returns 5xx when it does not know the outcome, so the command may have been executed.
      if (response.status >= 500 && request.effect === 'changes')
        throw new WebServiceError('lost', `the controller returned HTTP ${response.status}`, '');
      if (response.status !== 401 || isLast || 'key' in this.login) return response;
      this.#cookies = undefined;
    }
    throw new Error('unreachable: the last attempt returns or throws');
  }

  #getAuthHeaders({ body }: ApiRequest): Readonly<Record<string, string>> {
    if ('key' in this.login) return { 'x-api-key': this.login.key };
    return { cookie: this.#cookies ?? '', ...(body === undefined || this.#csrfToken === '' ? {} : { 'x-csrf-token': this.#csrfToken }) };
  }

  async #ensureLoggedIn(): Promise<void> {
    if ('key' in this.login || this.#cookies !== undefined) return;
    this.#pendingLogin ??= this.#logIn(this.login).finally(() => (this.#pendingLogin = undefined));
    return this.#pendingLogin;
  }

  async #logIn({ user: username, password }: Exclude<ApiKeyCredentials | PasswordCredentials, { readonly key: string }>): Promise<void> {
    if (this.clock.elapsed() < this.#nextLoginMs)
      throw this.#transientError('waiting before the next login, because the controller limits login attempts');
    const front = await this.#send({ path: '/', effect: 'reads' }, {});
    if (front.status >= 500) throw this.#transientError(`the controller is still starting (HTTP ${front.status})`);
    this.#isClassic = front.status !== 200;
    this.#failedLogins++;
    this.#nextLoginMs = this.clock.elapsed() + loginBackoffMs * Math.min(this.#failedLogins, 10);
    const response = await this.#send(
      { path: this.#isClassic ? '/api/login' : '/api/auth/login', body: { username, password, rememberMe: true }, effect: 'reads' },
      {},
    );
    const parsed = parseJsonResponse(response, responseSchema.partial())?.meta;
    if (response.status === 499 || parsed?.msg === 'api.err.Ubic2faTokenRequired')
      throw this.#permanentError(
        `the account ${username} requires two-factor authentication`,
        `create an API key or a local account without two-factor authentication, and set it in machines.${this.address.name}`,
      );
    if (response.status >= 400 && response.status < 500 && response.status !== 429)
      throw this.#permanentError(`login failed for ${username}`, `check the user and password in machines.${this.address.name}.login`);
    const cookies = extractSessionCookies(response);
    if (response.status !== 200 || cookies === '')
      throw this.#transientError(`the controller is not accepting logins right now (HTTP ${response.status})`);
    this.#cookies = cookies;
    this.#failedLogins = 0;
    this.#nextLoginMs = Number.NEGATIVE_INFINITY;
    this.#csrfToken = response.headers['x-updated-csrf-token'] ?? response.headers['x-csrf-token'] ?? '';
  }

  async #send({ path, body, effect }: ApiRequest, authHeaders: Readonly<Record<string, string>>): Promise<HttpResponse> {
    const url = `${formatHttpsOrigin(this.address)}${path}`;
    const headers = { accept: 'application/json', ...authHeaders };
    const request =
      body === undefined
        ? ({ method: 'GET', url, headers } as const)
        : ({ method: 'POST', url, headers: { ...headers, 'content-type': 'application/json' }, body: JSON.stringify(body) } as const);
    return sendWebServiceRequest(
      this.http,
      { ...request, deadlineMs: requestTimeoutMs, effect, accepted: true, maxBodyLength: maxResponseBytes },
      (detail) => this.#permanentError(detail, cmd`proxroll trust ${this.address.name}`),
    );
  }

  #toError(response: HttpResponse, code?: string): WebServiceError {
    const { name, site } = this.address;
    const parsed = parseJsonResponse(response, errorSchema);
    if (response.status >= 500 || response.status === 429 || (parsed === undefined && response.status !== 404))
      return this.#transientError(`the controller is starting or overloaded (HTTP ${response.status})`);
    if (code === 'api.err.DeviceBusy') return this.#transientError('the device is busy');
    if (code === 'api.err.NoSiteContext' || response.status === 404)
      return this.#permanentError(
        `the controller has no site named ${site}`,
        `set machines.${name}.site to the site's short name, as it appears in the URL of the web interface`,
      );
    if (response.status === 401 || code === 'api.err.LoginRequired')
      return 'key' in this.login
        ? this.#permanentError('the controller rejected the API key', `check that machines.${name}.key is a key created on this controller`)
        : this.#transientError('the controller session has expired');
    if (response.status === 403 || code === 'api.err.NoPermission')
      return this.#permanentError(
        'the account lacks permission for this request',
        'give the account a role that can restart and update devices',
      );
    const text = code ?? parsed?.message ?? parsed?.error?.message ?? `HTTP ${response.status}`;
    return this.#permanentError(truncateWithEllipsis(this.#redact(text), 200), "check the controller's web interface");
  }

  #transientError(what: string): WebServiceError {
    return new WebServiceError('silent', what, '');
  }

  #permanentError(headline: string, advice: RichText): WebServiceError {
    return new WebServiceError('refused', headline, advice);
  }
}

/** Keeps the session cookies and drops those that only a browser needs. */
function extractSessionCookies({ headers }: HttpResponse): string {
  const matches = (headers['set-cookie'] ?? '').matchAll(/(?:^|,\s*)((?:TOKEN|unifises|csrf_token)=[^;,]+)/g);
  return [...matches].map(([, cookie]) => cookie ?? '').join('; ');
}
