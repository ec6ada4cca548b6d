/** Decides about the backup that a guest gets instead of a snapshot: what it holds, whether it fits, and whether an earlier one is recent enough. */
import { getMaxBackupAgeMs } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import type { ClusterState, StorageFacts } from '../../model/cluster/cluster-state.ts';
import { isInBackup, isSaveBackup, type BackupMode, type BackupVolume } from '../../model/guests/backup.ts';
import type { GuestConfig, GuestFacts, GuestKind, GuestVolume } from '../../model/guests/guest.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import type { PlannedBackup } from '../../model/plan/step.ts';
import { knownValue } from '../../model/query-result.ts';
import { formatBytes } from '../../model/text/format.ts';
import { createBackupChecker } from './recent-backup.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { adviseOnBlockingSaves } from '../../model/copies/saves.ts';

/** These storages can snapshot every volume. */
export const pluginsWithSnapshots: readonly string[] = ['lvmthin', 'zfspool', 'rbd', 'btrfs'];

function listDataVolumes({ volumes }: GuestConfig): readonly GuestVolume[] {
  return volumes.filter(({ key, use }) => (use === 'disk' || use === 'bind-mount') && !key.startsWith('unused'));
}

/** Names the disks and mounts that no backup of the guest contains, whoever makes it. */
export function listVolumesLeftOut(kind: GuestKind, config: GuestConfig): readonly string[] {
  return [
    ...listDataVolumes(config)
      .filter((volume) => !isInBackup(kind, volume))
      .map(({ key, use, volume }) => `${key} (${use === 'bind-mount' ? volume : kind === 'qemu' ? 'backup=0' : 'no backup=1'})`),
    ...(config.mapped ?? []).filter((device) => device.kind === 'dir').map(({ key, mapping }) => `${key} (${mapping})`),
    ...(config.needs ?? []).filter(({ key, path }) => key === 'lxc.mount.entry' && !path.startsWith('/dev/')).map(({ path }) => path),
  ];
}

function findPlugin({ storage }: GuestVolume, node: string, storages: readonly StorageFacts[]): string {
  return storages.find((row) => row.node === node && row.storage === storage)?.plugin ?? '';
}

/**
 * vzdump falls back to `suspend` by itself if a volume has no snapshots. A Btrfs subvolume has them, but vzdump cannot mount one, and fails.
 * Source: `__mountpoint_mount` in PVE::LXC.
 *
 * @param isSnapshotRefused - True if a container's storage has snapshots but would refuse one now, which also fails vzdump.
 */
export function chooseBackupMode(
  { kind, node }: Pick<GuestFacts, 'kind' | 'node'>,
  config: GuestConfig,
  storages: readonly StorageFacts[],
  isSnapshotRefused = false,
): BackupMode {
  if (kind === 'lxc' && isSnapshotRefused) return 'suspend';
  const isBtrfsSubvolume = (volume: GuestVolume) => volume.volume.endsWith('.subvol') && findPlugin(volume, node, storages) === 'btrfs';
  return listDataVolumes(config).some((volume) => isInBackup(kind, volume) && isBtrfsSubvolume(volume)) ? 'suspend' : 'snapshot';
}

/**
 * Predicts what vzdump does. It never stops a VM. It freezes a container to snapshot several volumes together, or to copy its last changes
 * in the mode `suspend`. Source: `prepare` in PVE::VZDump::LXC.
 */
export function predictBackup(
  { kind, node }: Pick<GuestFacts, 'kind' | 'node'>,
  config: GuestConfig,
  storage: string,
  storages: readonly StorageFacts[],
  isSnapshotRefused = false,
): PlannedBackup {
  const included = listDataVolumes(config).filter((volume) => isInBackup(kind, volume));
  const leftOut = listVolumesLeftOut(kind, config);
  const hasSnapshots = (volume: GuestVolume) => [...pluginsWithSnapshots, 'drbd'].includes(findPlugin(volume, node, storages));
  if (kind === 'qemu') return { storage, leftOut };
  if (!included.every(hasSnapshots) || chooseBackupMode({ kind, node }, config, storages, isSnapshotRefused) === 'suspend')
    return { storage, leftOut, freeze: 'copy' };
  return included.length > 1 ? { storage, leftOut, freeze: 'moment' } : { storage, leftOut };
}

/** Returns why the node cannot write backups to the storage, whatever their size. */
export function findUnusableBackupStorage(storage: string, node: string, row: StorageFacts | undefined): SkipReason | undefined {
  const remedy = 'name another storage in the setting backup';
  if (row === undefined) return { blocker: 'backup-storage', why: `${node} has no storage ${storage} for its backup`, remedy };
  if (!row.content.includes('backup')) return { blocker: 'backup-storage', why: `storage ${storage} does not accept backups`, remedy };
  if (row.available) return undefined;
  return {
    blocker: 'backup-storage',
    why: `its backup storage ${storage} is offline on ${node}`,
    remedy: `make storage ${storage} available on ${node}`,
  };
}

