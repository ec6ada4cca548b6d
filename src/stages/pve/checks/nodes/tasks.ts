/** Nothing is at work that a reboot would cut off. */
import { formatDuration, pluralize } from '../../../../model/text/format.ts';
import { unknownFinding, getEvacuationSeverity, type PreflightCheck, type CheckContext, type ReachableNode } from '../check-context.ts';
import { formatGuestTitle } from '../../../../model/guests/guest.ts';
import type { BackupServerTask } from '../../../../model/cluster/node.ts';
import type { QueryResult } from '../../../../model/query-result.ts';

/** A task does not say where it takes its guest. */
export const migrationTaskTypes = ['qmigrate', 'vzmigrate'];

/** No task runs on the nodes in question: a reboot ends a backup, and package triggers may kill a task. */
export const checkRunningTasks: PreflightCheck = ({ snapshot, checkedNodes: inQuestion, scope }) => {
  if (!snapshot.tasks.known) return unknownFinding('cluster', 'it is unknown which tasks run', snapshot.tasks.why);
  return snapshot.tasks.value.map((task) => {
    const disturbs = inQuestion.some((node) => node.name === task.node);
    const arrival =
      !disturbs && scope.when === 'before-node' && scope.reboots === true && migrationTaskTypes.includes(task.type)
        ? scope.node
        : undefined;
    const age = Math.max(0, snapshot.takenAtMs - task.startedAtS * 1000);
    const seen = `started ${formatDuration(age)} ago by ${task.user}; ${task.upid}`;
    if (arrival !== undefined)
      return {
        severity: 'blocker',
        subject: arrival,
        what: `guest ${task.id} leaves ${task.node}, perhaps for ${arrival}, which is about to go down`,
        seen,
        next: 'wait until that migration has ended',
        passes: true,
      };
    return {
      severity: disturbs ? 'blocker' : 'warning',
      subject: task.node,
      what: `${task.type === 'vzdump' ? 'a backup' : `task ${task.type}`}${task.id === '' ? '' : ` of ${task.id}`} runs on ${task.node}`,
      seen,
      next: disturbs ? `wait until it has ended, or stop it on ${task.node}` : `nothing; ${task.node} is not touched meanwhile`,
      ...(disturbs ? { passes: true } : {}),
    };
  });
};

interface BackupServer {
  /** `the backup server on pve1`. */
  readonly name: string;
  /** Where its tools are run. */
  readonly on: string;
  readonly tasks: QueryResult<readonly BackupServerTask[]>;
}

/** A backup server on the node, or in a guest that goes down with it, works on nothing: what other machines send it and what it does by itself would be cut off. */
export const checkBackupServer: PreflightCheck = (context) =>
  context.hosts.flatMap(({ node, facts }) =>
    listBackupServers({ node, facts }, context).flatMap(({ name, on, tasks }) => {
      const severity = getEvacuationSeverity(node, context);
      if (!tasks.known) {
        const unsure = unknownFinding(on, `it is unknown what ${name} works on`, tasks.why, severity === 'blocker' ? 'unknown' : 'warning');
        return { ...unsure, subject: node };
      }
      if (tasks.value.length === 0) return [];
      const seen = tasks.value.map(
        ({ type, id, user, startedAtS }) =>
          `${id === '' ? type : `${type} of ${id}`}, started ${formatDuration(Math.max(0, context.snapshot.takenAtMs - startedAtS * 1000))} ago by ${user}`,
      );
      const more = seen.length > 3 ? [`${seen.length - 3} more`] : [];
      return {
        severity,
        subject: node,
        what: `${name} works on ${pluralize(seen.length, 'task')}`,
        seen: [...seen.slice(0, 3), ...more].join('; '),
        next:
          severity === 'blocker'
            ? `wait until it has ended; on ${on}: proxmox-backup-manager task list`
            : `nothing; ${node} is neither emptied nor rebooted`,
        ...(severity === 'blocker' ? { passes: true } : {}),
      };
    }),
  );

function listBackupServers(
  { node, facts: { serverTasks } }: ReachableNode,
  { snapshot: { guests } }: CheckContext,
): readonly BackupServer[] {
  const inGuests = (guests.known ? guests.value : []).flatMap((guest): readonly BackupServer[] => {
    if (guest.node !== node || guest.serverTasks === undefined) return [];
    const title = formatGuestTitle(guest);
    return [{ name: `the backup server in ${title}`, on: title, tasks: guest.serverTasks }];
  });
  return [...(serverTasks === undefined ? [] : [{ name: `the backup server on ${node}`, on: node, tasks: serverTasks }]), ...inGuests];
}
