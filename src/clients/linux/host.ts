/** Questions to any Linux host: boot, clock, memory, disk space, requests for a reboot, holds. */
import type { HoldPath } from '../../model/cluster/hold.ts';
import type { FileSystemFacts, HoldFacts, MemoryFacts } from '../../model/cluster/node.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import { redactLikelySecrets } from '../../model/text/redact.ts';
import { normalizeFileReadAsUtf8 } from '../../model/text/encoding.ts';
import { mutatingCommand, runOrThrow, assertNotOption, readOnlyCommand, commandTimeoutsMs, type HostShell } from '../core/command.ts';
import {
  rawQuery,
  listProgramErrors,
  nonEmptyLines,
  matchOrThrow,
  textQuery,
  optionalFileQuery,
  unparsableOutput,
  type Query,
} from '../core/query.ts';

/** The kernel's id of this boot: only a boot changes it, not a soft reboot. */
export const kernelBootIdQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/random/boot_id'),
  (text, source) => matchOrThrow(text, /^([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\s*$/, 'boot id', source)[0],
);

/** A soft reboot leaves the kernel and its boot id, and systemd counts it (since 256). Source: `man org.freedesktop.systemd1`, SoftRebootsCount. */
export const bootIdScript =
  'cat /proc/sys/kernel/random/boot_id && if [ -d /run/systemd/system ]; then systemctl show --property=SoftRebootsCount; fi';

/** Identifies one start of a machine's programs: the kernel's boot id, with `+1` after the first soft reboot of that boot. */
export const bootIdQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'sh', '-c', bootIdScript),
  (text, source) => {
    const shape = /^([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\s*(?:SoftRebootsCount=(\d{1,9})\s*)?$/;
    const [kernel, count] = matchOrThrow(text, shape, 'boot id', source);
    return Number(count) > 0 ? `${kernel}+${Number(count)}` : kernel;
  },
);

/** Whether both are of the same boot of the kernel, whatever was started anew since. */
export function isSameKernelBoot(one: string, other: string): boolean {
  return one.split('+')[0] === other.split('+')[0];
}

export const uptimeQuery: Query<number> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/uptime'), (text, source) => {
  return Number(matchOrThrow(text, /^(\d+(?:\.\d+)?)\s/, 'uptime', source)[0]);
});

export const uptimeScript = 'cat /proc/uptime && systemctl show --property=SoftRebootsCount --property=UserspaceTimestampMonotonic';

/** In seconds. */
export interface NodeUptime {
  readonly kernelS: number;
  /** Less than that after a soft reboot. */
  readonly programsS: number;
  /** Missing where systemd does not count them. */
  readonly softReboots?: number;
}

/** Of a node. systemd's times are microseconds since the kernel started. */
export const nodeUptimeQuery: Query<NodeUptime> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'sh', '-c', uptimeScript),
  (text, source) => {
    const kernelS = Number(matchOrThrow(text, /^(\d+(?:\.\d+)?)\s/, 'uptime', source)[0]);
    const [, count] = /^SoftRebootsCount=(\d{1,9})$/m.exec(text) ?? [];
    if (count === undefined) return { kernelS, programsS: kernelS };
    if (Number(count) === 0) return { kernelS, programsS: kernelS, softReboots: 0 };
    const startedS =
      Number(matchOrThrow(text, /^UserspaceTimestampMonotonic=(\d{1,15})$/m, 'UserspaceTimestampMonotonic', source)[0]) / 1e6;
    return { kernelS, programsS: Math.max(0, kernelS - startedS), softReboots: Number(count) };
  },
);

/** The version of pve-manager, which is the version of Proxmox VE: `9.2.11`. */
export const pveVersionQuery: Query<string> = textQuery(readOnlyCommand(commandTimeoutsMs.guestTool, 'pveversion'), (text, source) => {
  return matchOrThrow(text, /^pve-manager\/(\d+\.\d+[^\s/]*)/, 'pve-manager', source)[0];
});

/** `bookworm`, `trixie`. */
export const osCodenameQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/os-release'),
  (text, source) => {
    return matchOrThrow(text, /^VERSION_CODENAME="?([a-z0-9-]+)"?$/m, 'VERSION_CODENAME', source)[0];
  },
);

/** In milliseconds since the epoch. */
export const hostTimeQuery: Query<number> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'date', '+%s%3N'), (text, source) => {
  return Number(matchOrThrow(text, /^(\d{12,15})\s*$/, 'milliseconds', source)[0]);
});

/**
 * The least difference between the host's clock and ours: half of the time that the answer took is uncertain, and does not count. @param asked our
 * clock before and after, in milliseconds since the epoch
 */
export function estimateClockOffset(
  hostMs: QueryResult<number>,
  asked: { readonly beforeMs: number; readonly afterMs: number },
): QueryResult<number> {
  const half = (asked.afterMs - asked.beforeMs) / 2;
  return mapQueryResult(hostMs, (ms) => {
    const offset = ms - (asked.beforeMs + asked.afterMs) / 2;
    const least = Math.round(Math.max(0, Math.abs(offset) - half));
    return offset < 0 && least > 0 ? -least : least;
  });
}

export const clockSynchronisedQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'timedatectl', 'show', '--property=NTPSynchronized', '--value'),
  (text, source) => matchOrThrow(text, /^(yes|no)\s*$/, 'NTPSynchronized', source)[0] === 'yes',
);

