/** Adds to the cluster state which snapshots are no obstacle, because a run deletes them where they are in the way, and which ones saves need. */
import { readMachineRecords } from '../../../../engine/records/record-store.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { listKeptSnapshots } from '../../../../model/copies/decide-copies.ts';
import type { StateStore } from '../../../../ports/store.ts';
import { listSaveBases } from '../../../../model/copies/saves.ts';

export async function addKeptSnapshots(cluster: ClusterState, store: StateStore, previous?: ClusterState): Promise<ClusterState> {
  if (previous?.keptSnapshots !== undefined)
    return { ...cluster, keptSnapshots: previous.keptSnapshots, saveBases: previous.saveBases ?? [] };
  if (!valueOrDefault(cluster.guests, []).some(({ config }) => config.known && config.value.snapshots !== undefined)) return cluster;
  const records = await readMachineRecords(store, cluster);
  const saveBases = records.flatMap(({ guest, ...record }) =>
    guest === undefined ? [] : listSaveBases(record).map((name) => ({ vmid: guest.vmid, name })),
  );
  const keptSnapshots = records.flatMap((record) =>
    listKeptSnapshots(record).flatMap(({ name, state }) =>
      record.guest === undefined || record.isGone === true || name === undefined || state !== 'kept'
        ? []
        : { vmid: record.guest.vmid, name },
    ),
  );
  return { ...cluster, keptSnapshots, saveBases };
}
