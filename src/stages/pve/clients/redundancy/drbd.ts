/** Reads the state of DRBD 8.4 and DRBD 9, which LINSTOR uses. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../../clients/core/query.ts';
import type { RedundantVolume, VolumeMember } from '../../../../model/storage/storage-redundancy.ts';

/** The `key:value` fields of one node of a resource. A key occurs once for each of the resource's volumes. */
interface DrbdNode {
  readonly name: string;
  readonly fields: Map<string, string[]>;
}

/**
 * Lists the node's DRBD resources. The text format is used because DRBD 8.4 has no JSON output. Source: `status_cmd` in drbdsetup.c.
 * drbdsetup loads the kernel module if it is missing, so this query must only run where DRBD is in use.
 *
 * @throws CommandFailedError, UnparsableOutputError
 */
export const drbdResourcesQuery: Query<readonly RedundantVolume[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.storageRedundancy, 'drbdsetup', 'status'),
  (stdout, source) => {
    const resources: { readonly name: string; readonly local: DrbdNode; readonly peers: DrbdNode[] }[] = [];
    for (const line of nonEmptyLines(stdout).filter((text) => !text.startsWith('#'))) {
      const words = line.trim().split(/\s+/);
      const [first = ''] = words;
      if (/^\S/.test(line)) resources.push({ name: first, local: { name: source.host, fields: new Map() }, peers: [] });
      const resource = resources.at(-1);
      if (resource === undefined) throw createUnparsableOutputError(source, 'a DRBD resource', line);
      // A peer is indented by two spaces and starts with its name or node ID. Deeper lines belong to the node above them.
      if (/^ {2}\S/.test(line) && (!first.includes(':') || first.startsWith('node-id:')))
        resource.peers.push({ name: first, fields: new Map() });
      addFields(resource.peers.at(-1) ?? resource.local, words);
    }
    return resources.map(({ name, local, peers }) => {
      if (!local.fields.has('role')) throw createUnparsableOutputError(source, 'the role of a DRBD resource', name);
      return { name, members: [describeLocalNode(local, peers), ...peers.map(describePeer)] };
    });
  },
);

function addFields({ fields }: DrbdNode, words: readonly string[]): void {
  for (const [key = '', value] of words.map((word) => word.split(':'))) {
    if (value === undefined) continue;
    const values = fields.get(key) ?? [];
    values.push(value);
    fields.set(key, values);
  }
}

function getValues({ fields }: DrbdNode, key: string): readonly string[] {
  return fields.get(key) ?? [];
}

function describeLocalNode(local: DrbdNode, peers: readonly DrbdNode[]): VolumeMember {
  const syncSource = peers.find(isResyncing);
  const disks = describeDisks(getValues(local, 'disk'), getValues(local, 'client'), syncSource);
  return { name: local.name, ...disks, isLocal: true };
}

function describePeer(peer: DrbdNode): VolumeMember {
  const [connection = 'Connected'] = getValues(peer, 'connection');
  if (connection !== 'Connected') return { name: peer.name, state: 'failed', detail: connection };
  const disks = getValues(peer, 'peer-disk');
  // A peer that syncs from a third node is shown as Inconsistent, without a replication state.
  const isSyncing = isResyncing(peer) || disks.includes('Inconsistent');
  return { name: peer.name, ...describeDisks(disks, getValues(peer, 'peer-client'), isSyncing ? peer : undefined) };
}

function isResyncing(peer: DrbdNode): boolean {
  return getValues(peer, 'replication').some((state) => /Sync|^WFBitMap/.test(state));
}

/**
 * Derives a node's state from the worst of its volumes.
 *
 * @param clientFlags Says for each diskless volume whether it is diskless on purpose. Otherwise its disk has failed.
 * @param sync The connection over which the node is being synced, if there is one.
 */
function describeDisks(
  disks: readonly string[],
  clientFlags: readonly string[],
  sync: DrbdNode | undefined,
): Pick<VolumeMember, 'state' | 'detail'> {
  if (disks.length === 0) return { state: 'failed', detail: 'no disk state' };
  const outdated = disks.filter((disk) => disk !== 'UpToDate');
  if (outdated.length === 0) return { state: 'healthy', detail: 'UpToDate' };
  const detail = [...new Set(outdated)].join(', ');
  if (detail === 'Diskless' && clientFlags.filter((flag) => flag === 'yes').length === outdated.length)
    return { state: 'diskless', detail };
  if (sync === undefined || outdated.some((disk) => disk === 'Diskless' || disk === 'Failed')) return { state: 'failed', detail };
  const [percent] = getValues(sync, 'done');
  return { state: 'syncing', detail: percent === undefined ? detail : `${detail}, ${percent} % synced` };
}
