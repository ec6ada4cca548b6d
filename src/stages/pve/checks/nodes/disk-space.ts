/** Room for the packages, one more kernel and its initrd: a full disk stops dpkg halfway, which is worse than not beginning. */
import { formatBytes, gib, mib } from '../../../../model/text/format.ts';
import { aptCachePath, findFileSystemForPath } from '../../discovery/node-selectors.ts';
import { isEmptyPackageSet } from '../../../../model/packages/package-set.ts';
import { unknownFinding, type ReachableNode, type PreflightCheck, type CheckScope, type CheckResult } from '../check-context.ts';

/** What the archives of a large round of updates take, where apt cannot say it; the kernel, firmware and QEMU make most of it. */
const estimatedDownloadBytes = gib;
/** On top of what apt says: fresh lists lie on the same file system. */
const downloadMarginBytes = 64 * mib;

export const checkRootSpace: PreflightCheck = ({ hosts, config, scope }) =>
  hosts.filter((host) => mayInstallPackages(host, scope)).flatMap((host) => checkRootUsage(host, config.limits.root_used_percent));

export const checkBootSpace: PreflightCheck = ({ hosts, config, scope }) =>
  hosts
    .filter((host) => mayInstallPackages(host, scope))
    .flatMap((host) => listKernelPaths(host).flatMap((path) => checkKernelSpace(host, path, config.limits.boot_free_mib * mib)));

/** Plain GRUB reads its kernels from `/boot`, and has nothing but itself on the EFI partition. */
function listKernelPaths({ facts: { kernel } }: ReachableNode): readonly string[] {
  return kernel.known && kernel.value.loader?.kind === 'grub' ? ['/boot'] : ['/boot', '/boot/efi'];
}

export const checkAptCacheSpace: PreflightCheck = ({ hosts, scope }) =>
  hosts.filter((host) => mayInstallPackages(host, scope)).flatMap(checkDownloadSpace);

/** Once its packages are in, a node needs no more room to reboot. Before a run anything may still turn out to be pending. */
function mayInstallPackages({ facts }: ReachableNode, scope: CheckScope): boolean {
  return scope.when === 'start' || !facts.pending.known || !isEmptyPackageSet(facts.pending.value);
}

function checkRootUsage({ node, facts }: ReachableNode, limit: number): CheckResult {
  if (!facts.fileSystems.known) return unknownFinding(node, `free space on ${node} is unknown`, facts.fileSystems.why);
  const root = facts.fileSystems.value.find((row) => row.mountPoint === '/');
  if (root === undefined || root.totalBytes <= 0) return unknownFinding(node, `free space on ${node} is unknown`, 'df says nothing of /');
  const used = ((root.totalBytes - root.freeBytes) / root.totalBytes) * 100;
  if (used <= limit) return [];
  return {
    severity: 'blocker',
    subject: node,
    what: `root file system of ${node} is ${Math.ceil(used)} % full`,
    seen: `${formatBytes(root.freeBytes)} of ${formatBytes(root.totalBytes)} free; the limit is ${limit} %`,
    next: `free space on ${node} (old kernels: apt autoremove; logs: journalctl --vacuum-size=200M), or raise limits.root_used_percent`,
  };
}

/** Where `/boot` is no file system of its own, it takes its room from the one it lies on; an EFI partition counts only where it is mounted. */
function checkKernelSpace({ node, facts }: ReachableNode, path: string, wantedBytes: number): CheckResult {
  if (!facts.fileSystems.known) return [];
  const row =
    path === '/boot'
      ? findFileSystemForPath(path, facts.fileSystems.value)
      : facts.fileSystems.value.find((candidate) => candidate.mountPoint === path);
  if (row === undefined || row.freeBytes >= wantedBytes) return [];
  return {
    severity: 'blocker',
    subject: node,
    what: `${path} of ${node} has too little room for another kernel`,
    seen: `${formatBytes(row.freeBytes)} of ${formatBytes(row.totalBytes)} free${row.mountPoint === path ? '' : ` on ${row.mountPoint}`}; ${formatBytes(wantedBytes)} are wanted`,
    next: `remove old kernels on ${node} (apt autoremove; proxmox-boot-tool kernel list), or lower limits.boot_free_mib`,
  };
}

function checkDownloadSpace({ node, facts }: ReachableNode): CheckResult {
  if (!facts.fileSystems.known) return [];
  const row = findFileSystemForPath(aptCachePath, facts.fileSystems.value);
  const exact = facts.fetchBytes?.known === true ? facts.fetchBytes.value : undefined;
  if (exact === 0) return [];
  const wantedBytes = exact === undefined ? estimatedDownloadBytes : exact + downloadMarginBytes;
  if (row === undefined || row.freeBytes >= wantedBytes) return [];
  const wanted = exact === undefined ? `${formatBytes(wantedBytes)} are wanted` : `${formatBytes(exact)} are to be fetched`;
  return {
    severity: 'blocker',
    subject: node,
    what: `${node} has too little room to download packages`,
    seen: `${formatBytes(row.freeBytes)} of ${formatBytes(row.totalBytes)} free on ${row.mountPoint}, where ${aptCachePath} lies; ${wanted}`,
    next: `free space on ${node} (downloaded packages: apt-get clean)`,
  };
}
