/** Reads the cluster members and each guest's node from the status files in `/etc/pve`, which is much faster than the API. */
import { z } from 'zod';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../core/command.ts';
import { corosyncConfigQuery } from './corosync-config.ts';
import { memberNameSchema } from './member-name.ts';
import { lenientBooleanSchema, lenientNumberSchema, lenientStringSchema, jsonQuery, optionalJsonField } from '../../core/lenient-json.ts';
import {
  rawQuery,
  runQuery,
  nonEmptyLines,
  matchOutputOrThrow,
  optionalFileQuery,
  textQuery,
  createUnparsableOutputError,
  type Query,
  type CommandOutputOrigin,
} from '../../core/query.ts';

export type ClusterMemberList =
  | { readonly kind: 'lone'; readonly ownNode: string }
  | {
      readonly kind: 'cluster';
      readonly ownNode: string;
      readonly name: string;
      /** This is corosync's `config_version` as pmxcfs last saw it. */
      readonly configVersion: number;
      readonly quorate: boolean;
      readonly nodes: readonly ClusterMember[];
      /**
       * Set if pmxcfs has not connected to the cluster since it started. The text explains to the user why the state of the other nodes is
       * unknown.
       */
      readonly noContactReason?: string;
    };

/** Describes a node of the cluster. `address` is the IP address to which that node resolves its own hostname. */
export type ClusterMember = Pick<NodeFacts, 'name' | 'nodeId' | 'online' | 'address'>;

export type GuestLocation = Pick<GuestFacts, 'vmid' | 'kind' | 'node'>;

const membersSchema = z.object({
  nodename: memberNameSchema,
  cluster: optionalJsonField(z.object({ name: lenientStringSchema, version: lenientNumberSchema, quorate: lenientBooleanSchema })),
  nodelist: optionalJsonField(
    z.record(memberNameSchema, z.object({ id: lenientNumberSchema, online: lenientBooleanSchema, ip: optionalJsonField(z.string()) })),
  ),
});

/**
 * Lists the members as this node sees them, even without quorum. If pmxcfs has not reached corosync since it started, the node wrongly
 * appears standalone, so prefer `readClusterMembers`. Source: `/etc/pve/.members`, recorded with Proxmox VE 9.2.
 */
export const clusterMembersQuery: Query<ClusterMemberList> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.members'),
  membersSchema,
  ({ nodename, cluster, nodelist }, source) => {
    if (cluster === undefined && nodelist === undefined) return { kind: 'lone', ownNode: nodename };
    if (cluster === undefined) throw createUnparsableOutputError(source, 'cluster', undefined);
    if (nodelist === undefined || nodelist[nodename] === undefined)
      throw createUnparsableOutputError(source, `nodelist.${nodename}`, undefined);
    const nodes = Object.entries(nodelist).map(([name, { id, online, ip }]): ClusterMember => {
      return { name, nodeId: id, online, ...(ip === undefined || ip === '' ? {} : { address: ip }) };
    });
    nodes.sort((a, b) => (a.name < b.name ? -1 : 1));
    return { kind: 'cluster', ownNode: nodename, name: cluster.name, configVersion: cluster.version, quorate: cluster.quorate, nodes };
  },
);

/**
 * Reads the cluster's members. A node counts as standalone only if it has no corosync.conf. If the file exists but pmxcfs lists no members,
 * the nodes from the file are returned, with only the local node online and without quorum.
 */
export async function readClusterMembers(hostShell: HostShell): Promise<ClusterMemberList> {
  const members = await runQuery(hostShell, clusterMembersQuery);
  if (members.kind === 'cluster') return members;
  const { ownNode } = members;
  const { cluster, local } = await runQuery(hostShell, corosyncConfigQuery);
  const file = cluster ?? local;
  if (file === undefined) return members;
  const path = cluster === undefined ? '/etc/corosync/corosync.conf' : '/etc/pve/corosync.conf';
  const names = file.nodes.map(({ name }) => name).join(', ');
  return {
    kind: 'cluster',
    ownNode,
    name: file.clusterName,
    configVersion: file.version,
    quorate: false,
    nodes: withLocalNode(file.nodes, ownNode).map(({ name, nodeId }) => ({ name, nodeId, online: name === ownNode })),
    noContactReason: `${path} lists ${names}, but /etc/pve/.members lists no nodes: the pve-cluster service has not been able to connect to corosync since the service started`,
  };
}

/** Adds the local node to the list if it is missing, which can happen with an outdated corosync.conf. */
function withLocalNode<T extends { readonly name: string; readonly nodeId: number }>(nodes: readonly T[], ownNode: string) {
  return nodes.some(({ name }) => name === ownNode) ? nodes : [...nodes, { name: ownNode, nodeId: 0 }];
}

