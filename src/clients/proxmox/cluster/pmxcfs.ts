/** Files in `/etc/pve` that answer at once: the members of the cluster, and the node of each guest. */
import { z } from 'zod';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { NodeFacts } from '../../../model/cluster/node.ts';
import { readOnlyCommand, commandTimeoutsMs, type HostShell } from '../../core/command.ts';
import { corosyncConfigQuery } from './corosync-config.ts';
import { lenientBoolean, lenientNumber, lenientString, jsonQuery, optionalField } from '../../core/lenient-json.ts';
import {
  runQuery,
  nonEmptyLines,
  matchOrThrow,
  optionalFileQuery,
  unparsableOutput,
  type Query,
  type OutputOrigin,
} from '../../core/query.ts';

export type ClusterMemberList =
  | { readonly kind: 'lone'; readonly ownNode: string }
  | {
      readonly kind: 'cluster';
      readonly ownNode: string;
      readonly name: string;
      /** corosync's `config_version` as pmxcfs knows it. */
      readonly configVersion: number;
      readonly quorate: boolean;
      readonly nodes: readonly ClusterMember[];
      /** Why the others are unknown: pmxcfs has not reached the cluster since it started. */
      readonly unheard?: string;
    };

/** Its address is the one that the node has resolved for its own name. */
export type ClusterMember = Pick<NodeFacts, 'name' | 'nodeId' | 'online' | 'address'>;

export type GuestLocation = Pick<GuestFacts, 'vmid' | 'kind' | 'node'>;

const membersSchema = z.object({
  nodename: z.string().min(1),
  cluster: optionalField(z.object({ name: lenientString, version: lenientNumber, quorate: lenientBoolean })),
  nodelist: optionalField(z.record(z.string(), z.object({ id: lenientNumber, online: lenientBoolean, ip: optionalField(z.string()) }))),
});

/**
 * Members as this node sees them. Works without quorum. If pmxcfs has not reached corosync since it started, this looks like a node without a
 * cluster: use `readClusterMembers`. Source: `/etc/pve/.members`, recorded with Proxmox VE 9.2.
 */
export const clusterMembersQuery: Query<ClusterMemberList> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.members'),
  membersSchema,
  ({ nodename, cluster, nodelist }, source) => {
    if (cluster === undefined && nodelist === undefined) return { kind: 'lone', ownNode: nodename };
    if (cluster === undefined) throw unparsableOutput(source, 'cluster', undefined);
    if (nodelist === undefined || nodelist[nodename] === undefined) throw unparsableOutput(source, `nodelist.${nodename}`, undefined);
    const nodes = Object.entries(nodelist).map(([name, { id, online, ip }]): ClusterMember => {
      return { name, nodeId: id, online, ...(ip === undefined || ip === '' ? {} : { address: ip }) };
    });
    nodes.sort((a, b) => (a.name < b.name ? -1 : 1));
    return { kind: 'cluster', ownNode: nodename, name: cluster.name, configVersion: cluster.version, quorate: cluster.quorate, nodes };
  },
);

/**
 * A node counts as lone only without a configuration of corosync. Otherwise the members are those that it names, only the own node is online, and
 * there is no quorum.
 */
export async function readClusterMembers(at: HostShell): Promise<ClusterMemberList> {
  const said = await runQuery(at, clusterMembersQuery);
  if (said.kind === 'cluster') return said;
  const { ownNode } = said;
  const { cluster, local } = await runQuery(at, corosyncConfigQuery);
  const file = cluster ?? local;
  if (file === undefined) return said;
  const path = cluster === undefined ? '/etc/corosync/corosync.conf' : '/etc/pve/corosync.conf';
  const names = file.nodes.map(({ name }) => name).join(', ');
  return {
    kind: 'cluster',
    ownNode,
    name: file.clusterName,
    configVersion: file.version,
    quorate: false,
    nodes: withLocalNode(file.nodes, ownNode).map(({ name, nodeId }) => ({ name, nodeId, online: name === ownNode })),
    unheard: `${path} names ${names}, and /etc/pve/.members nobody: pve-cluster has not reached corosync since it started`,
  };
}

/** An old copy may not even name its own node. */
function withLocalNode<T extends { readonly name: string; readonly nodeId: number }>(nodes: readonly T[], ownNode: string) {
  return nodes.some(({ name }) => name === ownNode) ? nodes : [...nodes, { name: ownNode, nodeId: 0 }];
}

/** The output of `grep -H '' FILES`: lines by the file's path in `/etc/pve`. @throws UnparsableOutputError */
export function groupGrepLinesByFile(stdout: string, source: OutputOrigin): ReadonlyMap<string, readonly string[]> {
  const files = new Map<string, string[]>();
  for (const line of nonEmptyLines(stdout)) {
    const [path, text] = matchOrThrow(line, /^\/etc\/pve\/([^:]+):(.*)$/, 'a line of grep', source);
    const lines = files.get(path) ?? [];
    files.set(path, lines);
    lines.push(text);
  }
  return files;
}

const vmlistSchema = z.object({
  ids: z.record(z.string().regex(/^\d+$/), z.object({ node: z.string().min(1), type: z.enum(['qemu', 'lxc']) })),
});

/**
 * The node of every guest, sorted by vmid. An unknown kind of guest makes the whole list unparsable: a guest that is left out would be lost at a
 * reboot. Source: `/etc/pve/.vmlist`.
 */
export const guestLocationsQuery: Query<readonly GuestLocation[]> = jsonQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.vmlist'),
  vmlistSchema,
  ({ ids }) =>
    Object.entries(ids)
      .map(([vmid, { node, type }]) => ({ vmid: Number(vmid), kind: type, node }))
      .sort((a, b) => a.vmid - b.vmid),
);

/** Checks the owner's write bit of the link `local`, as Proxmox VE does: it is set only with quorum. */
export const pmxcfsWritableQuery: Query<'writable' | 'read-only' | 'not-mounted'> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'stat', '-c', '%A', '/etc/pve/local'),
  'not-mounted',
  (text, source) => {
    const [type, write] = matchOrThrow(text, /^([a-z-])[a-z-]([a-z-])[a-z-]{7}\s*$/, 'the mode', source);
    return type !== 'l' ? 'not-mounted' : write === 'w' ? 'writable' : 'read-only';
  },
);
