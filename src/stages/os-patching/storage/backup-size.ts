/** Measures what a guest's backup has to read, and whether that fits beside the node's own files. Nothing is changed. */
import { tryQuery } from '../../../clients/core/query.ts';
import { thinVolumeUsageQuery } from '../../../clients/linux/thin-pool.ts';
import type { Runtime } from '../../../engine/context/runtime.ts';
import { sumBackedUpBytes } from '../../../gates/backups/backup-before-update.ts';
import { isInBackup } from '../../../model/guests/backup.ts';
import { findRootShortage, isOnRootFileSystem } from '../../../gates/backups/root-file-system.ts';
import type { ClusterState, StorageFacts } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { Shell } from '../../../ports/shell.ts';
import { guestVolumesQuery } from '../clients/guest-restore.ts';
import { zfsDataSizeQuery } from '../clients/zfs.ts';
import { getVolumeName, listGuestStorages, readPoolName, type GuestStorage } from './read-pools.ts';

/** These are amounts before compression. */
export interface BackupSize {
  /** Only ZFS knows a lower bound. Other volumes also hold the blocks of deleted files. */
  readonly minBytes: number;
  readonly maxBytes: number;
}

export async function readBackupSize(guest: GuestFacts, cluster: ClusterState, shell: Shell): Promise<BackupSize> {
  const storages = listGuestStorages(guest, cluster, shell);
  let [minBytes, maxBytes] = [0, 0];
  for (const volume of listBackedUpVolumes(guest)) {
    const storage = storages.find((one) => one.storage === volume.storage);
    const bytes = storage && (await readUsedBytes(guest, storage, volume));
    if (storage?.row?.plugin === 'zfspool') minBytes += bytes ?? 0;
    maxBytes += bytes ?? (volume.bytes || Number.POSITIVE_INFINITY);
  }
  return { minBytes, maxBytes };
}

function listBackedUpVolumes({ kind, config }: GuestFacts): readonly GuestVolume[] {
  const disks = config.known ? config.value.volumes.filter(({ key, use }) => use === 'disk' && !key.startsWith('unused')) : [];
  return disks.filter((volume) => isInBackup(kind, volume));
}

/** Returns how much data a volume holds, if its storage knows that. */
export async function readUsedBytes(guest: GuestFacts, storage: GuestStorage, volume: GuestVolume): Promise<number | undefined> {
  const { row, hostShell } = storage;
  if (row?.plugin === 'zfspool' || row?.plugin === 'lvmthin') {
    const pool = await readPoolName(storage, row.plugin === 'zfspool' ? 'zfsPools' : 'thinPools');
    if (!pool.known) return undefined;
    const name = getVolumeName(volume);
    const query =
      row.plugin === 'zfspool' ? zfsDataSizeQuery(`${pool.value}/${name}`) : thinVolumeUsageQuery(`${pool.value.split('/')[0]}/${name}`);
    return valueOrDefault(await tryQuery(hostShell, query), undefined);
  }
  // The file of a linked clone holds only its changes, but the restored disk is complete.
  if (volume.cloneOf !== undefined) return undefined;
  const listed = valueOrDefault(await tryQuery(hostShell, guestVolumesQuery(guest, storage.storage)), []);
  return listed.find((one) => one.volume === volume.volume)?.usedBytes || undefined;
}

/**
 * Creates a function that returns why the guest's backup must not go to this storage, if that is on the root file system. Elsewhere, a
 * backup that does not fit only fails. Here it could stop the node, so all of the guest's data must fit uncompressed, however small its last
 * backup was. The function takes the storage's row, so that it can be asked again with more free space.
 *
 * @param hasTemporaryCopy - True for vzdump's mode `suspend`, which first copies the container to that storage or to `/var/tmp`.
 */
export async function createRootCheck(
  guest: GuestFacts,
  row: StorageFacts,
  cluster: ClusterState,
  { ports, config }: Pick<Runtime, 'ports' | 'config'>,
  hasTemporaryCopy = false,
): Promise<(row: StorageFacts) => SkipReason | undefined> {
  const judge = (current: StorageFacts, bytes: number): SkipReason | undefined =>
    findRootShortage(current, hasTemporaryCopy ? 2 * bytes : bytes, config);
  // Full disks that fit need no measuring. A container's volume with the size 0 has no limit.
  const fitsWhenFull = listBackedUpVolumes(guest).every(({ bytes }) => bytes !== 0) && judge(row, sumBackedUpBytes(guest)) === undefined;
  if (!isOnRootFileSystem(row, cluster) || fitsWhenFull) return () => undefined;
  const { maxBytes } = await readBackupSize(guest, cluster, ports.shell);
  return (current) => judge(current, maxBytes);
}

/** Names the storages of the guest's node that accept backups, but would leave its root file system short with this guest's. */
export async function listTightStorages(
  guest: GuestFacts,
  cluster: ClusterState,
  runtime: Pick<Runtime, 'ports' | 'config'>,
): Promise<readonly string[]> {
  const rows = valueOrDefault(cluster.storages, []).filter(({ node, content }) => node === guest.node && content.includes('backup'));
  const shortages = await Promise.all(rows.map(async (row) => (await createRootCheck(guest, row, cluster, runtime))(row)));
  return rows.flatMap(({ storage }, index) => (shortages[index] === undefined ? [] : storage));
}
