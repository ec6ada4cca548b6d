/** Looks up the backups that open problems offer, because the administrator or their retention may have deleted them. */
import type { Runtime } from '../../engine/runtime.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { listHeldCopies } from '../../model/records/held-copies.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { listOpenProblems } from '../../model/records/open-problems.ts';
import { queryBackups } from '../../stages/os-patching/backup/plan-backup.ts';

/** Says for each volume ID whether it is missing or corrupt. A storage that cannot be read proves neither. */
export async function findMissingBackups(
  records: readonly MachineRecord[],
  cluster: ClusterState,
  { ports }: Runtime,
): Promise<ReadonlyMap<string, boolean>> {
  const missing = new Map<string, boolean>();
  for (const record of records.filter((one) => listOpenProblems([one]).length > 0))
    for (const { name, backup } of listHeldCopies(record)) {
      if (name === undefined || backup === undefined || record.guest === undefined) continue;
      const row = valueOrDefault(cluster.storages, []).find(
        ({ storage, node, shared, available }) => available && storage === backup.storage && (shared || node === backup.node),
      );
      const listed = row && (await queryBackups({ node: row.node, vmid: record.guest.vmid }, row.storage, cluster, ports));
      if (listed?.known === true) missing.set(name, !listed.value.some(({ volume, isCorrupt }) => volume === name && isCorrupt !== true));
    }
  return missing;
}

/** The copy stays in the record, because a folder whose disk is unplugged looks empty too. */
export function markMissingBackups(record: MachineRecord, missing: ReadonlyMap<string, boolean>): MachineRecord {
  if (record.copies === undefined) return record;
  const copies = record.copies.map(({ isMissing, ...copy }) =>
    (missing.get(copy.name ?? '') ?? isMissing) === true ? { ...copy, isMissing: true as const } : copy,
  );
  return { ...record, copies };
}
