/**
 * Decides whether a backup fits on its storage. proxroll's backups from before good updates give way to it, as kept snapshots do on a pool,
 * so that they never keep a guest from being patched or saved. Plans and steps ask the same question, and only a step deletes.
 */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { isRunOver } from '../../../engine/journal/run-state.ts';
import { applyRunToRecords } from '../../../engine/records/apply-run.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { readLatestAndUnfinishedRuns } from '../../../engine/stored-runs/stored-runs.ts';
import { findBackupSpaceShortage } from '../../../gates/backups/backup-before-update.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import { decideCopies, givesWayToNextBackup, givesWayToOtherUpdate } from '../../../model/copies/decide-copies.ts';
import { isSaveBackup, type BackupVolume } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { GuestCopy } from '../../../model/records/guest-copy.ts';
import { formatBytes, mib } from '../../../model/text/format.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { findOwningRun } from '../clients/vzdump.ts';
import { createRootCheck } from '../storage/backup-size.ts';
import { findGuest } from '../storage/read-pools.ts';
import type { CopyPurpose } from './backup-facts.ts';
import { listGuestsInTurn, mayDeleteCopiesOf } from './expire-copies.ts';
import { formatSaveDeletion } from '../../../model/copies/saves.ts';

type PlanRuntime = Pick<Runtime, 'ports' | 'config'>;

export interface BackupRequest {
  readonly guest: GuestFacts;
  readonly row: StorageFacts;
  readonly purpose: CopyPurpose;
  /** The guest's backups on the storage. */
  readonly existing: readonly BackupVolume[];
  /** True for vzdump's mode `suspend`. */
  readonly hasTemporaryCopy?: boolean;
}

export interface SpareBackup {
  readonly title: string;
  readonly guest: GuestFacts;
  readonly copy: GuestCopy;
  readonly bytes: number;
}

/** Nothing is to be deleted for a backup that would not fit anyway. */
export interface BackupRoom {
  readonly shortage?: SkipReason | undefined;
  readonly toDelete: readonly SpareBackup[];
}

export async function findBackupRoom(request: BackupRequest, cluster: ClusterState, runtime: PlanRuntime): Promise<BackupRoom> {
  const { guest, row, existing, hasTemporaryCopy } = request;
  const checkRoot = await createRootCheck(guest, row, cluster, runtime, hasTemporaryCopy);
  const findShortage = (deleted: readonly SpareBackup[]): SkipReason | undefined => {
    const { capacity } = row;
    const freed = capacity === undefined ? row : { ...row, capacity: { ...capacity, freeBytes: capacity.freeBytes + sumBytes(deleted) } };
    const reserveBytes = runtime.config.limits.pool_free_mib * mib;
    return (row.available ? findBackupSpaceShortage(freed, existing, reserveBytes) : undefined) ?? checkRoot(freed);
  };
  const shortage = findShortage([]);
  // A backup server frees the space of a deleted backup only at its next garbage collection.
  if (shortage === undefined || row.plugin === 'pbs') return { shortage, toDelete: [] };
  const own = await listOwnBackups(row, cluster, runtime);
  const spare = own.length === 0 ? [] : await listSpareBackups(request, own, cluster, runtime);
  const last = spare.findIndex((_, index) => findShortage(spare.slice(0, index + 1)) === undefined);
  if (last !== -1) return { toDelete: spare.slice(0, last + 1) };
  if (own.length === 0) return { shortage, toDelete: [] };
  const saves = own.filter(isSaveBackup);
  if (saves.length > 0) {
    const [vmid = 0, ...others] = new Set(saves.map((save) => save.vmid));
    const advice = others.length === 0 ? rich`To delete them: ${formatSaveDeletion(vmid)}` : rich`To list them: ${cmd`proxroll saves`}`;
    const remedy = rich`${shortage.remedy ?? ''}. The saves of rollbacks take ${formatBytes(sumBytes(saves))} there. ${advice}`;
    return { shortage: { ...shortage, remedy }, toDelete: [] };
  }
  const remedy = rich`${shortage.remedy ?? ''}. proxroll's own backups take ${formatBytes(sumBytes(own))} there. To list them: ${cmd`proxroll changes`}`;
  return { shortage: { ...shortage, remedy }, toDelete: [] };
}

export function sumBytes(backups: readonly { readonly bytes?: number }[]): number {
  return backups.reduce((sum, { bytes = 0 }) => sum + bytes, 0);
}

async function listOwnBackups(
  { node, storage }: StorageFacts,
  cluster: ClusterState,
  { ports }: PlanRuntime,
): Promise<readonly BackupVolume[]> {
  const host = buildNodeConnectionTarget(cluster.nodes.find(({ name }) => name === node) ?? { name: node }, cluster.ownNode);
  const listed = await tryQuery({ shell: ports.shell, host }, guestBackupsQuery(node, storage));
  return valueOrDefault(listed, []).filter((backup) => findOwningRun(backup) !== undefined);
}

/** The guest's own come first, because the new backup replaces them, and then the oldest. A save may precede a restore from one of its own. */
async function listSpareBackups(
  { guest: asking, purpose }: BackupRequest,
  own: readonly BackupVolume[],
  cluster: ClusterState,
  { ports, config }: PlanRuntime,
): Promise<readonly SpareBackup[]> {
  const busy = await listGuestsInTurn(ports.store);
  const facts = { nowMs: ports.clock.now(), keepDays: config.keep_snapshot_days };
  // The turns that have ended tonight have replaced their guests' backups.
  const runs = (await readLatestAndUnfinishedRuns(ports.store)).flatMap((run) => (run.readable && !isRunOver(run.state) ? run.state : []));
  const records = runs.reduce(applyRunToRecords, await readMachineRecords(ports.store));
  const spare = records.flatMap((record): readonly SpareBackup[] => {
    const [{ title, isGone }, guest] = [record, findGuest(cluster, record.guest?.vmid)];
    if (guest === undefined || isGone === true || !mayDeleteCopiesOf(guest, cluster)) return [];
    if (guest.vmid === asking.vmid ? purpose !== 'update' : busy.includes(title)) return [];
    return decideCopies(record, facts).flatMap((verdict) => {
      const bytes = own.find(({ volume }) => volume === verdict.copy.name)?.bytes;
      const isForOtherUpdate = purpose === 'update' && guest.vmid !== asking.vmid;
      const givesWay = isForOtherUpdate ? givesWayToOtherUpdate(verdict, facts.nowMs) : givesWayToNextBackup(verdict);
      return givesWay && verdict.copy.state === 'kept' && bytes !== undefined ? [{ title, guest, copy: verdict.copy, bytes }] : [];
    });
  });
  const isOwn = ({ guest }: SpareBackup): number => Number(guest.vmid === asking.vmid);
  return spare.sort((a, b) => isOwn(b) - isOwn(a) || a.copy.atMs - b.copy.atMs);
}
