/** These queries work on systems without systemd, such as Alpine Linux with OpenRC and BusyBox. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { firstEphemeralPort, type ListeningPort } from '../../../clients/linux/os-facts.ts';
import { nonEmptyLines, matchOutputOrThrow, textQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';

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
