/**
 * This file has the steps of `run --install git`, which installs proxroll with npm and `proxroll service install` instead of apt.
 *
 * It installs the last commit. The hosts reach no registry, so the lab first fills an npm cache in `build/lab-npm-cache/` and copies it to
 * pve1.
 */
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../command.ts';
import { installPackage } from '../../operator/install.ts';
import { runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { copyGitRepository, gitUrl, prepareNpmCache } from '../../packages/git-source.ts';
import { installFakePvedaemon } from '../page/fake-pvedaemon.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { createCommandVerifier } from '../../operator/verify-command.ts';

/**
 * Installs proxroll from git on the first node, and tries the situations in which the service cannot be installed or used.
 *
 * @throws Error if the installation fails.
 */
export async function installFromGit(cluster: LabCluster, deb: string): Promise<readonly Verdict[]> {
  const { root } = cluster.node('pve1').host;
  await copyGitRepository(root);
  await cp(await prepareNpmCache(), join(root, 'root/.npm'), { recursive: true });
  // npm looks up its cache by the address of the registry from which it was filled.
  const registry = (await run(['npm', 'config', 'get', 'registry'])).trim();
  await runAsOperatorOrThrow(cluster, `npm install -g --offline --registry=${registry} ${gitUrl}`);
  const verify = createCommandVerifier(cluster);
  const verdicts = [await verify('a run without the service says how to install it', 'proxroll run --yes', 2, /proxroll service install/)];
  await installPackage(cluster, deb, 'pve1');
  verdicts.push(await verify('service install is refused next to the Debian package', 'proxroll service install', 2, /Debian package/));
  await runAsOperatorOrThrow(cluster, 'apt-get -q -y remove proxroll');
  return [
    ...verdicts,
    await verify(
      'service install is refused for a copy in a home directory',
      'cp -a /usr/local/lib/node_modules/proxroll /root/copy && /root/copy/dist/proxroll.mjs service install',
      2,
      /installed under \/root/,
    ),
    await verify(
      'service install starts no run and can be repeated',
      'proxroll service install && proxroll service install && test ! -e /var/lib/proxroll/runs',
      0,
      /is installed[^]*is up to date/,
    ),
    await verify(
      'purging the removed Debian package leaves the npm installation working',
      'apt-get -q -y purge proxroll && test -d /etc/proxroll && systemctl is-enabled proxroll-resume.service',
      0,
      /^enabled$/m,
    ),
  ];
}

/** Verifies the other units after the run, then the removal, and finally the switch to the Debian package. */
export async function verifyGitInstallation(cluster: LabCluster, deb: string): Promise<readonly Verdict[]> {
  const verify = createCommandVerifier(cluster);
  await installFakePvedaemon(cluster, cluster.node('pve1').host.root);
  const verdicts = [
    await verify('the service ran the npm installation', 'systemctl show --property=ExecStart proxroll', 0, /node_modules\/proxroll/),
    await verify('the daily check for updates works', 'systemctl start proxroll-updates && systemctl is-active proxroll-updates.timer'),
    await verify('the web UI answers', 'proxroll web on', 0, /The web UI is on/),
    await verify(
      'service uninstall leaves no unit, and keeps the runs',
      `proxroll service uninstall && ls /var/lib/proxroll/runs/* && ! systemctl is-active proxroll-page.socket proxroll-page proxroll-updates.timer &&
! find /etc/systemd/system /usr/lib/systemd/system -name 'proxroll*' ! -name 'proxroll-lab*' ! -type d | grep .`,
    ),
  ];
  await runAsOperatorOrThrow(cluster, 'proxroll service install && systemctl enable --now proxroll.timer');
  await installPackage(cluster, deb, 'pve1');
  return [
    ...verdicts,
    await verify(
      'the Debian package replaces every unit, and the timer stays on',
      `npm uninstall -g proxroll && ! grep -r node_modules /etc/systemd/system /usr/lib/systemd/system &&
systemctl is-active proxroll.timer && systemctl is-enabled proxroll-resume.service && systemctl show --property=ExecStart proxroll`,
      0,
      /path=\/usr\/bin\/proxroll /,
    ),
  ];
}
