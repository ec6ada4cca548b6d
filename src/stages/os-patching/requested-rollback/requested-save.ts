/** Decides how the rollback that a person asks for saves the guest's present state. Nothing is changed. */
import { getGuestSettings } from '../../../config/machine-settings.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { findSaveOverrun, getRequestedSaveLimitMs } from '../../../gates/rollback/save-before-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { declinedSave, type RollbackSave } from '../../../model/plan/rollback-save.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { adviseOnFailedSave, createRollbackFinding, type GuestRollback } from '../../../model/run/guest-rollback.ts';
import { formatDuration } from '../../../model/text/format.ts';
import { isInBackup } from '../../../model/guests/backup.ts';
import { mapQueryResult } from '../../../model/query-result.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { assessRestore } from '../restore/assess-restore.ts';
import { planRollbackSave } from '../saved-state/plan-save.ts';

export async function planRequestedSave(
  { skipsSave, snapshot }: GuestRollback,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<RollbackSave> {
  if (skipsSave) return declinedSave;
  const settings = getGuestSettings(runtime.config, guest);
  if (!isBackupName(snapshot)) return planRollbackSave(guest, settings, cluster, runtime);
  // A volume that the restore leaves alone is not missing from the save.
  const restore = await assessRestore(guest, snapshot, cluster, runtime);
  const untouched =
    restore.kind === 'possible' ? restore.untouched.filter((one) => !isInBackup(guest.kind, one)).map(({ key }) => key) : [];
  const config = mapQueryResult(guest.config, (all) => ({ ...all, volumes: all.volumes.filter(({ key }) => !untouched.includes(key)) }));
  return planRollbackSave({ ...guest, config }, settings, cluster, runtime, 'a restore would destroy a second snapshot');
}

/** Refuses a save that cannot end in time, so that the person chooses between more time and none before the guest stops. */
export async function findSaveObstacle(
  rollback: GuestRollback,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<Finding | undefined> {
  const save = await planRequestedSave(rollback, guest, cluster, runtime);
  const overrun = findSaveOverrun(save, getRequestedSaveLimitMs(runtime.config));
  if (overrun === undefined || save.kind !== 'backup') return undefined;
  const { usuallyS = 0 } = save;
  // The estimate is optimistic, so the advised limit is twice as long, in whole hours.
  const minutes = Math.ceil((2 * usuallyS) / 3600) * 60;
  return createRollbackFinding(
    rollback.title,
    `${rollback.title} cannot be saved in time, so it was not stopped`,
    `${overrun}, which is the limit deadlines.drain; it would be down for at least ${formatDuration(usuallyS * 1000)}`,
    adviseOnFailedSave(rollback, `to allow that, set deadlines.drain: ${minutes}`),
  );
}
