/**
 * Runs a long command on a machine without systemd. The job survives a lost connection and leaves its result in a folder under `/run`. A
 * reboot ends the job and deletes the folder.
 */
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, commandTimeoutsMs } from '../../../clients/core/command.ts';
import { textQuery, createUnparsableOutputError, type Query } from '../../../clients/core/query.ts';
import { sanitizeLogTail, maxUnitLogBytes } from '../../../clients/linux/systemd/systemd.ts';

/**
 * This shell script starts a command in the background. Its arguments are the job's folder followed by the command. When the command has
 * finished, its exit code is written to the file `exit` in that folder.
 */
export const startDetachedJobScript = [
  'umask 077; d=$1; mkdir "$d" || exit 1; shift',
  `setsid sh -c 'd=$1; shift; "$@" >"$d/log" 2>&1; echo $? >"$d/new"; mv "$d/new" "$d/exit"' job "$d" "$@" </dev/null >/dev/null 2>&1 &`,
  'echo $! >"$d/pid"',
].join('\n');

/**
 * Prints `working`, `absent` or `ended CODE` for the job folder in `$1`. The job's process ID may have been reused, so the job counts as
 * running only if that process's command line names the folder.
 */
export const detachedJobStateScript = [
  'ended() { [ -f "$1/exit" ] && echo "ended $(cat "$1/exit")"; }',
  'ended "$1" && exit',
  '[ -f "$1/pid" ] && tr "\\000" " " <"/proc/$(cat "$1/pid")/cmdline" 2>/dev/null | grep -qF "$1" && echo working && exit',
  'ended "$1" || echo absent',
].join('\n');

function getJobFolder(name: string): string {
  return `/run/${name}`;
}

export function startDetachedJobCommand(name: string, argv: Argv): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.systemd, 'sh', '-c', startDetachedJobScript, 'proxroll', getJobFolder(name), ...argv);
}

export function removeDetachedJobCommand(name: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.file, 'rm', '-rf', getJobFolder(name));
}

export type DetachedJobState = { readonly kind: 'absent' | 'working' } | { readonly kind: 'ended'; readonly exitCode: number };

export function detachedJobStateQuery(name: string): Query<DetachedJobState> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', detachedJobStateScript, 'proxroll', getJobFolder(name)),
    (text, source) => {
      const [, status, code] = /^(absent|working|ended)(?: (\d+))?$/m.exec(text) ?? [];
      if (status === 'ended' && code !== undefined) return { kind: 'ended', exitCode: Number(code) };
      if (status !== 'absent' && status !== 'working') throw createUnparsableOutputError(source, 'the job', text);
      return { kind: status };
    },
  );
}

/** Returns the end of the job's log, with secrets removed. */
export function detachedJobLogQuery(name: string): Query<string> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.journal, 'tail', '-c', `${maxUnitLogBytes}`, `${getJobFolder(name)}/log`),
    sanitizeLogTail,
  );
}
