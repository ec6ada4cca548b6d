/** Deploys a certificate to Nginx Proxy Manager. The entry keeps its ID, so all of its hosts go on using it. */
import type { PasswordCredentials } from '../../../model/network/credentials.ts';
import {
  mutatingCommand,
  summarizeCommandOutput,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { dockerContainersQuery } from '../../../clients/linux/os-facts.ts';
import { certificateFileQuery, savePreviousKeyPair, privateKeyQuery, type KeyFiles } from '../clients/key-files.ts';
import { ProxyManagerClient, type ProxyManagerCertificate } from '../clients/proxy-manager.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { WebServiceError } from '../../../clients/core/web-service.ts';
import type { NginxProxyManagerConfig } from '../../../config/sections/certificates.ts';
import { parseCertificateChain, certificateNameCovers, findKeyPairProblem } from '../x509.ts';
import { resolveHostAddress } from './file-target.ts';
import { resolveCertificateHost, getOwnNodeShell, type HostLookupContext } from '../resolve-host.ts';
import { CertificateTargetError, type CertificateTarget } from './target.ts';

/** New keys are kept in this folder on the local node until they are uploaded. */
const stagingFolder = '/var/lib/proxroll/certificates';

export async function openProxyManagerTarget(
  name: string,
  names: readonly string[],
  said: NginxProxyManagerConfig,
  account: PasswordCredentials,
  around: HostLookupContext,
): Promise<CertificateTarget> {
  const { shell, http } = around.ports;
  const inside = said.vmid === undefined ? undefined : { shell, host: await resolveCertificateHost(said.vmid, around) };
  const host = said.host ?? (inside === undefined ? '' : await resolveHostAddress(inside));
  const origin = `${said.https ? 'https' : 'http'}://${host.includes(':') ? `[${host}]` : host}:${said.port}`;
  const manager = new ProxyManagerClient(origin, account, http);
  const all = await manager.listCertificates();
  const entry = findProxyManagerCertificate(all, name, names, said.certificate);
  if (entry === undefined && !(await manager.canSeeAllItems()))
    throw new CertificateTargetError(
      `${account.user} sees only its own items, so it is not known whether there is a certificate already`,
      'let that account see the items of all: Users, Edit Permissions, Item Visibility',
    );
  const files: KeyFiles = { certificate: `${stagingFolder}/${name}/certificate.pem`, key: `${stagingFolder}/${name}/key.pem` };
  const on = getOwnNodeShell(around);
  const hosts = (entry?.hosts ?? []).filter(({ served }) => served);
  const shown = [...new Set(hosts.flatMap((one) => one.names))];
  // A stream has no hostnames of its own, so its clients may use any of the configured names.
  const stream = shown.length === 0 ? hosts.find(({ port }) => port !== undefined) : undefined;
  const reload = async (): Promise<void> => {
    if (entry === undefined || hosts.length === 0) return;
    try {
      if (await manager.reloadNginx(all, entry)) return;
    } catch (error) {
      if (!(error instanceof WebServiceError) || error.kind !== 'refused') throw error;
      if (inside === undefined || said.container === undefined) throw new CertificateTargetError(error.message, error.next);
    }
    if (inside === undefined || said.container === undefined)
      throw new CertificateTargetError(
        'only 404 hosts use it, and saving those takes their certificate away',
        'say where nginx runs: npm.container',
      );
    await reloadNginxInContainer(inside, said.container);
  };
  const upload = async (id: number, pair: { readonly certificate: string; readonly key: string }): Promise<void> => {
    // With a mismatched key nginx would not start again, which would take all of its sites down.
    const fault = findKeyPairProblem(pair.key, pair.certificate);
    if (fault !== undefined) throw new CertificateTargetError(fault, 'proxroll run --stage certificates --renew, which makes a new one');
    await manager.uploadCertificate(id, pair);
  };
  return {
    on,
    files,
    certificate: entry?.certificate ?? '',
    server: { host, port: stream?.port ?? said.sites_port },
    names: stream === undefined ? shown : names,
    unconfiguredNames: shown.filter((one) => !names.some((wanted) => certificateNameCovers(wanted, one))),
    needsCaCertificate: true,
    installNext: async () => {
      const [certificate, key] = [
        await runQuery(on, certificateFileQuery(files, 'next')),
        await runQuery(on, privateKeyQuery(files, 'next')),
      ];
      if (key === undefined) throw new CertificateTargetError('the new key is gone', 'proxroll run --stage certificates');
      const id = entry?.id ?? (await manager.createCertificate(name));
      const before = await manager.getKeyPair(id);
      if (before !== undefined && !isSameCertificate(before.certificate, certificate)) await savePreviousKeyPair(on, files, before);
      await upload(id, { certificate, key });
    },
    restorePrevious: async () => {
      const [certificate, key] = [
        await runQuery(on, certificateFileQuery(files, 'before')),
        await runQuery(on, privateKeyQuery(files, 'before')),
      ];
      if (entry !== undefined && key !== undefined && certificate !== '') await upload(entry.id, { certificate, key });
    },
    reload,
  };
}

function isSameCertificate(one: string, other: string): boolean {
  return parseCertificateChain(one)?.[0]?.fingerprint === parseCertificateChain(other)?.[0]?.fingerprint;
}

/**
 * Finds the entry to renew: the configured one, otherwise the one used by hosts with these names, otherwise the one called `name`.
 *
 * @returns `undefined` if there is no entry yet.
 * @throws CertificateTargetError if several entries match, or if Nginx Proxy Manager renews the entry itself.
 */
export function findProxyManagerCertificate(
  all: readonly ProxyManagerCertificate[],
  name: string,
  names: readonly string[],
  told: string | number | undefined,
): ProxyManagerCertificate | undefined {
  const called = all.filter((one) =>
    told === undefined ? one.name === name && one.provider === 'other' : [one.id, one.name].includes(told),
  );
  const used = all.filter(({ hosts }) =>
    hosts.some((host) => host.names.some((one) => names.some((wanted) => certificateNameCovers(wanted, one)))),
  );
  const found = told !== undefined || used.length === 0 ? called : used;
  const [one, another] = found.length > 1 ? found.filter((some) => some.name === name) : found;
  if (found.length > 1 && (one === undefined || another !== undefined)) {
    const listed = found.map((some) => `${some.id} (${some.name})`).join(', ');
    throw new CertificateTargetError(`it has several certificates that may be meant: ${listed}`, 'say which one: npm.certificate: NUMBER');
  }
  if (told !== undefined && one === undefined) throw new CertificateTargetError(`it has no certificate ${told}`, 'correct npm.certificate');
  if (one !== undefined && one.provider !== 'other')
    throw new CertificateTargetError(
      `${one.name} is one of ${one.provider}, which it renews itself`,
      'take it out of the configuration, or choose another one for its hosts',
    );
  return one;
}

/**
 * Reloads nginx instead of restarting it, because it would not start again with a broken configuration.
 *
 * @throws CertificateTargetError
 */
async function reloadNginxInContainer(on: HostShell, wanted: string): Promise<void> {
  const container = findContainerByName(await runQuery(on, dockerContainersQuery), wanted);
  const tested = await on.shell.run(on.host, readOnlyCommand(commandTimeoutsMs.systemd, 'docker', 'exec', container, 'nginx', '-t'));
  if (tested.exitCode !== 0)
    throw new CertificateTargetError(
      `nginx does not accept its configuration: ${summarizeCommandOutput(tested)}`,
      `fix it, then: docker exec ${container} nginx -t`,
    );
  const told = await on.shell.run(
    on.host,
    mutatingCommand(commandTimeoutsMs.systemd, 'docker', 'exec', container, 'nginx', '-s', 'reload'),
  );
  if (told.exitCode !== 0)
    throw new CertificateTargetError(`nginx does not reload: ${summarizeCommandOutput(told)}`, `see its log: docker logs ${container}`);
}

/** @throws CertificateTargetError unless exactly one running container matches. */
export function findContainerByName(running: readonly string[], wanted: string): string {
  if (running.includes(wanted)) return wanted;
  const like = running.filter((name) => name.includes(wanted));
  const [only] = like;
  if (only !== undefined && like.length === 1) return only;
  throw new CertificateTargetError(
    only === undefined ? `no container is called ${wanted}` : `${wanted} may be any of ${like.join(', ')}`,
    `write its full name: npm.container${only === undefined && running.length > 0 ? `; there are ${running.join(', ')}` : ''}`,
  );
}
