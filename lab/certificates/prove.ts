/**
 * The proof `certificates`: an authority with a user of its own signs by the real openssl, and a real nginx shows what it is given. One certificate is
 * in Nginx Proxy Manager, one in files; of two others one server reloads late, and one not at all.
 */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { simulatedProxyManagerAccount } from '../../sim/services/proxy-manager.ts';
import { createCertificatePair } from '../../sim/services/tls/certificates.ts';
import { LabCluster } from '../cluster.ts';
import { install } from '../install.ts';
import { letIn } from '../let-in.ts';
import { first, tell, tellMust, told } from '../operator.ts';
import { killAgain } from '../patching/prove.ts';
import { heading, section, seconds, verdictsText } from '../proof-text.ts';
import { serviceRun, untilOver } from '../service.ts';
import { verdict, type Verdict } from '../verdict.ts';
import { giveWorld, usualGuests } from '../world.ts';
import { bootHost, serveManager, sitesText } from './web-server.ts';
import type { LabRun } from '../lab-run.ts';
import type { Request } from '../request.ts';

/** Told a second time it does what it is told. */
const lateReload = `#!/bin/sh
[ -e /run/told ] && exec systemctl reload nginx
touch /run/told
`;

/** As an administrator makes one, with the lines of docs/certificates.md. */
const makeAuthority = `useradd --create-home ca
runuser -u ca -- sh -c 'cd ~ca && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -keyout ca.key -out ca.crt -subj "/CN=Home CA"'`;

