/** What Proxmox VE remembers about a guest's snapshots and restores. All times are from the clock of a node. */

/** A task that has succeeded. It does not say which snapshot or backup it was about. */
export interface SnapshotTask {
  readonly vmid: number;
  readonly action: 'snapshot' | 'delsnapshot' | 'rollback' | 'restore';
  readonly atMs: number;
  /** Set for a restore, whose log names its backup. */
  readonly upid?: string;
}

export interface SnapshotTree {
  /** The snapshot that was last taken or rolled back to. Deleting a snapshot passes that role on to its own parent. */
  readonly parent: string | undefined;
  readonly snapshots: readonly { readonly name: string; readonly parent: string | undefined; readonly atMs: number }[];
}
