/** These queries work on systems without systemd, such as Alpine Linux with OpenRC and BusyBox. */
import type { FileSystemFacts } from '../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { directoriesWrittenByPackages, firstEphemeralPort, type ListeningPort } from '../../../clients/linux/os-facts.ts';
import {
  rawQuery,
  nonEmptyLines,
  matchOutputOrThrow,
  textQuery,
  createUnparsableOutputError,
  type Query,
} from '../../../clients/core/query.ts';

/** Lists listening TCP ports with `netstat`, for systems without `ss`. The result has no program names. Source: BusyBox 1.35. */
export const netstatListenersQuery: Query<readonly ListeningPort[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'netstat', '-l', '-t', '-n'),
  (text, source) => {
    const [first = '', headings = '', ...rows] = nonEmptyLines(text);
    if (!first.startsWith('Active Internet connections') || !headings.startsWith('Proto '))
      throw createUnparsableOutputError(source, 'the heading', text);
    const sockets = rows.map((row) => {
      const [socket] = matchOutputOrThrow(row, /^tcp6?\s+\d+\s+\d+\s+(\S+:\d+)\s+\S+\s+LISTEN\s*$/, 'a port', source);
      return socket;
    });
    const fixed = sockets.filter((socket) => Number(socket.split(':').at(-1)) < firstEphemeralPort);
    return [...new Set(fixed)].sort().map((socket) => ({ place: socket }));
  },
);

/** Reads disk space using only POSIX options, which BusyBox supports. `df -P` exits with 1 if one of the paths does not exist. */
export const posixDiskSpaceQuery: Query<readonly FileSystemFacts[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'df', '-P', '-k', ...directoriesWrittenByPackages),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    const rows = [...stdout.matchAll(/^.* (\d+) +\d+ +(\d+) +\d+% +(\/.*)$/gm)].map(
      ([, total, free, mountPoint = '']) =>
        [mountPoint, { mountPoint, totalBytes: Number(total) * 1024, freeBytes: Number(free) * 1024 }] as const,
    );
    const byMountPoint = new Map(rows);
    if (!byMountPoint.has('/')) throw createUnparsableOutputError(source, 'a row for /', stdout);
    return [...byMountPoint.values()];
  },
);