/** MemAvailable counts ZFS's cache as used, although it shrinks to its minimum when memory is needed, so that part is added. cat exits 1 without ZFS. */
export const memoryQuery: Query<MemoryFacts> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/meminfo', '/proc/spl/kstat/zfs/arcstats'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode !== 0 && stdout.trim() === '') throw fail();
    const bytes = (name: string) => Number(matchOrThrow(stdout, new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm'), name, source)[0]) * 1024;
    const [totalBytes, kernelsBytes] = [bytes('MemTotal'), bytes('MemAvailable')];
    const cachedBytes = Math.min(getReclaimableArcBytes(stdout), totalBytes - kernelsBytes);
    return { totalBytes, availableBytes: kernelsBytes + cachedBytes, ...(cachedBytes === 0 ? {} : { cachedBytes }) };
  },
);

/** `c_min` has a value even if `zfs_arc_min` is not set. */
function getReclaimableArcBytes(text: string): number {
  const figure = (name: string) => Number(new RegExp(`^${name}\\s+\\d+\\s+(\\d+)$`, 'm').exec(text)?.[1]);
  const bytes = figure('size') - figure('c_min');
  return bytes > 0 ? bytes : 0;
}

export const cpuModelQuery: Query<string> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/cpuinfo'), (text, source) => {
  return matchOrThrow(text, /^model name[ \t]*:[ \t]*(\S.*)$/m, 'model name', source)[0].trim();
});

/** Where an upgrade writes: the root, the kernels, the EFI partition, the downloads. */
const upgradePaths = ['/', '/boot', '/boot/efi', '/var/cache/apt/archives'] as const;

export const nodeFileSystemsQuery = diskSpaceQuery(upgradePaths);

/** File systems that contain these paths, each once. df exits 1 if a path is missing, and still prints the others. @throws UnparsableOutputError without a row for `/` */
export function diskSpaceQuery(paths: readonly ['/', ...string[]]): Query<readonly FileSystemFacts[]> {
  const command = readOnlyCommand(
    commandTimeoutsMs.file,
    'df',
    '--block-size=1',
    '--output=target,size,avail',
    ...paths.map(assertNotOption),
  );
  return rawQuery(command, (answer, source, fail) => {
    if (answer.exitCode > 1) throw fail();
    const [header, ...rows] = nonEmptyLines(answer.stdout);
    if (header === undefined || !header.startsWith('Mounted on')) throw unparsableOutput(source, 'the heading', header);
    const found = rows.map((row): FileSystemFacts => {
      const [mountPoint, total, free] = matchOrThrow(row, /^(\/(?:.*\S)?)\s+(\d+)\s+(\d+)$/, 'a row', source);
      return { mountPoint, totalBytes: Number(total), freeBytes: Number(free) };
    });
    const byMountPoint = new Map(found.map((row) => [row.mountPoint, row]));
    if (!byMountPoint.has('/')) throw unparsableOutput(source, 'a row for /', answer.stdout);
    return [...byMountPoint.values()];
  });
}

/** Whether a key is installed, not whether it is still valid. */
export const hasSubscriptionKeyQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%s', '/etc/subscription'),
  false,
  (text, source) => Number(matchOrThrow(text, /^(\d+)\s*$/, 'size', source)[0]) > 0,
);

/** Kernels of Proxmox VE do not create this file, so its absence proves nothing. */
export const rebootRequiredFileQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%n', '/run/reboot-required'),
  false,
  () => true,
);

export const rebootRequiredPackagesQuery: Query<readonly string[]> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/run/reboot-required.pkgs'),
  [],
  (text) => [...new Set(nonEmptyLines(text).map((line) => line.trim()))].sort(),
);

/** `(unnamed)` if a reboot is required and no package is listed. */
export function listPackagesRequiringReboot(
  mark: QueryResult<boolean>,
  packages: QueryResult<readonly string[]>,
): QueryResult<readonly string[]> {
  if (!mark.known) return mark;
  if (!packages.known) return packages;
  if (packages.value.length > 0) return packages;
  return knownValue(mark.value ? ['(unnamed)'] : []);
}

/**
 * Files by which a person puts the machine on hold. The text is the reason, and may be empty. head prints the name of each file, also of an empty
 * one, and exits 1 if one is missing.
 */
export function holdFilesQuery(paths: readonly string[]): Query<readonly HoldFacts[]> {
  const command = readOnlyCommand(commandTimeoutsMs.file, 'head', '-v', '-c', '1000', '--', ...paths);
  return rawQuery(command, (answer, _source, fail) => {
    const complaints = listProgramErrors(answer, 'head');
    const unread = complaints.filter((line) => !line.includes('No such file or directory'));
    if (answer.exitCode > 1 || unread.length > 0 || (answer.exitCode === 1 && complaints.length === 0)) throw fail();
    const parts = answer.stdout.split(/^==> (.*) <==$/m).slice(1);
    return parts.flatMap((path, index) =>
      index % 2 === 0 ? [{ path, text: redactLikelySecrets(normalizeFileReadAsUtf8((parts[index + 1] ?? '').trim()).trim()) }] : [],
    );
  });
}

/** Replaces an older hold of ours. */
export async function writeHoldFile(at: HostShell, path: HoldPath, text: string): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.file, 'mkdir', '-p', '/etc/proxroll'));
  await runOrThrow(at, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', path), stdin: text });
}

export async function removeHoldFile(at: HostShell, path: HoldPath): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', path));
}