/**
 * Groups the output of `grep -H '' FILES` by each file's path relative to `/etc/pve`.
 *
 * @throws UnparsableOutputError for a line without such a path.
 */
export function groupGrepLinesByFile(stdout: string, source: CommandOutputOrigin): ReadonlyMap<string, readonly string[]> {
  const files = new Map<string, string[]>();
  for (const line of nonEmptyLines(stdout)) {
    const [path, text] = matchOutputOrThrow(line, /^\/etc\/pve\/([^:]+):(.*)$/, 'a line', source);
    const lines = files.get(path) ?? [];
    files.set(path, lines);
    lines.push(text);
  }
  return files;
}

/**
 * Reads files in `/etc/pve` with one command. Missing files are normal, because not every cluster has HA rules, mappings or jobs. `.vmlist`
 * always exists, and is read with them: if it is missing from the output too, `/etc/pve` itself cannot be read, and the query fails.
 */
export function configFilesQuery<T>(
  files: readonly string[],
  parse: (texts: ReadonlyMap<string, readonly string[]>, source: CommandOutputOrigin) => T,
): Query<T> {
  const paths = ['.vmlist', ...files].map((file) => `/etc/pve/${file}`);
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-sH', '', ...paths), (result, source, fail) => {
    const texts = groupGrepLinesByFile(result.stdout, source);
    if (result.exitCode > 2 || (result.exitCode !== 0 && !texts.has('.vmlist'))) throw fail();
    if (!texts.has('.vmlist')) throw createUnparsableOutputError(source, 'the guest list', result.stdout);
    return parse(texts, source);
  });
}

const vmlistSchema = z.object({
  ids: z.record(z.string().regex(/^\d+$/), z.object({ node: memberNameSchema, type: z.enum(['qemu', 'lxc']) })),
});
const vmlistCommand = readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.vmlist');

/**
 * Lists the node of every guest, sorted by VMID. An unknown guest type makes the whole query fail, because an overlooked guest would go
 * down with its node's reboot. Source: `/etc/pve/.vmlist`.
 */
export const guestLocationsQuery: Query<readonly GuestLocation[]> = jsonQuery(vmlistCommand, vmlistSchema, ({ ids }) =>
  Object.entries(ids)
    .map(([vmid, { node, type }]) => ({ vmid: Number(vmid), kind: type, node }))
    .sort((a, b) => a.vmid - b.vmid),
);

export interface VersionedGuest extends GuestLocation {
  /** It changes with the guest's config file, and can only be compared with versions from the same pmxcfs process. */
  readonly version: number;
}

const vmlistLinePattern = /^"(\d+)": \{ "node": "(\w[\w.-]*)", "type": "(qemu|lxc)", "version": (\d+) \}[,}]$/;

/**
 * Lists the guests like `guestLocationsQuery`, with their versions. It runs at every poll, so it matches the lines that
 * `cfs_create_vmlist_msg` in pmxcfs prints, which is several times faster than validating JSON.
 *
 * @throws UnparsableOutputError if the file has any other layout, in which case the caller has to use `guestLocationsQuery`.
 */
export const guestVersionsQuery: Query<readonly VersionedGuest[]> = textQuery(vmlistCommand, (text, source) => {
  const [entries] = matchOutputOrThrow(text, /^\{\n"version": \d+,\n"ids": \{\n(.*\}\})\n\n\}\n$/s, 'the guest list', source);
  const guests: VersionedGuest[] = [];
  for (const line of entries.split('\n')) {
    const [, vmid, node, kind, version] = vmlistLinePattern.exec(line) ?? [];
    if (node === undefined) throw createUnparsableOutputError(source, 'a guest', line);
    guests.push({ vmid: Number(vmid), kind: kind === 'lxc' ? 'lxc' : 'qemu', node, version: Number(version) });
  }
  return guests.sort((a, b) => a.vmid - b.vmid);
});

/** Reads when the local pmxcfs process started, in seconds since the epoch. */
export const pmxcfsStartTimeQuery: Query<number> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.version'),
  (text, source) => Number(matchOutputOrThrow(text, /^\{\s*"starttime": (\d+),/, 'the start time', source)[0]),
);

/**
 * Checks whether `/etc/pve` is writable. Like Proxmox VE, this tests the owner's write permission on the `/etc/pve/local` link, which is
 * set only while the node has quorum.
 */
export const pmxcfsWritableQuery: Query<'writable' | 'read-only' | 'not-mounted'> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%A', '/etc/pve/local'),
  'not-mounted',
  (text, source) => {
    const [type, write] = matchOutputOrThrow(text, /^([a-z-])[a-z-]([a-z-])[a-z-]{7}\s*$/, 'the mode', source);
    return type !== 'l' ? 'not-mounted' : write === 'w' ? 'writable' : 'read-only';
  },
);
