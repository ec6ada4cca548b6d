/** Describes the running tasks of Proxmox VE and Proxmox Backup Server. */

export interface TaskFacts {
  readonly upid: string;
  readonly node: string;
  readonly type: string;
  readonly id: string;
  readonly user: string;
  readonly startedAtS: number;
}

/** A running task of Proxmox Backup Server, with a `type` such as `backup` and an `id` such as `tank:vm/105`. */
export type BackupServerTask = Omit<TaskFacts, 'upid' | 'node'>;

/** A finished task that was to start a guest, or to stop it or shut it down. */
export interface GuestPowerTask {
  readonly vmid: number;
  readonly request: 'start' | 'stop';
  readonly startedAtS: number;
}
