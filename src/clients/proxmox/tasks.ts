/** Lists Proxmox VE's running and recent tasks. */
import { z } from 'zod';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { TaskFacts } from '../../model/cluster/task.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { jsonQuery, lenientNumberSchema, lenientStringSchema, optionalJsonField } from '../core/lenient-json.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type CommandOutputOrigin, type Query } from '../core/query.ts';
import { pveshGetCommand } from './pvesh.ts';

/** Describes a task as its node last reported it to the cluster. */
export interface ClusterTask extends TaskFacts {
  readonly running: boolean;
  readonly endedAtS?: number;
  /** The outcome is `OK`, `WARNINGS: 2` or free text. It is missing while the task runs. */
  readonly outcome?: string;
}

const tasksSchema = z.array(
  z.object({
    upid: z.string().min(1),
    node: z.string().min(1),
    type: z.string(),
    id: optionalJsonField(lenientStringSchema),
    user: optionalJsonField(z.string()),
    starttime: lenientNumberSchema,
    endtime: optionalJsonField(lenientNumberSchema),
    status: optionalJsonField(lenientStringSchema),
  }),
);

/** Lists the running and recent tasks of all nodes, oldest first. A running task has no end time and no status. */
export const clusterTasksQuery: Query<readonly ClusterTask[]> = jsonQuery(pveshGetCommand('/cluster/tasks'), tasksSchema, (rows) =>
  rows
    .map((row): ClusterTask => {
      const { upid, node, type, status } = row;
      const running = row.endtime === undefined && (status === undefined || status === 'RUNNING');
      const task = { upid, node, type, id: row.id ?? '', user: row.user ?? '', startedAtS: row.starttime, running };
      return running ? task : { ...task, ...omitUndefined({ endedAtS: row.endtime, outcome: status }) };
    })
    .sort(compareByStart),
);

/**
 * Lists the running and recent tasks of one node, oldest first. The node updates this file before it notifies the cluster. Every boot records
 * at least one task there, so an empty file is an error. Source: read_active_workers and write_active_workers in PVE::INotify, and PVE::UPID.
 */
export const nodeTasksQuery: Query<readonly ClusterTask[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/var/log/pve/tasks/active'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.length === 0) throw createUnparsableOutputError(source, 'a task', text);
    return lines.map((line) => parseTaskLine(line, source)).sort(compareByStart);
  },
);

/** A running task is listed as `UPID 0`. A finished one has its end in hexadecimal seconds and its outcome, as in `UPID 1 6B016B43 OK`. */
function parseTaskLine(line: string, source: CommandOutputOrigin): ClusterTask {
  const [, upid = '', endedAt, outcome] = /^(UPID:\S+) [01](?: ([0-9A-Fa-f]{8})(?: (.*))?)?$/.exec(line) ?? [];
  const [, node, startedAt, type, id = '', user] =
    /^UPID:([^:]+):[0-9A-F]+:[0-9A-F]+:([0-9A-F]{8}):([^:]+):([^:]*):([^:]+):$/i.exec(upid) ?? [];
  if (node === undefined || startedAt === undefined || type === undefined || user === undefined)
    throw createUnparsableOutputError(source, 'a task', line);
  const task = { upid, node, type, id, user, startedAtS: Number.parseInt(startedAt, 16), running: endedAt === undefined };
  return endedAt === undefined ? task : { ...task, endedAtS: Number.parseInt(endedAt, 16), ...omitUndefined({ outcome }) };
}

function compareByStart(a: TaskFacts, b: TaskFacts): number {
  return a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1);
}

/** Chooses how the local node lists the tasks of all nodes. Those of other nodes are only in the memory of pmxcfs, which no file shows. */
export function chooseTasksQuery({ membership }: Pick<ClusterState, 'membership'>): Query<readonly ClusterTask[]> {
  return membership.kind === 'lone' ? nodeTasksQuery : clusterTasksQuery;
}

/** Returns the running tasks without console sessions, which Proxmox VE also lists as tasks. */
export function filterRunningTasks(tasks: readonly ClusterTask[]): readonly TaskFacts[] {
  return tasks
    .filter((task) => task.running && isNonConsoleTask(task))
    .map(({ upid, node, type, id, user, startedAtS }) => ({ upid, node, type, id, user, startedAtS }));
}

function isNonConsoleTask({ type }: Pick<TaskFacts, 'type'>): boolean {
  return !/^(vncproxy|vncshell|spiceproxy|spiceshell|termproxy)$/.test(type);
}
