/** Queries any Linux host for its boot id, clock, memory, disk space, reboot requests and holds. */
import { maxHoldFileBytes, type HoldPath } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import type { FileSystemFacts, HoldFileContents, MemoryFacts } from '../../model/cluster/node.ts';
import { knownValue, mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { decodeTextFile } from '../../model/text/encoding.ts';
import {
  mutatingCommand,
  runCommandOrThrow,
  assertNotCliOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../core/command.ts';
import {
  rawQuery,
  listProgramStderrLines,
  nonEmptyLines,
  matchOutputOrThrow,
  textQuery,
  optionalFileQuery,
  createUnparsableOutputError,
  type CommandOutputOrigin,
  type Query,
} from '../core/query.ts';

/** The kernel's boot id changes with every real boot, but not with a soft reboot. */
export const kernelBootIdQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/sys/kernel/random/boot_id'),
  (text, source) => matchOutputOrThrow(text, /^([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\s*$/, 'boot id', source)[0],
);

/**
 * This script prints the kernel's boot id and systemd's count of soft reboots (available since systemd 256). The count is needed because a
 * soft reboot does not change the boot id. Source: `man org.freedesktop.systemd1`, SoftRebootsCount.
 */
export const bootIdScript =
  'cat /proc/sys/kernel/random/boot_id && if [ -d /run/systemd/system ]; then systemctl show --property=SoftRebootsCount; fi';

/**
 * Identifies one start of a machine's userspace. The result is the kernel's boot id, with `+1` appended after the first soft reboot, `+2`
 * after the second, and so on.
 */
export const bootIdQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'sh', '-c', bootIdScript),
  (text, source) => {
    const pattern = /^([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\s*(?:SoftRebootsCount=(\d{1,9})\s*)?$/;
    const [kernel, count] = matchOutputOrThrow(text, pattern, 'boot id', source);
    return Number(count) > 0 ? `${kernel}+${Number(count)}` : kernel;
  },
);

/** Compares two results of `bootIdQuery`, ignoring soft reboots. */
export function isSameBootIgnoringSoftReboots(first: string, other: string): boolean {
  return getKernelBootId(first) === getKernelBootId(other);
}

/** Removes the count of soft reboots from a result of `bootIdQuery`. */
export function getKernelBootId(bootId: string): string {
  return bootId.split('+')[0] ?? '';
}

export const uptimeQuery: Query<number> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/uptime'), (text, source) => {
  return Number(matchOutputOrThrow(text, /^(\d+(?:\.\d+)?)\s/, 'uptime', source)[0]);
});

export const uptimeScript = 'cat /proc/uptime && systemctl show --property=SoftRebootsCount --property=UserspaceTimestampMonotonic';

export interface NodeUptime {
  readonly kernelS: number;
  /** The uptime of userspace in seconds. After a soft reboot, it is less than the kernel's uptime. */
  readonly programsS: number;
  /** The number of soft reboots since the kernel started. The field is missing if the node's systemd is too old to count them. */
  readonly softReboots?: number;
}

/** Reads the uptime of a node's kernel and userspace. systemd reports its timestamps in microseconds since the kernel started. */
export const nodeUptimeQuery: Query<NodeUptime> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'sh', '-c', uptimeScript),
  (text, source) => {
    const kernelS = Number(matchOutputOrThrow(text, /^(\d+(?:\.\d+)?)\s/, 'uptime', source)[0]);
    const [, count] = /^SoftRebootsCount=(\d{1,9})$/m.exec(text) ?? [];
    if (count === undefined) return { kernelS, programsS: kernelS };
    if (Number(count) === 0) return { kernelS, programsS: kernelS, softReboots: 0 };
    const startedS =
      Number(matchOutputOrThrow(text, /^UserspaceTimestampMonotonic=(\d{1,15})$/m, 'UserspaceTimestampMonotonic', source)[0]) / 1e6;
    return { kernelS, programsS: Math.max(0, kernelS - startedS), softReboots: Number(count) };
  },
);

/**
 * Returns the version of pve-manager, such as `9.2.11`, which is also the version of Proxmox VE, or `undefined` if it is not installed.
 * `pveversion` would load apt's whole cache for that.
 */
export const pveVersionQuery: Query<string | undefined> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'dpkg-query', '-W', '-f=${db:Status-Abbrev}\\t${Version}\\n', 'pve-manager'),
  ({ exitCode, stdout, stderr }, source, fail) => {
    if (exitCode === 127 || stderr.includes('no packages found matching')) return undefined;
    if (exitCode !== 0) throw fail();
    // The second letter is the state: not installed, or only its configuration files remain.
    if (/^.[nc].\t/.test(stdout)) return undefined;
    return matchOutputOrThrow(stdout, /^...\t(\d+\.\d+\S*)/, 'pve-manager', source)[0];
  },
);

