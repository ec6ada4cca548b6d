/**
 * Reads what a node needs for a successful boot besides its kernel: a hostname that resolves to its own address, and the disks in its
 * fstab.
 */
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { rawQuery, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';

/**
 * Resolves a hostname on the node to its distinct addresses, or to none. pmxcfs does the same lookup (`getaddrinfo`) at startup and exits
 * if it finds only a loopback address. Source: `man getent`, recorded with glibc 2.36.
 *
 * @throws CommandFailedError
 */
export function resolveHostnameQuery(node: string): Query<readonly string[]> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'getent', 'ahosts', node), ({ exitCode, stdout }, _source, fail) => {
    // Exit code 2 means that the name was not found.
    if (exitCode !== 0 && exitCode !== 2) throw fail();
    return [...new Set(nonEmptyLines(stdout).flatMap((line) => line.split(/\s+/)[0] ?? []))];
  });
}

type DiskName = { readonly uuid: string } | { readonly device: string };

export type FstabMount = { readonly place: string } & DiskName;

/** If a mount has none of these options and its disk is missing, the node boots into emergency mode. */
const optionalMountOption = /^(noauto|nofail|_netdev|x-systemd\.automount)$/;

const fstabCommand = readOnlyCommand(
  commandTimeoutsMs.file,
  'findmnt',
  '--fstab',
  '--noheadings',
  '--raw',
  '--output',
  'SOURCE,TARGET,OPTIONS',
);

/**
 * Lists the fstab entries whose disks are required for booting. Source: `man fstab` and `man systemd.mount`, recorded with
 * util-linux 2.38.
 *
 * @throws CommandFailedError
 */
export const requiredMountsQuery: Query<readonly FstabMount[]> = rawQuery(fstabCommand, ({ exitCode, stdout }, _source, fail) => {
  // Exit code 1 means that fstab is empty.
  if (exitCode > 1) throw fail();
  return nonEmptyLines(stdout).flatMap((line) => {
    const [source = '', place = '', options = ''] = line.split(' ').map(decodeRawField);
    const isIgnored = options.split(',').some((option) => optionalMountOption.test(option) || /^r?bind$/.test(option));
    const disk = parseDiskName(source);
    if (disk === undefined || isIgnored || !place.startsWith('/')) return [];
    // The kernel's command line chooses the root device, whatever fstab calls it.
    return place === '/' && 'device' in disk ? [] : [{ place, ...disk }];
  });
});

/** findmnt escapes spaces, backslashes and each byte outside ASCII. Control characters are left escaped. */
function decodeRawField(field: string): string {
  return field.replaceAll(/(?:\\x[2-9a-f][\da-f])+/g, (bytes) => Buffer.from(bytes.replaceAll('\\x', ''), 'hex').toString());
}

const linkFolderByTag: ReadonlyMap<string, string> = new Map([
  ['LABEL', '/dev/disk/by-label'],
  ['PARTLABEL', '/dev/disk/by-partlabel'],
  ['PARTUUID', '/dev/disk/by-partuuid'],
]);

/** systemd waits for udev's link to a labelled disk. A source that is not a single disk, such as a share, gives `undefined`. */
function parseDiskName(source: string): DiskName | undefined {
  const [, uuid] = /^(?:UUID=|\/dev\/disk\/by-uuid\/)"?([0-9a-f-]+)"?$/i.exec(source) ?? [];
  if (uuid !== undefined) return { uuid };
  if (source.startsWith('/dev/')) return source.includes(':/') ? undefined : { device: source };
  const [, tag = '', , value = ''] = /^([A-Z]+)=(["']?)(.+)\2$/.exec(source) ?? [];
  const folder = linkFolderByTag.get(tag);
  const name = value.replaceAll(/[^\w#+.:=@\P{ASCII}-]/gu, (character) => `\\x${Buffer.from(character).toString('hex')}`);
  return folder === undefined ? undefined : { device: `${folder}/${name}` };
}

/**
 * Lists the UUIDs of all file systems that udev has found.
 *
 * @throws CommandFailedError if `/dev/disk/by-uuid` does not exist.
 */
export const diskUuidsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-1', '/dev/disk/by-uuid'),
  nonEmptyLines,
);
