/**
 * The shell scripts that run commands on another node. Output before the mark is dropped: a login script may print something. `exec` prevents
 * builtins and functions of that shell from running instead of the program.
 */
import { posixQuote, posixQuoteAll } from '../../model/text/posix-quote.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { COMMAND_ENV, getRemoteTimeoutS } from './environment.ts';

/** How a command is run as root: the ssh user is root, or each command goes through sudo. */
export type PrivilegeElevation = 'none' | 'sudo';

const EXPORTS = `export ${posixQuoteAll(Object.entries(COMMAND_ENV).map(([name, value]) => `${name}=${value}`))}; cd /`;

/**
 * Ends a command some time after its deadline, so that none is left running when the connection breaks. `timeout` is tried first, as small systems
 * have none or another one. Not with sudo, as only root may end what it started.
 */
const DETECT_TIMEOUT = 'e=; timeout 9 true 2>/dev/null && e=timeout';

/** Prints the mark as a line on stdout and stderr, then the command's output, and ends with its exit status or signal. */
export function buildSingleCommandScript(command: ShellCommand, elevation: PrivilegeElevation, mark: string): string {
  const input = command.stdin === undefined ? ' </dev/null' : '';
  return `echo ${mark} 0; echo ${mark} 0 >&2; ${buildPreamble(elevation)}; ${buildInvocation(command, elevation)}${input}`;
}

/**
 * Several commands, one after the other; behind the output of each comes a line `<mark> <exit code>` on stdout and on stderr. The mark is the first
 * line of stdin: it must not be in the list of processes, which a command may print.
 */
export function buildBatchScript(commands: readonly ShellCommand[], elevation: PrivilegeElevation): string {
  return [
    'read -r m || exit',
    'f() { echo "$m $1" && echo "$m $1" >&2 || exit; }',
    buildPreamble(elevation),
    'f 0',
    ...commands.map((command) => `(${buildInvocation(command, elevation)}) </dev/null; f $?`),
  ].join('\n');
}

function buildPreamble(elevation: PrivilegeElevation): string {
  return elevation === 'none' ? `${EXPORTS}; ${DETECT_TIMEOUT}` : EXPORTS;
}

/** sudo reports a missing program and a forbidden one alike if sudoers names the path (exit code 1), so it is checked first whether the program exists. */
function buildInvocation({ argv, deadlineMs, effect }: ShellCommand, elevation: PrivilegeElevation): string {
  const name = posixQuote(argv[0]);
  const exists = `command -v ${name} >/dev/null || { printf '%s: not found\n' ${name} >&2; exit 127; }; `;
  // A command that changes something may clean up before it ends.
  const signal = effect === 'reads' ? '-s KILL ' : '';
  if (elevation === 'none') return `${exists}exec \${e:+$e ${signal}${getRemoteTimeoutS(deadlineMs)}} ${posixQuoteAll(argv)}`;
  return (
    `command -v sudo >/dev/null || { echo 'sudo: required, but not installed' >&2; exit 1; }; ` +
    `${exists}exec sudo -n -- ${posixQuoteAll(argv)}`
  );
}

/** The login shell may be any: it only has to start this one. */
export function wrapInPosixShell(script: string): string {
  return `exec /bin/sh -c ${posixQuote(script)}`;
}

/**
 * The line in which sudo refused a command, which then was not run; nothing if the command itself answered. Otherwise the exit code 1 of sudo would
 * be taken for the command's own.
 */
export function findSudoRefusal(exitCode: number, stderr: string): string | undefined {
  if (exitCode !== 1) return undefined;
  return stderr.split('\n').find((line) => SUDO_REFUSALS.some((pattern) => pattern.test(line)));
}

// Fixed English texts, as LC_ALL=C is exported before: sudo 1.9 (plugins/sudoers) and sudo-rs.
const SUDO_REFUSALS = [
  /^sudo(-rs)?: .*\brequired\b/i,
  /^sudo(-rs)?: sorry\b/i,
  /^sudo(-rs)?: .*\bsudoers\b/,
  /^Sorry, user \S+ (is not allowed to execute|may not run sudo)/,
  /^\S+ is not (in the sudoers file|allowed to run sudo)/,
];
