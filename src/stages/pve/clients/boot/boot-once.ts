/**
 * Determines whether the boot loader can select a kernel for a single boot, so that a power cycle falls back to the previous kernel. The
 * loader must clear the selection before the kernel starts.
 *
 * systemd-boot deletes the EFI variable LoaderEntryOneShot when it reads it. GRUB clears `next_entry` in grubenv, but it can write only to
 * a plain partition, not to LVM, RAID, ZFS or btrfs (GRUB manual, "Environment block"). A pin made with `--next-boot` is not enough: only
 * the booted system removes it, so a kernel that hangs would be booted again.
 */
import { z } from 'zod';
import type { BootLoader, BootOnceSupport } from '../../../../model/cluster/node.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import type { InstalledVersions } from '../../../../clients/apt/dpkg.ts';
import { parseJsonOutput } from '../../../../clients/core/lenient-json.ts';
import { rawQuery, isFileNotFound, createUnparsableOutputError, type Query } from '../../../../clients/core/query.ts';

/** Returns the path of an EFI variable of systemd's Boot Loader Interface. */
export function getBootLoaderEfiVariablePath(name: string): string {
  return `/sys/firmware/efi/efivars/${name}-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f`;
}

/**
 * Reads whether the boot loader advertises one-shot entries. Only systemd-boot does.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const supportsOneShotBootQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'od', '-An', '-v', '-tx1', getBootLoaderEfiVariablePath('LoaderFeatures')),
  (result, source, fail) => {
    if (isFileNotFound(result)) return false;
    if (result.exitCode !== 0) throw fail();
    // The variable has four attribute bytes and then a little-endian 64-bit number. Its fourth bit indicates one-shot support.
    const bytes = result.stdout.trim().split(/\s+/);
    if (bytes.length !== 12 || bytes.some((byte) => !/^[0-9a-f]{2}$/.test(byte)))
      throw createUnparsableOutputError(source, 'twelve bytes', result.stdout);
    return (parseInt(bytes[4] ?? '', 16) & 0b1000) !== 0;
  },
);

/**
 * Reads whether a default entry is set in systemd-boot itself, which overrides the one that proxmox-boot-tool writes.
 *
 * @throws CommandFailedError
 */
export const hasSystemdBootDefaultEntryQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', getBootLoaderEfiVariablePath('LoaderEntryDefault')),
  (result, source, fail) => {
    if (isFileNotFound(result)) return false;
    if (result.exitCode !== 0) throw fail();
    if (result.stdout.trim() !== getBootLoaderEfiVariablePath('LoaderEntryDefault'))
      throw createUnparsableOutputError(source, 'the name', result.stdout);
    return true;
  },
);

export interface MountFacts {
  readonly type: string;
  readonly source: string;
  readonly options: string;
}

const findmntSchema = z.object({ filesystems: z.array(z.object({ fstype: z.string(), source: z.string(), options: z.string() })).min(1) });

/**
 * Reads the file system that holds `/boot/grub`, or `none` if that folder does not exist.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const grubMountQuery: Query<MountFacts | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'findmnt', '--json', '--output', 'FSTYPE,SOURCE,OPTIONS', '--target', '/boot/grub'),
  (result, source, fail) => {
    if (result.exitCode === 1 && result.stdout.trim() === '') return 'none';
    if (result.exitCode !== 0) throw fail();
    const found = parseJsonOutput(findmntSchema, result.stdout, source).filesystems.at(-1);
    if (found === undefined) throw createUnparsableOutputError(source, 'filesystems', result.stdout);
    return { type: found.fstype, source: found.source, options: found.options };
  },
);

export interface BootLoaderQueryResults {
  readonly loader: QueryResult<BootLoader>;
  readonly knowsOneShot: QueryResult<boolean>;
  readonly ownDefault: QueryResult<boolean>;
  readonly grubFolder: QueryResult<MountFacts | 'none'>;
  readonly installed: QueryResult<InstalledVersions>;
}

export function assessBootOnceSupport({
  loader,
  knowsOneShot,
  ownDefault,
  grubFolder,
  installed,
}: BootLoaderQueryResults): QueryResult<BootOnceSupport> {
  if (!loader.known) return loader;
  if (!knowsOneShot.known) return knowsOneShot;
  if (knowsOneShot.value) {
    if (loader.value.kind === 'grub') return unsupported('the node boots with systemd-boot, but proxmox-boot-tool does not manage it');
    if (!ownDefault.known) return ownDefault;
    if (ownDefault.value) return unsupported('a default entry set in the systemd-boot menu or with bootctl overrides any kernel pin');
    if (!installed.known) return installed;
    const lacks = findMissingBootctlPackage(installed.value);
    if (lacks !== undefined)
      return knownValue({ can: false, why: `bootctl is not installed, and it is needed to select a kernel for one boot`, lacks });
    return knownValue({ can: true, by: 'systemd-boot' });
  }
  if (loader.value.kind === 'managed')
    return unsupported(
      'the node boots with GRUB from EFI partitions that each have their own boot menu, so a one-time boot entry might not be used',
    );
  if (!grubFolder.known) return grubFolder;
  return assessGrubMount(grubFolder.value);
}

/** Matches the device paths of partitions on plain disks. GRUB may be unable to write to any other kind of device. */
const plainPartition = /^\/dev\/(?:(?:sd|vd|xvd|hd)[a-z]+\d+|nvme\d+n\d+p\d+|mmcblk\d+p\d+)$/;

function assessGrubMount(mount: MountFacts | 'none'): QueryResult<BootOnceSupport> {
  if (mount === 'none') return unsupported('/boot/grub does not exist');
  const { type, source, options } = mount;
  if (!/^(?:ext[234]|vfat)$/.test(type)) return unsupported(`/boot/grub is on ${type}, where GRUB cannot clear a one-time boot entry`);
  if (!plainPartition.test(source))
    return unsupported(`/boot/grub is on ${source}, which is not a plain partition, so GRUB cannot clear a one-time boot entry`);
  if (options.split(',').includes('data=journal'))
    return unsupported('/boot/grub is mounted with data=journal, so GRUB cannot write to it');
  return knownValue({ can: true, by: 'grub' });
}

/**
 * Returns the package that must be installed to get `bootctl`, or `undefined` if `bootctl` is already installed.
 *
 * A Debian release upgrade can remove `bootctl`, because it is in `systemd` on Debian 11, in `systemd-boot` on Debian 12 and in
 * `systemd-boot-tools` on Debian 13.
 */
function findMissingBootctlPackage(installed: InstalledVersions): string | undefined {
  if (installed['systemd-boot'] !== undefined || installed['systemd-boot-tools'] !== undefined) return undefined;
  return (getMajorVersion(installed['systemd'] ?? '') ?? 0) < 257 ? 'systemd-boot' : 'systemd-boot-tools';
}

function unsupported(why: string): QueryResult<BootOnceSupport> {
  return knownValue({ can: false, why });
}
