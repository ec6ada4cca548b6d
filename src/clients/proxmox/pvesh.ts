/**
 * Runs cluster-wide queries through `pvesh`. Each call takes about a second and 137 MB of memory, so use at most two per poll. Never query
 * an API path of another node: pvesh forwards such a request over SSH, and hangs for half a minute if that node is off.
 */
import { isIP } from 'node:net';
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { TaskFacts } from '../../model/cluster/task.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { withLargeOutputLimit, readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../core/command.ts';
import {
  lenientBooleanSchema,
  lenientNumberSchema,
  lenientStringSchema,
  jsonQuery,
  optionalJsonField,
  splitAndSortList,
} from '../core/lenient-json.ts';
import type { Query } from '../core/query.ts';
import type { BackupJob } from '../../model/guests/backup-job.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { findNextStartMs } from '../../model/schedules/schedule-times.ts';

export function pveshGetCommand(path: string): ShellCommand {
  return withLargeOutputLimit(
    readOnlyCommand(commandTimeoutsMs.pvesh, 'pvesh', 'get', assertNotCliOption(path), '--output-format', 'json'),
  );
}

export type QdeviceState =
  | { readonly kind: 'none' }
  /** `host` is the IP address of the machine that runs the quorum device, if it is known. */
  | { readonly kind: 'configured'; readonly state: string; readonly algorithm?: string; readonly host?: string };

const qdeviceSchema = z.object({
  State: optionalJsonField(lenientStringSchema),
  Algorithm: optionalJsonField(lenientStringSchema),
  Model: optionalJsonField(lenientStringSchema),
  'QNetd host': optionalJsonField(lenientStringSchema),
});

/** Reads the state of the quorum device. It fails on a standalone node. */
export const qdeviceQuery: Query<QdeviceState> = jsonQuery(
  pveshGetCommand('/cluster/config/qdevice'),
  z.union([qdeviceSchema, z.null().transform((): z.infer<typeof qdeviceSchema> => ({}))]),
  ({ State, Algorithm, Model, 'QNetd host': server = '' }) => {
    if (State === undefined && Algorithm === undefined && Model === undefined) return { kind: 'none' };
    return { kind: 'configured', state: State ?? 'nothing', ...omitUndefined({ algorithm: Algorithm, host: parseServerAddress(server) }) };
  },
);

/** Extracts the IP address from `10.0.0.5:5403` or `[2001:db8::5]:5403`. */
function parseServerAddress(server: string): string | undefined {
  const host = server.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return isIP(host) === 0 ? undefined : host;
}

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
    .sort((a, b) => a.startedAtS - b.startedAtS || (a.upid < b.upid ? -1 : 1)),
);

export type BackupJobSelection =
  | { readonly kind: 'pool'; readonly pool: string }
  | { readonly kind: 'only' | 'all-except'; readonly vmids: readonly number[] };

type ConfiguredBackupJob = Omit<BackupJob, 'vmids'> & { readonly selection: BackupJobSelection };

const backupJobSchema = z.object({
  id: optionalJsonField(lenientStringSchema),
  schedule: optionalJsonField(lenientStringSchema),
  storage: optionalJsonField(lenientStringSchema),
  node: optionalJsonField(lenientStringSchema),
  pool: optionalJsonField(lenientStringSchema),
  vmid: optionalJsonField(lenientStringSchema),
  all: optionalJsonField(lenientBooleanSchema),
  exclude: optionalJsonField(lenientStringSchema),
  enabled: optionalJsonField(lenientBooleanSchema),
  'exclude-path': z.unknown().optional(),
  'next-run': optionalJsonField(lenientNumberSchema),
});

/** Lists the enabled jobs of jobs.cfg and vzdump.cron that have a next start. */
export function backupJobsQuery(nowMs: number): Query<readonly ConfiguredBackupJob[]> {
  return jsonQuery(pveshGetCommand('/cluster/backup'), z.array(backupJobSchema), (jobs) =>
    jobs.flatMap((job) => {
      const { id = '', schedule = '', storage, node, enabled, 'next-run': nextRunS } = job;
      const nextRunAtMs = nextRunS === undefined ? findNextCronStartMs(schedule, nowMs) : nextRunS * 1000;
      if (enabled === false || nextRunAtMs === undefined) return [];
      return {
        id,
        schedule: toSingleLine(schedule, 128),
        nextRunAtMs,
        selection: parseSelection(job),
        ...([job['exclude-path']].flat().some(Boolean) ? { excludesPaths: true as const } : {}),
        ...omitUndefined({ storage, node }),
      };
    }),
  );
}

/**
 * Proxmox VE reports no next start for a job in vzdump.cron, only a schedule such as `03:00` or `wed,sun 03:00` in the node's time zone.
 * Source: `convert_to_schedule` in PVE::API2::Backup.
 */
function findNextCronStartMs(schedule: string, nowMs: number): number | undefined {
  const [, days = 'daily', time] = /^(?:([a-z,]{3,27}) )?(\d\d:\d\d)$/.exec(schedule) ?? [];
  return time === undefined ? undefined : findNextStartMs([`${days} ${time}`], 'local', nowMs);
}

/** The precedence is that of `get_included_guests` in PVE::VZDump. `exclude` implies `all`. */
function parseSelection({ pool, vmid, all, exclude }: z.infer<typeof backupJobSchema>): BackupJobSelection {
  if (pool !== undefined) return { kind: 'pool', pool };
  const kind = vmid === undefined && (all === true || exclude !== undefined) ? 'all-except' : 'only';
  return {
    kind,
    vmids: splitAndSortList(vmid ?? exclude)
      .map(Number)
      .filter(Number.isInteger),
  };
}

/** Returns the running tasks without console sessions, which Proxmox VE also lists as tasks. */
export function filterRunningTasks(tasks: readonly ClusterTask[]): readonly TaskFacts[] {
  return tasks
    .filter((task) => task.running && isNonConsoleTask(task))
    .map(({ upid, node, type, id, user, startedAtS }) => ({ upid, node, type, id, user, startedAtS }));
}

export function isNonConsoleTask({ type }: Pick<TaskFacts, 'type'>): boolean {
  return !/^(vncproxy|vncshell|spiceproxy|spiceshell|termproxy)$/.test(type);
}

export interface StorageConfig {
  readonly storage: string;
  readonly plugin: string;
  /** True if the storage has the `shared` option, or is of a type that is always shared. */
  readonly shared: boolean;
  readonly enabled: boolean;
  readonly content: readonly string[];
  readonly maxProtectedBackups?: number;
  /** The nodes to which the storage is restricted. If the field is missing, the storage is configured for all nodes. */
  readonly nodes?: readonly string[];
}

/** Storages of these types are always shared, even without the `shared` option. */
export function isSharedStorageType(plugin: string): boolean {
  return /^(iscsi|nfs|cifs|rbd|cephfs|iscsidirect|zfs|drbd|pbs|glusterfs)$/.test(plugin);
}
