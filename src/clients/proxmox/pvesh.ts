/**
 * Runs cluster-wide queries through `pvesh`. Each call takes about a second and 137 MB of memory, so use at most two per poll. Never query
 * an API path of another node: pvesh forwards such a request over SSH, and hangs for half a minute if that node is off.
 */
import { isIP } from 'node:net';
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { withLargeOutputLimit, readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../core/command.ts';
import { lenientStringSchema, jsonQuery, optionalJsonField } from '../core/lenient-json.ts';
import type { Query } from '../core/query.ts';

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
