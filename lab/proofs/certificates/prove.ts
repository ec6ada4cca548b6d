/**
 * The `certificates` proof signs certificates with the real openssl, in a certificate authority that has its own user, and
 * serves them with a real nginx. One certificate is in Nginx Proxy Manager and three are in files. Of those three, one is
 * reloaded normally, one late, and one never.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { simulatedProxyManagerAccount } from '../../../sim/services/proxy-manager.ts';
import { createCertificatePair } from '../../../sim/services/tls/certificates.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { grantProxrollSshAccess } from '../../operator/grant-access.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { killServiceRepeatedly } from '../patching/prove.ts';
import { printHeading, printSection, formatSeconds, formatVerdicts } from '../../verification/report.ts';
import { runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import { bootWebServerHost, serveProxyManager, formatNginxSites } from './web-server.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { LabRequest } from '../../cli/request.ts';

/** This script ignores the first call and reloads nginx on the second. */
const lateReloadScript = `#!/bin/sh
[ -e /run/told ] && exec systemctl reload nginx
touch /run/told
`;

/** This script creates a certificate authority with the commands from docs/extras.md. */
const createAuthorityScript = `useradd --create-home ca
runuser -u ca -- sh -c 'cd ~ca && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -keyout ca.key -out ca.crt -subj "/CN=Home CA"'`;

