/**
 * A client for the API of Nginx Proxy Manager, as of version 2.15.1. API responses contain private keys, so only short error messages from
 * them are ever shown. nginx starts using an uploaded certificate only after a proxy host is saved again, because saving tests and reloads
 * the nginx configuration.
 */
import { z } from 'zod';
import { parseCertificateChain } from '../x509.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { PasswordCredentials } from '../../../model/network/credentials.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import type { HttpClient, HttpResponse, HttpRequest } from '../../../ports/http.ts';
import { optionalJsonField } from '../../../clients/core/lenient-json.ts';
import { parseJsonResponse, truncateWithEllipsis, sendWebServiceRequest, WebServiceError } from '../../../clients/core/web-service.ts';

export interface ProxyManagerCertificate {
  readonly id: number;
  readonly name: string;
  /** Where the certificate comes from. Nginx Proxy Manager uses the value `other` for uploaded certificates. */
  readonly provider: string;
  /** The PEM chain, with the server's certificate first. It is empty before the first upload. */
  readonly certificate: string;
  readonly hosts: readonly ProxyManagerHost[];
}

export interface ProxyManagerHost {
  readonly kind: HostKind;
  readonly id: number;
  /** The host's domain names. The list is empty for a stream (a TCP or UDP port forward). */
  readonly names: readonly string[];
  /** The listening port, which is set only for a stream (a TCP or UDP port forward). */
  readonly port?: number;
  /** A host is served if it is enabled and nginx has accepted its configuration. */
  readonly served: boolean;
}

/** The first version of Nginx Proxy Manager whose certificate list can include each kind of host. Older versions reject the request. */
const minVersionByHostKind = { proxy_hosts: '2.12.3', redirection_hosts: '2.12.3', dead_hosts: '2.12.3', streams: '2.13.0' } as const;
type HostKind = keyof typeof minVersionByHostKind;
const allKinds = Object.keys(minVersionByHostKind) as readonly HostKind[];

const hostSchema = z.object({
  id: z.number(),
  certificate_id: optionalJsonField(z.number()),
  domain_names: optionalJsonField(z.array(z.string())),
  incoming_port: optionalJsonField(z.number()),
  // Older versions of Nginx Proxy Manager send 1 instead of `true`.
  enabled: z.coerce.boolean(),
  meta: optionalJsonField(z.object({ nginx_online: optionalJsonField(z.boolean()) })),
});
const metaSchema = z.object({
  certificate: optionalJsonField(z.string()),
  certificate_key: optionalJsonField(z.string()),
  intermediate_certificate: optionalJsonField(z.string()),
});
const certificateSchema = z.object({
  id: z.number(),
  nice_name: z.string(),
  provider: z.string(),
  meta: z.unknown(),
  proxy_hosts: optionalJsonField(z.array(hostSchema)),
  redirection_hosts: optionalJsonField(z.array(hostSchema)),
  dead_hosts: optionalJsonField(z.array(hostSchema)),
  streams: optionalJsonField(z.array(hostSchema)),
});
const versionSchema = z.object({ version: z.object({ major: z.number(), minor: z.number(), revision: z.number() }) });
const userSchema = z.object({ permissions: z.object({ visibility: z.string() }) });
const errorSchema = z.object({ error: z.union([z.string(), z.object({ message: z.string() })]) });

/** The timeout is long because Nginx Proxy Manager runs nginx several times whenever a host is saved. */
const requestTimeoutMs = 60_000;
/** Responses can be large, because each certificate comes with its key and all of its hosts, of which there may be thousands. */
const maxResponseBytes = 64 * 1024 * 1024;

/** Holds the API token, which is valid for a day, so that each new `ProxyManagerClient` can reuse it instead of logging in again. */
export class ProxyManagerSession {
  token: string | undefined;
}

/** Nginx Proxy Manager reports a missing permission as HTTP 404. */
class PermissionDeniedError extends WebServiceError {
  constructor(user: string) {
    super(
      'refused',
      `the account ${user} lacks permission for this request`,
      'allow that account to manage hosts and certificates, and to see all items',
    );
  }
}

