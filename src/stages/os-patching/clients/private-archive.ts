/**
 * Makes a backup's archive readable only by root. Source: `exec_backup_task` and `run_hook_script` in PVE::VZDump.
 *
 * vzdump has no option for that. A umask would fail the backup of an unprivileged container, whose tar runs as a mapped user and reads the
 * configuration from vzdump's temporary folder. So a hook script creates the unfinished archive, which vzdump opens and later renames.
 */
import { assertNotCliOption, commandTimeoutsMs, mutatingCommand } from '../../../clients/core/command.ts';
import type { ShellCommand } from '../../../ports/shell.ts';

/**
 * A backup server has no file as its target. `chmod` covers a folder with a default ACL, and may fail where the mount sets the mode, as with
 * SMB. `--script` replaces the hook script of vzdump.conf, so this one calls that.
 */
export function formatArchiveHook(vzdumpConf = '/etc/vzdump.conf'): string {
  return String.raw`#!/bin/sh
# proxroll writes this hook for one backup. It is safe to delete while no backup is running.
case $1:$TARGET in
  backup-start:/*) archive=${'$'}{TARGET%.*}.dat; (umask 077 && : >"$archive") || exit; chmod 600 "$archive" 2>/dev/null ;;
  job-end:* | job-abort:*) rm -f "$0" ;;
esac
next=$(sed -n 's/[[:space:]]*$//; s/^[[:space:]]*script:[[:space:]]*//p' ${vzdumpConf} 2>/dev/null | tail -n 1)
[ -z "$next" ] || exec "$next" "$@"
`;
}

/** /run and often /var/tmp allow no execution, whereas dpkg needs that of /var/lib. */
export function getArchiveHookPath(vmid: number): string {
  return `/var/lib/proxroll-vzdump-hook-${vmid}`;
}

export const writeArchiveHookScript = 'umask 077 && printf %s "$2" >"$1" && chmod 700 "$1"';

export function writeArchiveHookCommand(vmid: number): ShellCommand {
  return mutatingCommand(
    commandTimeoutsMs.file,
    'sh',
    '-c',
    writeArchiveHookScript,
    'archive-hook',
    getArchiveHookPath(vmid),
    formatArchiveHook(),
  );
}

export const restrictArchiveScript = 'path=$(pvesm path "$1") || exit; case $path in /*) chmod 600 "$path" 2>/dev/null ;; esac; exit 0';

/** Restricts an archive that already exists, as far as its storage allows that. */
export function restrictArchiveCommand(volume: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.pvesh, 'sh', '-c', restrictArchiveScript, 'restrict-archive', assertNotCliOption(volume));
}
