/** Looks up and deletes the datasets of a save on ZFS. */
import { buildNodeConnectionTarget, runCommandOrThrow, type HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { getHostShell } from '../../engine/context/run-context.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { listSaveBases, type Save } from '../../model/copies/saves.ts';
import { getZfsSaveBase, listZfsSaveNodes, listZfsSaveParents, type ZfsSave } from '../../model/guests/zfs-save.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { Shell } from '../../ports/shell.ts';
import { describeSnapshotCommand } from '../../stages/os-patching/clients/guest-snapshots.ts';
import { deleteZfsSaveCommand, toZfsSaveTarget, zfsSavesQuery } from '../../stages/os-patching/clients/zfs-save.ts';
import type { CopyTracker } from '../../stages/os-patching/copies/copy-tracker.ts';
import { deleteOwnSnapshot } from '../../stages/os-patching/copies/own-snapshots.ts';
import type { SavedGuest } from '../../stages/os-patching/saved-state/retrieval-advice.ts';

/** A node that has left the cluster has taken its files along. */
function listHostShells(zfs: ZfsSave, { nodes, ownNode }: ClusterState, shell: Shell): readonly HostShell[] {
  const holders = nodes.filter(({ name }) => listZfsSaveNodes(zfs).includes(name));
  return holders.map((node) => ({ shell, host: buildNodeConnectionTarget(node, ownNode) }));
}

export async function lookUpZfsSave(
  name: string,
  zfs: ZfsSave,
  cluster: ClusterState,
  shell: Shell,
): Promise<'gone' | { readonly bytes: number } | { readonly unknown: string }> {
  const sizes: number[] = [];
  for (const hostShell of listHostShells(zfs, cluster, shell))
    for (const parent of listZfsSaveParents(zfs)) {
      const listed = await tryQuery(hostShell, zfsSavesQuery(parent));
      if (!listed.known) return { unknown: listed.why };
      sizes.push(...listed.value.flatMap((one) => (one.name === name ? one.bytes : [])));
    }
  return sizes.length === 0 ? 'gone' : { bytes: sizes.reduce((sum, bytes) => sum + bytes) };
}

/** The snapshot goes too, unless something else keeps it. */
export async function deleteZfsSave(save: Save, zfs: ZfsSave, guest: SavedGuest, tracker: CopyTracker): Promise<void> {
  const [{ context }, base] = [tracker, getZfsSaveBase(zfs)];
  for (const hostShell of listHostShells(zfs, context.getClusterState(), context.runtime.ports.shell))
    await runCommandOrThrow(hostShell, deleteZfsSaveCommand(toZfsSaveTarget(save.name, zfs)));
  await tracker.record(save, 'gone');
  const snapshots = (guest.facts && valueOrDefault(guest.facts.config, undefined)?.snapshots) ?? [];
  if (!snapshots.includes(base) || listSaveBases({ copies: tracker.list() }).includes(base)) return;
  const hostShell = getHostShell(context, guest.node);
  // The tracker's run is that of the save, whose turn is over.
  const needless = tracker.decide().find(({ copy, stays, reason }) => copy.name === base && (!stays || reason === 'turn'))?.copy;
  if (needless !== undefined) await deleteOwnSnapshot(tracker, needless, { hostShell, guest });
  if (tracker.list().some(({ name }) => name === base))
    await runCommandOrThrow(hostShell, describeSnapshotCommand(guest.node, guest, base, 'update'));
}
