/**
 * Builds the shell scripts that run commands on a remote host. Each script first prints a marker, so that output from login scripts can be
 * discarded. `exec` ensures that the real program runs, not a shell builtin or function of the same name.
 */
import { posixQuote, posixQuoteAll } from '../../model/text/posix-quote.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import { COMMAND_ENV, getRemoteTimeoutS } from './environment.ts';

/** With `none`, commands run directly as the SSH user. With `sudo`, each command goes through sudo. */
export type PrivilegeElevation = 'none' | 'sudo';

const EXPORTS = `export ${posixQuoteAll(Object.entries(COMMAND_ENV).map(([name, value]) => `${name}=${value}`))}; cd /`;

/**
 * This shell snippet sets `$e` to `timeout` if that program works, which is not the case on some minimal systems. Commands run under
 * `timeout` so that they end even if the connection breaks. Commands run with sudo are the exception, because only root could kill them:
 * sudo itself runs `timeout`, and only for an optional command.
 */
const DETECT_TIMEOUT = 'e=; timeout 9 true 2>/dev/null && e=timeout';

/** Builds a script that prints a marker line on stdout and stderr, runs one command, and ends with that command's exit status or signal. */
export function buildSingleCommandScript(command: ShellCommand, elevation: PrivilegeElevation, marker: string): string {
  const input = command.stdin === undefined ? ' </dev/null' : '';
  return `echo ${marker} 0; echo ${marker} 0 >&2; ${buildPreamble(elevation === 'none')}; ${buildInvocation(command, elevation, false)}${input}`;
}

/**
 * Builds a script that runs the commands in order, and prints `<marker> <exit code>` on stdout and stderr after each one. The script reads
 * the marker from stdin, so that the marker does not appear in the output of a command that lists processes.
 */
export function buildCommandBatchScript(commands: readonly ShellCommand[], elevation: PrivilegeElevation): string {
  return [
    'read -r m || exit',
    'f() { echo "$m $1" && echo "$m $1" >&2 || exit; }',
    buildPreamble(elevation === 'none' || commands.some(({ isOptional }) => isOptional)),
    'f 0',
    ...commands.map((command) => `(${buildInvocation(command, elevation, command.isOptional === true)}) </dev/null; f $?`),
  ].join('\n');
}

function buildPreamble(usesTimeout: boolean): string {
  return usesTimeout ? `${EXPORTS}; ${DETECT_TIMEOUT}` : EXPORTS;
}

/**
 * Builds the shell code that runs one command. The code first checks that the program exists, because sudo may report a missing program
 * exactly like a forbidden one (exit code 1) if sudoers lists full paths.
 *
 * @param failsAlone If true, the host kills the command at its deadline, before our own timeout would end the whole batch.
 * @throws TypeError if an argument contains a NUL byte, which a shell would drop.
 */
function buildInvocation({ argv, deadlineMs, effect }: ShellCommand, elevation: PrivilegeElevation, failsAlone: boolean): string {
  if (argv.some((word) => word.includes('\0'))) throw new TypeError('an argument cannot contain a NUL byte');
  const name = posixQuote(argv[0]);
  const exists = `command -v ${name} >/dev/null || { printf '%s: not found\n' ${name} >&2; exit 127; }; `;
  // A mutating command gets SIGTERM instead of SIGKILL, so that it can clean up.
  const signal = effect === 'reads' ? '-s KILL ' : '';
  const timeout = `\${e:+$e ${signal}${failsAlone ? Math.ceil(deadlineMs / 1000) : getRemoteTimeoutS(deadlineMs)}} `;
  if (elevation === 'none') return `${exists}exec ${timeout}${posixQuoteAll(argv)}`;
  return (
    `command -v sudo >/dev/null || { echo 'sudo: required, but not installed' >&2; exit 1; }; ` +
    `${exists}exec sudo -n -- ${failsAlone ? timeout : ''}${posixQuoteAll(argv)}`
  );
}

/** Wraps a script in `/bin/sh -c`, so that it works whichever login shell the SSH user has. */
export function wrapInPosixShell(script: string): string {
  return `exec /bin/sh -c ${posixQuote(script)}`;
}

/**
 * Distinguishes a refusal by sudo from the command's own exit code 1.
 *
 * @returns sudo's error line, or `undefined` if the command did run.
 */
export function findSudoRefusal(exitCode: number, stderr: string): string | undefined {
  if (exitCode !== 1) return undefined;
  return stderr.split('\n').find((line) => SUDO_REFUSALS.some((pattern) => pattern.test(line)));
}

// These patterns match the refusals of sudo 1.9 (plugins/sudoers) and sudo-rs. The messages are always in English, because commands run
// with LC_ALL=C.
const SUDO_REFUSALS = [
  /^sudo(-rs)?: .*\brequired\b/i,
  /^sudo(-rs)?: (I'm )?sorry\b/i,
  /^sudo(-rs)?: .*\bsudoers\b/,
  /^Sorry, user \S+ (is not allowed to execute|may not run sudo)/,
  /^\S+ is not (in the sudoers file|allowed to run sudo)/,
];
