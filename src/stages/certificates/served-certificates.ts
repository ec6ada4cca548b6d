/** Finds the server that uses a certificate, and reads which certificate it actually serves to clients. */
import { WebServiceError } from '../../clients/core/web-service.ts';
import type { CertificateConfig } from '../../config/sections/certificates.ts';
import { wildcardToProbeHostname, parseCertificateChain, type Certificate } from './x509.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { NetworkProbeError, type NetworkProbe } from '../../ports/net.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { ProxyManagerSession } from './clients/proxy-manager.ts';
import { openFileCertificateTarget } from './targets/file-target.ts';
import { openProxyManagerTarget } from './targets/proxy-manager-target.ts';
import { CertificateTargetError, type CertificateTarget } from './targets/target.ts';
import { cmd } from '../../model/text/rich-text.ts';

/** Holds the certificate that a client receives for one hostname, or why it receives none. */
export type ServedCertificate = { readonly name: string } & ({ readonly certificate: Certificate } | { readonly why: string });

export async function openCertificateTarget(
  name: string,
  settings: CertificateConfig,
  runtime: Pick<Runtime, 'ports' | 'config' | 'logins' | 'sessions'>,
  cluster: Pick<ClusterState, 'nodes' | 'ownNode'>,
): Promise<CertificateTarget> {
  const { ports, config, logins, sessions } = runtime;
  const lookup = { ports, config, cluster };
  const { npm, files } = settings;
  if (files !== undefined) return openFileCertificateTarget(settings, files, lookup);
  const key = `certificates.${name}`;
  const login = logins?.[key];
  if (npm === undefined || login === undefined || !('user' in login))
    throw new CertificateTargetError('the credentials for Nginx Proxy Manager cannot be read', cmd`proxroll config check`);
  const open = sessions?.get(key);
  const session = open instanceof ProxyManagerSession ? open : new ProxyManagerSession();
  sessions?.set(key, session);
  try {
    return await openProxyManagerTarget(name, settings.names, npm, login, session, lookup);
  } catch (error) {
    if (error instanceof WebServiceError) throw new WebServiceError(error.kind, `Nginx Proxy Manager: ${error.message}`, error.advice);
    throw error;
  }
}

const handshakeTimeoutMs = 5_000;

export async function fetchServedCertificates(
  { server, names }: Pick<CertificateTarget, 'server' | 'names'>,
  net: NetworkProbe,
): Promise<readonly ServedCertificate[]> {
  return Promise.all(
    names.map(async (name): Promise<ServedCertificate> => {
      try {
        const [certificate] =
          parseCertificateChain(await net.fetchCertificateChain(wildcardToProbeHostname(name), server, handshakeTimeoutMs)) ?? [];
        return certificate === undefined ? { name, why: 'the server did not send a valid certificate' } : { name, certificate };
      } catch (error) {
        if (!(error instanceof NetworkProbeError)) throw error;
        return { name, why: error.message };
      }
    }),
  );
}

export function getInstalledCertificate({ certificate }: Pick<CertificateTarget, 'certificate'>): Certificate | undefined {
  return parseCertificateChain(certificate)?.[0];
}

/**
 * Returns true if the server presents a certificate that is newer than the given one. In that case someone has replaced the certificate
 * directly on the server, so reloading the server would not help.
 */
export function servesNewerCertificate(served: readonly ServedCertificate[], { fingerprint, validFromMs: fromMs }: Certificate): boolean {
  return served.some(
    (entry) => 'certificate' in entry && entry.certificate.fingerprint !== fingerprint && entry.certificate.validFromMs > fromMs,
  );
}

/** Returns a message for each hostname under which clients receive a different certificate, or none at all. */
export function listServedCertificateMismatches(served: readonly ServedCertificate[], fingerprint: string): readonly string[] {
  return served.flatMap((entry) => {
    if ('why' in entry) return [`${entry.name}: ${entry.why}`];
    const { certificate } = entry;
    if (certificate.fingerprint === fingerprint) return [];
    const until = new Date(certificate.validUntilMs).toISOString().slice(0, 10);
    return [`${entry.name} serves a different certificate (issued by ${certificate.issuer}, valid until ${until})`];
  });
}
