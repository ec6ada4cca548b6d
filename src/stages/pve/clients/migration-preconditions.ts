/**
 * Queries Proxmox VE's migration preconditions (`GET …/migrate`). Each query takes about a second, so it is made only for guests that are
 * about to move.
 */
import { z } from 'zod';
import type { GuestKind } from '../../../model/guests/guest.ts';
import type { LocalDisk, MigrationPreconditions } from '../placement/preconditions.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import {
  lenientBooleanSchema,
  lenientNumberSchema,
  lenientStringSchema,
  optionalJsonField,
  parseJsonOutput,
} from '../../../clients/core/lenient-json.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';
import { rawQuery, type Query } from '../../../clients/core/query.ts';

export type MigrationPreconditionsResult =
  | { readonly kind: 'said'; readonly preconditions: MigrationPreconditions }
  | { readonly kind: 'locked' }
  | { readonly kind: 'not-here' };

/** The Perl API returns `[]` for an empty object. */
const perNodeSchema = z.union([
  z.record(z.string(), z.union([z.record(z.string(), z.unknown()), z.array(z.unknown()).transform(() => ({}))])),
  z.array(z.unknown()).transform((): Record<string, Record<string, unknown>> => ({})),
]);

const diskSchema = z.looseObject({
  volid: lenientStringSchema,
  size: optionalJsonField(lenientNumberSchema),
  cdrom: optionalJsonField(lenientBooleanSchema),
  is_cloudinit: optionalJsonField(lenientBooleanSchema),
  is_tpmstate: optionalJsonField(lenientBooleanSchema),
  is_vmstate: optionalJsonField(lenientBooleanSchema),
});

const vmSchema = z.looseObject({
  allowed_nodes: optionalJsonField(z.array(z.string())),
  not_allowed_nodes: optionalJsonField(perNodeSchema),
  local_disks: optionalJsonField(z.array(diskSchema)),
  local_resources: optionalJsonField(z.array(z.string())),
  'mapped-resources': optionalJsonField(z.array(z.string())),
  'mapped-resource-info': optionalJsonField(z.record(z.string(), z.unknown())),
});

const ctSchema = z.looseObject({
  'allowed-nodes': optionalJsonField(z.array(z.string())),
  'not-allowed-nodes': optionalJsonField(perNodeSchema),
});

/**
 * Asks Proxmox VE what would prevent a guest from migrating. The query must run on the guest's node. Source: the `migrate-precond-*`
 * recordings in test/recorded.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export function migrationPreconditionsQuery(node: string, kind: GuestKind, vmid: number): Query<MigrationPreconditionsResult> {
  return rawQuery(pveshGetCommand(`/nodes/${node}/${kind}/${vmid}/migrate`), (result, source, fail) => {
    if (result.exitCode !== 0) {
      if (/^(VM|CT) is locked \(/m.test(result.stderr)) return { kind: 'locked' };
      if (/Configuration file '[^'\n]*' does not exist/.test(result.stderr)) return { kind: 'not-here' };
      throw fail();
    }
    return {
      kind: 'said',
      preconditions:
        kind === 'qemu'
          ? parseVmPreconditions(parseJsonOutput(vmSchema, result.stdout, source))
          : parseContainerPreconditions(parseJsonOutput(ctSchema, result.stdout, source)),
    };
  });
}

/**
 * Returns whether Proxmox VE can report the migration preconditions for this kind of guest. Every release can do so for VMs. Containers
 * need pve-container 6.0.8 or later.
 *
 * @param versions The installed version of each package.
 */
export function supportsMigrationPreconditions(kind: GuestKind, versions: Readonly<Record<string, string>>): boolean {
  const version = versions['pve-container'];
  return kind === 'qemu' || (version !== undefined && compareVersions(version, '6.0.8') >= 0);
}

function parseVmPreconditions(response: z.infer<typeof vmSchema>): MigrationPreconditions {
  return {
    ...(response.allowed_nodes === undefined ? {} : { allowed: [...response.allowed_nodes].sort() }),
    obstaclesByNode: describeNodeObjections(response.not_allowed_nodes ?? {}),
    localDisks: (response.local_disks ?? []).map(({ volid, size, ...one }): LocalDisk => {
      const carried = one.is_tpmstate === true || one.is_vmstate === true || one.is_cloudinit === true || /cloudinit/.test(volid);
      return {
        volume: volid,
        use: carried ? 'carried' : one.cdrom === true ? 'image' : 'disk',
        ...(size === undefined ? {} : { bytes: size }),
      };
    }),
    localResources: response.local_resources ?? [],
    mapped: [...new Set([...(response['mapped-resources'] ?? []), ...Object.keys(response['mapped-resource-info'] ?? {})])],
  };
}

function parseContainerPreconditions(response: z.infer<typeof ctSchema>): MigrationPreconditions {
  const allowed = response['allowed-nodes'];
  return {
    ...(allowed === undefined ? {} : { allowed: [...allowed].sort() }),
    obstaclesByNode: describeNodeObjections(response['not-allowed-nodes'] ?? {}),
    localDisks: [],
    localResources: [],
    mapped: [],
  };
}

/**
 * Describes, for each node, why Proxmox VE rejects it as a migration target. The API may also list an allowed node, with an empty object as
 * its reasons (observed on a real cluster).
 */
function describeNodeObjections(
  nodes: Readonly<Record<string, Readonly<Record<string, unknown>>>>,
): MigrationPreconditions['obstaclesByNode'] {
  return Object.fromEntries(
    Object.entries(nodes).map(([node, reasons]) => [
      node,
      Object.entries(reasons).flatMap(([key, value]) => {
        const names = listNames(value);
        if (names.length === 0) return [];
        switch (key) {
          case 'unavailable_storages':
            return [`storage ${names.join(', ')} is not available on that node`];
          case 'unavailable-resources':
            return [`the node has no device for the resource mapping of ${names.join(', ')}`];
          case 'blocking-ha-resources':
            return [`an HA affinity rule with ${names.join(', ')} keeps the guest off that node`];
          case 'guest-identity-unsupported':
            return ['its pve-manager is too old to keep the uid of the guest'];
          default:
            return [`${key}: ${names.join(', ')}`];
        }
      }),
    ]),
  );
}

/**
 * Converts an API list into names. The entries are either strings or objects with an HA service ID (`sid`). Any other value is shown as
 * JSON.
 */
function listNames(value: unknown): readonly string[] {
  if (!Array.isArray(value)) return value === null || value === undefined ? [] : [JSON.stringify(value)];
  return value.map((one: unknown) => {
    if (typeof one === 'string') return one;
    const sid = typeof one === 'object' && one !== null && 'sid' in one ? one.sid : undefined;
    return typeof sid === 'string' ? sid : JSON.stringify(one);
  });
}
