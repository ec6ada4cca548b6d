/** Reads with whom a machine is talking. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';

export interface Connection {
  readonly local: string;
  readonly peer: string;
}

/** With a filter for one state, `ss` leaves out the column of the state. Source: `man ss`, seen with iproute2 6.1. */
export const establishedConnectionsQuery: Query<readonly Connection[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ss', '-H', '-t', '-n', 'state', 'established'),
  (text, source) =>
    nonEmptyLines(text).map((line) => {
      const [local, peer] = matchOutputOrThrow(line, /^\d+\s+\d+\s+(\S+:\d+)\s+(\S+:\d+)/, 'a connection', source);
      return { local, peer };
    }),
);
