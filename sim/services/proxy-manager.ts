/**
 * Nginx Proxy Manager, modelled on recordings of version 2.15.1. An upload is accepted without validation and is served only
 * after a host is saved. A mismatched key and certificate make every later save fail.
 */
import { parseCertificateChain, findKeyPairProblem } from '../../src/stages/certificates/x509.ts';
import { compareVersions } from '../../src/model/packages/version.ts';
import type { HttpResponse, HttpRequest } from '../../src/ports/http.ts';
import type { ProxyManagerSpec } from '../world/spec.ts';
import { createCertificatePair, type SimTlsServer } from './tls/certificates.ts';
import type { SimEnvironment } from '../world/environment.ts';

export const simulatedProxyManagerAccount = { user: 'proxroll@home.arpa', password: 'simulated-manager-password' } as const;

interface CertificateMeta {
  certificate?: string;
  certificate_key?: string;
  intermediate_certificate?: string;
}

interface CertificateEntry {
  readonly id: number;
  readonly name: string;
  readonly provider: string;
  readonly meta: CertificateMeta;
  /** The content of the certificate file that nginx reads. */
  file: string;
}

/** The kinds of host that can use a certificate, with the first version whose API can expand that relation. */
const relations = { proxy_hosts: '2.12.3', redirection_hosts: '2.12.3', dead_hosts: '2.12.3', streams: '2.13.0' } as const;
type Relation = keyof typeof relations;

interface ProxyHost {
  readonly kind: Relation;
  readonly id: number;
  /** The domain name of a host, or the port of a stream. */
  readonly name: string;
  certificate: number;
  /** Saving a 404 host writes its nginx configuration without the certificate, although the UI still shows it. */
  withoutTls?: true;
}

export class SimProxyManager implements SimTlsServer {
  readonly entries: CertificateEntry[] = [];
  readonly hosts: readonly ProxyHost[];
  /** The certificates that nginx has loaded, by certificate ID. */
  #loaded = new Map<number, string>();
  readonly #names: readonly string[];
  readonly #tokens = new Set<string>();
  #ignores: number;

