/** Finds out how long the backup before a rollback takes, and whether the node's root file system can spare its room. Nothing is changed. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { estimateBackupS } from '../../../gates/rollback/save-before-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { RollbackSave } from '../../../model/plan/rollback-save.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { readBackupSize, readRootShortage } from '../storage/backup-size.ts';

export async function measureSave(
  guest: GuestFacts,
  save: RollbackSave,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<RollbackSave> {
  if (save.kind !== 'backup') return save;
  const row = valueOrDefault(cluster.storages, []).find(({ node, storage }) => node === guest.node && storage === save.storage);
  const shortage = await readRootShortage(guest, row, cluster, runtime);
  if (shortage !== undefined) return { kind: 'none', why: shortage.why };
  const { minBytes, maxBytes } = await readBackupSize(guest, cluster, runtime.ports.shell);
  return {
    ...save,
    ...(minBytes === 0 ? {} : { usuallyS: estimateBackupS(minBytes) }),
    ...(maxBytes > minBytes && Number.isFinite(maxBytes) ? { roughlyS: estimateBackupS(maxBytes) } : {}),
  };
}
