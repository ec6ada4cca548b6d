/** Tasks of Proxmox Backup Server, on a node or on another machine. Proxmox VE does not list them. */
import { z } from 'zod';
import type { BackupServerTask } from '../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { lenientNumber, lenientString, jsonQuery, optionalField } from '../core/lenient-json.ts';
import type { Query } from '../core/query.ts';

export const backupServerPackage = 'proxmox-backup-server';

const taskSchema = z.object({
  starttime: lenientNumber,
  worker_type: z.string(),
  worker_id: optionalField(lenientString),
  user: z.string(),
  endtime: optionalField(lenientNumber),
});

/** Tasks that a reboot may interrupt without harm. All others count, also unknown ones. */
const interruptibleTaskTypes = /^(acme-.*|aptupdate|benchmark|logrotate|realm-sync|srv(start|stop|restart|reload)|termproxy)$/;

/**
 * Running backups, restores, garbage collections, verifications, syncs and tape jobs. It lists 50 tasks by default, and 1000 at most. If its proxy
 * is down it prints nothing, which does not mean that there are no tasks.
 */
export const backupServerTasksQuery: Query<readonly BackupServerTask[]> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, 'proxmox-backup-manager', 'task', 'list', '--limit', '1000', '--output-format', 'json'),
  z.array(taskSchema),
  (tasks) =>
    tasks
      .filter(({ endtime, worker_type }) => endtime === undefined && !interruptibleTaskTypes.test(worker_type))
      .map(({ starttime, worker_type, worker_id, user }) => ({ type: worker_type, id: worker_id ?? '', user, startedAtS: starttime })),
);
