/** Proxmox Backup Server: datastores, jobs, certificate and daemon. */
import { z } from 'zod';
import type { ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotOption, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { backupServerPackage } from '../../../clients/proxmox/backup-server.ts';
import { lenientNumber, jsonQuery, optionalField } from '../../../clients/core/lenient-json.ts';
import { matchOrThrow, textQuery, unparsableOutput, type Query } from '../../../clients/core/query.ts';

const managerProgram = 'proxmox-backup-manager';
const jsonOutputArgs = ['--output-format', 'json'] as const;

export interface PbsDatastore {
  readonly name: string;
  /** `type=offline,message=…`. */
  readonly maintenance?: string;
}

/** Also works while its daemons are down. Shape: its API types of 2026. */
export const pbsDatastoresQuery: Query<readonly PbsDatastore[]> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, managerProgram, 'datastore', 'list', ...jsonOutputArgs),
  z.array(z.object({ name: z.string(), 'maintenance-mode': optionalField(z.string()) })),
  (stores) => stores.map(({ name, 'maintenance-mode': maintenance }) => ({ name, ...(maintenance === undefined ? {} : { maintenance }) })),
);

const maintenanceMessage = 'proxroll';

/** Somebody else may have taken it offline. */
export function isTakenOfflineByProxroll({ maintenance = '' }: PbsDatastore): boolean {
  return new RegExp(`\\bmessage="?${maintenanceMessage}\\b`).test(maintenance);
}

/** No new tasks start, not even verifications; running ones continue. It stays offline until that is undone, also after a reboot. */
export function takeDatastoreOfflineCommand(store: string, run: string): ShellCommand {
  const mode = `type=offline,message=${maintenanceMessage} ${run}`;
  return mutatingCommand(
    commandTimeoutsMs.guestTool,
    managerProgram,
    'datastore',
    'update',
    assertNotOption(store),
    '--maintenance-mode',
    mode,
  );
}

export function bringDatastoreOnlineCommand(store: string): ShellCommand {
  return mutatingCommand(
    commandTimeoutsMs.guestTool,
    managerProgram,
    'datastore',
    'update',
    assertNotOption(store),
    '--delete',
    'maintenance-mode',
  );
}

/** Its API, as root on the machine itself. Source: `man proxmox-backup-debug`. */
function apiGetCommand(path: string): ShellCommand {
  return readOnlyCommand(commandTimeoutsMs.guestTool, 'proxmox-backup-debug', 'api', 'get', path, ...jsonOutputArgs);
}

/** Those that can be read and written now. */
export const usableDatastoresQuery: Query<readonly string[]> = jsonQuery(
  apiGetCommand('/status/datastore-usage'),
  z.array(z.object({ store: z.string(), error: optionalField(z.string()), 'mount-status': optionalField(z.string()) })),
  (stores) =>
    stores
      .filter((store) => store.error === undefined && store['mount-status'] !== 'notmounted')
      .map(({ store }) => store)
      .sort(),
);

/** Includes clients without a task, such as a mounted backup. */
export function datastoreOperationsQuery(store: string): Query<number> {
  return jsonQuery(
    apiGetCommand(`/admin/datastore/${store}/active-operations`),
    z.object({ read: lenientNumber, write: lenientNumber }),
    ({ read, write }) => read + write,
  );
}

export interface PbsDaemonVersion {
  readonly installed: string;
  readonly running: string;
}

/** After an upgrade, the old daemon runs until its tasks have ended. Only the API tells its version. */
export const pbsDaemonVersionQuery: Query<PbsDaemonVersion> = jsonQuery(
  apiGetCommand('/nodes/localhost/apt/versions'),
  z.array(
    z.object({
      Package: z.string(),
      Version: optionalField(z.string()),
      OldVersion: optionalField(z.string()),
      ExtraInfo: optionalField(z.string()),
    }),
  ),
  (packages, source) => {
    const server = packages.find((one) => one.Package === backupServerPackage);
    const [, running] = /^running version: (\S+)/.exec(server?.ExtraInfo ?? '') ?? [];
    const installed = (server?.OldVersion ?? server?.Version)?.replace(/-[^-]*$/, '');
    if (running === undefined || installed === undefined) throw unparsableOutput(source, backupServerPackage, JSON.stringify(server));
    return { installed, running };
  },
);

/** Other machines trust this fingerprint. */
export const pbsFingerprintQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, managerProgram, 'cert', 'info'),
  (text, source) => {
    const [fingerprint] = matchOrThrow(text, /^Fingerprint \(sha256\): ([0-9a-f:]+)$/im, 'Fingerprint', source);
    return fingerprint;
  },
);

export interface ScheduledServerJob {
  /** `verification of tank` */
  readonly what: string;
  readonly atMs: number;
}

const jobsSchema = z.array(
  z.object({ store: optionalField(z.string()), 'next-run': optionalField(lenientNumber), disable: optionalField(z.boolean()) }),
);

function scheduledJobsQuery(path: string, word: string): Query<readonly ScheduledServerJob[]> {
  return jsonQuery(apiGetCommand(path), jobsSchema, (jobs) =>
    jobs.flatMap(({ store = '', disable, 'next-run': atS }) =>
      atS === undefined || disable === true ? [] : [{ what: `${word} of ${store}`, atMs: atS * 1000 }],
    ),
  );
}

/** Its next scheduled jobs. */
export const pbsScheduledJobsQueries = {
  collections: scheduledJobsQuery('/admin/gc', 'garbage collection'),
  verifications: scheduledJobsQuery('/admin/verify', 'verification'),
  prunings: scheduledJobsQuery('/admin/prune', 'pruning'),
  syncs: scheduledJobsQuery('/admin/sync', 'sync'),
};
