/**
 * Whether the boot loader takes a kernel for one boot and forgets it before that kernel starts, so that a power cycle boots the one before.
 * systemd-boot deletes the EFI variable LoaderEntryOneShot as it reads it; GRUB empties `next_entry` of its grubenv, where it can write
 * (GRUB's manual, "Environment block": a plain partition, no LVM, RAID, ZFS or btrfs). A pin made with `--next-boot` is taken away only by a
 * service of the system that it booted, so a kernel that hangs is booted again.
 */
import { z } from 'zod';
import type { BootLoader, BootOnceSupport } from '../../../../model/cluster/node.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import type { InstalledVersions } from '../../../../clients/apt/dpkg.ts';
import { parseJsonOutput } from '../../../../clients/core/lenient-json.ts';
import { rawQuery, isFileNotFound, unparsableOutput, type Query } from '../../../../clients/core/query.ts';

/** A variable of systemd's boot loader interface. */
export function getLoaderVariablePath(name: string): string {
  return `/sys/firmware/efi/efivars/${name}-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f`;
}

/** Whether the boot loader knows entries for one boot. Only systemd-boot does. @throws CommandFailedError, UnparsableOutputError */
export const supportsOneShotBootQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'od', '-An', '-v', '-tx1', getLoaderVariablePath('LoaderFeatures')),
  (answer, source, fail) => {
    if (isFileNotFound(answer)) return false;
    if (answer.exitCode !== 0) throw fail();
    // Four bytes of attributes, then a number of eight, the lowest first; an entry for one boot is its fourth bit.
    const bytes = answer.stdout.trim().split(/\s+/);
    if (bytes.length !== 12 || bytes.some((byte) => !/^[0-9a-f]{2}$/.test(byte)))
      throw unparsableOutput(source, 'twelve bytes', answer.stdout);
    return (parseInt(bytes[4] ?? '', 16) & 0b1000) !== 0;
  },
);

/** Whether a default was left in the loader itself, which goes before what proxmox-boot-tool writes. @throws CommandFailedError */
export const hasLoaderDefaultQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', getLoaderVariablePath('LoaderEntryDefault')),
  (answer, source, fail) => {
    if (isFileNotFound(answer)) return false;
    if (answer.exitCode !== 0) throw fail();
    if (answer.stdout.trim() !== getLoaderVariablePath('LoaderEntryDefault')) throw unparsableOutput(source, 'the name', answer.stdout);
    return true;
  },
);

export interface MountFacts {
  readonly type: string;
  readonly source: string;
  readonly options: string;
}

const findmntSchema = z.object({ filesystems: z.array(z.object({ fstype: z.string(), source: z.string(), options: z.string() })).min(1) });

/** What GRUB's own files lie on; `none` where there are none. @throws CommandFailedError, UnparsableOutputError */
export const grubMountQuery: Query<MountFacts | 'none'> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'findmnt', '--json', '--output', 'FSTYPE,SOURCE,OPTIONS', '--target', '/boot/grub'),
  (answer, source, fail) => {
    if (answer.exitCode === 1 && answer.stdout.trim() === '') return 'none';
    if (answer.exitCode !== 0) throw fail();
    const found = parseJsonOutput(findmntSchema, answer.stdout, source).filesystems.at(-1);
    if (found === undefined) throw unparsableOutput(source, 'filesystems', answer.stdout);
    return { type: found.fstype, source: found.source, options: found.options };
  },
);

export interface BootLoaderResults {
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
}: BootLoaderResults): QueryResult<BootOnceSupport> {
  if (!loader.known) return loader;
  if (!knowsOneShot.known) return knowsOneShot;
  if (knowsOneShot.value) {
    if (loader.value.kind === 'grub') return unsupported('it boots by a systemd-boot that proxmox-boot-tool does not keep');
    if (!ownDefault.known) return ownDefault;
    if (ownDefault.value) return unsupported("a default was chosen in systemd-boot's own menu or with bootctl, and goes before any pin");
    if (!installed.known) return installed;
    const lacks = findMissingBootctlPackage(installed.value);
    if (lacks !== undefined) return knownValue({ can: false, why: `it has no bootctl, which tells systemd-boot what to take once`, lacks });
    return knownValue({ can: true, by: 'systemd-boot' });
  }
  if (loader.value.kind === 'managed')
    return unsupported('GRUB boots it from EFI partitions, each with a list of its own, and which of them is taken is not known');
  if (!grubFolder.known) return grubFolder;
  return assessGrubMount(grubFolder.value);
}

/** As the kernel names partitions of plain disks; whatever else a file system lies on, GRUB may not be able to write there. */
const plainPartition = /^\/dev\/(?:(?:sd|vd|xvd|hd)[a-z]+\d+|nvme\d+n\d+p\d+|mmcblk\d+p\d+)$/;

function assessGrubMount(folder: MountFacts | 'none'): QueryResult<BootOnceSupport> {
  if (folder === 'none') return unsupported('/boot/grub is not there');
  const { type, source, options } = folder;
  if (!/^(?:ext[234]|vfat)$/.test(type))
    return unsupported(`/boot/grub lies on ${type}, where GRUB cannot note that it has taken an entry`);
  if (!plainPartition.test(source))
    return unsupported(`/boot/grub lies on ${source}, no plain partition: GRUB cannot note that it has taken an entry`);
  if (options.split(',').includes('data=journal')) return unsupported('/boot/grub has its data in a journal, which GRUB does not write');
  return knownValue({ can: true, by: 'grub' });
}

/**
 * Debian 11 had it in systemd itself, 12 has it in systemd-boot, and 13 in systemd-boot-tools, so an upgrade of the release may leave a node without.
 * @returns the package to install, nothing where it is there
 */
function findMissingBootctlPackage(installed: InstalledVersions): string | undefined {
  if (installed['systemd-boot'] !== undefined || installed['systemd-boot-tools'] !== undefined) return undefined;
  return (getMajorVersion(installed['systemd'] ?? '') ?? 0) < 257 ? 'systemd-boot' : 'systemd-boot-tools';
}

function unsupported(why: string): QueryResult<BootOnceSupport> {
  return knownValue({ can: false, why });
}
