/**
 * Runs a hook's command in a transient systemd unit. The unit is outside the sandbox of `proxroll.service`, and leaves its result in
 * `/run`, where a later process finds it if proxroll is killed.
 */
import { maxHookOutputBytes, type HookCall, type HookCompletion, type HookResult } from '../../../model/hooks/hook.ts';
import { redactLikelySecrets, type Redact } from '../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { ShellCommand } from '../../../ports/shell.ts';
import { commandTimeoutsMs, mutatingCommand, readOnlyCommand } from '../../core/command.ts';
import { textQuery, type Query } from '../../core/query.ts';
import { escapeDollarSignsForSystemd } from './sandbox.ts';

/**
 * This shell script runs a hook's command and records how it ended. The arguments are the path prefix for the script's files, the output
 * limit in bytes, the timeout in seconds, and the command. The script appends `exit CODE`, `timeout`, `flood` (too much output) or `left
 * NAME` (a process was left running) to the result file.
 *
 * The script never has to kill the command, because systemd stops every process of the unit once the script has ended. `mkfifo` fails if
 * the unit is started a second time, so a repeated start request cannot run the command twice.
 */
export const hookSupervisorScript = `files=$1 limit=$2 seconds=$3
shift 3
(umask 077 && mkfifo "$files.pipe" && : >"$files.log" && : >"$files.result") || exit 1
give_up() { echo "$1" >>"$files.result"; kill $$; }
{ sleep "$seconds" && give_up timeout; } &
timer=$!
{ stdbuf -o0 head -c $((limit + 1)) >"$files.log"; [ "$(wc -c <"$files.log")" -le "$limit" ] || give_up flood; } <"$files.pipe" &
reader=$!
("$@") </dev/null >"$files.pipe" 2>&1
echo "exit $?" >>"$files.result"
list_leftovers() {
  for group in $(grep -ls "/\${files##*/}.service" /proc/[0-9]*/cgroup); do
    { read -r pid _ _ parent _ <"\${group%cgroup}stat" && read -r name <"\${group%cgroup}comm"; } || continue
    case " $$ $timer $reader " in *" $pid "*) continue ;; esac
    case " $timer $reader " in *" $parent "*) continue ;; esac
    echo "left $name"
  done 2>/dev/null
}
for _ in 1 2 3 4 5 6 7 8 9 10; do
  sleep 0.2
  list_leftovers >"$files.left"
  [ -s "$files.left" ] || kill -0 $reader 2>/dev/null || break
done
head -n 20 "$files.left" >>"$files.result"`;

export interface HookUnit {
  readonly unit: string;
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
}

/** systemd stops a hook's unit this long after the hook's timeout, in case the supervising script has not exited by then. */
export const hookUnitGraceMs = 60_000;

const getFilePrefix = (unit: string) => `/run/${unit}`;

/** The unit is removed as soon as it ends, so a failed hook never shows up among the node's failed units. */
export function startHookUnitCommand({ unit, command, environment, timeoutMs }: HookUnit): ShellCommand {
  const seconds = Math.ceil(timeoutMs / 1000);
  const properties = [`RuntimeMaxSec=${seconds + hookUnitGraceMs / 1000}`, 'TimeoutStopSec=10', 'IgnoreSIGPIPE=no'];
  const supervisor = ['sh', '-c', hookSupervisorScript, 'hook', getFilePrefix(unit), `${maxHookOutputBytes}`, `${seconds}`];
  return mutatingCommand(
    commandTimeoutsMs.systemd,
    'systemd-run',
    `--unit=${unit}`,
    '--description=proxroll hook',
    '--service-type=exec',
    '--quiet',
    '--collect',
    ...properties.map((property) => `--property=${property}`),
    ...Object.entries({ HOME: '/root', ...environment }).map(([name, value]) => `--setenv=${name}=${value}`),
    '--',
    ...[...supervisor, ...command].map(escapeDollarSignsForSystemd),
  );
}

const maxOutputTailBytes = 8000;
const maxOutputLines = 30;
const maxLineLength = 300;

/** Prints the result file, an empty line, and the end of the output. It prints nothing if the command has not run since the last boot. */
export const readHookFilesScript = '[ ! -e "$1.result" ] || { head -c 4000 "$1.result" && echo && tail -c "$2" "$1.log"; }';

/**
 * Reads how a command ended. The answer is only meaningful once its unit has ended.
 *
 * @param maskArguments - Gets the output before its lines are shortened, because half of an argument would not be recognised.
 */
export function hookCompletionQuery(unit: string, maskArguments: Redact = (text) => text): Query<HookCompletion> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', readHookFilesScript, 'hook-result', getFilePrefix(unit), `${maxOutputTailBytes}`),
    (text) => {
      const lines = text.split('\n');
      const end = lines.includes('') ? lines.indexOf('') : lines.length;
      const facts = lines.slice(0, end);
      const leftovers = facts.filter((line) => line.startsWith('left ')).map((line) => toSingleLine(line.slice('left '.length), 50));
      return {
        result: parseResult(facts),
        output: parseOutputTail(lines.slice(end + 1).join('\n'), maskArguments),
        leftovers: [...new Set(leftovers)],
      };
    },
  );
}

/**
 * Parses the lines of a hook's result file. A command that timed out may still report an exit code while it is being stopped, so whichever
 * of the `timeout` and `exit` lines comes first determines the result.
 */
function parseResult(facts: readonly string[]): HookResult {
  if (facts.includes('flood')) return { kind: 'too-much-output' };
  const first = facts.find((line) => /^(timeout|exit \d{1,3})$/.test(line));
  if (first === undefined) return { kind: 'interrupted' };
  return first === 'timeout' ? { kind: 'timed-out' } : { kind: 'exited', exitCode: Number(first.slice('exit '.length)) };
}

/** If the output was cut, its incomplete first line is dropped, because a partial secret would not be recognised. */
function parseOutputTail(text: string, maskArguments: Redact): readonly string[] {
  const wholeLines = Buffer.byteLength(text) < maxOutputTailBytes ? text : text.replace(/^[^\n]*/, '');
  return redactLikelySecrets(maskArguments(wholeLines))
    .split('\n')
    .map((line) => toSingleLine(line, maxLineLength))
    .filter((line) => line !== '')
    .slice(-maxOutputLines);
}

export function removeHookFilesCommand(unit: string): ShellCommand {
  const files = ['pipe', 'log', 'result', 'left'].map((suffix) => `${getFilePrefix(unit)}.${suffix}`);
  return mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', '--', ...files);
}

/** Only root can read this file. The next failure of the same command replaces it, and a reboot removes it. */
export function getUnmaskedHookLog({ hook, phase }: Pick<HookCall, 'hook' | 'phase'>): string {
  return `/run/proxroll-hook-${hook}-${phase}.log`;
}

export function keepHookLogCommand(unit: string, call: Pick<HookCall, 'hook' | 'phase'>): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.file, 'mv', '-f', `${getFilePrefix(unit)}.log`, getUnmaskedHookLog(call));
}
