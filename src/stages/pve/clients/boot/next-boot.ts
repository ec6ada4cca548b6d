/** What a node needs to come back from a boot besides its kernel: its own address under its own name, and the disks that it mounts. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../../clients/core/command.ts';
import { rawQuery, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';

/**
 * Addresses that a node's name leads to on the node itself, each once; none where it leads nowhere. pmxcfs asks the same (`getaddrinfo`) when it
 * starts, and ends where it gets nothing but a loopback address. Source: `man getent`, recorded from glibc 2.36. @throws CommandFailedError
 */
export function resolveHostnameQuery(node: string): Query<readonly string[]> {
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'getent', 'ahosts', node), ({ exitCode, stdout }, _source, fail) => {
    // 2: the name was not found.
    if (exitCode !== 0 && exitCode !== 2) throw fail();
    return [...new Set(nonEmptyLines(stdout).flatMap((line) => line.split(/\s+/)[0] ?? []))];
  });
}

export interface FstabMount {
  readonly place: string;
  readonly uuid: string;
}

/** Without one of these a boot ends in emergency mode. */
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
 * File systems that a boot waits for and that are named by their UUID. Source: `man fstab`, `man systemd.mount`, recorded from util-linux 2.38.
 * @throws CommandFailedError
 */
export const requiredMountsQuery: Query<readonly FstabMount[]> = rawQuery(fstabCommand, ({ exitCode, stdout }, _source, fail) => {
  // 1: fstab is empty.
  if (exitCode > 1) throw fail();
  return nonEmptyLines(stdout).flatMap((line) => {
    const [source = '', place = '', options = ''] = line.split(' ').map((word) => word.replaceAll('\\x20', ' '));
    const [, uuid] = /^(?:UUID=|\/dev\/disk\/by-uuid\/)"?([0-9a-f-]+)"?$/i.exec(source) ?? [];
    return uuid === undefined || !place.startsWith('/') || options.split(',').some((option) => optionalMountOption.test(option))
      ? []
      : [{ place, uuid }];
  });
});

/** UUIDs of all file systems that are there, as udev names them. @throws CommandFailedError where there is no such folder */
export const diskUuidsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ls', '-1', '/dev/disk/by-uuid'),
  nonEmptyLines,
);
