/** Queries `/cluster/resources`, which lists all guests, nodes and storages as their nodes last reported them. */
import { z } from 'zod';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { GuestFacts, GuestStatus } from '../../../model/guests/guest.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { PvestatdNodeStatus } from './status-broadcast.ts';
import {
  lenientBooleanSchema,
  lenientNumberSchema,
  lenientStringSchema,
  jsonQuery,
  splitAndSortList,
  optionalJsonField,
} from '../../core/lenient-json.ts';
import { isSharedStorageType, pveshGetCommand } from '../pvesh.ts';
import type { Query } from '../../core/query.ts';
import { memberNameSchema } from './member-name.ts';

export interface ClusterResources {
  readonly guests: readonly GuestResource[];
  readonly nodes: readonly NodeResource[];
  readonly storages: readonly StorageFacts[];
}

export interface GuestResource extends Pick<GuestFacts, 'vmid' | 'kind' | 'node' | 'template' | 'tags' | 'lock' | 'pool'> {
  /** The name is missing if the guest's node has not reported for 300 s. */
  readonly name?: string;
  /** For a running VM, this is the status that QEMU reports. It is `unknown` if the guest's node has not reported for 300 s. */
  readonly status?: string;
  readonly maxMemoryBytes?: number;
  /** This is the memory that the guest uses on its node. It is missing while that is 0, for example right after the guest starts. */
  readonly usedBytes?: number;
}

export interface NodeResource extends Omit<PvestatdNodeStatus, 'writtenAtS'> {
  readonly name: string;
  /** The node's status is `online` or `offline`. It is `unknown` if the node is a cluster member but reports no status. */
  readonly status: string;
}

const guestSchema = z.object({
  type: z.enum(['qemu', 'lxc']),
  vmid: lenientNumberSchema,
  node: memberNameSchema,
  name: optionalJsonField(lenientStringSchema),
  status: optionalJsonField(z.string()),
  maxmem: optionalJsonField(lenientNumberSchema),
  mem: optionalJsonField(lenientNumberSchema),
  memhost: optionalJsonField(lenientNumberSchema),
  template: optionalJsonField(lenientBooleanSchema),
  tags: optionalJsonField(lenientStringSchema),
  lock: optionalJsonField(z.string()),
  pool: optionalJsonField(z.string()),
});

const nodeSchema = z.object({
  type: z.literal('node'),
  node: memberNameSchema,
  status: optionalJsonField(z.string()),
  mem: optionalJsonField(lenientNumberSchema),
  maxmem: optionalJsonField(lenientNumberSchema),
  maxcpu: optionalJsonField(lenientNumberSchema),
  uptime: optionalJsonField(lenientNumberSchema),
});

const storageSchema = z.object({
  type: z.literal('storage'),
  node: memberNameSchema,
  storage: lenientStringSchema,
  plugintype: optionalJsonField(z.string()),
  shared: optionalJsonField(lenientBooleanSchema),
  status: optionalJsonField(z.string()),
  content: optionalJsonField(z.string()),
  disk: optionalJsonField(lenientNumberSchema),
  maxdisk: optionalJsonField(lenientNumberSchema),
});

// Pools, networks and any types that later releases add are ignored.
const otherSchema = z.object({ type: z.string().refine((type) => !/^(qemu|lxc|node|storage)$/.test(type)) }).transform(() => undefined);

const schemasByType: ReadonlyMap<unknown, z.ZodType<Row>> = new Map<unknown, z.ZodType<Row>>([
  ['qemu', guestSchema],
  ['lxc', guestSchema],
  ['node', nodeSchema],
  ['storage', storageSchema],
]);

type Row = z.infer<typeof guestSchema> | z.infer<typeof nodeSchema> | z.infer<typeof storageSchema> | z.infer<typeof otherSchema>;

/** Selects the schema by type instead of using a union, so that a validation error names the invalid field. */
const rowSchema = z.unknown().transform((data, context): Row => {
  const { type } = (data ?? {}) as { readonly type?: unknown };
  const result = (schemasByType.get(type) ?? otherSchema).safeParse(data);
  if (result.success) return result.data;
  for (const issue of result.error.issues) context.issues.push({ ...issue, input: data } as never);
  return z.NEVER;
});

/**
 * Lists all guests, nodes and storages through the API. If a node is down, the status of its guests can be up to 300 s old. For a few
 * seconds after a boot, memory values are missing rather than 0. Recorded with Proxmox VE 9.2.
 */
export const clusterResourcesQuery: Query<ClusterResources> = jsonQuery(
  pveshGetCommand('/cluster/resources'),
  z.array(rowSchema),
  (rows) => {
    const guests: GuestResource[] = [];
    const nodes: NodeResource[] = [];
    const storages: StorageFacts[] = [];
    for (const row of rows) {
      if (row?.type === 'node') nodes.push(toNodeResource(row));
      else if (row?.type === 'storage') storages.push(toStorageFacts(row));
      else if (row !== undefined) guests.push(toGuestResource(row));
    }
    return {
      guests: guests.sort((a, b) => a.vmid - b.vmid),
      nodes: nodes.sort((a, b) => (a.name < b.name ? -1 : 1)),
      storages: storages.sort((a, b) => (`${a.node}/${a.storage}` < `${b.node}/${b.storage}` ? -1 : 1)),
    };
  },
);

export function parseGuestStatus(word: string | undefined): QueryResult<GuestStatus> {
  if (word === undefined || word === 'unknown') return unknownValue('its node does not report a status for this guest');
  if (word === 'running' || word === 'paused' || word === 'stopped') return knownValue({ kind: word });
  return knownValue({ kind: 'odd', word });
}

function toGuestResource(row: z.infer<typeof guestSchema>): GuestResource {
  // `mem` is what the guest reports as used. `memhost`, added in Proxmox VE 9, is what the VM's process uses on the node.
  const usedBytes = Math.max(row.mem ?? 0, row.memhost ?? 0);
  return {
    vmid: row.vmid,
    kind: row.type,
    node: row.node,
    ...omitUndefined({ name: row.name, status: row.status, maxMemoryBytes: row.maxmem, lock: row.lock, pool: row.pool }),
    ...(usedBytes === 0 ? {} : { usedBytes }),
    template: row.template === true,
    tags: splitAndSortList(row.tags),
  };
}

function toNodeResource(row: z.infer<typeof nodeSchema>): NodeResource {
  return {
    name: row.node,
    status: row.status ?? 'unknown',
    ...omitUndefined({ memoryBytes: row.mem, maxMemoryBytes: row.maxmem, processors: row.maxcpu, uptimeS: row.uptime }),
  };
}

function toStorageFacts(row: z.infer<typeof storageSchema>): StorageFacts {
  const plugin = row.plugintype ?? 'unknown';
  return {
    node: row.node,
    storage: row.storage,
    plugin,
    shared: row.shared === true || isSharedStorageType(plugin),
    available: row.status === 'available',
    content: splitAndSortList(row.content),
    // Free space is omitted if the storage reports a size of 0, as an iSCSI target does.
    ...(row.disk === undefined || row.maxdisk === undefined || row.maxdisk === 0
      ? {}
      : { capacity: { totalBytes: row.maxdisk, freeBytes: row.maxdisk - row.disk } }),
  };
}
