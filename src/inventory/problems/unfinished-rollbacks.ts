/** Notices that a person has dealt with an unfinished rollback or restore. */
import { buildNodeConnectionTarget } from '../../clients/core/command.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { readMachineRecords, updateMachineRecords } from '../../engine/records/record-store.ts';
import { endUnfinishedRollback } from '../../engine/records/unfinished-rollback.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { readRestoreProgress } from '../../stages/os-patching/restore/restore-files.ts';
import { findGuest } from '../../stages/os-patching/storage/read-pools.ts';

/** Returns the records afterwards. A guest that is still stopped is left to the next run, which also starts it. */
export async function reviewUnfinishedRollbacks(cluster: ClusterState, { ports }: Runtime): Promise<readonly MachineRecord[]> {
  const records = await readMachineRecords(ports.store, cluster);
  if (records.every(({ unfinishedRollback }) => unfinishedRollback === undefined)) return records;
  for (const { guest: fingerprint, unfinishedRollback: rollback, isGone } of records) {
    const guest = findGuest(cluster, fingerprint?.vmid);
    if (rollback === undefined || isGone === true || guest === undefined) continue;
    if (valueOrDefault(guest.status, undefined)?.kind !== 'running' || guest.lock === 'rollback') continue;
    const { restore, run } = rollback;
    const hostShell = { shell: ports.shell, host: buildNodeConnectionTarget({ name: cluster.ownNode }, cluster.ownNode) };
    const progress = restore && (await tryRead(() => readRestoreProgress({ hostShell, guest, restore })));
    if (progress?.known === false) continue;
    const state = progress?.value.state;
    const update = (record: MachineRecord): MachineRecord => {
      if (record.unfinishedRollback?.run !== run || record.guest?.vmid !== guest.vmid) return record;
      if (state !== 'foreign' && state !== 'locked') return endUnfinishedRollback(record, state);
      return { ...record, unfinishedRollback: { ...rollback, isTakenOver: true } };
    };
    await updateMachineRecords(ports, (all) => all.map(update), cluster);
  }
  return readMachineRecords(ports.store, cluster);
}
