/** Compares the recorded snapshots and backups with the cluster, because the administrator may have deleted some since the last run. */
import { forgetDeletedSnapshots } from '../../engine/records/match-cluster.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { isRemainingBackup } from '../../model/records/guest-copy.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { findRecordedBackup } from './missing-backups.ts';

/** The package's removal script waits a minute for the list. */
const lookupBudgetMs = 30_000;

/** A copy that cannot be looked up stays. Nothing is stored. */
export async function omitDeletedCopies(records: readonly MachineRecord[], runtime: Runtime): Promise<readonly MachineRecord[]> {
  const { clock } = runtime.ports;
  const deadlineMs = clock.now() + lookupBudgetMs;
  const cluster = await tryRead(() => discoverCluster(runtime));
  if (!cluster.known) return records;
  const deleted = new Set<string | undefined>();
  for (const record of records)
    for (const copy of (record.copies ?? []).filter(isRemainingBackup))
      if (clock.now() < deadlineMs && (await findRecordedBackup(record, copy, cluster.value, runtime)) === 'gone') deleted.add(copy.name);
  return records.map((record) =>
    forgetDeletedSnapshots({ ...record, copies: record.copies?.filter(({ name }) => !deleted.has(name)) }, cluster.value),
  );
}
