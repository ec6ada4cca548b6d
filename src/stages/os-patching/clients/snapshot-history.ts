/** Reads the traces that a rollback leaves in Proxmox VE: its task, and the guest's `parent`. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import {
  createUnparsableOutputError,
  isFileNotFound,
  matchOutputOrThrow,
  nonEmptyLines,
  rawQuery,
  textQuery,
  type Query,
} from '../../../clients/core/query.ts';
import type { SnapshotTask, SnapshotTree } from '../../../model/copies/snapshot-history.ts';
import type { GuestExecRoute } from '../../../ports/shell.ts';

const taskLine = /^UPID:(?:[^:]*:){3}([0-9A-F]{8}):(?:qm|vz)(snapshot|delsnapshot|rollback):(\d{1,10}):[^:]*:(.*)$/;

/** Lists a node's archived snapshot tasks. Source: active_workers in PVE::RESTEnvironment, and PVE::API2::LXC::Snapshot. */
export const snapshotTasksQuery: Query<readonly SnapshotTask[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    'grep',
    '-hE',
    '^UPID:([^:]*:){4}(qm|vz)(snapshot|delsnapshot|rollback):',
    '/var/log/pve/tasks/index.1',
    '/var/log/pve/tasks/index',
  ),
  (result, source, fail) => {
    // The file `index.1` exists only after the first rotation.
    if (result.exitCode > 1 && !isFileNotFound(result)) throw fail();
    return nonEmptyLines(result.stdout).flatMap((line): readonly SnapshotTask[] => {
      const [startedAt, verb, vmid, end] = matchOutputOrThrow(line, taskLine, 'a task', source);
      const action = verb === 'snapshot' || verb === 'rollback' ? verb : 'delsnapshot';
      const hasSucceeded = /^ [0-9A-F]{8} (?:OK|WARNINGS: \d+)$/.test(end);
      return hasSucceeded ? [{ vmid: Number(vmid), action, atMs: Number.parseInt(startedAt, 16) * 1000 }] : [];
    });
  },
);

/** Source: `__snapshot_commit`, `snapshot_rollback` and `snapshot_delete` in PVE::AbstractConfig. */
export function snapshotTreeQuery(node: string, { kind, vmid }: Pick<GuestExecRoute, 'kind' | 'vmid'>): Query<SnapshotTree> {
  const path = `/etc/pve/nodes/${node}/${kind === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid}.conf`;
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', path), (text, source) => {
    const [current = '', ...sections] = text.split(/^\[/m);
    // The error quotes nothing, because the file may hold a password.
    if (!/^[a-z]\w*: /m.test(current)) throw createUnparsableOutputError(source, "a guest's configuration", '');
    const findParent = (section: string): string | undefined => /^parent: *(\S+)/m.exec(section)?.[1];
    // Sections such as `[PENDING]` have no time.
    const snapshots = sections.flatMap((section) => {
      const atS = /^snaptime: *(\d{1,12})$/m.exec(section)?.[1];
      return atS === undefined
        ? []
        : { name: section.slice(0, section.indexOf(']')), parent: findParent(section), atMs: Number(atS) * 1000 };
    });
    return { parent: findParent(current), snapshots };
  });
}
