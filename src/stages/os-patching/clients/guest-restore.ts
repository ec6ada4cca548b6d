/** Restores a backup under the guest's own VMID. Source: `create_vm` in PVE::API2::LXC and PVE::API2::Qemu, and PVE::QemuServer. */
import { z } from 'zod';
import {
  assertNotCliOption,
  commandTimeoutsMs,
  mutatingCommand,
  readOnlyCommand,
  runCommandOrThrow,
  type HostShell,
} from '../../../clients/core/command.ts';
import { jsonQuery, lenientNumberSchema, optionalJsonField } from '../../../clients/core/lenient-json.ts';
import {
  createUnparsableOutputError,
  nonEmptyLines,
  optionalFileQuery,
  rawQuery,
  textQuery,
  type Query,
} from '../../../clients/core/query.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';
import { getRestorePaths, type RestoredGuest } from '../../../model/guests/guest-restore.ts';
import { mib } from '../../../model/text/format.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import { findSetting, listArchivedKeys, listVolumeOptions, parseRestoreConfig } from './config-text.ts';
import { isTarArchive, volumeRootsScript } from './volume-roots.ts';

/** Reads the configuration at the start of an archive. The error quotes nothing, because it may hold a password. */
export function archivedConfigQuery(archive: string): Query<string> {
  const command = readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesm', 'extractconfig', assertNotCliOption(archive));
  const query = textQuery(command, (text, source) => {
    if (!/^[a-z]\w*: /m.test(text)) throw createUnparsableOutputError(source, "a guest's configuration", '');
    return text;
  });
  return { ...query, keepsLongLines: true };
}

export function clusterFileQuery(path: string): Query<string | undefined> {
  const command = readOnlyCommand(commandTimeoutsMs.file, 'cat', assertNotCliOption(path));
  return { ...optionalFileQuery(command, undefined, (text) => text), keepsLongLines: true };
}

/** A crash leaves the old text or the new one, never a part. */
export async function replaceClusterFile(hostShell: HostShell, path: string, text: string): Promise<void> {
  await runCommandOrThrow(hostShell, {
    ...mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'tee', `${assertNotCliOption(path)}.tmp`),
    stdin: text,
  });
  await moveClusterFile(hostShell, `${path}.tmp`, path);
}

export async function moveClusterFile(hostShell: HostShell, from: string, to: string): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'mv', '-f', ...[from, to].map(assertNotCliOption)));
}

export async function removeClusterFiles(hostShell: HostShell, ...paths: readonly string[]): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.pmxcfsWrite, 'rm', '-f', ...paths.map(assertNotCliOption)));
}

/** Writes the database behind `/etc/pve` to the disk. */
export const syncClusterFilesCommand: ShellCommand = mutatingCommand(commandTimeoutsMs.systemdStop, 'sync', '-f', '/var/lib/pve-cluster');

export interface StoredVolume {
  readonly volume: string;
  /** Only some types of storage report it. */
  readonly usedBytes: number | undefined;
}

/** Lists the disks that belong to a VMID, whether or not a configuration names them. It must run on the node. */
export function guestVolumesQuery({ kind, vmid, node }: RestoredGuest, storage: string): Query<readonly StoredVolume[]> {
  const command = pveshGetCommand(`/nodes/${node}/storage/${storage}/content`);
  const filter = ['--content', kind === 'qemu' ? 'images' : 'rootdir', '--vmid', `${vmid}`];
  const row = z.object({ volid: z.string(), vmid: optionalJsonField(lenientNumberSchema), used: optionalJsonField(lenientNumberSchema) });
  return jsonQuery({ ...command, argv: [...command.argv, ...filter] }, z.array(row), (rows) =>
    rows.flatMap(({ volid, vmid: owner, used }) => (owner === vmid ? [{ volume: volid, usedBytes: used }] : [])),
  );
}

