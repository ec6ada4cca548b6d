/** Says how a bad update of a guest would be undone, by the rules of the plan, even if the guest has no update today. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { runOrReturnSkipReason } from '../../../engine/errors/failures.ts';
import { allowsAutomaticRollback } from '../../../gates/rollback/automatic-guest-rollback.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { describeRollbackLimit } from '../../../model/plan/rollback-limits.ts';
import { findMachineRecord } from '../../../model/records/machine-record.ts';
import { findUnmetBackupRequirement } from '../backup/required-backup.ts';
import type { PatchableMachineInspection } from '../inspection/inspection.ts';
import type { PatchHistory } from '../inspection/withhold-updates.ts';
import { lacksChecksForRollback } from '../machine/command-only.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { findFullPool } from '../storage/host-fault.ts';
import { chooseProtection } from './snapshot-or-backup.ts';

export type WayBack =
  | { readonly kind: 'automatic-rollback' | 'manual-rollback' }
  | { readonly kind: 'backup'; readonly storage: string; readonly withoutSnapshot: string | undefined }
  | { readonly kind: 'none'; readonly withoutSnapshot: string | undefined }
  | { readonly kind: 'skipped'; readonly reason: SkipReason };

export async function predictWayBack(
  machine: MachineToPatch,
  inspection: PatchableMachineInspection,
  { records }: PatchHistory,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<WayBack> {
  const { guest, settings, title } = machine;
  const identity = { ...inspection.identity, ...(guest && { vmid: guest.vmid }) };
  const protection =
    findFullPool(guest, runtime.config, cluster) ??
    (await runOrReturnSkipReason(title, runtime, () =>
      chooseProtection(machine, identity, inspection, cluster, runtime, findMachineRecord(records, title)),
    ));
  if ('why' in protection) return { kind: 'skipped', reason: protection };
  const { snapshot, backup, withoutSnapshot } = protection;
  if (backup !== undefined) return { kind: 'backup', storage: backup.storage, withoutSnapshot };
  const reason = findUnmetBackupRequirement(machine, runtime.config, cluster);
  if (reason !== undefined) return { kind: 'skipped', reason };
  if (!snapshot) return { kind: 'none', withoutSnapshot };
  const isAutomatic =
    describeRollbackLimit(protection) === undefined && allowsAutomaticRollback(settings.snapshot) && !lacksChecksForRollback(settings);
  return { kind: isAutomatic ? 'automatic-rollback' : 'manual-rollback' };
}
