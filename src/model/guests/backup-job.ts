/** Describes the backup jobs that the owner has scheduled in Proxmox VE. */

export interface BackupJob {
  readonly id: string;
  /** A calendar event such as `sun 01:00`. */
  readonly schedule: string;
  readonly nextRunAtMs: number;
  /** It is missing if the job leaves the choice to vzdump.conf. */
  readonly storage?: string;
  /** If this is set, the job backs up only those of its guests that are on this node when it starts. */
  readonly node?: string;
  readonly vmids: readonly number[];
  /** True if the job has `exclude-path`, so that its backups of containers lack some files. */
  readonly excludesPaths?: true;
}

export const moveScheduleAdvice = "move either the backup job or proxroll's schedule and window, so that they do not overlap";

export const backupJobsLabel = 'backup jobs that go first';

export function formatBackupJob({ schedule, storage, node }: BackupJob): string {
  return `"${schedule}"${node === undefined ? '' : ` on ${node}`}${storage === undefined ? '' : ` to ${storage}`}`;
}
