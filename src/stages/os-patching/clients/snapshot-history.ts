/** Reads the traces that a rollback or restore leaves in Proxmox VE: its task, with its log. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { isFileNotFound, matchOutputOrThrow, nonEmptyLines, rawQuery, type Query } from '../../../clients/core/query.ts';
import type { SnapshotTask } from '../../../model/copies/snapshot-history.ts';

const taskLine = /^(UPID:(?:[^:]*:){3}([0-9A-F]{8}):(?:qm|vz)(snapshot|delsnapshot|rollback|restore):(\d{1,10}):[^:]*:)(.*)$/;

/** Lists a node's archived snapshot and restore tasks. Source: active_workers in PVE::RESTEnvironment, and PVE::API2::LXC::Snapshot. */
export const snapshotTasksQuery: Query<readonly SnapshotTask[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    'grep',
    '-hE',
    '^UPID:([^:]*:){4}(qm|vz)(snapshot|delsnapshot|rollback|restore):',
    '/var/log/pve/tasks/index.1',
    '/var/log/pve/tasks/index',
  ),
  (result, source, fail) => {
    // The file `index.1` exists only after the first rotation.
    if (result.exitCode > 1 && !isFileNotFound(result)) throw fail();
    return nonEmptyLines(result.stdout).flatMap((line): readonly SnapshotTask[] => {
      const [upid, startedAt, verb, vmid, end] = matchOutputOrThrow(line, taskLine, 'a task', source);
      const action = verb === 'snapshot' || verb === 'rollback' || verb === 'restore' ? verb : 'delsnapshot';
      const hasSucceeded = /^ [0-9A-F]{8} (?:OK|WARNINGS: \d+)$/.test(end);
      const task = { vmid: Number(vmid), action, atMs: Number.parseInt(startedAt, 16) * 1000 } as const;
      return hasSucceeded ? [action === 'restore' ? { ...task, upid } : task] : [];
    });
  },
);

const archiveName = /vzdump-(?:lxc|qemu)-\d{1,10}-[\d_-]{19}\.[a-z.]{3,8}|(?:ct|vm)\/\d{1,10}\/[\dT:-]{19}Z/;

/**
 * Reads which backup a task has restored, as the end of its volume ID. Its log has that ID, a path or a command line. Source: `upid_decode` in
 * PVE::UPID, `create_vm` in PVE::API2::LXC, and the restore functions of PVE::QemuServer.
 */
export function restoredArchiveQuery(upid: string): Query<string | undefined> {
  const folder = upid.split(':')[4]?.slice(-1) ?? '';
  const path = `/var/log/pve/tasks/${folder}/${upid.replaceAll('/', '')}`;
  const pattern = '^(restoring |restore vma archive: |restore proxmox backup image: |repository: )';
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-hE', pattern, path), (result, _source, fail) => {
    if (result.exitCode > 1 && !isFileNotFound(result)) throw fail();
    return archiveName.exec(result.stdout)?.[0];
  });
}
