/** Looks up the backups that open problems offer, and those that are saves, because the administrator or their retention may have deleted them. */
import type { Runtime } from '../../engine/context/runtime.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { isSavedState, type GuestCopy } from '../../model/records/guest-copy.ts';
import { listHeldCopies } from '../../model/copies/held-copies.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { listOpenProblems } from '../../model/records/open-problems.ts';
import { queryBackups } from '../../stages/os-patching/backup/plan-backup.ts';
import { lookUpZfsSave } from '../saves/zfs-saves.ts';

/** Says for each volume ID whether it is missing or corrupt. A storage that cannot be read proves neither. */
export async function findMissingBackups(
  records: readonly MachineRecord[],
  cluster: ClusterState,
  runtime: Runtime,
): Promise<ReadonlyMap<string, boolean>> {
  const missing = new Map<string, boolean>();
  for (const record of records.filter((one) => listOpenProblems([one]).length > 0))
    for (const copy of listHeldCopies(record)) {
      const state = await findRecordedBackup(record, copy, cluster, runtime);
      if (copy.name !== undefined && state !== 'unknown') missing.set(copy.name, state !== 'intact');
    }
  // Parts of a corrupt save can still be read.
  for (const record of records)
    for (const copy of (record.copies ?? []).filter(isSavedState)) {
      const state = await findRecordedBackup(record, copy, cluster, runtime);
      if (copy.name !== undefined && state !== 'unknown') missing.set(copy.name, state === 'gone');
    }
  return missing;
}

export async function findRecordedBackup(
  { guest }: MachineRecord,
  { name, backup, zfs }: GuestCopy,
  cluster: ClusterState,
  { ports }: Runtime,
): Promise<'intact' | 'corrupt' | 'gone' | 'unknown'> {
  if (name !== undefined && zfs !== undefined) {
    const found = await lookUpZfsSave(name, zfs, cluster, ports.shell);
    return found === 'gone' ? found : 'unknown' in found ? 'unknown' : 'intact';
  }
  if (name === undefined || backup === undefined || guest === undefined) return 'unknown';
  const row = findBackupStorageRow(backup, cluster);
  const listed = row && (await queryBackups({ node: row.node, vmid: guest.vmid }, row.storage, cluster, ports));
  if (listed?.known !== true) return 'unknown';
  const found = listed.value.find(({ volume }) => volume === name);
  return found === undefined ? 'gone' : found.isCorrupt === true ? 'corrupt' : 'intact';
}

export function findBackupStorageRow(backup: NonNullable<GuestCopy['backup']>, { storages }: ClusterState): StorageFacts | undefined {
  return valueOrDefault(storages, []).find(
    ({ storage, node, shared, available }) => available && storage === backup.storage && (shared || node === backup.node),
  );
}

/** The copy stays in the record, because a folder whose disk is unplugged looks empty too. */
export function markMissingBackups(record: MachineRecord, missing: ReadonlyMap<string, boolean>): MachineRecord {
  if (record.copies === undefined) return record;
  const copies = record.copies.map(({ isMissing, ...copy }) =>
    (missing.get(copy.name ?? '') ?? isMissing) === true ? { ...copy, isMissing: true as const } : copy,
  );
  return { ...record, copies };
}
