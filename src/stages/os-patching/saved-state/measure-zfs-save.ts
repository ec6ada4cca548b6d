/** Finds out which ZFS volumes a rollback resets, how much they have got since its snapshot, and whether that fits. Nothing is changed. */
import { tryQuery } from '../../../clients/core/query.ts';
import { estimateBackupS } from '../../../gates/rollback/save-before-rollback.ts';
import { findZfsSaveShortage } from '../../../gates/rollback/zfs-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { getParentDataset, type ZfsSavedVolume } from '../../../model/guests/zfs-save.ts';
import { isZfsSnapshotNamed } from '../../../model/guests/zfs-snapshot.ts';
import { toMissingSave, type AssessedSave } from '../../../model/plan/rollback-save.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import type { Shell } from '../../../ports/shell.ts';
import { snapshotVolumesQuery } from '../clients/snapshot-volumes.ts';
import {
  zfsAvailableQuery,
  zfsEncryptionRootQuery,
  zfsSnapshotsQuery,
  zfsUsedReservationQuery,
  zfsWrittenSinceQuery,
} from '../clients/zfs.ts';
import { getVolumeName, listGuestStorages, listVolumeStorages, readPoolName } from '../storage/read-pools.ts';

/** A volume that was detached after the snapshot is reset too. One that was added lacks the snapshot, and is left alone. */
export async function readResetZfsVolumes(
  guest: GuestFacts,
  snapshot: string,
  cluster: ClusterState,
  shell: Shell,
): Promise<QueryResult<readonly ZfsSavedVolume[]>> {
  const attached = listGuestStorages(guest, cluster, shell);
  if (attached[0] === undefined) return unknownValue('it has no volume');
  const listed = await tryQuery(attached[0].hostShell, snapshotVolumesQuery(guest.node, guest, snapshot));
  if (!listed.known) return listed;
  const found: ZfsSavedVolume[] = [];
  for (const storage of listVolumeStorages(guest.node, [...listed.value, ...attached.flatMap(({ volumes }) => volumes)], cluster, shell)) {
    const parent = await readPoolName(storage, 'zfsPools');
    if (!parent.known) return unknownValue(`storage ${storage.storage}: ${parent.why}`);
    for (const volume of storage.volumes) {
      const dataset = `${parent.value}/${getVolumeName(volume)}`;
      if (found.some((other) => other.dataset === dataset)) continue;
      const snapshots = await tryQuery(storage.hostShell, zfsSnapshotsQuery(dataset));
      if (!snapshots.known) return snapshots;
      if (snapshots.value.some((one) => isZfsSnapshotNamed(one, snapshot)))
        found.push({ key: volume.key, storage: storage.storage, dataset });
    }
  }
  return found.length === 0 ? unknownValue(`none of them has snapshot ${snapshot}`) : knownValue(found);
}

export async function measureZfsSave(guest: GuestFacts, snapshot: string, cluster: ClusterState, shell: Shell): Promise<AssessedSave> {
  const toUnreadable = ({ why }: { readonly why: string }): AssessedSave => ({ kind: 'none', why: `its volumes cannot be read: ${why}` });
  const volumes = await readResetZfsVolumes(guest, snapshot, cluster, shell);
  if (!volumes.known) return toUnreadable(volumes);
  let totalBytes = 0;
  const hostShell = listGuestStorages(guest, cluster, shell)[0]?.hostShell;
  for (const { dataset } of volumes.value) {
    const root = hostShell && (await tryQuery(hostShell, zfsEncryptionRootQuery(dataset)));
    if (root?.known === false) return toUnreadable(root);
    if (root?.value === dataset)
      return toMissingSave({
        why: `${dataset} has an encryption key of its own, which a save beside it would lack`,
        remedy: 'name a storage in its setting backup, and give each volume backup=1',
      });
  }
  for (const storage of new Set(volumes.value.map((volume) => volume.storage))) {
    const datasets = volumes.value.flatMap((volume) => (volume.storage === storage ? volume.dataset : []));
    const sum = async (queries: readonly ReturnType<typeof zfsAvailableQuery>[]): Promise<QueryResult<number>> => {
      let bytes = 0;
      for (const query of queries) {
        const answer = hostShell && (await tryQuery(hostShell, query));
        if (answer?.known === false) return answer;
        bytes += answer?.value ?? 0;
      }
      return knownValue(bytes);
    };
    const written = await sum(datasets.map((dataset) => zfsWrittenSinceQuery(dataset, snapshot)));
    const reserved = await sum(guest.kind === 'qemu' ? datasets.map(zfsUsedReservationQuery) : []);
    const free = await sum(datasets.slice(0, 1).map(getParentDataset).map(zfsAvailableQuery));
    if (!written.known) return toUnreadable(written);
    if (!reserved.known) return toUnreadable(reserved);
    if (!free.known) return toUnreadable(free);
    const shortage = findZfsSaveShortage(storage, { writtenBytes: written.value, reservedBytes: reserved.value, freeBytes: free.value });
    if (shortage !== undefined) return toMissingSave(shortage);
    totalBytes += written.value;
  }
  return { kind: 'zfs', usuallyS: estimateBackupS(totalBytes) };
}
