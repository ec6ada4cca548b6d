/**
 * Cluster-wide questions through `pvesh`. Each costs about a second and 137 MB: at most two in one look. Never about another node: those are
 * forwarded over ssh, and hang for half a minute if it is off.
 */
import { isIP } from 'node:net';
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { TaskFacts } from '../../model/cluster/node.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { withLargeOutputLimit, readOnlyCommand, assertNotOption, commandTimeoutsMs } from '../core/command.ts';
import { lenientBoolean, lenientNumber, lenientString, jsonQuery, optionalField } from '../core/lenient-json.ts';
import type { Query } from '../core/query.ts';

export function pveshGetCommand(path: string): ShellCommand {
  return withLargeOutputLimit(readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesh', 'get', assertNotOption(path), '--output-format', 'json'));
}

export type QdeviceState =
  | { readonly kind: 'none' }
  /** `host`: the machine with the quorum device, if its address is known. */
  | { readonly kind: 'configured'; readonly state: string; readonly algorithm?: string; readonly host?: string };

const qdeviceSchema = z.object({
  State: optionalField(lenientString),
  Algorithm: optionalField(lenientString),
  Model: optionalField(lenientString),
  'QNetd host': optionalField(lenientString),
});

/** The state of the quorum device. Not on a lone node. */
export const qdeviceQuery: Query<QdeviceState> = jsonQuery(
  pveshGetCommand('/cluster/config/qdevice'),
  z.union([qdeviceSchema, z.null().transform((): z.infer<typeof qdeviceSchema> => ({}))]),
  ({ State, Algorithm, Model, 'QNetd host': server = '' }) => {
    if (State === undefined && Algorithm === undefined && Model === undefined) return { kind: 'none' };
    return { kind: 'configured', state: State ?? 'nothing', ...omitUndefined({ algorithm: Algorithm, host: parseServerAddress(server) }) };
  },
);

/** `10.0.0.5:5403`, `[2001:db8::5]:5403` */
function parseServerAddress(server: string): string | undefined {
  const host = server.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return isIP(host) === 0 ? undefined : host;
}

/** As its node has broadcast it last. */
export interface ClusterTask extends TaskFacts {
  readonly running: boolean;
  /** `OK`, `WARNINGS: 2`, or free text; missing while it runs. */
  readonly outcome?: string;
}

const tasksSchema = z.array(
  z.object({
    upid: z.string().min(1),
    node: z.string().min(1),
    type: z.string(),
    id: optionalField(lenientString),
    user: optionalField(z.string()),
    starttime: lenientNumber,
    endtime: optionalField(lenientNumber),
    status: optionalField(lenientString),
  }),
);

/** Running and recent tasks of all nodes, oldest first. Running ones have no end and no status. */
export const clusterTasksQuery: Query<readonly ClusterTask[]> = jsonQuery(pveshGetCommand('/cluster/tasks'), tasksSchema, (rows) =>
  rows
    .map((row): ClusterTask => {
      const { upid, node, type, status } = row;
      const running = row.endtime === undefined && (status === undefined || status === 'RUNNING');
      const task = { upid, node, type, id: row.id ?? '', user: row.user ?? '', startedAtS: row.starttime, running };
      return status === undefined || running ? task : { ...task, outcome: status };
    })
    .sort((a, b) => a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1)),
);

export interface BackupJob {
  readonly storage: string;
  readonly atMs: number;
}

const backupJobsSchema = z.array(
  z.object({ storage: optionalField(lenientString), enabled: optionalField(lenientBoolean), 'next-run': optionalField(lenientNumber) }),
);

export const backupJobsQuery: Query<readonly BackupJob[]> = jsonQuery(pveshGetCommand('/cluster/backup'), backupJobsSchema, (jobs) =>
  jobs.flatMap(({ storage, enabled, 'next-run': atS }) =>
    storage === undefined || enabled === false || atS === undefined ? [] : [{ storage, atMs: atS * 1000 }],
  ),
);

/** Without consoles. */
export function filterRunningTasks(tasks: readonly ClusterTask[]): readonly TaskFacts[] {
  return tasks
    .filter((task) => task.running && isNonConsoleTask(task))
    .map(({ upid, node, type, id, user, startedAtS }) => ({ upid, node, type, id, user, startedAtS }));
}

/** Not a console. */
export function isNonConsoleTask({ type }: Pick<TaskFacts, 'type'>): boolean {
  return !/^(vncproxy|vncshell|spiceproxy|spiceshell|termproxy)$/.test(type);
}

export interface StorageConfig {
  readonly storage: string;
  readonly plugin: string;
  /** Also for types that always are. */
  readonly shared: boolean;
  readonly enabled: boolean;
  readonly content: readonly string[];
  /** Missing means all. */
  readonly nodes?: readonly string[];
}

/** Types that are always shared. */
export function isSharedStorageType(plugin: string): boolean {
  return /^(iscsi|nfs|cifs|rbd|cephfs|iscsidirect|zfs|drbd|pbs|glusterfs)$/.test(plugin);
}
