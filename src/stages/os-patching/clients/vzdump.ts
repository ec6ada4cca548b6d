/** Makes, protects and deletes a guest's backup. Source: PVE/VZDump.pm in pve-manager, and API2/Storage/Content.pm in pve-storage. */
import { assertNotCliOption, commandTimeoutsMs, mutatingCommand, readOnlyCommand } from '../../../clients/core/command.ts';
import { optionalFileQuery, type Query } from '../../../clients/core/query.ts';
import { assertValidRunId } from '../../../clients/linux/systemd/unit-names.ts';
import { isSaveBackup, saveNotesPrefix, type BackupMode, type BackupVolume } from '../../../model/guests/backup.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';
import { getArchiveHookPath } from './private-archive.ts';

const notesPrefixes = { update: 'before the updates of proxroll run ', 'saved-state': saveNotesPrefix } as const;
type BackupPurpose = keyof typeof notesPrefixes;

const notesSuffix = ' (edit this note to keep the backup)';

function formatNotes(run: string, purpose: BackupPurpose): string {
  return `${notesPrefixes[purpose]}${assertValidRunId(run)}${notesSuffix}`;
}

/**
 * These options override what `/etc/vzdump.conf` could turn against the user. Without `keep-all`, vzdump would apply the storage's retention,
 * and this backup could push out an older one. The administrator's own job would do the same, but it ignores protected backups.
 * `--lockwait` only matters if another backup starts at the same moment. A save also has a container's `/tmp` and `/var/tmp`, which vzdump
 * otherwise leaves out.
 */
export function vzdumpArgv(vmid: number, storage: string, mode: BackupMode, run: string, purpose: BackupPurpose = 'update'): Argv {
  return [
    'vzdump',
    `${vmid}`,
    ...['--storage', assertNotCliOption(storage), '--mode', mode, '--compress', 'zstd', '--prune-backups', 'keep-all=1'],
    ...['--protected', '1', '--lockwait', '5', '--notes-template', formatNotes(run, purpose)],
    ...['--script', getArchiveHookPath(vmid)],
    ...(purpose === 'saved-state' ? ['--stdexcludes', '0'] : []),
  ];
}

/** Returns the run that the backup's notes name, unless somebody has edited them. */
export function findRunInBackupNotes({ notes = '' }: BackupVolume): string | undefined {
  const prefix = Object.values(notesPrefixes).find((text) => notes.startsWith(text));
  const run = prefix === undefined ? '' : notes.slice(prefix.length).trimEnd().replace(notesSuffix, '');
  return /^\d{8}-\d{4}-[0-9a-f]{4}$/.test(run) ? run : undefined;
}

/** What a rollback has saved is the broken guest, and so protects no later update. */
export function omitSavedStates(backups: readonly BackupVolume[]): readonly BackupVolume[] {
  return backups.filter((backup) => !isSaveBackup(backup));
}

/** Like `findRunInBackupNotes`, but a protected backup whose notes lack the suffix belongs to the administrator. */
export function findOwningRun(backup: BackupVolume): string | undefined {
  return backup.isProtected && backup.notes?.includes(notesSuffix) !== true ? undefined : findRunInBackupNotes(backup);
}

/** Returns whether the log of a failed vzdump says that it gave way to another backup on the node, and so has touched nothing. */
export function hasLostRaceForNode(log: string): boolean {
  return /can't acquire lock '[^'\n]*vzdump\.lock'/.test(log);
}

const toolErrorPattern = /^(?:(?:INFO|ERROR): )?((?:tar|zstd|gzip|lzop|rsync|mount|rbd|lxc-usernsexec|Error): .*)/;
/** These lines only say that a tool gives up, or also appear in the log of a good backup. */
const noCausePattern =
  /not recoverable|due to previous errors|socket ignored|Removing leading|file changed as we read|Warning:|Broken pipe/;

/** vzdump names the cause before its last line, which only says `job errors`. If a tool has failed, the cause is that tool's own line. */
export function findBackupFailureCause(log: string): string | undefined {
  const failure = /Backup of VM \d+ failed - (.+)/.exec(log);
  const summary = failure?.[1];
  if (summary?.startsWith("command '") !== true) return summary?.slice(0, 300);
  const lines = log.slice(0, failure?.index).split('\n');
  const cause = lines.flatMap((line) => toolErrorPattern.exec(line)?.[1] ?? []).find((line) => !noCausePattern.test(line)) ?? summary;
  // Both a command and a path can be long, and the error follows them.
  return cause.length <= 300 ? cause : `${cause.slice(0, 100)} ... ${cause.slice(-150)}`;
}

function getVolumePath(node: string, volume: string): string {
  return `/nodes/${node}/storage/${volume.split(':')[0] ?? ''}/content/${volume}`;
}

/** The notes are written too, because they show that the protection is proxroll's. */
export function protectBackupCommand(node: string, volume: string, run: string, purpose: BackupPurpose = 'update'): ShellCommand {
  return mutatingCommand(
    commandTimeoutsMs.pvesh,
    'pvesh',
    'set',
    getVolumePath(node, volume),
    '--notes',
    formatNotes(run, purpose),
    '--protected',
    '1',
  );
}

export function unprotectBackupCommand(node: string, volume: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.pvesh, 'pvesh', 'set', getVolumePath(node, volume), '--protected', '0');
}

export function formatProtectionRemoval(node: string, volume: string): RichText {
  return cmd`pvesh set ${posixQuote(getVolumePath(node, volume))} --protected 0`;
}

export function formatBackupRemoval(node: string, volume: string): RichText {
  return rich`${formatProtectionRemoval(node, volume)}; ${cmd`pvesm free ${posixQuote(volume)}`}`;
}

/** Proxmox VE refuses to delete a protected backup. */
export function deleteBackupCommand(volume: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.pvesh, 'pvesm', 'free', assertNotCliOption(volume));
}

/** Reads `tmpdir`, the folder to which vzdump copies a container that it cannot snapshot. */
export const temporaryFolderQuery: Query<string | undefined> = optionalFileQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/vzdump.conf'),
  undefined,
  (text) => /^tmpdir:[ \t]*(\/.*)/m.exec(text)?.[1]?.trimEnd(),
);

/** Reads `exclude-path` as it is written. No option overrides it: vzdump adds it to every backup of a container. */
export const excludedPathsQuery: Query<string | undefined> = optionalFileQuery(temporaryFolderQuery.command, undefined, (text) => {
  const values = text.split('\n').flatMap((line) => /^exclude-path:(.+)/.exec(line.trim())?.[1]?.trim() ?? []);
  return values.length === 0 ? undefined : toSingleLine(values.join(' '), 300);
});