type ApiRequest = Pick<HttpRequest, 'method' | 'effect'> & {
  readonly path: string;
  readonly body?: object | string;
  readonly type?: string;
};

export class ProxyManagerClient {
  constructor(
    private readonly origin: string,
    private readonly account: PasswordCredentials,
    private readonly http: HttpClient,
    private readonly session = new ProxyManagerSession(),
  ) {}

  async listCertificates(): Promise<readonly ProxyManagerCertificate[]> {
    const version = await this.#readVersion();
    const expandable = allKinds.filter((kind) => compareVersions(version, minVersionByHostKind[kind]) >= 0);
    const expand = expandable.length === 0 ? '' : `?expand=${expandable.join(',')}`;
    const rows = this.#parse(
      z.array(certificateSchema),
      await this.#request({ method: 'GET', path: `/nginx/certificates${expand}`, effect: 'reads' }),
    );
    const separateHosts = await Promise.all(
      allKinds.map(async (kind) => [kind, expandable.includes(kind) ? [] : await this.#listHosts(kind)] as const),
    );
    return rows.map((row) => ({
      id: row.id,
      name: row.nice_name,
      provider: row.provider,
      certificate: joinChain(metaSchema.safeParse(row.meta).data),
      hosts: separateHosts.flatMap(([kind, listed]) =>
        [...(row[kind] ?? []), ...listed.filter((host) => host.certificate_id === row.id)].map((host) => toHost(kind, host)),
      ),
    }));
  }

  /** Returns whether this account also sees the items of other users. */
  async canSeeAllItems(): Promise<boolean> {
    const response = await this.#request({ method: 'GET', path: '/users/me?expand=permissions', effect: 'reads' });
    return this.#parse(userSchema, response).permissions.visibility === 'all';
  }

  /**
   * Makes Nginx Proxy Manager reload nginx by saving one of its hosts without changes. A "404 host" is never used for this, because saving
   * such a host removes its certificate in versions 2.13.0 to 2.15.1.
   *
   * @returns `false` if there is no host that can be saved.
   */
  async reloadNginx(all: readonly ProxyManagerCertificate[], first: ProxyManagerCertificate): Promise<boolean> {
    const usedHosts = [first, ...all].flatMap(({ id, hosts }) => hosts.map((user) => ({ ...user, certificate: id })));
    const listHostsWithoutTls = async () => {
      const hosts = await this.#listHosts('proxy_hosts');
      return hosts.filter((host) => (host.certificate_id ?? 0) === 0).map((host) => ({ ...toHost('proxy_hosts', host), certificate: 0 }));
    };
    const canBeSaved = ({ kind, served }: ProxyManagerHost): boolean => served && kind !== 'dead_hosts';
    const candidate = usedHosts.find(canBeSaved) ?? (await listHostsWithoutTls()).find(canBeSaved);
    if (candidate === undefined) return false;
    await this.saveHost(candidate, candidate.certificate);
    return true;
  }

  /** Returns the certificate and key of an entry, or `undefined` if nothing has been uploaded to that entry yet. */
  async getKeyPair(id: number): Promise<{ readonly certificate: string; readonly key: string } | undefined> {
    const row = this.#parse(certificateSchema, await this.#request({ method: 'GET', path: `/nginx/certificates/${id}`, effect: 'reads' }));
    const meta = metaSchema.safeParse(row.meta).data;
    return meta?.certificate_key === undefined ? undefined : { certificate: joinChain(meta), key: meta.certificate_key };
  }

  /** Creates an empty certificate entry and returns its ID. */
  async createCertificate(name: string): Promise<number> {
    const body = { provider: 'other', nice_name: name };
    const response = await this.#request({ method: 'POST', path: '/nginx/certificates', body, effect: 'changes' });
    return this.#parse(z.object({ id: z.number() }), response).id;
  }

  /** Replaces the certificate and key of an existing entry. */
  async uploadCertificate(id: number, pair: { readonly certificate: string; readonly key: string }): Promise<void> {
    const [leaf, ...intermediates] = parseCertificateChain(pair.certificate) ?? [];
    if (leaf === undefined) throw new Error('no certificate to upload');
    // Nginx Proxy Manager keeps the old content of any file that is left out of the upload.
    const parts = {
      certificate: leaf.pem,
      certificate_key: pair.key,
      ...(intermediates.length === 0 ? {} : { intermediate_certificate: intermediates.map(({ pem }) => pem).join('') }),
    };
    const boundary = 'proxroll-part';
    const body = [
      ...Object.entries(parts).flatMap(([name, text]) => [
        `--${boundary}`,
        `Content-Disposition: form-data; name="${name}"; filename="${name}.pem"`,
        'Content-Type: application/x-pem-file',
        '',
        text,
      ]),
      `--${boundary}--`,
      '',
    ].join('\r\n');
    const type = `multipart/form-data; boundary=${boundary}`;
    await this.#request({ method: 'POST', path: `/nginx/certificates/${id}/upload`, body, type, effect: 'changes' });
  }

  /** Saving a host unchanged makes nginx test its configuration and reload. */
  async saveHost({ kind, id }: Pick<ProxyManagerHost, 'kind' | 'id'>, certificate: number): Promise<void> {
    const path = `/nginx/${kind.replace('_', '-')}/${id}`;
    const response = await this.#request({ method: 'PUT', path, body: { certificate_id: certificate }, effect: 'changes' });
    // The API accepts the ID of a certificate that no longer exists, which leaves the host without TLS.
    const { certificate: shown } = this.#parse(z.object({ certificate: z.unknown() }), response);
    if (certificate !== 0 && (shown === null || shown === undefined))
      throw new WebServiceError(
        'refused',
        `certificate ${certificate} no longer exists in Nginx Proxy Manager`,
        'check which certificate the proxy hosts in Nginx Proxy Manager should use',
      );
  }

  /** Returns an empty list if this account may not see hosts of this kind. */
  async #listHosts(kind: HostKind): Promise<readonly z.infer<typeof hostSchema>[]> {
    try {
      return this.#parse(
        z.array(hostSchema),
        await this.#request({ method: 'GET', path: `/nginx/${kind.replace('_', '-')}`, effect: 'reads' }),
      );
    } catch (error) {
      if (error instanceof PermissionDeniedError) return [];
      throw error;
    }
  }

  /** Reads the version of Nginx Proxy Manager, which does not require a login. */
  async #readVersion(): Promise<string> {
    const response = await this.#send({ method: 'GET', path: '/', effect: 'reads' }, {});
    if (response.status >= 500) throw new WebServiceError('silent', `the API is still starting (HTTP ${response.status})`, '');
    const { major, minor, revision } = this.#parse(versionSchema, response).version;
    return `${major}.${minor}.${revision}`;
  }

  async #request(request: ApiRequest): Promise<HttpResponse> {
    for (const isLast of [false, true]) {
      const token = this.session.token ?? (await this.#logIn());
      const response = await this.#send(request, { authorization: `Bearer ${token}` });
      if (response.status < 300) return response;
      const message = getErrorMessage(response);
      // The API never returns 401. It reports an expired token as a bad request and an invalid token as a server error.
      if (!isLast && (/token/i.test(message) || response.status === 500)) {
        this.session.token = undefined;
        continue;
      }
      throw this.#toError(response, message, request);
    }
    throw new Error('internal error: the request to Nginx Proxy Manager ended without a result');
  }

  async #logIn(): Promise<string> {
    const { user: identity, password: secret } = this.account;
    const response = await this.#send({ method: 'POST', path: '/tokens', body: { identity, secret }, effect: 'reads' }, {});
    if (response.status >= 500) throw new WebServiceError('silent', `the API is still starting (HTTP ${response.status})`, '');
    const reason = getErrorMessage(response);
    if (response.status >= 400 && /password|user found/i.test(reason))
      throw new WebServiceError('refused', `login failed for ${identity}`, 'check the user and password in npm.login');
    if (response.status >= 400) throw this.#toError(response, reason, { method: 'POST', path: '/tokens', effect: 'reads' });
    const login = parseJsonResponse(response, z.object({ token: z.string().optional(), requires_2fa: z.boolean().optional() }));
    if (login?.requires_2fa === true)
      throw new WebServiceError(
        'refused',
        `the account ${identity} requires two-factor authentication`,
        'create a separate account for proxroll that can manage hosts and certificates and does not use two-factor authentication',
      );
    if (login?.token === undefined)
      throw new WebServiceError('refused', 'the server at this address is not Nginx Proxy Manager', 'check npm.host and npm.port');
    this.session.token = login.token;
    return login.token;
  }

  async #send(
    { method, path, body, type = 'application/json', effect }: ApiRequest,
    authHeaders: Readonly<Record<string, string>>,
  ): Promise<HttpResponse> {
    const content = body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) };
    const headers = { accept: 'application/json', ...(body === undefined ? {} : { 'content-type': type }), ...authHeaders };
    const url = `${this.origin}/api${path}`;
    const { trusts } = this.account;
    return sendWebServiceRequest(
      this.http,
      {
        method,
        url,
        headers,
        ...content,
        ...omitUndefined({ trusts }),
        deadlineMs: requestTimeoutMs,
        effect,
        maxBodyLength: maxResponseBytes,
      },
      (detail) =>
        new WebServiceError(
          'refused',
          `the TLS certificate of the API is not trusted: ${detail}`,
          'set npm.ca_file to a file on this node that contains the CA certificate for the API',
        ),
    );
  }

  #toError({ status }: HttpResponse, message: string, { method, effect }: ApiRequest): WebServiceError {
    // The nginx in front of the API returns these codes while the API is starting.
    if (status === 502 || status === 504)
      return new WebServiceError(effect === 'changes' ? 'lost' : 'silent', `the API is still starting (HTTP ${status})`, '');
    if (status === 404) return new PermissionDeniedError(this.account.user);
    if (method === 'PUT' && status === 500)
      return new WebServiceError(
        'refused',
        'the nginx configuration test failed',
        'run nginx -t in the Nginx Proxy Manager container to see the error',
      );
    return new WebServiceError(
      'refused',
      message === '' ? `the request failed with HTTP ${status}` : truncateWithEllipsis(message, 200),
      'check the web interface of Nginx Proxy Manager',
    );
  }

  /**
   * Parses a JSON response with the given schema.
   *
   * @throws WebServiceError if the response does not match. The message never quotes the response, which may contain private keys.
   */
  #parse<T>(schema: z.ZodType<T>, response: HttpResponse): T {
    const parsed = parseJsonResponse(response, schema);
    if (parsed === undefined)
      throw new WebServiceError(
        'refused',
        'the API sent an unexpected response',
        'check that npm.host and npm.port point to Nginx Proxy Manager',
      );
    return parsed;
  }
}

function toHost(
  kind: HostKind,
  { id, domain_names: names = [], incoming_port: port, enabled, meta: state }: z.infer<typeof hostSchema>,
): ProxyManagerHost {
  return {
    kind,
    id,
    names: names.map((name) => name.toLowerCase()),
    ...(port === undefined ? {} : { port }),
    served: enabled && state?.nginx_online !== false,
  };
}

function joinChain(meta: z.infer<typeof metaSchema> | undefined): string {
  return [meta?.certificate, meta?.intermediate_certificate].flatMap((text) => (text === undefined ? [] : [text.trim(), ''])).join('\n');
}

function getErrorMessage(response: HttpResponse): string {
  const error = parseJsonResponse(response, errorSchema)?.error;
  return typeof error === 'string' ? error : (error?.message ?? '');
}
