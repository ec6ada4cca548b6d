/**
 * Decides whether a backup can replace a guest under its own VMID. The restore makes new volumes beside the present ones, and then deletes
 * those that it has replaced. So it needs room for both, and nothing but the guest's own state may depend on a replaced volume.
 */
import { formatSaveDeletion } from '../../model/copies/saves.ts';
import { getGuestCliTool, type GuestVolume } from '../../model/guests/guest.ts';
import { getVolumeFileName, type ReplacedVolume, type RestoreConfig, type RestoredGuest } from '../../model/guests/guest-restore.ts';
import { describeVolumeSharers, type VolumeSharer } from '../../model/guests/shared-volumes.ts';
import { formatZfsSnapshot, type ZfsSnapshot } from '../../model/guests/zfs-snapshot.ts';
import { formatBytes, formatShortList } from '../../model/text/format.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';

export interface RestoreFacts {
  readonly guest: RestoredGuest;
  readonly present: RestoreConfig;
  readonly archived: RestoreConfig;
  /** The keys of the volumes whose data is in the backup. */
  readonly archivedKeys: readonly string[];
  /** What vzdump leaves out of a container's volumes. */
  readonly excludedPaths: string | undefined;
  /** The volumes that its configuration also names under another storage with the same pool or folder. */
  readonly aliasedVolumes: readonly string[];
  /** The snapshots that are saves, or on which a save depends. */
  readonly snapshotsOfSaves: readonly string[];
  /** The snapshots that proxroll has taken before updates. */
  readonly ownSnapshots: readonly string[];
  readonly sharers: readonly VolumeSharer[];
}

export interface RestoreRefusal {
  readonly why: string;
  /** It is missing if the backup can only be restored as a new guest. */
  readonly remedy?: RichText;
}

export interface RestoreScope {
  readonly replaced: readonly ReplacedVolume[];
  /** The volumes and bind mounts that stay attached with their present data. */
  readonly untouched: readonly GuestVolume[];
  /** proxroll's own snapshots, which it deletes once the present state is saved. */
  readonly deletedSnapshots: readonly string[];
}

/** On a folder storage, the folder names the owner. Source: `parse_volname` of the plugins in pve-storage. */
function isOwnVolume({ storage, volume }: GuestVolume, vmid: number): boolean {
  const owner = /[:/](\d+)\/[^/]+$/.exec(volume) ?? /^(?:vm|subvol)-(\d+)-/.exec(getVolumeFileName(volume));
  return storage !== undefined && owner?.[1] === `${vmid}`;
}

function usesVolume(text: string, volume: string): boolean {
  return text.split(/[\s,:=/]/).includes(getVolumeFileName(volume));
}

export function decideRestore(facts: RestoreFacts): RestoreScope | RestoreRefusal {
  const { present, archived, archivedKeys, excludedPaths } = facts;
  if (archivedKeys.length === 0) return { why: 'the backup holds none of its disks' };
  if (archived.macs.length > 0 && present.macs.length > 0 && !archived.macs.some((mac) => present.macs.includes(mac)))
    return { why: 'the backup has other MAC addresses, so it may be of another guest' };
  if (excludedPaths !== undefined) return createExcludedPathsRefusal(excludedPaths);
  const replaced: ReplacedVolume[] = [];
  for (const key of archivedKeys) {
    const result = findReplacedVolume(key, facts);
    if ('why' in result) return result;
    replaced.push(result);
  }
  const untouched = present.volumes.filter(({ key, use }) => !archivedKeys.includes(key) && use !== 'iso' && use !== 'cloud-init');
  return findRemovableObstacle(facts) ?? { replaced, untouched, deletedSnapshots: facts.ownSnapshots };
}

export function createExcludedPathsRefusal(excludedPaths: string): RestoreRefusal {
  return { why: `vzdump.conf excludes ${excludedPaths} from its backups, and those files would be lost` };
}