  constructor(
    private readonly world: SimEnvironment,
    private readonly spec: ProxyManagerSpec,
  ) {
    for (const [name, { names = [], leftMs, provider = 'other', replacedLeftMs }] of Object.entries(spec.certificates ?? {})) {
      const pair = names.length === 0 ? undefined : createCertificatePair(world, names, leftMs);
      const replaced = replacedLeftMs === undefined ? pair : createCertificatePair(world, names, replacedLeftMs);
      this.entries.push({
        id: this.entries.length + 1,
        name,
        provider,
        meta: pair === undefined || provider !== 'other' ? {} : { certificate: pair.certificate, certificate_key: pair.key },
        file: replaced?.certificate ?? '',
      });
    }
    const hosted = (kind: Relation, users: Readonly<Record<string, string>> = {}): readonly ProxyHost[] =>
      Object.entries(users).map(([name, certificate], index) => ({
        kind,
        id: index + 1,
        name,
        certificate: this.entries.find((entry) => entry.name === certificate)?.id ?? 0,
      }));
    this.hosts = [...hosted('proxy_hosts', spec.hosts), ...hosted('dead_hosts', spec.deadHosts), ...hosted('streams', spec.streams)];
    this.#ignores = spec.ignoresReloads ?? 0;
    this.#read();
    this.#names = this.hosts.flatMap((host) =>
      host.kind !== 'streams' && this.getServedCertificate(host.name) !== undefined ? [host.name] : [],
    );
  }

  getServedCertificate(name: string, port = this.#sitesPort): string | undefined {
    const stream = this.hosts.find((proxyHost) => proxyHost.kind === 'streams' && proxyHost.name === `${port}`);
    if (stream !== undefined) return this.#loaded.get(stream.certificate);
    const host = this.hosts.find(
      (proxyHost) =>
        proxyHost.kind !== 'streams' &&
        (proxyHost.name === name || (proxyHost.name.startsWith('*.') && name.endsWith(proxyHost.name.slice(1)))),
    );
    const isServed = port === this.#sitesPort && host !== undefined && host.withoutTls !== true && this.#isOnline(host);
    return isServed ? this.#loaded.get(host.certificate) : undefined;
  }

  get #sitesPort(): number {
    return this.spec.sitesPort ?? 443;
  }

  #isOnline({ name }: ProxyHost): boolean {
    return this.spec.offline?.includes(name) !== true;
  }

  get names(): readonly string[] {
    return this.#names;
  }

  findRestartError(): string | undefined {
    return this.#isNginxConfigValid() ? undefined : 'nginx does not accept its configuration';
  }

  reload(): void {
    if (this.#isNginxConfigValid() && this.#ignores-- <= 0) this.#read();
  }

  answer({ method, url, headers = {}, body = '' }: HttpRequest): HttpResponse {
    const { pathname, searchParams } = new URL(url);
    const path = pathname.replace(/^\/api/, '');
    const { version = '2.15.1', seesOwn = false } = this.spec;
    if (path === '/') {
      const [major, minor, revision] = version.split('.').map(Number);
      return jsonResponse(200, { status: 'OK', setup: true, version: { major, minor, revision } });
    }
    if (method === 'POST' && path === '/tokens') return this.#logIn(body);
    if (!this.#tokens.has((headers['authorization'] ?? '').replace('Bearer ', '')))
      return jsonResponse(500, { error: { code: 500, message: 'Internal Error' }, debug: { stack: ['JsonWebTokenError: jwt malformed'] } });
    const id = Number(/\/(\d+)(?:\/|$)/.exec(path)?.[1] ?? '0');
    const entry = this.entries.find((entry) => entry.id === id);
    const expand = (searchParams.get('expand') ?? '').split(',').filter((relation) => relation !== '');
    if (path === '/users/me')
      return jsonResponse(200, { id: 2, permissions: { visibility: seesOwn ? 'user' : 'all', proxy_hosts: 'manage' } });
    if (this.spec.readOnly === true) return notFoundResponse(path);
    if (
      path.startsWith('/nginx/certificates') &&
      expand.some((candidate) => compareVersions(version, relations[candidate as Relation]) < 0)
    )
      return jsonResponse(500, { error: { code: 500, message: 'Internal Error' } });
    if (method === 'GET' && path === '/nginx/certificates')
      return jsonResponse(
        200,
        (seesOwn ? [] : this.entries).map((entry) => this.#row(entry, expand)),
      );
    if (method === 'POST' && path === '/nginx/certificates') return this.#create(body);
    const kind = (Object.keys(relations) as readonly Relation[]).find((item) => path.startsWith(`/nginx/${item.replace('_', '-')}`));
    if (method === 'GET' && kind !== undefined)
      return jsonResponse(
        200,
        this.hosts.filter((host) => host.kind === kind && !seesOwn).map((host) => this.#hostRow(host)),
      );
    if (method === 'PUT' && kind !== undefined) return this.#save(kind, id, body);
    if (entry === undefined) return notFoundResponse(path);
    if (method === 'GET') return jsonResponse(200, this.#row(entry, expand));
    return path.endsWith('/upload') ? this.#upload(entry, body) : notFoundResponse(path);
  }

  #logIn(body: string): HttpResponse {
    const { identity, secret } = JSON.parse(body) as { readonly identity: string; readonly secret: string };
    if (identity !== simulatedProxyManagerAccount.user || secret !== simulatedProxyManagerAccount.password)
      return jsonResponse(400, { error: { code: 400, message: 'Invalid email or password', message_i18n: 'error.invalid-auth' } });
    if (this.spec.secondFactor === true) return jsonResponse(200, { requires_2fa: true, challenge_token: 'simulated-challenge' });
    const token = `simulated-token-${this.#tokens.size + 1}`;
    this.#tokens.add(token);
    return jsonResponse(200, { token, expires: new Date(this.world.timers.now() + 86_400_000).toISOString() });
  }

  #row({ id, name, provider, meta }: CertificateEntry, expand: readonly string[]): object {
    const [own] = parseCertificateChain(meta.certificate ?? '') ?? [];
    const users = this.hosts.filter((host) => host.certificate === id);
    const expanded = expand.map((relation) => [relation, users.filter(({ kind }) => kind === relation).map((host) => this.#hostRow(host))]);
    return {
      id,
      owner_user_id: 1,
      provider,
      nice_name: name,
      domain_names: [],
      expires_on: formatTimestamp(own?.validUntilMs ?? this.world.beganMs),
      meta,
      ...(Object.fromEntries(expanded) as object),
    };
  }

  #create(body: string): HttpResponse {
    const { nice_name: name, provider } = JSON.parse(body) as { readonly nice_name: string; readonly provider: string };
    const entry: CertificateEntry = { id: this.entries.length + 1, name, provider, meta: {}, file: '' };
    this.entries.push(entry);
    return jsonResponse(201, this.#row(entry, []));
  }

  #upload(entry: CertificateEntry, body: string): HttpResponse {
    const { provider, meta } = entry;
    if (provider !== 'other')
      return jsonResponse(400, { error: { code: 400, message: 'Cannot upload certificates for this type of provider' } });
    const parts = [...body.matchAll(/name="(\w+)"; filename="[^"]+"\r\n[^]*?\r\n\r\n([^]*?)\r\n--/g)].map(([, name = '', text = '']) => [
      name,
      text,
    ]);
    if (parts.length === 0) return jsonResponse(400, { error: 'No files were uploaded' });
    // A part that is missing from the upload keeps its old value.
    Object.assign(meta, Object.fromEntries(parts));
    entry.file = [meta.certificate, meta.intermediate_certificate].filter((text) => text !== undefined).join('\n');
    return jsonResponse(200, meta);
  }

  #save(kind: Relation, id: number, body: string): HttpResponse {
    const host = this.hosts.find((proxyHost) => proxyHost.kind === kind && proxyHost.id === id);
    if (host === undefined) return notFoundResponse(`/nginx/${kind.replace('_', '-')}/${id}`);
    host.certificate = (JSON.parse(body) as { readonly certificate_id?: number }).certificate_id ?? host.certificate;
    if (!this.#isNginxConfigValid()) return jsonResponse(500, { error: { code: 500, message: 'Internal Error' } });
    if (kind === 'dead_hosts') host.withoutTls = true;
    this.reload();
    const entry = this.entries.find((entry) => entry.id === host.certificate);
    return jsonResponse(200, { ...this.#hostRow(host), certificate: entry === undefined ? null : { ...this.#row(entry, []), meta: {} } });
  }

  #hostRow(host: ProxyHost): object {
    const { kind, id, name, certificate } = host;
    return {
      id,
      owner_user_id: 1,
      ...(kind === 'streams' ? { incoming_port: Number(name) } : { domain_names: [name], ssl_forced: true }),
      certificate_id: certificate,
      enabled: true,
      meta: { nginx_online: this.#isOnline(host) },
    };
  }

  /** Returns whether `nginx -t` would pass. */
  #isNginxConfigValid(): boolean {
    return this.#used().every(({ meta }) => findKeyPairProblem(meta.certificate_key ?? '', meta.certificate ?? '') === undefined);
  }

  #used(): readonly CertificateEntry[] {
    return this.entries.filter(({ id, meta }) => meta.certificate !== undefined && this.hosts.some((host) => host.certificate === id));
  }

  #read(): void {
    this.#loaded = new Map(this.#used().map(({ id, file }) => [id, file]));
  }
}

function formatTimestamp(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace('T', ' ');
}

function notFoundResponse(path: string): HttpResponse {
  return jsonResponse(404, { error: { code: 404, message: `Not Found - ${path}` } });
}

function jsonResponse(status: number, body: unknown): HttpResponse {
  return { status, headers: { 'content-type': 'application/json; charset=utf-8' }, body: JSON.stringify(body) };
}
