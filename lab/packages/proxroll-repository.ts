/**
 * This file serves proxroll from a signed repository like the one that `./build.sh repository` creates, and builds a newer
 * version to upgrade to.
 */
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../command.ts';
import { switchAddress } from '../hosts/network.ts';
import { runAsOperatorOrThrow } from '../operator/terminal.ts';
import { prepareTools } from '../tools.ts';
import { readLatestJournalEntries } from '../verification/journal.ts';
import { createVerdict } from '../verification/verdict.ts';
import type { LabCluster } from '../cluster/lab-cluster.ts';
import type { Verdict } from '../verification/verdict.ts';

const script = new URL('../../debian/make-repository', import.meta.url).pathname;

/** Adds a package to the repository and returns the apt source entry for it. */
export async function publishProxrollPackage(cluster: LabCluster, deb: string): Promise<string> {
  const folder = join(cluster.repository.folder, 'proxroll');
  const { path } = await prepareTools();
  await run([script, folder, `http://${switchAddress}/proxroll`, deb], {
    env: { PATH: path, PROXROLL_REPOSITORY_KEY: join(cluster.folder, 'repository.key') },
  });
  return readFile(join(folder, 'proxroll.sources'), 'utf8');
}

export async function installFromRepository(cluster: LabCluster, deb: string, node: string): Promise<void> {
  const sources = await publishProxrollPackage(cluster, deb);
  await writeFile(join(cluster.node(node).host.root, 'etc/apt/sources.list.d/proxroll.sources'), sources);
  await runAsOperatorOrThrow(
    cluster,
    'apt-get -q --error-on=any update && DEBIAN_FRONTEND=noninteractive apt-get -q -y install proxroll',
    node,
  );
}

export interface NewerPackage {
  readonly deb: string;
  readonly version: string;
}

/** Repacks the proxroll package with a higher version number. */
export async function buildNewerProxrollPackage(cluster: LabCluster, deb: string): Promise<NewerPackage> {
  const tree = join(cluster.folder, 'later');
  await run(['dpkg-deb', '--raw-extract', deb, tree]);
  const control = await readFile(join(tree, 'DEBIAN/control'), 'utf8');
  const [, now = ''] = /^Version: (.+)$/m.exec(control) ?? [];
  const version = `${now}+later`;
  await writeFile(join(tree, 'DEBIAN/control'), control.replace(/^Version: .+$/m, `Version: ${version}`));
  for (const name of ['proxroll.cjs', 'program.js', 'page.mjs']) {
    const path = join(tree, 'usr/share/proxroll', name);
    const text = await readFile(path, 'utf8');
    await writeFile(path, text.replaceAll(`"${now}"`, `"${version}"`));
  }
  const later = join(cluster.folder, `proxroll_${version}_all.deb`);
  await run(['dpkg-deb', '--root-owner-group', '-Zgzip', '--build', tree, later]);
  await rm(tree, { recursive: true });
  return { deb: later, version };
}

/**
 * Verifies a run during which proxroll upgraded itself.
 *
 * @param enabled Whether `systemctl enable proxroll` was run beforehand.
 */
export async function verifyProxrollUpgradedItself(
  cluster: LabCluster,
  { version }: NewerPackage,
  enabled: boolean,
): Promise<readonly Verdict[]> {
  const ownNode = cluster.node('pve1');
  const installed = (await cluster.ssh.run(ownNode.address, "dpkg-query -W -f='${Version}' proxroll")).trim();
  const { stdout: timer } = await cluster.ssh.try(ownNode.address, 'systemctl is-enabled proxroll.timer');
  const resumedByVersions = (await readLatestJournalEntries(ownNode)).flatMap(({ event }) =>
    event.type === 'run.resumed' ? [event.version] : [],
  );
  const wanted = enabled ? 'enabled' : 'disabled';
  return [
    createVerdict('the run has upgraded proxroll from its own repository', installed === version ? [] : [installed]),
    createVerdict('the new version finished the run', resumedByVersions.at(-1) === version ? [] : resumedByVersions),
    createVerdict(`the weekly timer is still ${wanted}`, timer.trim() === wanted ? [] : [timer.trim()]),
  ];
}

/** Returns the package itself if its version has been raised since the previous release, and otherwise a copy with a higher version. */
export async function chooseNewerPackage(cluster: LabCluster, deb: string, previousDeb: string): Promise<NewerPackage> {
  const readVersion = async (path: string) => (await run(['dpkg-deb', '--field', path, 'Version'])).trim();
  const version = await readVersion(deb);
  return version === (await readVersion(previousDeb)) ? buildNewerProxrollPackage(cluster, deb) : { deb, version };
}
