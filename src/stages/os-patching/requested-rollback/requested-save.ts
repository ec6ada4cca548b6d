/** Decides how the rollback that a person asks for saves the guest's present state. Nothing is changed. */
import { getGuestSettings } from '../../../config/machine-settings.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { findSaveGap, getRequestedSaveLimitMs } from '../../../gates/rollback/save-before-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { declinedSave, type AssessedSave } from '../../../model/plan/rollback-save.ts';
import type { Finding } from '../../../model/run/finding.ts';
import {
  adviseOnFailedSave,
  createRollbackFinding,
  toGuestRollbackRequest,
  type GuestRollback,
} from '../../../model/run/guest-rollback.ts';
import { isInBackup } from '../../../model/guests/backup.ts';
import { mapQueryResult } from '../../../model/query-result.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';
import { assessRestore } from '../restore/assess-restore.ts';
import { planRollbackSave } from '../saved-state/plan-save.ts';
import { checkSaveCoverage } from '../saved-state/save-coverage.ts';
import { findSharerObstacle } from './requested-sharing.ts';

export async function planRequestedSave(
  { skipsSave, snapshot }: GuestRollback,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<AssessedSave> {
  if (skipsSave) return declinedSave;
  const settings = getGuestSettings(runtime.config, guest);
  const checkCoverage = (save: AssessedSave): Promise<AssessedSave> => checkSaveCoverage(save, guest, snapshot, cluster, runtime);
  if (!isBackupName(snapshot)) return checkCoverage(await planRollbackSave(guest, settings, cluster, runtime, snapshot));
  // A volume that the restore leaves alone is not missing from the save.
  const restore = await assessRestore(guest, snapshot, cluster, runtime);
  const untouched =
    restore.kind === 'possible' ? restore.untouched.filter((one) => !isInBackup(guest.kind, one)).map(({ key }) => key) : [];
  const config = mapQueryResult(guest.config, (all) => ({ ...all, volumes: all.volumes.filter(({ key }) => !untouched.includes(key)) }));
  return checkCoverage(await planRollbackSave({ ...guest, config }, settings, cluster, runtime, snapshot));
}

/** Refuses a rollback that would lose a write of this guest or another, so that the person can act before the guest stops. */
export async function findSaveObstacle(
  rollback: GuestRollback,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<Finding | undefined> {
  return (
    findSharerObstacle(rollback, guest, cluster) ??
    judgeRequestedSave(rollback, await planRequestedSave(rollback, guest, cluster, runtime), runtime)
  );
}

export function judgeRequestedSave(rollback: GuestRollback, save: AssessedSave, { config }: Pick<Runtime, 'config'>): Finding | undefined {
  const { title, skipsSave, snapshotAtMs } = rollback;
  const gap = findSaveGap({ state: 'planned', save, limitMs: getRequestedSaveLimitMs(config) }, { isWaived: skipsSave === true });
  if (gap === undefined) return undefined;
  const advice = adviseOnFailedSave(toGuestRollbackRequest(rollback), snapshotAtMs, gap.remedy);
  return createRollbackFinding(title, `${title} cannot be saved, so it was not rolled back`, gap.why, advice);
}
