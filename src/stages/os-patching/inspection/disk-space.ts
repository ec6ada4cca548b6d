/** Checks that a machine has enough disk space, because a full disk stops dpkg halfway through an upgrade. */
import { formatBytes, gib, mib } from '../../../model/text/format.ts';
import type { Config } from '../../../config/schema.ts';
import type { FileSystemFacts } from '../../../model/cluster/node.ts';
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { isKernelImagePackage } from '../restart-need/restart-reasons.ts';
import { findFileSystemForPath } from '../../../model/storage/file-systems.ts';
import { allowsDeletingDownloads, aptCachePath } from '../../../model/packages/archive-retention.ts';
import { cachedArchivesQuery, keepsDownloadsQuery } from '../../../clients/apt/archive-cache.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { runQueries } from '../../../clients/core/query.ts';
import { getGuestCleanUpMode } from '../../../config/machine-settings.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { ReclaimableSpace } from '../../../model/plan/planning-record.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** A file system other than `/` with this much free space is large enough for any upgrade, however high its usage percentage is. */
const ampleFreeBytes = gib;

/** These packages write a new initrd next to the old one. Source: `man update-initramfs` and the triggers of Debian's packages. */
const rebuildsInitrdPattern =
  /^(udev|kmod|lvm2|mdadm|plymouth|busybox.*|firmware-.*|linux-firmware|.*-microcode|microcode_ctl|.*initramfs.*|dracut.*|mkinitfs)$/;

/**
 * Returns a skip reason if a file system is too full for an upgrade. Call this before other checks, because even apt's simulation fails on
 * a full disk.
 */
export function findFullFileSystem(
  fileSystems: readonly FileSystemFacts[],
  { root_used_percent }: Config['limits'],
): SkipReason | undefined {
  for (const { mountPoint, totalBytes, freeBytes } of fileSystems) {
    const used = ((totalBytes - freeBytes) / Math.max(1, totalBytes)) * 100;
    const isRoot = mountPoint === '/';
    if (isBootMount(mountPoint) || used <= root_used_percent || (!isRoot && freeBytes >= ampleFreeBytes)) continue;
    const what = isRoot ? 'the root file system' : `the file system ${mountPoint}`;
    return {
      blocker: 'disk-space',
      why: `${what} is ${Math.ceil(used)} % full (${formatBytes(freeBytes)} free)`,
      remedy: 'free up disk space on the machine',
    };
  }
  return undefined;
}

export interface DiskShortage {
  readonly reason: SkipReason;
  /** Set if emptying apt's download cache is allowed, and ends the shortage. */
  readonly reclaimable?: ReclaimableSpace;
}

/** Checks a machine's file systems. apt's cache is read only if one of them is too full. */
export async function readDiskShortage(
  hostShell: HostShell,
  fileSystems: readonly FileSystemFacts[],
  config: Config,
): Promise<DiskShortage | undefined> {
  const reason = findFullFileSystem(fileSystems, config.limits);
  if (reason === undefined) return undefined;
  const { archives, keepsDownloads } = await runQueries(hostShell, { archives: cachedArchivesQuery, keepsDownloads: keepsDownloadsQuery });
  const cacheBytes = valueOrDefault(archives, []).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  const fileSystem = findFileSystemForPath(aptCachePath, fileSystems);
  const freed = fileSystems.map((row) =>
    row.mountPoint === fileSystem?.mountPoint ? { ...row, freeBytes: row.freeBytes + cacheBytes } : row,
  );
  if (fileSystem === undefined || findFullFileSystem(freed, config.limits) !== undefined) return { reason };
  const isAllowed = allowsDeletingDownloads(getGuestCleanUpMode(config)) && !valueOrDefault(keepsDownloads, true);
  return {
    reason: { ...reason, remedy: rich`to delete ${formatBytes(cacheBytes)} of downloaded packages, on the machine: ${cmd`apt-get clean`}` },
    ...(isAllowed ? { reclaimable: { cacheBytes, fileSystem } } : {}),
  };
}

/**
 * Returns a skip reason if the upgrade writes a kernel or initrd and `/boot` has no space for it.
 *
 * @param kernels The installed packages that contain a kernel.
 */
export function findFullBootPartition(
  fileSystems: readonly FileSystemFacts[],
  { changes }: PackageSet,
  kernels: readonly string[],
  { boot_free_mib }: Config['limits'],
): SkipReason | undefined {
  const names = changes.map(({ name }) => stripArchitecture(name));
  if (!names.some((name) => isKernelImagePackage(name, kernels) || rebuildsInitrdPattern.test(name))) return undefined;
  for (const { mountPoint, totalBytes, freeBytes } of fileSystems) {
    // `/boot` usually holds two kernels, so a new one needs about half of the used space. On single-board computers that is far less than
    // `boot_free_mib`.
    const wantedBytes = Math.min(boot_free_mib * mib, (totalBytes - freeBytes) / 2);
    if (!isBootMount(mountPoint) || freeBytes >= wantedBytes) continue;
    return {
      blocker: 'disk-space',
      why: `${mountPoint} has too little space for another kernel (${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free)`,
      remedy: 'remove old kernels from the machine',
    };
  }
  return undefined;
}

function isBootMount(mountPoint: string): boolean {
  return /^\/boot(\/|$)/.test(mountPoint);
}
