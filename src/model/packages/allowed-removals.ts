/** Decides which packages an upgrade may remove. */
import { listRemovalsWithoutSuccessor } from './library-renames.ts';
import { type PackageSet, packageGlobToRegExp } from './package-set.ts';

const essentialPackages =
  /^(proxmox-ve|proxmox-default-kernel|pve-manager|qemu-server|pve-container|pve-cluster|pve-ha-manager|pve-qemu-kvm|lxc-pve|corosync|ceph-.+|proxroll)$/;

/**
 * Lists the removals that always stop a run: essential packages and the running kernel.
 *
 * @param runningKernel - The output of `uname -r`.
 */
export function findForbiddenPackageRemovals(set: PackageSet, runningKernel: string | undefined): readonly string[] {
  return set.removals.filter(
    (name) => essentialPackages.test(name) || (runningKernel !== undefined && getKernelRelease(name) === runningKernel),
  );
}

/**
 * Lists the package removals that need permission in the configuration but do not have it. Old kernels need no permission, because apt
 * already protects the important kernels. Neither do renamed libraries.
 *
 * @param allowed - Package names or patterns with `*`.
 */
export function findUnexpectedPackageRemovals(
  set: PackageSet,
  runningKernel: string | undefined,
  allowed: readonly string[],
): readonly string[] {
  const forbidden = findForbiddenPackageRemovals(set, runningKernel);
  const patterns = allowed.map(packageGlobToRegExp);
  return listRemovalsWithoutSuccessor(set).filter(
    (name) =>
      !forbidden.includes(name) &&
      !(runningKernel !== undefined && getKernelRelease(name) !== undefined) &&
      !patterns.some((pattern) => pattern.test(name)),
  );
}

/** Extracts `6.14.8-2-pve` from `proxmox-kernel-6.14.8-2-pve-signed`. `proxmox-kernel-helper` is excluded, because it is not a kernel. */
function getKernelRelease(name: string): string | undefined {
  return /^(?:proxmox-kernel|pve-kernel|linux-image)-(?!helper$)(.+?)(?:-signed)?$/.exec(name)?.[1];
}