function findReplacedVolume(
  key: string,
  { guest, present, archived, aliasedVolumes, sharers }: RestoreFacts,
): ReplacedVolume | RestoreRefusal {
  const [then, now] = [archived, present].map(({ volumes }) => volumes.find((one) => one.key === key));
  if (then === undefined || now?.volume !== then.volume) return { why: `its ${key} has been detached, moved or replaced since the backup` };
  const { storage, volume } = now;
  if (storage === undefined || !isOwnVolume(now, guest.vmid))
    return { why: `the backup holds its ${key}, but ${volume} is not its own volume` };
  if (guest.kind === 'lxc' && then.bytes === undefined) return { why: `the backup does not have the size of its ${key}` };
  const users = sharers.filter((one) => one.volume === volume);
  if (users.length > 0) return { why: describeVolumeSharers(users) };
  const others = present.volumes.filter((one) => one !== now && (one.storage ?? storage) === storage).map((one) => one.volume);
  if (aliasedVolumes.includes(volume) || [...others, ...archived.otherSettings].some((text) => usesVolume(text, volume)))
    return { why: `another of its settings names ${volume}, and the restored volume gets a new name` };
  return { key, storage, volume };
}

function findRemovableObstacle({
  guest: { kind, vmid, node },
  present,
  snapshotsOfSaves,
  ownSnapshots,
  sharers,
}: RestoreFacts): RestoreRefusal | undefined {
  const tool = getGuestCliTool(kind);
  if (present.isProtected)
    return {
      why: 'it is protected against the removal of its disks',
      remedy: rich`on ${node}: ${cmd`${tool} set ${vmid} --protection 0`}`,
    };
  const unreadable = sharers.filter(({ volume }) => volume === undefined);
  if (unreadable.length > 0) return { why: describeVolumeSharers(unreadable), remedy: 'repair that configuration' };
  if (present.hasPendingVolumes) return { why: 'it has a pending change of its disks', remedy: 'revert that change in Proxmox VE' };
  if (snapshotsOfSaves.length > 0)
    return {
      why: `the restore would destroy what an earlier rollback has saved, together with its snapshots: ${formatShortList(snapshotsOfSaves)}`,
      remedy: rich`once you need nothing from its saves, delete them: ${formatSaveDeletion(vmid)}`,
    };
  const lost = present.snapshots.filter((name) => !ownSnapshots.includes(name));
  if (lost.length === 0) return undefined;
  const deletions = lost.map((name) => cmd`${tool} delsnapshot ${vmid} ${posixQuote(name)}`);
  return {
    why: `the restore would destroy its snapshots: ${formatShortList(lost)}`,
    remedy: rich`if you can do without them, delete them on ${node}: ${joinText(deletions, '; ')}`,
  };
}

/** What a storage has to hold during the restore. */
export interface RestoreStorage {
  readonly storage: string;
  /** It is missing if the storage reports no size. */
  readonly freeBytes: number | undefined;
  readonly neededBytes: number;
  /** The ZFS snapshots of the replaced volumes on it. */
  readonly zfsSnapshots: readonly ZfsSnapshot[];
}

/** Replication sends a new volume in full, so it does not miss the snapshots of the old one. */
export function findRestoreStorageObstacle(
  node: string,
  storages: readonly RestoreStorage[],
  reserveBytes: number,
  deletedSnapshots: readonly string[] = [],
): RestoreRefusal | undefined {
  const lost = storages
    .flatMap(({ zfsSnapshots }) => zfsSnapshots)
    .filter(({ name, isBookmark }) => isBookmark !== true && !name.startsWith('__replicate_'))
    .filter(({ name, isHeld, clones = [] }) => !deletedSnapshots.includes(name) || isHeld === true || clones.length > 0);
  if (lost.length > 0)
    return {
      why: `the restore would destroy the ZFS snapshots of its volumes: ${formatShortList(lost.map(formatZfsSnapshot))}`,
      remedy: 'if you can do without them, stop the tool that takes them, and delete them',
    };
  const short = storages.find(({ freeBytes, neededBytes }) => freeBytes !== undefined && freeBytes < neededBytes + reserveBytes);
  if (short === undefined) return undefined;
  const { storage, freeBytes = 0, neededBytes } = short;
  return {
    why: `storage ${storage} on ${node} has ${formatBytes(freeBytes)} free, and needs ${formatBytes(neededBytes + reserveBytes)} to hold the restored disks beside the present ones`,
    remedy: 'delete old snapshots or unused disks on that storage, or enlarge it',
  };
}