/** @returns every obligation with whether it held */
export async function proveCertificates(labRun: LabRun, { deb, suite, nodes }: Request): Promise<readonly Verdict[]> {
  heading(`certificates, ${suite}, ${nodes} nodes`);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await giveWorld(cluster, usualGuests(nodes));
  // One after the other: the repository makes one package at a time.
  const authority = await bootHost(cluster, labRun, 'authority', 51);
  const web = await bootHost(cluster, labRun, 'web', 52);
  await cluster.ssh.run(authority.address, makeAuthority);
  const manager = await serveManager(cluster, world, web);
  const own = ['web', 'late', 'deaf'] as const;
  for (const name of own) {
    const folder = join(web.root, 'etc/nginx/certificates', name);
    const pair = createCertificatePair(world, [`${name}.home.arpa`], 10 * 86_400_000);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'fullchain.pem'), pair.certificate);
    await writeFile(join(folder, 'privkey.pem'), pair.key, { mode: 0o640 });
  }
  const inFiles = own.map((name) => [`${name}.home.arpa`, `/etc/nginx/certificates/${name}`]);
  const managed = ['app.home.arpa', 'photos.home.arpa'].map((name) => [name, '/data/custom_ssl/npm-1']);
  const sites = Object.fromEntries([...inFiles, ...managed]) as Readonly<Record<string, string>>;
  await writeFile(join(web.root, 'etc/nginx/conf.d/sites.conf'), sitesText(manager.port, sites));
  await writeFile(join(web.root, 'usr/local/bin/late-reload'), lateReload, { mode: 0o755 });
  await cluster.ssh.run(web.address, 'nginx -t && systemctl restart nginx');

  await install(cluster, { deb });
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
    `${nodes === 1 ? 'guests: { default: shutdown }\n' : ''}machines:
  authority: { kind: linux, host: ${authority.address} }
  web: { kind: linux, host: ${web.address} }
certificates:
  proxy:
    names: ['*.home.arpa']
    ca: authority
    npm: { host: ${web.address}, login: { user: ${simulatedProxyManagerAccount.user}, password: { file: /etc/proxroll/npm } } }
${files('web', 'systemctl, reload, nginx')}${files('late', 'late-reload')}${files('deaf', '"true"')}`,
  );
  await tellMust(cluster, 'proxroll config check');
  for (const [name, { address }] of Object.entries({ authority, web })) await letIn(cluster, { name, address });
  await tellMust(cluster, 'proxroll plan --stage certificates');

  heading('one start of the service');
  const shown = () => shownBy(cluster, web.address, Object.keys(sites));
  const before = await shown();
  const startedMs = Date.now();
  await tell(cluster, 'systemctl start proxroll.service');
  const { killed } = await killAgain(cluster, 2);
  const ended = await untilOver(cluster);
  const tookMs = Date.now() - startedMs;
  const after = await shown();
  const { stdout: report } = await told(cluster, 'proxroll report');
  const said = report.replaceAll(/\s+/g, ' ');
  await tell(cluster, 'proxroll metrics | grep certificate');
  const renewed = Object.keys(sites).filter((name) => name !== 'deaf.home.arpa');
  const leftBehind = `find /var/lib/proxroll/certificates -type f 2>/dev/null; grep -rl --exclude-dir=ssh 'PRIVATE KEY' /var/lib/proxroll; journalctl -u proxroll -u proxroll-resume | grep -c 'PRIVATE KEY' | grep -vx 0; true`;
  const root_ = await cluster.ssh.run(authority.address, 'cat ~ca/ca.crt');
  await writeFile(join(root, 'root/ca.crt'), root_);
  const verdicts = [
    verdict(`proxroll was killed twice`, killed === 2 ? [] : [`${killed} times; the run was over before`]),
    verdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    verdict(
      'a TLS client that trusts the authority is shown a new certificate under each name',
      (await Promise.all(renewed.map((name) => trusted(cluster, web.address, name)))).flat(),
    ),
    verdict('the server that does not reload has its old certificate back, and that is said', [
      ...(after['deaf.home.arpa'] === before['deaf.home.arpa'] ? [] : ['it shows another one']),
      ...(/certificate deaf is not served to clients .*the previous certificate was restored/.test(said) ? [] : ['it is not said']),
      ...lines(await cluster.ssh.run(web.address, 'nginx -t 2>&1 | grep -v "is ok\\|is successful" || true')),
    ]),
    verdict(
      'hosts of Nginx Proxy Manager have kept their certificate by its number',
      manager.simulated.entries.length === 1 ? [] : ['there is another one'],
    ),
    verdict(
      'who may read the key has not changed',
      lines(await cluster.ssh.run(web.address, 'find /etc/nginx/certificates -name privkey.pem ! -perm 640')),
    ),
    verdict('no key lies about, in the state of proxroll or beside those in use', [
      ...lines(await cluster.ssh.run(first(cluster), leftBehind)),
      ...lines(await cluster.ssh.run(web.address, 'find /etc/nginx -name ".*proxroll*"')),
    ]),
  ];

  heading('the next run renews nothing that it has renewed');
  await serviceRun(cluster);
  const again = await shown();
  verdicts.push(
    verdict(
      'all show the same as before',
      Object.keys(sites).filter((name) => again[name] !== after[name]),
    ),
  );
  section('figures', `  ${killed} kills, ${renewed.length} names: ${seconds(tookMs)}`);
  section('obligations', verdictsText(verdicts));
  manager.server.closeAllConnections();
  manager.server.close();
  return verdicts;
}

function lines(text: string): readonly string[] {
  return text.split('\n').filter((line) => line !== '');
}

/** Fingerprints by name, as a client on the first node sees them. */
async function shownBy(cluster: LabCluster, address: string, names: readonly string[]): Promise<Readonly<Record<string, string>>> {
  const all = names.map(async (name) => {
    const script = `openssl s_client -connect ${address}:443 -servername ${name} </dev/null 2>/dev/null | openssl x509 -noout -fingerprint -sha256`;
    return [name, (await cluster.ssh.run(first(cluster), script)).trim()] as const;
  });
  return Object.fromEntries(await Promise.all(all));
}

async function trusted(cluster: LabCluster, address: string, name: string): Promise<readonly string[]> {
  const script = `openssl s_client -connect ${address}:443 -servername ${name} -CAfile /root/ca.crt -verify_hostname ${name} -verify_return_error </dev/null 2>&1 | grep -m 1 'Verify return code'`;
  const { stdout } = await cluster.ssh.try(first(cluster), script);
  return /: 0 \(ok\)/.test(stdout) ? [] : [`${name}: ${stdout.trim() || 'no answer'}`];
}
