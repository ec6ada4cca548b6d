/** Queries and controls a Proxmox Backup Server: its datastores, jobs, certificate and daemon. */
import { z } from 'zod';
import type { ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { backupServerPackage, pbsApiGetCommand } from '../../../clients/proxmox/backup-server.ts';
import { lenientNumberSchema, jsonQuery, optionalJsonField } from '../../../clients/core/lenient-json.ts';
import { matchOutputOrThrow, textQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';

const managerProgram = 'proxmox-backup-manager';
const jsonOutputArgs = ['--output-format', 'json'] as const;

export interface PbsDatastore {
  readonly name: string;
  /** The maintenance mode is a property string such as `type=offline,message=…`. */
  readonly maintenance?: string;
}

/**
 * Lists the datastores of a Proxmox Backup Server. The command also works while the server's daemons are down. The schema follows the type
 * definitions of the PBS API as of 2026.
 */
export const pbsDatastoresQuery: Query<readonly PbsDatastore[]> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, managerProgram, 'datastore', 'list', ...jsonOutputArgs),
  z.array(z.object({ name: z.string(), 'maintenance-mode': optionalJsonField(z.string()) })),
  (stores) => stores.map(({ name, 'maintenance-mode': maintenance }) => ({ name, ...(maintenance === undefined ? {} : { maintenance }) })),
);

const maintenanceMessage = 'proxroll';

/**
 * Returns whether the datastore was put into maintenance mode by proxroll rather than by an administrator. proxroll recognizes its own
 * maintenance message.
 */
export function isDatastoreTakenOfflineByProxroll({ maintenance = '' }: PbsDatastore): boolean {
  return new RegExp(`\\bmessage="?${maintenanceMessage}\\b`).test(maintenance);
}

/**
 * Builds the command that puts a datastore into the `offline` maintenance mode. In that mode, which survives a reboot, running tasks
 * continue but no new tasks start, not even verifications.
 */
export function takeDatastoreOfflineCommand(store: string, run: string): ShellCommand {
  const mode = `type=offline,message=${maintenanceMessage} ${run}`;
  return mutatingCommand(
    commandTimeoutsMs.guestTool,
    managerProgram,
    'datastore',
    'update',
    assertNotCliOption(store),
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
    assertNotCliOption(store),
    '--delete',
    'maintenance-mode',
  );
}

/** Lists the datastores that are mounted and report no error. */
export const pbsUsableDatastoresQuery: Query<readonly string[]> = jsonQuery(
  pbsApiGetCommand('/status/datastore-usage'),
  z.array(z.object({ store: z.string(), error: optionalJsonField(z.string()), 'mount-status': optionalJsonField(z.string()) })),
  (stores) =>
    stores
      .filter((store) => store.error === undefined && store['mount-status'] !== 'notmounted')
      .map(({ store }) => store)
      .sort(),
);

/** Counts the active reads and writes on a datastore, including those of clients that have no task, such as a mounted backup. */
export function pbsActiveOperationCountQuery(store: string): Query<number> {
  return jsonQuery(
    pbsApiGetCommand(`/admin/datastore/${store}/active-operations`),
    z.object({ read: lenientNumberSchema, write: lenientNumberSchema }),
    ({ read, write }) => read + write,
  );
}

export interface PbsDaemonVersion {
  readonly installed: string;
  readonly running: string;
}

/**
 * Reads the installed and the running version of the backup daemon. They can differ after an upgrade, because the old daemon keeps running
 * until its tasks have ended. Only the API reports the running version.
 */
export const pbsDaemonVersionQuery: Query<PbsDaemonVersion> = jsonQuery(
  pbsApiGetCommand('/nodes/localhost/apt/versions'),
  z.array(
    z.object({
      Package: z.string(),
      Version: optionalJsonField(z.string()),
      OldVersion: optionalJsonField(z.string()),
      ExtraInfo: optionalJsonField(z.string()),
    }),
  ),
  (packages, source) => {
    const server = packages.find((entry) => entry.Package === backupServerPackage);
    const [, running] = /^running version: (\S+)/.exec(server?.ExtraInfo ?? '') ?? [];
    const installed = (server?.OldVersion ?? server?.Version)?.replace(/-[^-]*$/, '');
    if (running === undefined || installed === undefined)
      throw createUnparsableOutputError(source, backupServerPackage, JSON.stringify(server));
    return { installed, running };
  },
);

/** Reads the fingerprint of the server's TLS certificate. Clients pin it, so an upgrade must not change it. */
export const pbsFingerprintQuery: Query<string> = textQuery(
  readOnlyCommand(commandTimeoutsMs.guestTool, managerProgram, 'cert', 'info'),
  (text, source) => {
    const [fingerprint] = matchOutputOrThrow(text, /^Fingerprint \(sha256\): ([0-9a-f:]+)$/im, 'Fingerprint', source);
    return fingerprint;
  },
);
