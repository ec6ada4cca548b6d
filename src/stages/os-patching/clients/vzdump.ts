/** Makes and deletes a guest's backup. Source: PVE/VZDump.pm in pve-manager, and API2/Storage/Content.pm in pve-storage. */
import { assertNotCliOption, commandTimeoutsMs, mutatingCommand } from '../../../clients/core/command.ts';
import { assertValidRunId } from '../../../clients/linux/unit-names.ts';
import type { BackupMode, BackupVolume } from '../../../model/guests/backup.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';

const notesPrefix = 'before the updates of proxroll run ';

/**
 * Every option that `/etc/vzdump.conf` could turn against the user is given. Without `keep-all`, vzdump would apply the storage's retention,
 * and this backup could push out an older one. `--lockwait` only matters if another backup starts at the same moment.
 */
export function vzdumpArgv(vmid: number, storage: string, mode: BackupMode, run: string): Argv {
  return [
    'vzdump',
    `${vmid}`,
    ...['--storage', assertNotCliOption(storage), '--mode', mode, '--compress', 'zstd', '--prune-backups', 'keep-all=1'],
    ...['--protected', '0', '--lockwait', '5', '--notes-template', `${notesPrefix}${assertValidRunId(run)}`],
  ];
}

/** Returns the run that the backup's notes name, unless somebody has edited them. */
export function findRunInBackupNotes({ notes = '' }: BackupVolume): string | undefined {
  const run = notes.startsWith(notesPrefix) ? notes.slice(notesPrefix.length).trimEnd() : '';
  return /^\d{8}-\d{4}-[0-9a-f]{4}$/.test(run) ? run : undefined;
}

/** Returns whether the log of a failed vzdump says that it gave way to another backup on the node, and so has touched nothing. */
export function hasLostRaceForNode(log: string): boolean {
  return /can't acquire lock '[^'\n]*vzdump\.lock'/.test(log);
}

/** vzdump names the cause before its last line, which only says `job errors`. */
export function findBackupFailureCause(log: string): string | undefined {
  return /Backup of VM \d+ failed - (.{1,300})/.exec(log)?.[1];
}

/** Proxmox VE refuses to delete a protected backup. */
export function deleteBackupCommand(volume: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.pvesh, 'pvesm', 'free', assertNotCliOption(volume));
}
