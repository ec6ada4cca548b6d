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
import { planRollbackSave } from '../saved-state/plan-save.ts';

export async function planRequestedSave(
  { skipsSave }: GuestRollback,
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<RollbackSave> {
  return skipsSave ? declinedSave : planRollbackSave(guest, getGuestSettings(runtime.config, guest), cluster, runtime);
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
