/** Types that describe the backups of guests. */
import type { GuestKind, GuestVolume } from './guest.ts';
import type { QueryResult } from '../query-result.ts';

/** The outcome of a guest's backup, from the logs of the node that ran it. It does not prove that the backup still exists. */
export interface BackupAttempt {
  readonly vmid: number;
  /** Says whether the guest is a VM or a container. It is undefined for a failed backup, because the task list gives only the VMID. */
  readonly kind?: GuestKind;
  /** The time at which the backup ended. */
  readonly atMs: number;
  readonly made: boolean;
}

/** Records when a guest with this VMID was created or destroyed. Backups from before that time belong to a different guest. */
export interface GuestCreationOrRemoval {
  readonly vmid: number;
  readonly atMs: number;
}

/** A complete backup that exists on a storage. */
export interface StoredBackup {
  readonly vmid: number;
  readonly kind: GuestKind;
  /** The time at which the backup started. */
  readonly atMs: number;
}

/** A stored backup, with what identifies it and decides whether it may be deleted. */
export interface BackupVolume extends StoredBackup {
  /** The volume ID, such as `usb:backup/vzdump-lxc-110-2026_12_18-16_38_23.tar.zst`. */
  readonly volume: string;
  readonly isProtected: boolean;
  readonly bytes?: number;
  readonly notes?: string;
  /** True if it has failed the backup server's verification. It protects nothing, but still takes space and may be protected. */
  readonly isCorrupt?: true;
}

export const saveNotesPrefix = 'before the rollback of proxroll run ';

/** Returns true for a backup of what a rollback has discarded. */
export function isSaveBackup({ notes = '' }: BackupVolume): boolean {
  return notes.startsWith(saveNotesPrefix);
}

/** The newest backup of each guest on one storage. */
export interface BackupListing {
  readonly storage: string;
  /** The node whose local storage was listed. It is undefined for a shared storage, which has the same content on every node. */
  readonly node?: string;
  readonly backups: QueryResult<readonly StoredBackup[]>;
}

/** The modes of vzdump that leave a guest running. */
export type BackupMode = 'snapshot' | 'suspend';

/** Source: `mountpoint_backup_enabled` in PVE::LXC::Config, and `get_backup_volumes` in PVE::QemuConfig. */
export function isInBackup(kind: GuestKind, { key, use, backup }: GuestVolume): boolean {
  return kind === 'qemu' ? backup !== false : key === 'rootfs' || (use === 'disk' && backup === true);
}
