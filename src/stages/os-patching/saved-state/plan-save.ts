/** Finds the best way to save a guest's present state before a rollback. Nothing is changed. */
import type { MachineSettings } from '../../../config/guest-patching.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { findProtectionShortage, findUnusableBackupStorage, listVolumesLeftOut } from '../../../gates/backups/backup-before-update.ts';
import { guestToMachineIdentity, listStoragesServedByMachine } from '../../../gates/disruption/dependencies.ts';
import { canRollBackPastSnapshot } from '../../../gates/rollback/save-before-rollback.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { GuestConfig, GuestFacts, GuestKind } from '../../../model/guests/guest.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { listBackupOmissions } from '../../../model/plan/protection.ts';
import { toMissingSave, type AssessedSave } from '../../../model/plan/rollback-save.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { queryBackups, queryExcludedPaths } from '../backup/plan-backup.ts';
import { findBackupConsentObstacle } from '../copies/backup-consent.ts';
import { listGuestStorages, type GuestStorage } from '../storage/read-pools.ts';
import { assessSecondSnapshotOnStorages } from '../storage/storage-readiness.ts';
import { measureSave } from './measure-save.ts';
import { measureZfsSave } from './measure-zfs-save.ts';
import { isBackupName } from '../../../model/records/rollback-snapshots.ts';

type Settings = Pick<MachineSettings, 'backup'>;
type PlanRuntime = Pick<Runtime, 'ports' | 'config'>;

/** Judges only by the settings and the types of the storages, which is cheap enough for every plan. */
export async function predictRollbackSave(
  guest: GuestFacts,
  settings: Settings,
  cluster: ClusterState,
  { ports }: PlanRuntime,
): Promise<AssessedSave> {
  const storages = listGuestStorages(guest, cluster, ports.shell);
  if (isAllOnZfs(storages)) return { kind: 'zfs' };
  const obstacle = await findLinearStorage(storages);
  return obstacle === undefined ? { kind: 'snapshot' } : predictSaveByBackup(guest, settings, cluster, obstacle);
}

/** @param target - The snapshot or backup to which the guest goes back. Without it, that is a snapshot which has not been taken yet. */
export async function planRollbackSave(
  guest: GuestFacts,
  settings: Settings,
  cluster: ClusterState,
  runtime: PlanRuntime,
  target?: string,
): Promise<AssessedSave> {
  const planBackup = (obstacle: string): Promise<AssessedSave> => planSaveByBackup(guest, settings, cluster, runtime, obstacle);
  if (target !== undefined && isBackupName(target)) return planBackup('a restore would destroy a second snapshot');
  const storages = listGuestStorages(guest, cluster, runtime.ports.shell);
  if (isAllOnZfs(storages)) {
    const save = target === undefined ? ({ kind: 'zfs' } as const) : await measureZfsSave(guest, target, cluster, runtime.ports.shell);
    if (save.kind !== 'none') return save;
    const backup = await planBackup(save.why);
    return backup.kind === 'backup' && backup.leftOut.length === 0 ? backup : save;
  }
  const obstacle = (await findLinearStorage(storages)) ?? (await assessSecondSnapshotOnStorages(storages));
  return obstacle === undefined ? { kind: 'snapshot' } : planBackup(obstacle);
}

function isAllOnZfs(storages: readonly GuestStorage[]): boolean {
  return storages.length > 0 && storages.every(({ row }) => row?.plugin === 'zfspool');
}

/** @param obstacle - What forbids a quicker save. */
async function planSaveByBackup(
  guest: GuestFacts,
  settings: Settings,
  cluster: ClusterState,
  { ports, config }: PlanRuntime,
  obstacle: string,
): Promise<AssessedSave> {
  const save = predictSaveByBackup(guest, settings, cluster, obstacle);
  if (save.kind !== 'backup') return save;
  const refusal = await findBackupConsentObstacle(guest, save.storage, cluster, { ports, config });
  if (refusal !== undefined) return toMissingSave(refusal);
  const existing = await queryBackups(guest, save.storage, cluster, ports);
  if (!existing.known)
    return { kind: 'none', why: `storage ${save.storage} cannot be read: ${existing.why}`, remedy: `check storage ${save.storage}` };
  const row = findStorageRow(guest, save.storage, cluster);
  const shortage = row && findProtectionShortage(row, guest.kind, existing.value);
  if (shortage !== undefined) return toMissingSave(shortage);
  const excluded = await queryExcludedPaths(guest, cluster, ports);
  if (!excluded.known) return { kind: 'none', why: `the settings of vzdump cannot be read: ${excluded.why}` };
  const leftOut = listBackupOmissions({ ...save, ...omitUndefined({ excludedPaths: excluded.value }) });
  return measureSave(guest, { ...save, leftOut }, cluster, { ports, config }, existing.value);
}

/** Describes the first storage on which a second snapshot would be in the way of the rollback. */
async function findLinearStorage(storages: readonly GuestStorage[]): Promise<string | undefined> {
  for (const { storage, row, readConfig } of storages) {
    const config = await readConfig();
    if (!config.known) return `the settings of storage ${storage} cannot be read`;
    const hasVolumeChains = config.value.volumeChains.some((chain) => chain.storage === storage);
    if (!canRollBackPastSnapshot(row?.plugin ?? '', hasVolumeChains)) return `storage ${storage} cannot roll back past a second snapshot`;
  }
  return undefined;
}

function predictSaveByBackup(guest: GuestFacts, { backup: storage }: Settings, cluster: ClusterState, obstacle: string): AssessedSave {
  if (typeof storage !== 'string')
    return { kind: 'none', why: `${obstacle} and the guest has no backup setting`, remedy: 'name a storage in its setting backup' };
  if (!guest.config.known) return { kind: 'none', why: `its configuration cannot be read: ${guest.config.why}` };
  const unusable = findUnusableBackupStorage(storage, guest.node, findStorageRow(guest, storage, cluster));
  if (unusable !== undefined) return toMissingSave(unusable);
  if (listStoragesServedByMachine(guestToMachineIdentity(guest), cluster).includes(storage))
    return { kind: 'none', why: `it serves its own backup storage ${storage}`, remedy: 'name another storage in its setting backup' };
  return { kind: 'backup', storage, leftOut: listUnsavedVolumes(guest.kind, guest.config.value) };
}

/** Lists what a rollback resets and a backup lacks. It leaves the node's own folders and devices alone. */
export function listUnsavedVolumes(kind: GuestKind, config: GuestConfig): readonly string[] {
  const volumes = config.volumes.filter((volume) => volume.storage !== undefined);
  return listVolumesLeftOut(kind, { ...config, volumes, mapped: [], needs: [] });
}

function findStorageRow({ node }: GuestFacts, storage: string, { storages }: ClusterState): StorageFacts | undefined {
  return valueOrDefault(storages, []).find((row) => row.node === node && row.storage === storage);
}
