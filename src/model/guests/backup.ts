/** What is known about backups of guests. */
import type { GuestKind } from './guest.ts';
import type { QueryResult } from '../query-result.ts';

/** The outcome of a guest's backup, from the logs of the node that ran it. It does not prove that the backup still exists. */
export interface BackupAttempt {
  /** Missing in snapshots of 0.3.0, for a job that did not name its guests. */
  readonly vmid?: number;
  /** Missing for a failed task, because the task list names only the VMID. */
  readonly kind?: GuestKind;
  /** When it ended. */
  readonly atMs: number;
  readonly made: boolean;
}

/** A guest with this VMID was created or destroyed, so older backups belong to another guest. */
export interface VmidChange {
  readonly vmid: number;
  readonly atMs: number;
}

/** A complete backup that exists on a storage. */
export interface StoredBackup {
  readonly vmid: number;
  readonly kind: GuestKind;
  /** When it began. */
  readonly atMs: number;
}

/** The newest backup of each guest on one storage. */
export interface BackupListing {
  readonly storage: string;
  /** Missing for a shared storage, which has the same content on every node. */
  readonly node?: string;
  readonly backups: QueryResult<readonly StoredBackup[]>;
}
