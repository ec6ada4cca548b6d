/** Applies `keep_runs` and `keep_days` without losing what the records need. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Ports } from '../../ports/ports.ts';
import { deleteOldRuns, type RunRetention } from '../stored-runs/run-retention.ts';
import { readMachineRecords, updateMachineRecords } from './record-store.ts';
import { listUnpassedTurns } from '../../model/records/machine-record.ts';
import { isOwnCopy } from '../../model/records/guest-copy.ts';

/**
 * A journal is deleted only once the stored records include it. A run whose damage or doubt is still open stays, because its logs are needed for the
 * repair, and a damaged record is rebuilt from it. So does one whose copy remains, because a rollback needs its packages and baseline,
 * and one whose update is still to be verified.
 */
export async function pruneRuns(ports: Pick<Ports, 'store' | 'clock'>, cluster: ClusterState, retention: RunRetention): Promise<void> {
  if (!(await updateMachineRecords(ports, (records) => records, cluster))) return;
  const needed = (await readMachineRecords(ports.store)).flatMap((record) =>
    [
      ...listUnpassedTurns(record),
      ...(record.unfinishedRollback === undefined ? [] : [record.unfinishedRollback]),
      ...(record.recheck?.holdsCopy === true ? [record.recheck] : []),
      ...(record.versionsAwaitingRestart ?? []).slice(0, 1),
      ...(record.copies ?? []).filter(isOwnCopy),
    ].flatMap(({ run }) => run ?? []),
  );
  await deleteOldRuns(ports.store, retention, needed);
}