/** Reads a volume's path, which is a URL on some storages. */
export function volumeLocationQuery(volume: string): Query<string> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesm', 'path', assertNotCliOption(volume)), (text, source) => {
    if (!/^\S*\//.test(text)) throw createUnparsableOutputError(source, 'a path', '');
    return text.trim();
  });
}

/** Asks the storage itself, because what Proxmox VE broadcasts may be ten seconds old. It is `undefined` if the storage reports no size. */
export function storageFreeBytesQuery(storage: string): Query<number | undefined> {
  const command = readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesm', 'status', '--storage', assertNotCliOption(storage));
  return textQuery(command, (text, source) => {
    const [, , state, totalKib = '', , freeKib = ''] =
      text
        .split('\n')
        .map((line) => line.split(/ +/))
        .find(([name]) => name === storage) ?? [];
    if (state !== 'active' || ![totalKib, freeKib].every((cell) => /^\d{1,17}$/.test(cell)))
      throw createUnparsableOutputError(source, 'an active storage', text);
    return totalKib === '0' ? undefined : Number(freeKib) * 1024;
  });
}

/** Finds a write to a loop device, logical volume or Ceph image that has failed in the last seconds. */
export function failedWriteQuery(lastS: number): Query<string | undefined> {
  const pattern = 'I/O error(,| on) dev(ice)? (loop|dm-|rbd)[0-9]';
  const filter = ['--dmesg', '--priority=err', `--since=-${Math.ceil(lastS)}s`, `--grep=${pattern}`];
  const command = readOnlyCommand(commandTimeoutsMs.journal, 'journalctl', ...filter, '--lines=1', '--output=cat', '--quiet', '--no-pager');
  return rawQuery(command, ({ exitCode, stdout }, _source, fail) => {
    // Like grep, journalctl exits with 1 if nothing matches.
    if (exitCode > 1) throw fail();
    return new RegExp(`${pattern}+`).exec(stdout)?.[0].slice(0, 100);
  });
}

const searchTimeoutMs = 60_000;

/** Files vanish during a search. What root cannot enter, such as an unprivileged container's lost+found, no application has written. */
function isSearchComplete({ exitCode, stderr }: { readonly exitCode: number; readonly stderr: string }): boolean {
  const errors = nonEmptyLines(stderr);
  const hasOnlyGaps = errors.length > 0 && errors.every((line) => /(No such file or directory|Permission denied)$/.test(line));
  return exitCode === 0 || (exitCode === 1 && hasOnlyGaps);
}

/** Lists the `.pxarexclude` files on these file systems of a container. */
export function exclusionFilesQuery(mountPoints: readonly string[]): Query<readonly string[]> {
  const search = [...mountPoints.map(assertNotCliOption), '-xdev', '-name', '.pxarexclude'];
  return rawQuery(readOnlyCommand(searchTimeoutMs, 'find', ...search), (result, source, fail) => {
    if (!isSearchComplete(result)) throw fail();
    const paths = nonEmptyLines(result.stdout);
    if (paths.some((path) => !path.endsWith('/.pxarexclude'))) throw createUnparsableOutputError(source, 'a path', result.stdout);
    return paths.slice(0, 20).map((path) => toSingleLine(path, 200));
  });
}

/** The deletion runs as a task, so the exit code is 0 even if it fails. */
export function deleteVolumeCommand(volume: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.loader, 'pvesm', 'free', assertNotCliOption(volume));
}

/** A `pct restore` that was killed leaves its new volumes mounted. The command fails if nothing is mounted. */
export function unmountRestoreCommand(vmid: number): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.guestTool, 'umount', '--recursive', `/var/lib/lxc/${vmid}/rootfs`);
}

