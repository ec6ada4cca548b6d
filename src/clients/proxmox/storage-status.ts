/**
 * Asks a node whether it can use its storages and network shares right now. The status that pvestatd broadcasts cannot tell, because the
 * entry of a storage that has gone stays for five minutes.
 */
import type { StorageState } from '../../model/health/health.ts';
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, matchOutputOrThrow, nonEmptyLines, rawQuery, textQuery, type Query } from '../core/query.ts';

/** Reads the state of each storage on the node. Plugins may print warnings before the table. Recorded with pve-storage 9.1.7. */
export const storageStatesQuery: Query<ReadonlyMap<string, StorageState>> = textQuery(
  readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesm', 'status'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    const header = lines.findIndex((line) => /^Name\s+Type\s+Status\s/.test(line));
    if (header === -1) throw createUnparsableOutputError(source, 'the table of storages', text);
    return new Map(
      lines.slice(header + 1).map((line) => {
        const [storage, state] = matchOutputOrThrow(line, /^(\S+)\s+\S+\s+(active|inactive|disabled)\s/, 'a storage', source);
        return [storage, state as StorageState];
      }),
    );
  },
);

const shareTimeoutS = 10;
const networkFileSystemPattern = /^(nfs|cifs|smb2?|ceph|fuse|fuseblk)$/;

/**
 * Checks whether a network share is mounted at this path and its server answers. A share that has been unmounted shows the type of the file
 * system below it, and a stale one fails or hangs. Only SIGKILL ends a process that waits for an NFS server. Source: `man stat`, `man nfs`.
 */
export function isShareUsableQuery(mountPoint: string): Query<boolean> {
  const argv = ['timeout', '-s', 'KILL', `${shareTimeoutS}`, 'stat', '-f', '-c', '%T', assertNotCliOption(mountPoint)] as const;
  return rawQuery(readOnlyCommand(commandTimeoutsMs.pvesh, ...argv), ({ exitCode, stdout }) => {
    return exitCode === 0 && networkFileSystemPattern.test(stdout.trim());
  });
}
