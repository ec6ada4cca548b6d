/** Lists the tasks and jobs of Proxmox Backup Server, on a node or on a separate machine. Proxmox VE's own lists do not have them. */
import { z } from 'zod';
import type { BackupServerTask } from '../../model/cluster/task.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { assertNotCliOption, readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { lenientNumberSchema, lenientStringSchema, jsonQuery, optionalJsonField } from '../core/lenient-json.ts';
import type { Query } from '../core/query.ts';

export const backupServerPackage = 'proxmox-backup-server';

const taskSchema = z.object({
  starttime: lenientNumberSchema,
  worker_type: z.string(),
  worker_id: optionalJsonField(lenientStringSchema),
  user: z.string(),
  endtime: optionalJsonField(lenientNumberSchema),
});

/**
 * Matches the types of backup server tasks that a reboot may safely interrupt. A running task of any other type, including an unknown one,
 * prevents the reboot.
 */
const interruptibleTaskTypes = /^(acme-.*|aptupdate|benchmark|logrotate|realm-sync|srv(start|stop|restart|reload)|termproxy)$/;

/**
 * Lists running backups, restores, garbage collections, verifications, syncs and tape jobs. The command returns 50 tasks by default and
 * 1000 at most. It prints nothing if the server's proxy is down, which must not be read as "no tasks".
 */
export const backupServerTasksQuery: Query<readonly BackupServerTask[]> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'proxmox-backup-manager', 'task', 'list', '--limit', '1000', '--output-format', 'json'),
  z.array(taskSchema),
  (tasks) =>
    tasks
      .filter(({ endtime, worker_type }) => endtime === undefined && !interruptibleTaskTypes.test(worker_type))
      .map(({ starttime, worker_type, worker_id, user }) => ({ type: worker_type, id: worker_id ?? '', user, startedAtS: starttime })),
);

/** Calls the PBS API locally as root. Source: `man proxmox-backup-debug`. */
export function pbsApiGetCommand(path: string, syncDirection?: 'push'): ShellCommand {
  return readOnlyCommand(
    commandTimeoutsMs.guestTool,
    'proxmox-backup-debug',
    'api',
    'get',
    assertNotCliOption(path),
    ...(syncDirection === undefined ? [] : ['--sync-direction', syncDirection]),
    '--output-format',
    'json',
  );
}

export interface ScheduledStorageServerJob {
  /** A description of the job, such as `verification of tank`. */
  readonly what: string;
  readonly atMs: number;
}

const jobsSchema = z.array(
  z.object({
    store: optionalJsonField(z.string()),
    'next-run': optionalJsonField(lenientNumberSchema),
    disable: optionalJsonField(z.boolean()),
  }),
);

function scheduledJobsQuery(path: string, jobType: string, syncDirection?: 'push'): Query<readonly ScheduledStorageServerJob[]> {
  return jsonQuery(pbsApiGetCommand(path, syncDirection), jobsSchema, (jobs) =>
    jobs.flatMap(({ store = '', disable, 'next-run': atS }) =>
      atS === undefined || disable === true ? [] : [{ what: `${jobType} of ${store}`, atMs: atS * 1000 }],
    ),
  );
}

export const pbsScheduledJobsQueries = {
  collections: scheduledJobsQuery('/admin/gc', 'garbage collection'),
  verifications: scheduledJobsQuery('/admin/verify', 'verification'),
  prunings: scheduledJobsQuery('/admin/prune', 'pruning'),
  syncs: scheduledJobsQuery('/admin/sync', 'sync'),
  // Without the option, only pull jobs are listed. Releases before 3.3 have no push jobs and reject the option, so this is a query of its own.
  pushes: scheduledJobsQuery('/admin/sync', 'push sync', 'push'),
};