export async function proveCertificates(labRun: LabRun, { deb, suite, nodes }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`certificates, ${suite}, ${nodes} nodes`);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  // The hosts boot one after the other, because the repository builds one package at a time.
  const authority = await bootWebServerHost(cluster, labRun, 'authority', 51);
  const web = await bootWebServerHost(cluster, labRun, 'web', 52);
  await cluster.ssh.run(authority.address, createAuthorityScript);
  const manager = await serveProxyManager(cluster, world, web);
  const fileSites = ['web', 'late', 'deaf'] as const;
  for (const name of fileSites) {
    const folder = join(web.root, 'etc/nginx/certificates', name);
    const pair = createCertificatePair(world, [`${name}.home.arpa`], 10 * 86_400_000);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'fullchain.pem'), pair.certificate);
    await writeFile(join(folder, 'privkey.pem'), pair.key, { mode: 0o640 });
  }
  const inFiles = fileSites.map((name) => [`${name}.home.arpa`, `/etc/nginx/certificates/${name}`]);
  const managed = ['app.home.arpa', 'photos.home.arpa'].map((name) => [name, '/data/custom_ssl/npm-1']);
  const sites = Object.fromEntries([...inFiles, ...managed]) as Readonly<Record<string, string>>;
  await writeFile(join(web.root, 'etc/nginx/conf.d/sites.conf'), formatNginxSites(manager.port, sites));
  await writeFile(join(web.root, 'usr/local/bin/late-reload'), lateReloadScript, { mode: 0o755 });
  await cluster.ssh.run(web.address, 'nginx -t && systemctl restart nginx');

  await installProxroll(cluster, { deb });
  const root = cluster.node('pve1').host.root;
  await writeFile(join(root, 'etc/proxroll/npm'), `${simulatedProxyManagerAccount.password}\n`, { mode: 0o600 });
  const files = (name: string, reload: string): string =>
    `  ${name}:
    names: [${name}.home.arpa]
    ca: authority
    files: { on: web, certificate: /etc/nginx/certificates/${name}/fullchain.pem, key: /etc/nginx/certificates/${name}/privkey.pem, test: [nginx, -t], reload: [${reload}] }
`;
  await writeFile(
    join(root, 'etc/proxroll/config.yaml'),
    `${nodes === 1 ? 'guests: { policy: { all: shutdown } }\n' : ''}machines:
  authority: { kind: linux, host: ${authority.address} }
  web: { kind: linux, host: ${web.address} }
certificates:
  proxy:
    names: ['*.home.arpa']
    ca: authority
    npm: { host: ${web.address}, login: { user: ${simulatedProxyManagerAccount.user}, password: { file: /etc/proxroll/npm } } }
${files('web', 'systemctl, reload, nginx')}${files('late', 'late-reload')}${files('deaf', '"true"')}`,
  );
  await runAsOperatorOrThrow(cluster, 'proxroll config check');
  for (const [name, { address }] of Object.entries({ authority, web })) await grantProxrollSshAccess(cluster, { name, address });
  await runAsOperatorOrThrow(cluster, 'proxroll plan --stage certificates');

  printHeading('one start of the service');
  const readFingerprints = () => readServedFingerprints(cluster, web.address, Object.keys(sites));
  const before = await readFingerprints();
  const startedMs = Date.now();
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const { killed } = await killServiceRepeatedly(cluster, 2);
  const ended = await waitForServiceEnd(cluster);
  const tookMs = Date.now() - startedMs;
  const after = await readFingerprints();
  const { stdout: report } = await captureAsOperator(cluster, 'proxroll report --verbose');
  const output = report.replaceAll(/\s+/g, ' ');
  await runAsOperator(cluster, 'proxroll metrics | grep certificate');
  const renewed = Object.keys(sites).filter((name) => name !== 'deaf.home.arpa');
  const findLeftoverKeysScript = `find /var/lib/proxroll/certificates -type f 2>/dev/null; grep -rl --exclude-dir=ssh 'PRIVATE KEY' /var/lib/proxroll; journalctl -u proxroll -u proxroll-resume | grep -c 'PRIVATE KEY' | grep -vx 0; true`;
  const caCertificate = await cluster.ssh.run(authority.address, 'cat ~ca/ca.crt');
  await writeFile(join(root, 'root/ca.crt'), caCertificate);
  const verdicts = [
    createVerdict(`proxroll was killed twice`, killed === 2 ? [] : [`${killed} times; the run was over before`]),
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict(
      'a TLS client that trusts the CA receives a new certificate for each name',
      (await Promise.all(renewed.map((name) => findTrustErrors(cluster, web.address, name)))).flat(),
    ),
    createVerdict('the old certificate is restored on the server that does not reload, and this is reported', [
      ...(after['deaf.home.arpa'] === before['deaf.home.arpa'] ? [] : ['it shows another one']),
      ...(/certificate deaf\b.* is not served to clients .*the previous certificate was restored/.test(output)
        ? []
        : ['it was not reported']),
      ...splitNonEmptyLines(await cluster.ssh.run(web.address, 'nginx -t 2>&1 | grep -v "is ok\\|is successful" || true')),
    ]),
    createVerdict(
      'Nginx Proxy Manager hosts keep their certificate ID',
      manager.simulated.entries.length === 1 ? [] : ['there is another one'],
    ),
    createVerdict(
      "the key's permissions are unchanged",
      splitNonEmptyLines(await cluster.ssh.run(web.address, 'find /etc/nginx/certificates -name privkey.pem ! -perm 640')),
    ),
    createVerdict("no stray key is left in proxroll's state or next to the keys in use", [
      ...splitNonEmptyLines(await cluster.ssh.run(getFirstNodeAddress(cluster), findLeftoverKeysScript)),
      ...splitNonEmptyLines(await cluster.ssh.run(web.address, 'find /etc/nginx -name ".*proxroll*"')),
    ]),
  ];

  printHeading('the next run renews nothing that it has renewed');
  await runServiceToEnd(cluster);
  const afterSecondRun = await readFingerprints();
  verdicts.push(
    createVerdict(
      'all servers present the same certificates as before',
      Object.keys(sites).filter((name) => afterSecondRun[name] !== after[name]),
    ),
  );
  printSection('figures', `  ${killed} kills, ${renewed.length} names: ${formatSeconds(tookMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  manager.server.closeAllConnections();
  manager.server.close();
  return verdicts;
}

function splitNonEmptyLines(text: string): readonly string[] {
  return text.split('\n').filter((line) => line !== '');
}

/** Returns the certificate fingerprint that a client on the first node sees for each name. */
async function readServedFingerprints(
  cluster: LabCluster,
  address: string,
  names: readonly string[],
): Promise<Readonly<Record<string, string>>> {
  const all = names.map(async (name) => {
    const script = `openssl s_client -connect ${address}:443 -servername ${name} </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256`;
    return [name, (await cluster.ssh.run(getFirstNodeAddress(cluster), script)).trim()] as const;
  });
  return Object.fromEntries(await Promise.all(all));
}

async function findTrustErrors(cluster: LabCluster, address: string, name: string): Promise<readonly string[]> {
  const script = `openssl s_client -connect ${address}:443 -servername ${name} -CAfile /root/ca.crt -verify_hostname ${name} -verify_return_error </dev/null 2>&1 | grep -m 1 'Verify return code'`;
  const { stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), script);
  return /: 0 \(ok\)/.test(stdout) ? [] : [`${name}: ${stdout.trim() || 'no answer'}`];
}
