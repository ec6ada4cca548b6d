/** Storage replication, on the node that has the guests. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';

export interface ReplicationState {
  /** `101-0`. */
  readonly job: string;
  /** Seconds since the epoch; 0 when it never was synced. */
  readonly lastSyncS: number;
}

/**
 * The jobs of the node's guests. Times are asked for in UTC, because the tool prints them without a zone. A line whose time makes no
 * sense is left out, so that its age is unknown. @throws CommandFailedError
 */
export const replicationStateQuery: Query<readonly ReplicationState[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'env', 'TZ=UTC', 'pvesr', 'status'),
  (stdout, source) => {
    const [head, ...lines] = nonEmptyLines(stdout);
    // The heading is printed without jobs too.
    if (head === undefined || !/^JobID\s/.test(head)) throw unparsableOutput(source, 'the heading', head);
    return lines.flatMap((line): ReplicationState[] => {
      const [, job, last] = /^(\d+-\d+)\s+\S+\s+\S+\s+(\S+)\s+\S+\s+\S+\s+\d+\s+\S/.exec(line) ?? [];
      const lastSyncS = last === undefined ? undefined : parseSyncTime(last);
      return job === undefined || lastSyncS === undefined ? [] : [{ job, lastSyncS }];
    });
  },
);

/** `2026-03-01_04:00:00`, or `-` for never. */
function parseSyncTime(text: string): number | undefined {
  if (text === '-') return 0;
  const [, day, time] = /^(\d{4}-\d\d-\d\d)_(\d\d:\d\d:\d\d)$/.exec(text) ?? [];
  return day === undefined || time === undefined ? undefined : Date.parse(`${day}T${time}Z`) / 1000;
}
