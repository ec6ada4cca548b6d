/** Tasks of Proxmox VE: those of one node, those of the cluster, and what one wrote; and whether anything in the cluster has changed. */
import {
  UnparsableOutputError,
  readOnlyCommand,
  CommandFailedError,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { pveshGetCommand, clusterTasksQuery, type ClusterTask } from '../../../clients/proxmox/pvesh.ts';
import { runQuery, textQuery, unparsableOutput, nonEmptyLines, type OutputOrigin, type Query } from '../../../clients/core/query.ts';
import type { TaskFacts } from '../../../model/cluster/node.ts';
import { z } from 'zod';
import { redactLikelySecrets } from '../../../model/text/redact.ts';
import { jsonQuery } from '../../../clients/core/lenient-json.ts';

/**
 * pmxcfs counts the changes of its files, of guests' configs, of its members, and of the tasks of each node (`cfs_create_version_msg`). Where no
 * count has changed, nothing has to be read again.
 */
export interface PmxcfsVersion {
  /** Differs when members, guests or files have changed, or pmxcfs has started anew. */
  readonly files: string;
  /** Differs when a node has reported tasks since: as one begins or ends, and every ten seconds anyway. */
  readonly tasks: string;
}

/** Read each second and only compared, so it is not parsed in full. @throws CommandFailedError, UnparsableOutputError */
export const pmxcfsVersionQuery: Query<PmxcfsVersion> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.version'),
  (text, source) => {
    const [, files] = /^(\s*\{[^{}]*)"kvstore":\s*\{[^]*\}\s*$/.exec(text) ?? [];
    const [, started] = /"starttime":\s*(\d+)/.exec(files ?? '') ?? [];
    const [, members] = /"clinfo":\s*(\d+)/.exec(files ?? '') ?? [];
    if (files?.includes('"vmlist":') !== true || started === undefined || members === undefined)
      throw unparsableOutput(source, 'the counts', text);
    const tasks = [...text.slice(files.length).matchAll(/"([^"]+)":\s*\{[^{}]*"tasklist":\s*(\d+)/g)].map(
      ([, node, count]) => `${node} ${count}`,
    );
    return { files, tasks: [started, members, ...tasks.sort()].join() };
  },
);

/** The last answer and the counts before it. */
const taskCache = new WeakMap<HostShell['shell'], { readonly counts: string; readonly tasks: readonly ClusterTask[] }>();

/** Running and recent tasks of all nodes: a pvesh process, if any node has reported tasks since the last one. @throws as `ask` */
export async function readClusterTasks(own: HostShell): Promise<readonly ClusterTask[]> {
  const counts = await readTaskVersion(own);
  const last = taskCache.get(own.shell);
  if (counts !== undefined && last?.counts === counts) return last.tasks;
  const tasks = await runQuery(own, clusterTasksQuery);
  if (counts !== undefined) taskCache.set(own.shell, { counts, tasks });
  return tasks;
}

async function readTaskVersion(own: HostShell): Promise<string | undefined> {
  try {
    return (await runQuery(own, pmxcfsVersionQuery)).tasks;
  } catch (error) {
    if (error instanceof CommandFailedError || error instanceof UnparsableOutputError) return undefined;
    throw error;
  }
}

/**
 * Tasks of one node that run. The node writes the file before it tells the cluster, and each boot leaves a task there, so an empty one is an error.
 * Source: PVE::INotify, read_active_workers and write_active_workers; PVE::UPID. @throws CommandFailedError, UnparsableOutputError
 */
export const activeTasksQuery: Query<readonly TaskFacts[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/var/log/pve/tasks/active'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.length === 0) throw unparsableOutput(source, 'a task', text);
    return lines.flatMap((line) => parseActiveTask(line, source));
  },
);

/** `UPID 0`; after one that has ended its end, in hexadecimal seconds, and its outcome: `UPID 1 6B016B43 OK`. */
function parseActiveTask(line: string, source: OutputOrigin): readonly TaskFacts[] {
  const [, upid = '', ended] = /^(UPID:\S+) [01]( [0-9A-Fa-f]{8}( .*)?)?$/.exec(line) ?? [];
  const [, node, startedAt, type, id = '', user] =
    /^UPID:([^:]+):[0-9A-F]+:[0-9A-F]+:([0-9A-F]{8}):([^:]+):([^:]*):([^:]+):$/i.exec(upid) ?? [];
  if (node === undefined || startedAt === undefined || type === undefined || user === undefined)
    throw unparsableOutput(source, 'a task', line);
  return ended === undefined ? [{ upid, node, type, id, user, startedAtS: Number.parseInt(startedAt, 16) }] : [];
}

const linesSchema = z.array(z.object({ t: z.string() }));

/**
 * The whole log of a task, without what looks like a secret, to be asked of the node that it ran on. Without a limit only the first 50 lines come,
 * and 0 is none (dump_logfile of PVE::Tools). @throws CommandFailedError, UnparsableOutputError
 */
export function taskLogQuery({ node, upid }: Pick<TaskFacts, 'node' | 'upid'>): Query<string> {
  const command = pveshGetCommand(`/nodes/${node}/tasks/${upid}/log`);
  return jsonQuery({ ...command, argv: [...command.argv, '--limit', '0'] }, linesSchema, (lines) =>
    redactLikelySecrets(lines.map(({ t }) => t).join('\n')),
  );
}
