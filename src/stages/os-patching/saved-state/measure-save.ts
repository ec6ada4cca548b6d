/** Finds out how long the backup before a rollback takes, and whether it fits. Nothing is changed. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { estimateBackupS } from '../../../gates/rollback/save-before-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { BackupVolume } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { toMissingSave, type AssessedSave } from '../../../model/plan/rollback-save.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { findBackupRoom } from '../copies/backup-room.ts';
import { readBackupSize } from '../storage/backup-size.ts';

/** @param existing - The guest's backups on the storage, if they have been listed. */
export async function measureSave(
  guest: GuestFacts,
  save: AssessedSave,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
  existing: readonly BackupVolume[] = [],
): Promise<AssessedSave> {
  if (save.kind !== 'backup') return save;
  const row = valueOrDefault(cluster.storages, []).find(({ node, storage }) => node === guest.node && storage === save.storage);
  const shortage = row && (await findBackupRoom({ guest, row, purpose: 'saved-state', existing }, cluster, runtime)).shortage;
  if (shortage !== undefined) return toMissingSave(shortage);
  const { minBytes, maxBytes } = await readBackupSize(guest, cluster, runtime.ports.shell);
  return {
    ...save,
    ...(minBytes === 0 ? {} : { usuallyS: estimateBackupS(minBytes) }),
    ...(maxBytes > minBytes && Number.isFinite(maxBytes) ? { roughlyS: estimateBackupS(maxBytes) } : {}),
  };
}
