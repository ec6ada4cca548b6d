/** Reads Proxmox VE's task lists and task logs, and the pmxcfs counters that show whether anything in the cluster has changed. */
import {
  UnparsableOutputError,
  readOnlyCommand,
  CommandFailedError,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';
import { clusterTasksQuery, filterRunningTasks, nodeTasksQuery, type ClusterTask } from '../../../clients/proxmox/tasks.ts';
import {
  isFileNotFound,
  matchOutputOrThrow,
  rawQuery,
  runQuery,
  textQuery,
  createUnparsableOutputError,
  nonEmptyLines,
  type Query,
} from '../../../clients/core/query.ts';
import type { GuestPowerTask, TaskFacts } from '../../../model/cluster/task.ts';
import { z } from 'zod';
import { redactLikelySecrets } from '../../../model/secrets/redact.ts';
import { jsonQuery } from '../../../clients/core/lenient-json.ts';

/**
 * The change counters of the cluster file system (pmxcfs). It counts changes to its files, the guest configurations, the cluster members
 * and each node's task list (see `cfs_create_version_msg`). While the counters stay the same, none of that data needs to be read again.
 */
export interface PmxcfsVersion {
  /** A value that changes whenever cluster members, guests or files change, or when pmxcfs restarts. */
  readonly files: string;
  /** A value that changes whenever a node broadcasts its task list. Nodes do so when a task starts or ends, and also every ten seconds. */
  readonly tasks: string;
}

/**
 * Reads the change counters from /etc/pve/.version. The file is read every second and only compared, so it is not fully parsed.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const pmxcfsVersionQuery: Query<PmxcfsVersion> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.version'),
  (text, source) => {
    const [, files] = /^(\s*\{[^{}]*)"kvstore":\s*\{[^]*\}\s*$/.exec(text) ?? [];
    const [, started] = /"starttime":\s*(\d+)/.exec(files ?? '') ?? [];
    const [, members] = /"clinfo":\s*(\d+)/.exec(files ?? '') ?? [];
    if (files?.includes('"vmlist":') !== true || started === undefined || members === undefined)
      throw createUnparsableOutputError(source, 'the change counters', text);
    const tasks = [...text.slice(files.length).matchAll(/"([^"]+)":\s*\{[^{}]*"tasklist":\s*(\d+)/g)].map(
      ([, node, count]) => `${node} ${count}`,
    );
    return { files, tasks: [started, members, ...tasks.sort()].join() };
  },
);

/** Caches the last task list, which stays valid while the pmxcfs counters are unchanged. */
const taskCache = new WeakMap<HostShell['shell'], { readonly counts: string; readonly tasks: readonly ClusterTask[] }>();

/**
 * Reads the running and recent tasks of all nodes. It starts pvesh only if a node has broadcast its tasks since the last call.
 *
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function readClusterTasks(local: HostShell): Promise<readonly ClusterTask[]> {
  const version = await readTaskVersion(local);
  const last = taskCache.get(local.shell);
  if (version !== undefined && last?.counts === version) return last.tasks;
  const tasks = await runQuery(local, clusterTasksQuery);
  if (version !== undefined) taskCache.set(local.shell, { counts: version, tasks });
  return tasks;
}

async function readTaskVersion(local: HostShell): Promise<string | undefined> {
  try {
    return (await runQuery(local, pmxcfsVersionQuery)).tasks;
  } catch (error) {
    if (error instanceof CommandFailedError || error instanceof UnparsableOutputError) return undefined;
    throw error;
  }
}

/** Reads the running tasks of one node, without its console sessions. */
export const activeTasksQuery: Query<readonly TaskFacts[]> = {
  ...nodeTasksQuery,
  parse: (result, host) => filterRunningTasks(nodeTasksQuery.parse(result, host)),
};

const powerTaskLine = /^UPID:(?:[^:]*:){3}([0-9A-F]{8}):(?:qm|vz)(start|stop|shutdown):(\d{1,10}):/i;

/** Lists the archived starts and stops of a node's guests, oldest first. Source: active_workers in PVE::RESTEnvironment. */
export const guestPowerTasksQuery: Query<readonly GuestPowerTask[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    'grep',
    '-hE',
    '^UPID:([^:]*:){4}(qm|vz)(start|stop|shutdown):',
    '/var/log/pve/tasks/index.1',
    '/var/log/pve/tasks/index',
  ),
  (result, source, fail) => {
    // The file `index.1` exists only after the first rotation.
    if (result.exitCode > 1 && !isFileNotFound(result)) throw fail();
    return nonEmptyLines(result.stdout)
      .map((line): GuestPowerTask => {
        const [startedAt, verb, vmid] = matchOutputOrThrow(line, powerTaskLine, 'a task', source);
        return { vmid: Number(vmid), request: verb === 'start' ? 'start' : 'stop', startedAtS: Number.parseInt(startedAt, 16) };
      })
      .sort((a, b) => a.startedAtS - b.startedAtS);
  },
);

const linesSchema = z.array(z.object({ t: z.string() }));

/**
 * Reads a task's whole log and redacts secrets. The query must run on the task's node. The API returns only 50 lines by default, and
 * `--limit 0` removes the limit (see dump_logfile in PVE::Tools).
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export function taskLogQuery({ node, upid }: Pick<TaskFacts, 'node' | 'upid'>): Query<string> {
  const command = pveshGetCommand(`/nodes/${node}/tasks/${upid}/log`);
  return jsonQuery({ ...command, argv: [...command.argv, '--limit', '0'] }, linesSchema, (lines) =>
    redactLikelySecrets(lines.map(({ t }) => t).join('\n')),
  );
}