/** Returns the release codename, such as `bookworm` or `trixie`. */
export const osCodenameQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/os-release'),
  (text, source) => {
    return matchOutputOrThrow(text, /^VERSION_CODENAME="?([a-z0-9-]+)"?$/m, 'VERSION_CODENAME', source)[0];
  },
);

/** The format for `parseClockReading`. It gives `%N` no width, which uutils either ignores or refuses. */
export const clockFormat = '+%s.%N';

/** Returns milliseconds since the epoch. A `date` without nanoseconds, such as BusyBox's, prints `%N`, `N` or nothing in their place. */
export function parseClockReading(text: string, source: CommandOutputOrigin): number {
  const [seconds, milliseconds] = matchOutputOrThrow(text, /^(\d{1,12})\.(?:(\d{3})\d{6}|%?N|)\s*$/, 'the time', source);
  return Number(seconds) * 1000 + Number(milliseconds);
}

/** Returns the host's current time in milliseconds since the epoch. */
export const hostTimeQuery: Query<number> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'date', clockFormat), parseClockReading);

/**
 * Returns a lower bound for the offset between the host's clock and ours. The host read its clock at an unknown moment during the query, so
 * half of the round-trip time is subtracted from the measured offset.
 *
 * @param localTimes Our own time before and after the query, in milliseconds since the epoch.
 */
export function estimateClockOffset(
  hostMs: QueryResult<number>,
  localTimes: { readonly beforeMs: number; readonly afterMs: number },
): QueryResult<number> {
  const uncertaintyMs = (localTimes.afterMs - localTimes.beforeMs) / 2;
  return mapQueryResult(hostMs, (ms) => {
    const offset = ms - (localTimes.beforeMs + localTimes.afterMs) / 2;
    const minOffsetMs = Math.round(Math.max(0, Math.abs(offset) - uncertaintyMs));
    return offset < 0 && minOffsetMs > 0 ? -minOffsetMs : minOffsetMs;
  });
}

export const clockSynchronisedQuery: Query<boolean> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'timedatectl', 'show', '--property=NTPSynchronized', '--value'),
  (text, source) => matchOutputOrThrow(text, /^(yes|no)\s*$/, 'NTPSynchronized', source)[0] === 'yes',
);

/**
 * Returns the host's total and available memory. The kernel's MemAvailable value treats the ZFS cache (ARC) as used, although the cache
 * shrinks to its minimum when memory is needed, so the reclaimable part of the cache is added. On a host without ZFS, the statistics file
 * is missing and `cat` exits with 1.
 */
export const hostMemoryQuery: Query<MemoryFacts> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/meminfo', '/proc/spl/kstat/zfs/arcstats'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode !== 0 && stdout.trim() === '') throw fail();
    const bytes = (name: string) => Number(matchOutputOrThrow(stdout, new RegExp(`^${name}:\\s+(\\d+) kB$`, 'm'), name, source)[0]) * 1024;
    const [totalBytes, memAvailableBytes] = [bytes('MemTotal'), bytes('MemAvailable')];
    const cachedBytes = Math.min(getReclaimableArcBytes(stdout), totalBytes - memAvailableBytes);
    return { totalBytes, availableBytes: memAvailableBytes + cachedBytes, ...(cachedBytes === 0 ? {} : { cachedBytes }) };
  },
);

/** Returns how far the ZFS cache can shrink: its size minus its minimum, `c_min`, which has a value even if `zfs_arc_min` is not set. */
function getReclaimableArcBytes(text: string): number {
  const readValue = (name: string) => Number(new RegExp(`^${name}\\s+\\d+\\s+(\\d+)$`, 'm').exec(text)?.[1]);
  const bytes = readValue('size') - readValue('c_min');
  return bytes > 0 ? bytes : 0;
}

/** An arm64 processor has no model name. It is identified by the types of its cores, such as `ARM 0x41/0xd0c`. */
export const cpuModelQuery: Query<string> = textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/proc/cpuinfo'), (text, source) => {
  const listValues = (pattern: RegExp) => [...text.matchAll(pattern)].map(([, value = '']) => value);
  const implementers = listValues(/^CPU implementer[ \t]*: (0x[\da-f]{1,8})$/gm);
  const parts = listValues(/^CPU part[ \t]*: (0x[\da-f]{1,8})$/gm);
  if (parts.length > 0 && parts.length === implementers.length)
    return `ARM ${[...new Set(parts.map((part, index) => `${implementers[index] ?? ''}/${part}`))].sort().join(' ')}`;
  return matchOutputOrThrow(text, /^model name[ \t]*:[ \t]*(\S.*)$/m, 'model name', source)[0].trim();
});

