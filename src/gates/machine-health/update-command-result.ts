/** Decides from the way a machine's `update` command ended whether the update ran, was declined or failed. */
import { findDamagingTurn, type MachineRecord } from '../../model/records/machine-record.ts';

export type UpdateCommandEnd =
  | { readonly kind: 'exited'; readonly exitCode: number; readonly output?: readonly string[]; readonly hasSameSoftware?: true }
  | { readonly kind: 'timed-out' }
  /** The command was started but left no result, for example because the machine lost power. */
  | { readonly kind: 'interrupted' };

export type UpdateCommandVerdict =
  /** The command reported no error, and nothing shows that the software is as it was. */
  | { readonly kind: 'ran' }
  /** The command succeeded, and has changed no software or says so. */
  | { readonly kind: 'unchanged' }
  /** The command says that it changed nothing, or could not be started, so there is nothing to roll back. */
  | { readonly kind: 'declined'; readonly why: string }
  /** The command has updated some applications, and declined to update others. */
  | { readonly kind: 'partial'; readonly why: string }
  /** The application may be half updated, and only its verification shows whether it still works. */
  | { readonly kind: 'failed'; readonly why: string };

/** The shipped recipes end with this line if everything was up to date. Any other command may print it too. */
const unchangedLine = 'nothing was changed';
/** The Compose recipe ends with this line if it has declined only some of its projects. */
const partialLine = 'the rest was updated';

/** This is `EX_TEMPFAIL` of sysexits.h. */
export const temporaryFailureExitCode = 75;

/** These are the exit codes with which the Proxmox VE community scripts refuse an unattended update. Any other command may use them too. */
const refusalsByExitCode: ReadonlyMap<number, string> = new Map([
  [temporaryFailureExitCode, 'it cannot update for now'],
  [113, 'too little CPU or memory'],
  [114, 'too little disk space'],
]);

/** Matches the message of dash, bash and BusyBox for a program on the command's first line that is missing or not executable. */
const startFailurePattern = /\/command: (?:line )?1: (\S+): (?:(?:command )?not found|No such file or directory|Permission denied)$/;

/**
 * Returns whether the shell could not start the command's first program, so that nothing has run. The exit codes 126 and 127 alone do not
 * show that, because a script that is halfway through an update also ends with them if it calls a missing program.
 */
function hasFailedToStart(command: string, exitCode: number, output: readonly string[]): boolean {
  const program = startFailurePattern.exec(output[0] ?? '')?.[1];
  return (exitCode === 126 || exitCode === 127) && output.length === 1 && program === command.trim().split(/[\s;]/)[0];
}

/** @param command - The command as it was run, if that is still known. */
export function judgeUpdateCommand(end: UpdateCommandEnd, command = ''): UpdateCommandVerdict {
  if (end.kind === 'timed-out')
    return { kind: 'failed', why: 'it made no progress within its time limit (deadlines.update) and was stopped' };
  if (end.kind === 'interrupted') return { kind: 'failed', why: 'it was interrupted, for example by a restart or a full disk' };
  if (end.exitCode === 0) return { kind: isUnchanged(end) ? 'unchanged' : 'ran' };
  const refusal = hasFailedToStart(command, end.exitCode, end.output ?? [])
    ? 'its program is missing or not executable'
    : refusalsByExitCode.get(end.exitCode);
  const exit = `exit code ${end.exitCode}`;
  if (refusal === undefined) return { kind: 'failed', why: exit };
  return { kind: end.output?.at(-1) === partialLine ? 'partial' : 'declined', why: `${exit}: ${refusal}` };
}

function isUnchanged(end: UpdateCommandEnd): boolean {
  return end.kind === 'exited' && (end.hasSameSoftware === true || end.output?.at(-1) === unchangedLine);
}

/** A command that fails may have changed nothing too. */
export function hasChangedNothing({ kind }: UpdateCommandVerdict, end: UpdateCommandEnd): boolean {
  return kind === 'declined' || isUnchanged(end);
}

/** Returns true if the command's failure is already an open problem, and the machine has been seen to work since. */
export function hasSurvivedFailedCommand(record: MachineRecord | undefined): boolean {
  const hasFailed = record?.unfinished?.some(({ work, result }) => work === 'command' && result === 'failed') === true;
  return hasFailed && findDamagingTurn(record) === undefined;
}

/** Recognises the two messages with which the community scripts refuse Debian 12. Source: `check_container_os_guard` in their build.func. */
export function asksForDebian13(output: readonly string[]): boolean {
  return output.some((line) => /debian 12 does not match the recommended debian 13|upgrade your LXC to Debian Trixie/i.test(line));
}
