/** Decides once, while planning, whether a guest gets a snapshot, a backup or neither before its software changes. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { MachineIdentity } from '../../../gates/disruption/dependencies.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { type SnapshotKeeping, type PlannedBackup } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { planBackup } from '../backup/plan-backup.ts';
import { findFreezeHazard } from '../snapshots/freeze-hazard.ts';
import type { PatchableMachineInspection } from '../inspection/inspection.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { findSnapshotObstacle } from '../snapshots/snapshot-support.ts';
import { readZfsSnapshots } from '../storage/zfs-volumes.ts';
import { hasExternalSnapshots } from '../../../gates/rollback/zfs-rollback.ts';
import { listGuestStorages } from '../storage/read-pools.ts';
import { findSnapshotSpaceShortage } from '../storage/snapshot-space.ts';
import { readUpgradeWriteBytes } from '../storage/upgrade-writes.ts';
import { findEarlierSnapshotShortage } from '../snapshots/snapshot-shortage.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import { findCopyPileUp } from '../copies/retention-policy.ts';
import { readRollbackLimits } from './rollback-limits.ts';
import type { RollbackLimits } from '../../../model/plan/rollback-limits.ts';
import { describeVolumeSharers, findVolumeOwner, listVolumeSharers } from '../../../model/guests/shared-volumes.ts';
import { planSnapshotKeeping } from '../copies/keep-obstacles.ts';

export interface Protection extends RollbackLimits {
  readonly snapshot: boolean;
  /** Why the guest goes without the snapshot that its settings ask for. */
  readonly withoutSnapshot?: string;
  /** True if another tool snapshots the guest's ZFS volumes, which can prevent a rollback. */
  readonly hasExternalSnapshots?: boolean;
  readonly keeping?: SnapshotKeeping | undefined;
  readonly backup?: PlannedBackup;
}

/** Returns the reason to skip the guest if it cannot have the protection that its settings require. */
export async function chooseProtection(
  machine: MachineToPatch,
  identity: MachineIdentity,
  { fuseMounts, tool, pending }: Pick<PatchableMachineInspection, 'fuseMounts' | 'tool' | 'pending'>,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
  record?: MachineRecord,
): Promise<Protection | SkipReason> {
  const { guest, settings } = machine;
  if (guest === undefined) return { snapshot: false };
  if (guest.kind === 'lxc' && !fuseMounts.known && (settings.snapshot !== false || typeof settings.backup === 'string'))
    return {
      blocker: 'unreadable',
      why: `cannot tell whether it is safe to freeze: ${fuseMounts.why}`,
      remedy: 'check that /proc is mounted in the guest',
    };
  const mounts = valueOrDefault(fuseMounts, []);
  // An upgrade whose size cannot be read is left to the check of the pool's free space.
  const readWriteBytes = async (): Promise<number> =>
    valueOrDefault(await readUpgradeWriteBytes({ tool, pending }, guest, cluster, runtime), 0);
  const obstacle =
    (await findSnapshotObstacle(machine, cluster, runtime)) ??
    (await findFreezeHazard(guest, mounts, ['snapshot', settings.snapshot], cluster, runtime)) ??
    (settings.snapshot === false ? undefined : await findSnapshotSpaceShortage(guest, cluster, runtime, readWriteBytes)) ??
    findSnapshotPileUp(machine, record) ??
    (typeof settings.backup === 'string' ? await findEarlierSnapshotShortage(record, runtime.ports.store) : undefined);
  const planAlternative = async (storage: string): Promise<PlannedBackup | SkipReason> =>
    (await findFreezeHazard(guest, mounts, ['backup', storage], cluster, runtime)) ??
    planBackup(guest, identity, storage, cluster, runtime);
  if (settings.snapshot !== false && obstacle === undefined) {
    // On ZFS, a snapshot of another guest's volume would be in the way of that guest's rollback, so it does not replace a failed backup.
    const lenders = listVolumeSharers(guest, cluster).filter(
      ({ volume = '', isAttachedToBoth }) => isAttachedToBoth === true && findVolumeOwner(volume) !== guest.vmid,
    );
    const backup = lenders.length > 0 && typeof settings.backup === 'string' ? await planAlternative(settings.backup) : undefined;
    if (backup !== undefined && !('why' in backup)) return { snapshot: false, withoutSnapshot: describeVolumeSharers(lenders), backup };
    const storages = listGuestStorages(guest, cluster, runtime.ports.shell);
    if (backup !== undefined && storages.some(({ row }) => row?.plugin === 'zfspool')) return backup;
    return {
      snapshot: true,
      ...omitUndefined({ keeping: await planSnapshotKeeping(guest, cluster, runtime) }),
      ...(await readRollbackLimits(machine, cluster, runtime)),
      hasExternalSnapshots: hasExternalSnapshots(await readZfsSnapshots(guest, storages)),
    };
  }
  const unprotected = { snapshot: false, ...omitUndefined({ withoutSnapshot: obstacle?.why }) };
  if (typeof settings.backup !== 'string') return obstacle === undefined || settings.snapshot === 'if-possible' ? unprotected : obstacle;
  const backup = await planAlternative(settings.backup);
  return 'why' in backup ? backup : { ...unprotected, backup };
}

/** A guest that has no alternative keeps its snapshot in the plan, and its turn reports the pile-up. */
function findSnapshotPileUp({ guest, settings }: MachineToPatch, record: MachineRecord | undefined): SkipReason | undefined {
  const hasAlternative = settings.snapshot === 'if-possible' || (settings.snapshot !== false && typeof settings.backup === 'string');
  if (!hasAlternative || guest?.config.known !== true) return undefined;
  const { snapshots = [] } = guest.config.value;
  const existing = record?.copies?.filter(({ name = '' }) => snapshots.includes(name)) ?? [];
  return findCopyPileUp(existing, undefined) && { why: 'its earlier snapshots cannot be deleted' };
}
