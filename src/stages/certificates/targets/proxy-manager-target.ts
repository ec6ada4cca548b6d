/**
 * Deploys a certificate to Nginx Proxy Manager. The existing certificate entry is overwritten and keeps its ID, so the proxy hosts that use
 * the entry get the new certificate.
 */
import type { PasswordCredentials } from '../../../model/network/credentials.ts';
import {
  mutatingCommand,
  summarizeCommandOutput,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { dockerContainersQuery } from '../../../clients/linux/os-facts.ts';
import { certificateFileQuery, savePreviousKeyPair, privateKeyQuery, type TlsKeyPairPaths } from '../clients/key-files.ts';
import { ProxyManagerClient, type ProxyManagerSession, type ProxyManagerCertificate } from '../clients/proxy-manager.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { WebServiceError } from '../../../clients/core/web-service.ts';
import type { NginxProxyManagerConfig } from '../../../config/sections/certificates.ts';
import { parseCertificateChain, certificateNameCovers, findKeyPairProblem } from '../x509.ts';
import { resolveHostAddress } from './file-target.ts';
import { resolveCertificateHost, getLocalNodeShell, type CertificateHostLookupContext } from '../resolve-host.ts';
import { CertificateTargetError, type CertificateTarget } from './target.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** New keys are kept in this folder on the local node until they are uploaded. */
const stagingFolder = '/var/lib/proxroll/certificates';

export async function openProxyManagerTarget(
  name: string,
  names: readonly string[],
  settings: NginxProxyManagerConfig,
  account: PasswordCredentials,
  session: ProxyManagerSession,
  lookup: CertificateHostLookupContext,
): Promise<CertificateTarget> {
  const { shell, http } = lookup.ports;
  const guestShell = settings.vmid === undefined ? undefined : { shell, host: await resolveCertificateHost(settings.vmid, lookup) };
  const host = settings.host ?? (guestShell === undefined ? '' : await resolveHostAddress(guestShell));
  const origin = `${settings.https ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${settings.port}`;
  const manager = new ProxyManagerClient(origin, account, http, session);
  const all = await manager.listCertificates();
  const entry = findProxyManagerCertificate(all, name, names, settings.certificate);
  if (entry === undefined && !(await manager.canSeeAllItems()))
    throw new CertificateTargetError(
      `the account ${account.user} sees only its own items, so proxroll cannot tell whether the certificate already exists`,
      'let that account see all items: Users > Edit Permissions > Item Visibility',
    );
  const files: TlsKeyPairPaths = { certificate: `${stagingFolder}/${name}/certificate.pem`, key: `${stagingFolder}/${name}/key.pem` };
  const hostShell = getLocalNodeShell(lookup);
  const hosts = (entry?.hosts ?? []).filter(({ served }) => served);
  const servedNames = [...new Set(hosts.flatMap((proxyHost) => proxyHost.names))];
  // A stream (a port forward in Nginx Proxy Manager) has no host names, so its clients may use any of the configured names.
  const stream = servedNames.length === 0 ? hosts.find(({ port }) => port !== undefined) : undefined;
  const reload = async (): Promise<void> => {
    if (entry === undefined || hosts.length === 0) return;
    try {
      if (await manager.reloadNginx(all, entry)) return;
    } catch (error) {
      if (!(error instanceof WebServiceError) || error.kind !== 'refused') throw error;
      if (guestShell === undefined || settings.container === undefined) throw new CertificateTargetError(error.message, error.advice);
    }
    if (guestShell === undefined || settings.container === undefined)
      throw new CertificateTargetError(
        'nginx cannot be reloaded through the API: only "404 Hosts" in Nginx Proxy Manager use the certificate, and saving one to trigger a reload would remove its certificate',
        'set npm.container to the container that runs nginx',
      );
    await reloadNginxInContainer(guestShell, settings.container);
  };
  const upload = async (id: number, pair: { readonly certificate: string; readonly key: string }): Promise<void> => {
    // The key pair is checked first, because nginx cannot start with a key that does not match, which would take all of its sites down.
    const problem = findKeyPairProblem(pair.key, pair.certificate);
    if (problem !== undefined)
      throw new CertificateTargetError(problem, rich`create a new key and certificate: ${cmd`proxroll run --stage certificates --renew`}`);
    await manager.uploadCertificate(id, pair);
  };
  return {
    hostShell,
    files,
    certificate: entry?.certificate ?? '',
    server: { host, port: stream?.port ?? settings.sites_port },
    names: stream === undefined ? servedNames : names,
    unconfiguredNames: servedNames.filter((hostname) => !names.some((wanted) => certificateNameCovers(wanted, hostname))),
    needsCaCertificate: true,
    installNext: async () => {
      const [certificate, key] = [
        await runQuery(hostShell, certificateFileQuery(files, 'next')),
        await runQuery(hostShell, privateKeyQuery(files, 'next')),
      ];
      if (key === undefined)
        throw new CertificateTargetError('the newly generated key file is missing', cmd`proxroll run --stage certificates`);
      const id = entry?.id ?? (await manager.createCertificate(name));
      const before = await manager.getKeyPair(id);
      if (before !== undefined && !isSameCertificate(before.certificate, certificate)) await savePreviousKeyPair(hostShell, files, before);
      await upload(id, { certificate, key });
    },
    restorePrevious: async () => {
      const [certificate, key] = [
        await runQuery(hostShell, certificateFileQuery(files, 'before')),
        await runQuery(hostShell, privateKeyQuery(files, 'before')),
      ];
      if (entry !== undefined && key !== undefined && certificate !== '') await upload(entry.id, { certificate, key });
    },
    reload,
  };
}

function isSameCertificate(pem: string, otherPem: string): boolean {
  return parseCertificateChain(pem)?.[0]?.fingerprint === parseCertificateChain(otherPem)?.[0]?.fingerprint;
}

/**
 * Finds the certificate entry to renew in Nginx Proxy Manager. An entry that is named in the configuration has priority, followed by the
 * entry that hosts with the configured host names use, and finally the entry called `name`.
 *
 * @returns `undefined` if there is no entry yet.
 * @throws CertificateTargetError if several entries match, or if Nginx Proxy Manager renews the entry itself.
 */
export function findProxyManagerCertificate(
  all: readonly ProxyManagerCertificate[],
  name: string,
  names: readonly string[],
  configured: string | number | undefined,
): ProxyManagerCertificate | undefined {
  const byName = all.filter((entry) =>
    configured === undefined ? entry.name === name && entry.provider === 'other' : [entry.id, entry.name].includes(configured),
  );
  const used = all.filter(({ hosts }) =>
    hosts.some((host) => host.names.some((hostname) => names.some((wanted) => certificateNameCovers(wanted, hostname)))),
  );
  const candidates = configured !== undefined || used.length === 0 ? byName : used;
  const [one, another] = candidates.length > 1 ? candidates.filter((candidate) => candidate.name === name) : candidates;
  if (candidates.length > 1 && (one === undefined || another !== undefined)) {
    const listed = candidates.map((candidate) => `${candidate.id} (${candidate.name})`).join(', ');
    throw new CertificateTargetError(
      `several certificates in Nginx Proxy Manager match: ${listed}`,
      'set npm.certificate to the ID of the certificate that proxroll should renew',
    );
  }
  if (configured !== undefined && one === undefined)
    throw new CertificateTargetError(`Nginx Proxy Manager has no certificate ${configured}`, 'correct npm.certificate');
  if (one !== undefined && one.provider !== 'other')
    throw new CertificateTargetError(
      `the certificate ${one.name} comes from ${one.provider}, and Nginx Proxy Manager renews it itself`,
      'remove the certificate from the proxroll configuration, or assign a different certificate to its proxy hosts',
    );
  return one;
}

/**
 * Reloads nginx in its Docker container. A restart is avoided, because nginx would stay down if its configuration were broken.
 *
 * @throws CertificateTargetError
 */
async function reloadNginxInContainer(hostShell: HostShell, wanted: string): Promise<void> {
  const container = findContainerByName(await runQuery(hostShell, dockerContainersQuery), wanted);
  const tested = await hostShell.shell.run(
    hostShell.host,
    readOnlyCommand(commandTimeoutsMs.systemd, 'docker', 'exec', container, 'nginx', '-t'),
  );
  if (tested.exitCode !== 0)
    throw new CertificateTargetError(
      `the nginx configuration test failed: ${summarizeCommandOutput(tested)}`,
      rich`fix the configuration, then test it: ${cmd`docker exec ${posixQuote(container)} nginx -t`}`,
    );
  const reloaded = await hostShell.shell.run(
    hostShell.host,
    mutatingCommand(commandTimeoutsMs.systemd, 'docker', 'exec', container, 'nginx', '-s', 'reload'),
  );
  if (reloaded.exitCode !== 0)
    throw new CertificateTargetError(
      `nginx failed to reload: ${summarizeCommandOutput(reloaded)}`,
      rich`check the container log: ${cmd`docker logs ${posixQuote(container)}`}`,
    );
}

/**
 * Finds the running container with the wanted name or, failing that, the container whose name contains it.
 *
 * @throws CertificateTargetError unless exactly one running container matches.
 */
export function findContainerByName(running: readonly string[], wanted: string): string {
  if (running.includes(wanted)) return wanted;
  const matches = running.filter((name) => name.includes(wanted));
  const [only] = matches;
  if (only !== undefined && matches.length === 1) return only;
  throw new CertificateTargetError(
    only === undefined ? `no running container is named ${wanted}` : `${wanted} matches several containers: ${matches.join(', ')}`,
    `set npm.container to the full name${only === undefined && running.length > 0 ? `; running containers: ${running.join(', ')}` : ''}`,
  );
}
