/** Opens a problem for a guest whose saves are in the way, and ends it when they no longer are. */
import type { Runtime } from '../../engine/context/runtime.ts';
import { updateMachineRecords } from '../../engine/records/record-store.ts';
import { findSaveObstruction } from '../../gates/storage/obstructing-saves.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { adviseOnBlockingSaves, listSaves } from '../../model/copies/saves.ts';
import { isSavedState, type GuestCopy } from '../../model/records/guest-copy.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { mib } from '../../model/text/format.ts';
import { locateSavedGuest } from './list-saves.ts';

export async function reviewSaves({ ports, config }: Runtime, cluster: ClusterState): Promise<void> {
  if (!cluster.guests.known || !cluster.storages.known) return;
  const review = (record: MachineRecord): MachineRecord => {
    const [saves, guest] = [listSaves(record), locateSavedGuest(record, cluster)];
    if (guest === undefined || record.copies?.some(isSavedState) !== true) return record;
    const summary = findSaveObstruction(saves, guest.facts, cluster, config.limits.pool_free_mib * mib);
    // The oldest save carries the problem, so that a further rollback does not make it news again.
    const mark = (copy: GuestCopy): GuestCopy => {
      const { problem: _problem, problemSinceMs = cluster.takenAtMs, ...rest } = copy;
      if (!isSavedState(copy) || copy.state === 'unprotected') return copy;
      if (summary === undefined || copy !== saves[0]) return rest;
      return { ...rest, problem: { summary, nextStep: adviseOnBlockingSaves(guest.vmid) }, problemSinceMs };
    };
    return { ...record, copies: record.copies.map(mark) };
  };
  await updateMachineRecords(ports, (records) => records.map(review), cluster);
}