/** An upgrade writes to the root file system, the kernel folder, the EFI partition and apt's download cache. */
const upgradePaths = ['/', '/boot', '/boot/efi', '/var/cache/apt/archives'] as const;

export const nodeFileSystemsQuery = diskSpaceQuery(upgradePaths);

/**
 * Lists each file system that contains one of these paths. If a path is missing, df exits with 1 but still prints the others.
 *
 * @throws UnparsableOutputError if there is no row for `/`.
 */
export function diskSpaceQuery(paths: readonly ['/', ...string[]]): Query<readonly FileSystemFacts[]> {
  const command = readOnlyCommand(
    commandTimeoutsMs.file,
    'df',
    '--block-size=1',
    '--output=target,size,avail',
    ...paths.map(assertNotCliOption),
  );
  return rawQuery(command, (result, source, fail) => {
    if (result.exitCode > 1) throw fail();
    const [header, ...rows] = nonEmptyLines(result.stdout);
    if (header === undefined || !header.startsWith('Mounted on')) throw createUnparsableOutputError(source, 'the heading', header);
    const found = rows.map((row): FileSystemFacts => {
      const [mountPoint, total, free] = matchOutputOrThrow(row, /^(\/(?:.*\S)?)\s+(\d+)\s+(\d+)$/, 'a row', source);
      return { mountPoint, totalBytes: Number(total), freeBytes: Number(free) };
    });
    const byMountPoint = new Map(found.map((row) => [row.mountPoint, row]));
    if (!byMountPoint.has('/')) throw createUnparsableOutputError(source, 'a row for /', result.stdout);
    return [...byMountPoint.values()];
  });
}

/** Checks whether a subscription key is installed, not whether it is still valid. */
export const hasSubscriptionKeyQuery: Query<boolean> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%s', '/etc/subscription'),
  false,
  (text, source) => Number(matchOutputOrThrow(text, /^(\d+)\s*$/, 'size', source)[0]) > 0,
);

/** Checks whether `/run/reboot-required` exists. Proxmox VE kernels do not create this file, so a reboot may be needed even without it. */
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

/**
 * Lists the packages that have requested a reboot. If `/run/reboot-required` exists but no package is named, the list contains the
 * placeholder `(unnamed)`.
 */
export function listPackagesRequiringReboot(
  hasFlagFile: QueryResult<boolean>,
  packages: QueryResult<readonly string[]>,
): QueryResult<readonly string[]> {
  if (!hasFlagFile.known) return hasFlagFile;
  if (!packages.known) return packages;
  if (packages.value.length > 0) return packages;
  return knownValue(hasFlagFile.value ? ['(unnamed)'] : []);
}

/**
 * Reads the hold files, which an administrator creates to exclude a machine from patching. A file's content is the reason for the hold and
 * may be empty. `head -v` prints each file's name even if the file is empty, and exits with 1 if a file is missing.
 */
export function holdFilesQuery(paths: readonly string[]): Query<readonly HoldFileContents[]> {
  const command = readOnlyCommand(commandTimeoutsMs.file, 'head', '-v', '-c', String(maxHoldFileBytes), '--', ...paths);
  return rawQuery(command, (result, _source, fail) => {
    const errors = listProgramStderrLines(result, 'head');
    const readErrors = errors.filter((line) => !line.includes('No such file or directory'));
    if (result.exitCode > 1 || readErrors.length > 0 || (result.exitCode === 1 && errors.length === 0)) throw fail();
    const parts = result.stdout.split(/^==> (.*) <==$/m).slice(1);
    return parts.flatMap((path, index) => (index % 2 === 0 ? [{ path, text: parseHoldText(parts[index + 1] ?? '') }] : []));
  });
}

/** A file that cannot be read as text holds its machine until it is removed. */
function parseHoldText(text: string): string {
  if (text.includes('\0')) return 'the file is not UTF-8 text, so the hold does not expire';
  return redactLikelySecrets(decodeTextFile(Buffer.from(text)).trim());
}

/** Writes a hold file, which excludes the host from patching. An existing file at that path is overwritten. */
export async function writeHoldFile(hostShell: HostShell, path: HoldPath, text: string): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'mkdir', '-p', '/etc/proxroll'));
  await runCommandOrThrow(hostShell, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', path), stdin: text });
}

export async function removeHoldFile(hostShell: HostShell, path: HoldPath): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', path));
}
