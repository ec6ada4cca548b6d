/** Upgrades a node from Proxmox VE 8 to 9, as its administrator does by hand. */
import { defaultKernelByPveMajor, type SimNode } from '../hosts/node.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import { applyPackageInstall } from './apt.ts';
import { buildInstalledPackages, toSimPendingPackage } from './apt-state.ts';

/** Switches the repositories and installs the packages of release 9. The node keeps its old kernel until it reboots. */
export function upgradeNodeToPve9(world: SimCluster, node: SimNode): void {
  if (node.pve === 9) return;
  const { apt, repositories } = node;
  for (const [index, repository] of repositories.entries())
    repositories[index] = { ...repository, suite: repository.suite.replace('bookworm', 'trixie') };
  apt.pending = [];
  apt.unseen = [];
  node.pve = 9;
  // Ceph's release is upgraded separately.
  const packages = Object.entries(buildInstalledPackages(9, [defaultKernelByPveMajor[9]])).filter(([name]) => !name.startsWith('ceph'));
  for (const [name, to] of packages) applyPackageInstall(world, node, toSimPendingPackage({ name, to }, apt.installed));
}
