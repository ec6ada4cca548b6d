/** Reads and starts the storage replication jobs of a source node. */
import {
  assertNotCliOption,
  mutatingCommand,
  readOnlyCommand,
  runCommandOrThrow,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';

export interface ReplicationState {
  /** The ID of the replication job, such as `101-0`. */
  readonly job: string;
  /** The Unix time of the last synchronisation, or 0 if the job has never run. */
  readonly lastSyncS: number;
  /** The number of attempts that have failed since the last success. */
  readonly failCount: number;
  readonly isSyncing: boolean;
}

const jobRowPattern = /^(\d+-\d+)\s+\S+\s+\S+\s+(\S+)\s+\S+\s+\S+\s+(\d+)\s+(\S+)/;

/**
 * Reads the replication jobs of the node's guests. pvesr prints times without a zone, so it runs in UTC. A job with an invalid time is
 * omitted, which makes the age of its replica unknown.
 *
 * @throws CommandFailedError
 */
export const replicationStateQuery: Query<readonly ReplicationState[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'env', 'TZ=UTC', 'pvesr', 'status'),
  (stdout, source) => {
    const [head, ...lines] = nonEmptyLines(stdout);
    // pvesr prints the heading even if there are no jobs.
    if (head === undefined || !/^JobID\s/.test(head)) throw createUnparsableOutputError(source, 'the heading', head);
    if (lines.length > 0 && !lines.some((line) => jobRowPattern.test(line))) throw createUnparsableOutputError(source, 'a job', lines[0]);
    return lines.flatMap((line): ReplicationState[] => {
      const [, job, last, failures, state] = jobRowPattern.exec(line) ?? [];
      const lastSyncS = last === undefined ? undefined : parseSyncTime(last);
      return job === undefined || lastSyncS === undefined
        ? []
        : [{ job, lastSyncS, failCount: Number(failures), isSyncing: state === 'SYNCING' }];
    });
  },
);

/**
 * Makes a job due, so that the node's scheduler starts it within a minute. The job's schedule stays as it is.
 *
 * @throws CommandFailedError, ShellError
 */
export async function scheduleReplicationNow(source: HostShell, job: string): Promise<void> {
  await runCommandOrThrow(source, mutatingCommand(commandTimeoutsMs.guestTool, 'pvesr', 'schedule-now', assertNotCliOption(job)));
}

/** pvesr prints a time such as `2026-03-01_04:00:00`, or `-` for never. */
function parseSyncTime(text: string): number | undefined {
  if (text === '-') return 0;
  const [, day, time] = /^(\d{4}-\d\d-\d\d)_(\d\d:\d\d:\d\d)$/.exec(text) ?? [];
  return day === undefined || time === undefined ? undefined : Date.parse(`${day}T${time}Z`) / 1000;
}
