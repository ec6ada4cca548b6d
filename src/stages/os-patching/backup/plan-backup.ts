/** Plans a guest's backup, or keeps the guest out of the plan if its storage cannot take one. */
import { buildNodeConnectionTarget } from '../../../clients/core/command.ts';
import { tryQuery } from '../../../clients/core/query.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { listStoragesServedByMachine, type MachineIdentity } from '../../../gates/disruption/dependencies.ts';
import {
  findProtectionShortage,
  findUnusableBackupStorage,
  hasAmpleBackupSpace,
  predictBackup,
} from '../../../gates/backups/backup-before-update.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { isSaveBackup, type BackupVolume } from '../../../model/guests/backup.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { InspectedSystem } from '../../../model/plan/planning-record.ts';
import type { PlannedBackup } from '../../../model/plan/step.ts';
import { knownValue, valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import { mib } from '../../../model/text/format.ts';
import { guestBackupsQuery } from '../../pve/clients/stored-backups.ts';
import { excludedPathsQuery, findOwningRun } from '../clients/vzdump.ts';
import { findBackupRoom, sumBytes } from '../copies/backup-room.ts';
import { createRootCheck } from '../storage/backup-size.ts';
import { findThinSnapshotRefusal } from '../storage/snapshot-space.ts';
import type { MachineToPatch } from '../machine/machine.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { findBackupConsentObstacle } from '../copies/backup-consent.ts';

export async function planBackup(
  guest: GuestFacts,
  identity: MachineIdentity,
  storage: string,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<PlannedBackup | SkipReason> {
  const [{ node }, { ports, config }] = [guest, runtime];
  const unreadable = (why: string): SkipReason => ({
    blocker: 'backup-storage',
    why: `cannot plan its backup: ${why}`,
    remedy: rich`on ${node}: ${cmd`pvesm status`}`,
  });
  if (!cluster.storages.known) return unreadable(cluster.storages.why);
  if (!guest.config.known)
    return { blocker: 'backup-storage', why: `cannot plan its backup: ${guest.config.why}`, remedy: "repair the guest's configuration" };
  const unnamed = await findBackupConsentObstacle(guest, storage, cluster, runtime);
  if (unnamed !== undefined) return unnamed;
  const row = cluster.storages.value.find((candidate) => candidate.node === node && candidate.storage === storage);
  const unusable = findUnusableBackupStorage(storage, node, row);
  if (unusable !== undefined)
    return row?.available === false && (await hasReportedOfflineNode(cluster, ports))
      ? { ...unusable, followsOfflineNode: true }
      : unusable;
  // The backup freezes the file system that it writes to, and could not be read once the guest is broken.
  if (listStoragesServedByMachine(identity, cluster).includes(storage))
    return {
      blocker: 'backup-storage',
      why: `it serves its own backup storage ${storage}`,
      remedy: 'name another storage in the setting backup',
    };
  const excluded = await queryExcludedPaths(guest, cluster, ports);
  if (!excluded.known)
    return { blocker: 'backup-storage', why: `cannot plan its backup: ${excluded.why}`, remedy: `check /etc/vzdump.conf on ${node}` };
  const backup = {
    ...predictBackup(guest, guest.config.value, storage, cluster.storages.value, await isBackupSnapshotRefused(guest, cluster, ports)),
    ...omitUndefined({ excludedPaths: excluded.value }),
  };
  const reserveBytes = config.limits.pool_free_mib * mib;
  if (row === undefined) return backup;
  const hasTemporaryCopy = backup.freeze === 'copy';
  const rootShortage = (await createRootCheck(guest, row, cluster, runtime, hasTemporaryCopy))(row);
  // A listing takes a second, and may spin up a disk.
  if (rootShortage === undefined && row.maxProtectedBackups === undefined && hasAmpleBackupSpace(row, guest.config.value, reserveBytes))
    return backup;
  const existing = await queryBackups(guest, storage, cluster, ports);
  if (!existing.known) return unreadable(existing.why);
  // The step can make room by deleting proxroll's own backup, unless that is a save.
  const lasting = existing.value.filter((volume) => findOwningRun(volume) === undefined || isSaveBackup(volume));
  const { shortage } = await findBackupRoom(
    { guest, row, purpose: 'update', existing: existing.value, hasTemporaryCopy },
    cluster,
    runtime,
  );
  return shortage ?? findProtectionShortage(row, guest.kind, lasting) ?? backup;
}

/** Only the backup of a container takes a snapshot on the guest's storage. */
export async function isBackupSnapshotRefused(guest: GuestFacts, cluster: ClusterState, { shell }: Runtime['ports']): Promise<boolean> {
  return guest.kind === 'lxc' && (await findThinSnapshotRefusal(guest, cluster, shell)) !== undefined;
}

async function hasReportedOfflineNode({ nodes, guests }: ClusterState, { store }: Runtime['ports']): Promise<boolean> {
  const offline = nodes.flatMap(({ name, online }) => (online ? [] : name));
  const vmids = valueOrDefault(guests, []).flatMap(({ node, vmid }) => (offline.includes(node) ? vmid : []));
  return (await readMachineRecords(store)).some(
    ({ title, guest, isGone, unfinished = [] }) =>
      isGone !== true &&
      (guest === undefined ? offline.includes(title) : vmids.includes(guest.vmid)) &&
      unfinished.some(({ result }) => result === 'skipped'),
  );
}

/** A rehearsal needs these to know whether the new backup fits. */
export async function readExistingBackups(
  { guest, settings: { backup: storage } }: MachineToPatch,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<Pick<InspectedSystem, 'backups'>> {
  if (guest === undefined || typeof storage !== 'string') return {};
  const listed = await queryBackups(guest, storage, cluster, runtime.ports);
  const rows = valueOrDefault(cluster.storages, []);
  const row = rows.find((one) => one.node === guest.node && one.storage === storage);
  if (row === undefined || !listed.known || !guest.config.known) return { backups: { storage, listed } };
  const hasTemporaryCopy = predictBackup(guest, guest.config.value, storage, rows).freeze === 'copy';
  const { toDelete } = await findBackupRoom({ guest, row, purpose: 'update', existing: listed.value, hasTemporaryCopy }, cluster, runtime);
  return { backups: { storage, listed, ...(toDelete.length === 0 ? {} : { freedBytes: sumBytes(toDelete) }) } };
}

export function queryBackups(
  { node, vmid }: Pick<GuestFacts, 'node' | 'vmid'>,
  storage: string,
  { nodes, ownNode }: ClusterState,
  { shell }: Runtime['ports'],
): Promise<QueryResult<readonly BackupVolume[]>> {
  const host = buildNodeConnectionTarget(nodes.find(({ name }) => name === node) ?? { name: node }, ownNode);
  return tryQuery({ shell, host }, guestBackupsQuery(node, storage, vmid));
}

export function queryExcludedPaths(
  { node, kind }: GuestFacts,
  { nodes, ownNode }: ClusterState,
  { shell }: Runtime['ports'],
): Promise<QueryResult<string | undefined>> {
  const host = buildNodeConnectionTarget(nodes.find(({ name }) => name === node) ?? { name: node }, ownNode);
  return kind === 'lxc' ? tryQuery({ shell, host }, excludedPathsQuery) : Promise.resolve(knownValue(undefined));
}
