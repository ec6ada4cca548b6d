/**
 * Sets up TLS on a simulated host: a web server with certificate files, or Nginx Proxy Manager. Both read new certificates only
 * when they are reloaded.
 */
import { parseCertificateChain, findKeyPairProblem } from '../../../src/stages/certificates/x509.ts';
import { SimProxyManager } from '../proxy-manager.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { CertificateAuthoritySpec, OsSpec, TlsServerSpec } from '../../world/spec.ts';
import { createSimAuthorities, createCertificatePair, type SimTlsServer } from './certificates.ts';
import type { SimEnvironment } from '../../world/environment.ts';

/** A server that reads its certificate from files. */
class WebServer implements SimTlsServer {
  #read: string;
  #ignores: number;

  constructor(
    private readonly node: SimNode,
    private readonly spec: TlsServerSpec,
  ) {
    this.#read = this.#onDisk();
    this.#ignores = spec.ignoresReloads ?? 0;
  }

  get names(): readonly string[] {
    return (this.spec.names ?? []).filter((name) => !name.startsWith('*'));
  }

  findRestartError(): string | undefined {
    const { certificate, key } = this.spec;
    const { files } = this.node;
    if (!files.has(certificate)) return this.names.length === 0 ? undefined : 'its certificate is gone';
    return findKeyPairProblem(
      (files.get(key) ?? '').replaceAll(/-----BEGIN CERTIFICATE-----[^]*?-----END CERTIFICATE-----\n/g, ''),
      this.#onDisk(),
    );
  }

  getServedCertificate(): string | undefined {
    return this.#read === '' ? undefined : this.#read;
  }

  reload(): void {
    if (this.#ignores-- > 0) return;
    this.#read = this.#onDisk();
  }

  #onDisk(): string {
    const found = parseCertificateChain(this.node.files.get(this.spec.certificate) ?? '') ?? [];
    return found.map(({ pem }) => pem).join('');
  }
}

/** Returns the absolute path of the authority's certificate or key. */
export function getAuthorityFilePath({ user = 'ca', ...named }: CertificateAuthoritySpec, which: 'certificate' | 'key'): string {
  const name = named[which] ?? (which === 'key' ? 'ca.key' : 'ca.crt');
  return name.startsWith('/') ? name : `/home/${user}/${name}`;
}

/** Creates the authority, certificate and servers that the host's spec describes. */
export function setUpTlsOnHost(
  world: SimEnvironment,
  node: SimNode,
  { authority, tls, manager }: Pick<OsSpec, 'authority' | 'tls' | 'manager'>,
): void {
  if (authority !== undefined) {
    const { certificate, key } = createSimAuthorities(world, authority).root;
    node.files.set(getAuthorityFilePath(authority, 'certificate'), certificate);
    node.files.set(getAuthorityFilePath(authority, 'key'), key);
    node.authority = authority;
  }
  if (tls !== undefined) {
    const { names = [] } = tls;
    if (names.length > 0) {
      const { certificate, key } = createCertificatePair(world, names, tls.leftMs);
      node.files.set(tls.key, tls.key === tls.certificate ? `${certificate}${key}` : key);
      if (tls.key !== tls.certificate) node.files.set(tls.certificate, certificate);
    }
    node.tls = new WebServer(node, tls);
    node.extraCsrNames = tls.requestsAlso ?? [];
  }
  if (manager !== undefined) node.tls = new SimProxyManager(world, manager);
}
