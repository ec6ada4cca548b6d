/** `GET …/migrate`: what Proxmox VE itself has against moving a guest. About a second each, so only for guests about to move. */
import { z } from 'zod';
import type { GuestKind } from '../../../model/guests/guest.ts';
import type { LocalDisk, MigrationPreconditions } from '../placement/preconditions.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { lenientBoolean, lenientNumber, lenientString, optionalField, parseJsonOutput } from '../../../clients/core/lenient-json.ts';
import { pveshGetCommand } from '../../../clients/proxmox/pvesh.ts';
import { rawQuery, type Query } from '../../../clients/core/query.ts';

export type MigrationPreconditionsResult =
  | { readonly kind: 'said'; readonly preconditions: MigrationPreconditions }
  | { readonly kind: 'locked' }
  | { readonly kind: 'not-here' };

/** Perl has no empty object: `[]` stands for one. */
const perNodeSchema = z.union([
  z.record(z.string(), z.union([z.record(z.string(), z.unknown()), z.array(z.unknown()).transform(() => ({}))])),
  z.array(z.unknown()).transform((): Record<string, Record<string, unknown>> => ({})),
]);

const diskSchema = z.looseObject({
  volid: lenientString,
  size: optionalField(lenientNumber),
  cdrom: optionalField(lenientBoolean),
  is_cloudinit: optionalField(lenientBoolean),
  is_tpmstate: optionalField(lenientBoolean),
  is_vmstate: optionalField(lenientBoolean),
});

const vmSchema = z.looseObject({
  allowed_nodes: optionalField(z.array(z.string())),
  not_allowed_nodes: optionalField(perNodeSchema),
  local_disks: optionalField(z.array(diskSchema)),
  local_resources: optionalField(z.array(z.string())),
  'mapped-resources': optionalField(z.array(z.string())),
  'mapped-resource-info': optionalField(z.record(z.string(), z.unknown())),
});

const ctSchema = z.looseObject({ 'allowed-nodes': optionalField(z.array(z.string())), 'not-allowed-nodes': optionalField(perNodeSchema) });

/** Asked on the node that has the guest. Source: recordings `migrate-precond-`. @throws CommandFailedError, UnparsableOutputError */
export function migrationPreconditionsQuery(node: string, kind: GuestKind, vmid: number): Query<MigrationPreconditionsResult> {
  return rawQuery(pveshGetCommand(`/nodes/${node}/${kind}/${vmid}/migrate`), (answer, source, fail) => {
    if (answer.exitCode !== 0) {
      if (/^(VM|CT) is locked \(/m.test(answer.stderr)) return { kind: 'locked' };
      if (/Configuration file '[^'\n]*' does not exist/.test(answer.stderr)) return { kind: 'not-here' };
      throw fail();
    }
    return {
      kind: 'said',
      preconditions:
        kind === 'qemu'
          ? parseVmPreconditions(parseJsonOutput(vmSchema, answer.stdout, source))
          : parseContainerPreconditions(parseJsonOutput(ctSchema, answer.stdout, source)),
    };
  });
}

/** Whether the release has it: for VMs every one, for containers from pve-container 6.0.8 on. @param versions by package */
export function supportsMigrationPreconditions(kind: GuestKind, versions: Readonly<Record<string, string>>): boolean {
  const version = versions['pve-container'];
  return kind === 'qemu' || (version !== undefined && compareVersions(version, '6.0.8') >= 0);
}

function parseVmPreconditions(said: z.infer<typeof vmSchema>): MigrationPreconditions {
  return {
    ...(said.allowed_nodes === undefined ? {} : { allowed: [...said.allowed_nodes].sort() }),
    against: describeNodeObjections(said.not_allowed_nodes ?? {}),
    localDisks: (said.local_disks ?? []).map(({ volid, size, ...one }): LocalDisk => {
      const carried = one.is_tpmstate === true || one.is_vmstate === true || one.is_cloudinit === true || /cloudinit/.test(volid);
      return {
        volume: volid,
        use: carried ? 'carried' : one.cdrom === true ? 'image' : 'disk',
        ...(size === undefined ? {} : { bytes: size }),
      };
    }),
    localResources: said.local_resources ?? [],
    mapped: [...new Set([...(said['mapped-resources'] ?? []), ...Object.keys(said['mapped-resource-info'] ?? {})])],
  };
}

function parseContainerPreconditions(said: z.infer<typeof ctSchema>): MigrationPreconditions {
  const allowed = said['allowed-nodes'];
  return {
    ...(allowed === undefined ? {} : { allowed: [...allowed].sort() }),
    against: describeNodeObjections(said['not-allowed-nodes'] ?? {}),
    localDisks: [],
    localResources: [],
    mapped: [],
  };
}

/** A node that is allowed may be listed too, with an empty object (seen live). */
function describeNodeObjections(nodes: Readonly<Record<string, Readonly<Record<string, unknown>>>>): MigrationPreconditions['against'] {
  return Object.fromEntries(
    Object.entries(nodes).map(([node, reasons]) => [
      node,
      Object.entries(reasons).flatMap(([key, value]) => {
        const names = listNames(value);
        if (names.length === 0) return [];
        switch (key) {
          case 'unavailable_storages':
            return [`storage ${names.join(', ')} is not available there`];
          case 'unavailable-resources':
            return [`it does not have what ${names.join(', ')} is mapped as`];
          case 'blocking-ha-resources':
            return [`the HA rules keep it from there because of ${names.join(', ')}`];
          default:
            return [`${key}: ${names.join(', ')}`];
        }
      }),
    ]),
  );
}

/** Names, or objects with a `sid`; anything else is shown as it is. */
function listNames(value: unknown): readonly string[] {
  if (!Array.isArray(value)) return value === null || value === undefined ? [] : [JSON.stringify(value)];
  return value.map((one: unknown) => {
    if (typeof one === 'string') return one;
    const sid = typeof one === 'object' && one !== null && 'sid' in one ? one.sid : undefined;
    return typeof sid === 'string' ? sid : JSON.stringify(one);
  });
}
