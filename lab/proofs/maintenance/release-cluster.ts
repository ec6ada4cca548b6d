/** This file boots a cluster on the last Proxmox VE 8 release, with a repository that also offers Debian 13 and Proxmox VE 9. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster, buildDefaultGuests, hasDebian13 } from '../../cluster/simulated-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import { removeBootIdDropIns } from '../../hosts/overlay-layer.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { listProxmoxPackages, type DebianPackage, type PackageFile, type ReleaseName } from '../../packages/proxmox-packages.ts';
import { LabAptRepository } from '../../packages/repository.ts';
import type { Suite } from '../../suite.ts';
import { prepareTools } from '../../tools.ts';
import type { ClusterFixture } from '../trouble/fixture.ts';
import { downloadTrixiePackages } from './trixie-packages.ts';

/** The lab's `pve8to9` stops before its summary while this file exists on the host. */
export const pve8to9CutShortFile = '/run/pve8to9-cut-short';

/** pve-manager 9 ships this source enabled. The lab serves nothing there, so `apt-get update` fails as it does without a subscription. */
const enterpriseSource: PackageFile = {
  path: '/etc/apt/sources.list.d/pve-enterprise.sources',
  text: `Types: deb\nURIs: http://${switchAddress}/enterprise/debian/pve\nSuites: trixie\nComponents: pve-enterprise\nTrusted: yes\n`,
};

export interface ReleaseUpgradeFixture extends ClusterFixture {
  /** The trixie suite, which is served at the same addresses as the cluster's bookworm suite. */
  readonly trixie: LabAptRepository;
}

export async function createReleaseUpgradeFixture(labRun: LabRun, deb: string): Promise<ReleaseUpgradeFixture> {
  const proxmoxPackages = await listPackagesWithUpgradeFiles('bookworm', 'v2');
  const cluster = await LabCluster.make({ suite: 'bookworm', nodes: 3, firmwareMs: 2_000, proxmoxPackages }, labRun);
  const tools = await prepareTools();
  const trixie = new LabAptRepository('trixie', cluster.repository.folder, tools);
  await trixie.add(await listPackagesWithUpgradeFiles('trixie', 'v1'));
  await trixie.addDebianPackages(await downloadTrixiePackages(tools));
  // Syncing each unpacked file to the machine's disk would take longer than the rest of the upgrade.
  for (const { host } of cluster.nodes) await writeFile(join(host.root, 'etc/dpkg/dpkg.cfg.d/proxroll-lab'), 'force-unsafe-io\n');
  cluster.record.listen(({ type, host }) => {
    const node = cluster.node(host);
    if (type === 'powered-on' && hasDebian13(node)) removeBootIdDropIns(node.host.root);
  });
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(3));
  const beganMs = Date.now();
  await Promise.all(cluster.nodes.map(({ address }) => cluster.ssh.run(address, 'apt-get -q --error-on=any update')));
  await installProxroll(cluster, { deb });
  return { cluster, world, beganMs, carrier: cluster.node('pve1'), trixie };
}

/** Returns the stub packages of a release, in which pve-manager also has the files that matter for the upgrade from 8 to 9. */
export async function listPackagesWithUpgradeFiles(suite: Suite, release: ReleaseName): Promise<readonly DebianPackage[]> {
  const pve8to9 = { path: '/usr/bin/pve8to9', text: await readFile(new URL('pve8to9.sh', import.meta.url)), executable: true };
  return listProxmoxPackages(suite, release).map((stub) => {
    if (stub.name !== 'pve-manager') return stub;
    const files = [...(stub.files ?? []), pve8to9];
    return suite === 'bookworm' ? { ...stub, files } : { ...stub, files: [...files, enterpriseSource], conffiles: [enterpriseSource.path] };
  });
}