/**
 * The arguments are the guest's configuration file, its copy, the lock file of migration and replication, the one line of a configuration
 * without disks, the script that completes a `pct restore` (or nothing), and the restore command.
 *
 * - A replication during the restore would delete the replicas of the disks that the configuration lacks, so the script holds its lock.
 * - `cmp` refuses a guest that somebody has locked, changed or moved since the copy was made.
 * - `sync` comes before the success, because ZFS keeps the last seconds in memory.
 * - A failed `pct restore` deletes the configuration, so the last line keeps the VMID taken. The trap lets a stopped job reach that line.
 */
export const restoreScript = `config=$1 copy=$2 lock=$3 diskless=$4 roots=$5
shift 5
mkdir -p "$(dirname "$lock")" && exec 9>>"$lock" || exit 1
flock -w 300 9 || { echo 'error: a replication or migration of the guest is running' >&2; exit 1; }
cmp -s "$config" "$copy" || { echo "error: the guest's configuration has just been changed" >&2; exit 1; }
trap : HUP INT PIPE TERM
printf '%s\\n' "$diskless" >"$config" && "$@" 9>&- &&
  { [ -z "$roots" ] || perl -e "$roots" "$3" "$4" 9>&-; } && sync && exit 0
[ -e "$config" ] || echo 'lock: create' >"$config"
exit 1`;

/** The guest stays locked, and does not start with its node, until it has all its volumes. `qmrestore` has no options for that. */
const keptStopped = ['--force', '1', '--lock', 'create', '--onboot', '0'];

/** @param archived - The configuration in the archive. */
export function restoreJobArgv(guest: RestoredGuest, archive: string, archived: string): Argv {
  const { kind, vmid } = guest;
  const { config, nextConfig } = getRestorePaths(guest);
  const { volumes } = parseRestoreConfig(kind, archived);
  // A cloud-init drive has a fixed name, so Proxmox VE has to delete it first. Each start of the VM generates it again.
  const cloudInit = volumes.find(({ use }) => use === 'cloud-init')?.key;
  const diskless = cloudInit === undefined ? 'memory: 128' : `${cloudInit}: ${findSetting(archived, cloudInit) ?? ''}`;
  const restore =
    kind === 'qemu'
      ? ['qm', 'create', `${vmid}`, '--archive', assertNotCliOption(archive)]
      : ['pct', 'restore', `${vmid}`, assertNotCliOption(archive), ...listNewMountPoints(archived)];
  const lock = `/var/lock/pve-manager/pve-migrate-${vmid}`;
  const roots = kind === 'lxc' && isTarArchive(archive) ? volumeRootsScript : '';
  return ['sh', '-c', restoreScript, 'restore', config, nextConfig, lock, diskless, roots, ...restore, ...keptStopped];
}

/** With these options, `pct restore` makes each volume on its own storage, and mounts nothing else while it extracts. */
function listNewMountPoints(archived: string): readonly string[] {
  const keys = listArchivedKeys('lxc', archived);
  return parseRestoreConfig('lxc', archived)
    .volumes.filter(({ key }) => keys.includes(key))
    .flatMap(({ key, storage = '', bytes = 0 }) => {
      const options = listVolumeOptions(archived, key).filter((option) => !option.startsWith('size='));
      return [`--${key}`, [`${assertNotCliOption(storage)}:${Math.ceil(bytes / mib) / 1024}`, ...options].join(',')];
    });
}

/** Prefers the line of the tool that has failed, because Proxmox VE's own line is mostly that tool's arguments. */
export function findRestoreFailureCause(log: string): string | undefined {
  const lines = log.split('\n').map((line) => line.trim());
  const patterns = [
    /^error: /i,
    /premature end|Unexpected EOF|No space left|quota exceeded|Input\/output error/i,
    /^(tar|zstd|gzip|vma): /,
    /unable to restore|^command '.* failed/,
  ];
  const cause = patterns.flatMap((pattern) => lines.find((line) => pattern.test(line)) ?? [])[0];
  return cause === undefined || cause.length <= 300 ? cause : `${cause.slice(0, 100)} ... ${cause.slice(-150)}`;
}
