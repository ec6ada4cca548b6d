/**
 * Checks that there is disk space for the packages, a new kernel and its initrd. A full disk interrupts dpkg, which is worse than not
 * starting.
 */
import { formatBytes, gib, mib } from '../../../../model/text/format.ts';
import { findFileSystemForPath } from '../../../../model/storage/file-systems.ts';
import type { BootPartitionSpace } from '../../../../model/cluster/node.ts';
import { aptCachePath } from '../../../../model/packages/archive-retention.ts';
import { isEmptyPackageSet } from '../../../../model/packages/package-set.ts';
import {
  buildReadFailureFinding,
  type ReachableNode,
  type PreflightCheck,
  type PreflightScope,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { listKernelReleases } from '../../plan/reboot/reboot-reasons.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import type { Config } from '../../../../config/schema.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** This estimate for a large update is used when apt cannot report the download size. The kernel, firmware and QEMU make up most of it. */
const estimatedDownloadBytes = gib;
/** This margin is added to apt's download size, because refreshed package lists are stored on the same file system. */
const downloadMarginBytes = 64 * mib;

export const checkRootFileSystemSpace: PreflightCheck = ({ hosts, config, scope }) =>
  hosts.filter((host) => mayInstallPackages(host, scope)).flatMap((host) => checkRootUsage(host, config.limits.root_used_percent));

export const checkBootPartitionSpace: PreflightCheck = ({ hosts, config, scope }) =>
  hosts
    .filter((host) => mayInstallPackages(host, scope))
    .flatMap((host) =>
      [
        ...listKernelPaths(host).flatMap((path) => checkKernelSpace(host, path, config.limits.boot_free_mib * mib)),
        checkManagedPartitions(host, config.limits.boot_free_mib * mib, 0),
      ].flat(),
    );

/** Checks the partitions of proxmox-boot-tool as if a kernel were pending. Every run checks the other places for kernels anyway. */
export function checkSpaceForNextKernel(host: ReachableNode, config: Config): readonly Finding[] {
  return [checkManagedPartitions(host, config.limits.boot_free_mib * mib, 1)]
    .flat()
    .map((finding) => ({ ...finding, check: 'boot-space' }));
}

/** A new kernel is usually a little larger than the running one. */
const kernelGrowthFactor = 1.1;

/**
 * proxmox-boot-tool copies each new kernel to all of its partitions. One of 512 MiB with its usual three or four kernels may never have
 * `limits.boot_free_mib` free, so that limit only caps the estimate for each kernel.
 */
function checkManagedPartitions(
  { node, facts: { kernel, pending, bootSpace } }: ReachableNode,
  limitBytes: number,
  minKernelCount: number,
): PreflightCheckFindings {
  if (bootSpace === undefined || !pending.known || !kernel.known || kernel.value.loader?.kind !== 'managed') return [];
  const { partitions, kernelBytes = limitBytes }: BootPartitionSpace = valueOrDefault(bootSpace, { partitions: [] });
  const releases = [...new Set(listKernelReleases(pending.value))];
  return kernel.value.loader.partitions.flatMap(({ uuid, versions, gone }): PreflightCheckFindings => {
    const count = Math.max(minKernelCount, releases.filter((release) => !versions.includes(release)).length);
    if (count === 0 || gone === true) return [];
    const freeBytes = partitions.find((partition) => partition.uuid === uuid)?.freeBytes;
    if (freeBytes === undefined)
      return {
        severity: 'warning',
        subject: node,
        headline: `free space on boot partition ${uuid} of ${node} is unknown`,
        evidence: bootSpace.known ? 'fsck.fat cannot read it' : bootSpace.why,
        advice: rich`on ${node}: ${cmd`proxmox-boot-tool status`}`,
      };
    const requiredBytes = count * Math.min(Math.round(kernelBytes * kernelGrowthFactor), limitBytes);
    if (freeBytes >= requiredBytes) return [];
    return {
      severity: 'blocker',
      subject: node,
      headline: `boot partition ${uuid} of ${node} has too little space for another kernel`,
      evidence: `${formatBytes(freeBytes)} free; ${formatBytes(requiredBytes)} required; it holds ${versions.join(', ') || 'no kernel'}`,
      advice: rich`uninstall an old kernel that it holds, or lower limits.boot_free_mib; to see which are kept, run on ${node}: ${cmd`proxmox-boot-tool kernel list`}`,
    };
  });
}

/** Lists the paths that need space for a new kernel. Plain GRUB reads kernels from `/boot`, so its EFI partition needs no space. */
function listKernelPaths({ facts: { kernel } }: ReachableNode): readonly string[] {
  return kernel.known && kernel.value.loader?.kind === 'grub' ? ['/boot'] : ['/boot', '/boot/efi'];
}

export const checkAptCacheSpace: PreflightCheck = ({ hosts, scope }) =>
  hosts.filter((host) => mayInstallPackages(host, scope)).flatMap(checkDownloadSpace);

/**
 * Returns whether packages may still be installed on the node, which is the only case in which its disk space matters. At the start of a
 * run this is true of every node, because refreshing the package lists may reveal updates.
 */
function mayInstallPackages({ facts }: ReachableNode, scope: PreflightScope): boolean {
  return scope.when === 'start' || !facts.pending.known || !isEmptyPackageSet(facts.pending.value);
}

function checkRootUsage({ node, facts }: ReachableNode, limit: number): PreflightCheckFindings {
  if (!facts.fileSystems.known) return buildReadFailureFinding(node, `free space on ${node} is unknown`, facts.fileSystems.why);
  const root = facts.fileSystems.value.find((row) => row.mountPoint === '/');
  if (root === undefined || root.totalBytes <= 0)
    return buildReadFailureFinding(node, `free space on ${node} is unknown`, 'df reports no size for the root file system');
  const used = ((root.totalBytes - root.freeBytes) / root.totalBytes) * 100;
  if (used <= limit) return [];
  return {
    severity: 'blocker',
    subject: node,
    headline: `root file system of ${node} is ${Math.ceil(used)} % full`,
    evidence: `${formatBytes(root.freeBytes)} of ${formatBytes(root.totalBytes)} free; the limit is ${limit} %`,
    advice: rich`free space on ${node} (old kernels: ${cmd`apt autoremove`}; logs: ${cmd`journalctl --vacuum-size=200M`}), or raise limits.root_used_percent`,
  };
}

/** If `/boot` is not a separate file system, its parent file system is checked. The EFI partition is checked only if it is mounted. */
function checkKernelSpace({ node, facts }: ReachableNode, path: string, requiredBytes: number): PreflightCheckFindings {
  if (!facts.fileSystems.known) return [];
  const row =
    path === '/boot'
      ? findFileSystemForPath(path, facts.fileSystems.value)
      : facts.fileSystems.value.find((candidate) => candidate.mountPoint === path);
  if (row === undefined || row.freeBytes >= requiredBytes) return [];
  return {
    severity: 'blocker',
    subject: node,
    headline: `${path} on ${node} has too little space for another kernel`,
    evidence: `${formatBytes(row.freeBytes)} of ${formatBytes(row.totalBytes)} free${row.mountPoint === path ? '' : ` on ${row.mountPoint}`}; ${formatBytes(requiredBytes)} required`,
    advice: rich`remove old kernels on ${node} (${cmd`apt autoremove`}; ${cmd`proxmox-boot-tool kernel list`}), or lower limits.boot_free_mib`,
  };
}

function checkDownloadSpace({ node, facts }: ReachableNode): PreflightCheckFindings {
  if (!facts.fileSystems.known) return [];
  const row = findFileSystemForPath(aptCachePath, facts.fileSystems.value);
  const downloadBytes = facts.fetchBytes?.known === true ? facts.fetchBytes.value : undefined;
  if (downloadBytes === 0) return [];
  const requiredBytes = downloadBytes === undefined ? estimatedDownloadBytes : downloadBytes + downloadMarginBytes;
  if (row === undefined || row.freeBytes >= requiredBytes) return [];
  const requirement = downloadBytes === undefined ? `${formatBytes(requiredBytes)} required` : `${formatBytes(downloadBytes)} to download`;
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} has too little disk space to download packages`,
    evidence: `${formatBytes(row.freeBytes)} of ${formatBytes(row.totalBytes)} free on ${row.mountPoint}, which holds ${aptCachePath}; ${requirement}`,
    advice: `free up space on ${node}; apt-get clean deletes previously downloaded packages`,
  };
}