/** Adds up the configured sizes of the volumes in a backup, including disks that are passed through. It is infinite if one has no size. */
export function sumBackedUpBytes({ kind, config }: GuestFacts): number {
  const volumes = config.known ? listDataVolumes(config.value).filter((volume) => isInBackup(kind, volume)) : [];
  return volumes.reduce((sum, { bytes = Number.POSITIVE_INFINITY }) => sum + bytes, 0);
}

/** Returns whether even an uncompressed copy of full disks would fit, so that the sizes of earlier backups do not matter. */
export function hasAmpleBackupSpace({ capacity }: StorageFacts, config: GuestConfig, reserveBytes: number): boolean {
  const sizes = listDataVolumes(config).flatMap(({ use, bytes = Number.POSITIVE_INFINITY }) => (use === 'disk' ? bytes : []));
  return capacity === undefined || capacity.freeBytes >= sizes.reduce((sum, bytes) => sum + bytes, reserveBytes);
}

/**
 * The next backup is expected to be as large as the guest's last one. Proxmox Backup Server stores only what has changed, but lists the
 * full size. If a storage reports no size, vzdump finds out, and removes its archive if that does not fit.
 */
export function findBackupSpaceShortage(
  { node, storage, plugin, capacity }: StorageFacts,
  existing: readonly BackupVolume[],
  reserveBytes: number,
): SkipReason | undefined {
  const neededBytes = reserveBytes + (plugin === 'pbs' ? 0 : (findNewest(existing)?.bytes ?? 0));
  if (capacity === undefined || capacity.freeBytes >= Math.max(neededBytes, 1)) return undefined;
  return {
    blocker: 'backup-space',
    why: `storage ${storage} on ${node} has ${formatBytes(capacity.freeBytes)} free, and the guest's backup needs ${formatBytes(neededBytes)}`,
    remedy: `free space on storage ${storage}, or name another storage in the setting backup`,
  };
}

/** An unprotected backup would take the place of one of the administrator's in their retention, so none is made. */
export function findProtectionShortage(
  { storage, maxProtectedBackups: limit = Number.POSITIVE_INFINITY }: StorageFacts,
  kind: GuestKind,
  existing: readonly BackupVolume[],
): SkipReason | undefined {
  const count = existing.filter((backup) => backup.isProtected && backup.kind === kind).length;
  if (count < limit) return undefined;
  const save = existing.find((backup) => backup.isProtected && isSaveBackup(backup));
  const raise = rich`raise the limit: ${cmd`pvesm set ${posixQuote(storage)} --max-protected-backups ${count + 3}`}`;
  return {
    blocker: 'backup-storage',
    why: `storage ${storage} allows the guest no further protected backup, and an unprotected one would count in your retention`,
    remedy: save === undefined ? raise : rich`${adviseOnBlockingSaves(save.vmid)}; or ${raise}`,
  };
}

export function findNewest(backups: readonly BackupVolume[]): BackupVolume | undefined {
  return [...backups].sort((a, b) => a.atMs - b.atMs).at(-1);
}

/** The clocks of two nodes may differ this much. A backup from further in the future has an unknown age. */
const maxClockLeadMs = 5 * 60_000;

/**
 * Returns the guest's newest backup if it is younger than `backups.newest`, or than a day if that is not set.
 *
 * @param lastTurnAtMs - A backup from before the guest's last turn never counts, because going back to it would undo that turn too.
 */
export function findRecentBackup(
  guest: GuestFacts,
  existing: readonly BackupVolume[],
  { nodes, takenAtMs }: Pick<ClusterState, 'nodes' | 'takenAtMs'>,
  config: Pick<Config, 'backups'>,
  lastTurnAtMs = -Infinity,
): BackupVolume | undefined {
  const intact = existing.filter(({ isCorrupt, atMs }) => isCorrupt !== true && atMs >= lastTurnAtMs);
  const newest = findNewest(intact.filter(({ kind, atMs }) => kind === guest.kind && atMs <= takenAtMs + maxClockLeadMs));
  if (newest === undefined) return undefined;
  const backupListings = [{ storage: '', backups: knownValue([newest]) }];
  const limit = getMaxBackupAgeMs(config) === undefined ? { backups: { newest: '24h' } } : config;
  // The checker passes every guest that it takes for stopped.
  const running: GuestFacts = { ...guest, status: knownValue({ kind: 'running' }) };
  return createBackupChecker({ nodes, takenAtMs, backupListings }, limit)(running).kind === 'ok' ? newest : undefined;
}
