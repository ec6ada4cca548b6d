/** Checks for running tasks that a reboot would interrupt. */
import { isCephRestartTask } from '../../../../gates/ceph/ceph-health.ts';
import { formatDuration, pluralize } from '../../../../model/text/format.ts';
import {
  buildReadFailureFinding,
  getSeverityOfDrainProblem,
  type PreflightCheck,
  type PreflightContext,
  type ReachableNode,
} from '../check-context.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import type { BackupServerTask } from '../../../../model/cluster/task.ts';
import type { QueryResult } from '../../../../model/query-result.ts';
import { moveScheduleAdvice } from '../../../../model/guests/backup-job.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** The Proxmox VE task types for VM and container migrations. A task names only its source node, so any other node may be the target. */
export const migrationTaskTypes = ['qmigrate', 'vzmigrate'];

/** Checks that no task is running on the checked nodes. A reboot aborts a backup, and package triggers can kill a task. */
export const checkRunningTasks: PreflightCheck = ({ cluster, checkedNodes, scope }) => {
  if (!cluster.tasks.known) return buildReadFailureFinding('cluster', 'cannot read the running tasks', cluster.tasks.why);
  return cluster.tasks.value.flatMap((task) => {
    const isBlocking = checkedNodes.some((node) => node.name === task.node);
    // A task that restarts Ceph daemons on another node is skipped here, because the Ceph check reports it as a risk.
    if (!isBlocking && isCephRestartTask(task)) return [];
    const possibleTarget =
      !isBlocking && scope.when === 'before-node' && scope.reboots === true && migrationTaskTypes.includes(task.type)
        ? scope.node
        : undefined;
    const ageMs = Math.max(0, cluster.takenAtMs - task.startedAtS * 1000);
    const evidence = `started ${formatDuration(ageMs)} ago by ${task.user}; ${task.upid}`;
    if (possibleTarget !== undefined)
      return {
        severity: 'blocker',
        subject: possibleTarget,
        headline: `guest ${task.id} is migrating from ${task.node}, possibly to ${possibleTarget}, which is about to reboot`,
        evidence,
        advice: 'wait for that migration to finish',
        passes: true,
      };
    const mayRecur = task.type === 'vzdump' && cluster.mayHaveBackupJobs === true;
    return {
      severity: isBlocking ? 'blocker' : 'warning',
      subject: task.node,
      headline: `${task.type === 'vzdump' ? 'a backup' : `task ${task.type}`}${task.id === '' ? '' : ` of ${task.id}`} is running on ${task.node}`,
      evidence,
      advice: isBlocking
        ? `wait for the task to finish, or stop it on ${task.node}${mayRecur ? `; if that happens every time, ${moveScheduleAdvice}` : ''}`
        : `no action needed; ${task.node} is not being patched now`,
      ...(isBlocking ? { passes: true } : {}),
    };
  });
};

interface BackupServer {
  /** The name used in messages, such as `the backup server on pve1`. */
  readonly name: string;
  /** The node or guest on which the administrator can run `proxmox-backup-manager`. */
  readonly on: string;
  readonly tasks: QueryResult<readonly BackupServerTask[]>;
}

/**
 * Checks that no Proxmox Backup Server is busy, whether it is installed on the node itself or in a guest that stops for the node's reboot.
 * A reboot would interrupt incoming backups and the server's own jobs.
 */
export const checkBackupServer: PreflightCheck = (context) =>
  context.hosts.flatMap(({ node, facts }) =>
    listBackupServers({ node, facts }, context).flatMap(({ name, on, tasks }) => {
      const severity = getSeverityOfDrainProblem(node, context);
      if (!tasks.known) {
        const finding = buildReadFailureFinding(
          on,
          `cannot read the tasks of ${name}`,
          tasks.why,
          severity === 'blocker' ? 'unknown' : 'warning',
        );
        return { ...finding, subject: node };
      }
      if (tasks.value.length === 0) return [];
      const seen = tasks.value.map(
        ({ type, id, user, startedAtS }) =>
          `${id === '' ? type : `${type} of ${id}`}, started ${formatDuration(Math.max(0, context.cluster.takenAtMs - startedAtS * 1000))} ago by ${user}`,
      );
      const more = seen.length > 3 ? [`${seen.length - 3} more`] : [];
      return {
        severity,
        subject: node,
        headline: `${name} is running ${pluralize(seen.length, 'task')}`,
        evidence: [...seen.slice(0, 3), ...more].join('; '),
        advice:
          severity === 'blocker'
            ? rich`wait until the backup server is idle; to see its tasks, run on ${on}: ${cmd`proxmox-backup-manager task list`}`
            : `no action needed; ${node} will not be drained or rebooted`,
        ...(severity === 'blocker' ? { passes: true } : {}),
      };
    }),
  );

function listBackupServers(
  { node, facts: { serverTasks } }: ReachableNode,
  { cluster: { guests } }: PreflightContext,
): readonly BackupServer[] {
  const inGuests = (guests.known ? guests.value : []).flatMap((guest): readonly BackupServer[] => {
    if (guest.node !== node || guest.serverTasks === undefined) return [];
    const title = formatGuestTitle(guest);
    return [{ name: `the backup server in ${title}`, on: title, tasks: guest.serverTasks }];
  });
  return [...(serverTasks === undefined ? [] : [{ name: `the backup server on ${node}`, on: node, tasks: serverTasks }]), ...inGuests];
}
