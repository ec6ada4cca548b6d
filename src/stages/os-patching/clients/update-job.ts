/**
 * Runs the administrator's `update` command as a background job, with or without systemd. The job keeps its files on disk rather than in
 * `/run`, so that even after a restart of the machine it is known that the command was started.
 *
 * The command gets the upgrade's pins through `APT_CONFIG`, so that its own apt calls install no withheld version.
 */
import { encodeAptPreferences, printAptPreferencesFunction } from '../../../clients/apt/pins.ts';
import { commandTimeoutsMs, mutatingCommand, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, textQuery, type Query } from '../../../clients/core/query.ts';
import { assertValidRunId } from '../../../clients/linux/systemd/unit-names.ts';
import type { WithheldVersion } from '../../../model/packages/package-set.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';
import { posixQuoteAll } from '../../../model/text/posix-quote.ts';
import { redactLikelySecrets, type Redact } from '../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../model/text/untrusted-text.ts';
import type { ShellCommand } from '../../../ports/shell.ts';
import { softwareChecksumScript } from './software-checksum.ts';

/** The folder for the files of the `update` command's background job. It has one subfolder, which is named after the latest run. */
export const updateJobsFolder = '/var/lib/proxroll-update';
const maxOutputBytes = 65_536;
const maxLineLength = 500;
/** A command that keeps working is stopped after this many timeouts. */
export const maxDeadlineFactor = 12;

/**
 * Supervises the command. Its arguments are the job's folder, the timeout in seconds, the name of its systemd unit or nothing, and the root
 * for the checksum.
 *
 * - Creating the link `pid` succeeds only once, so a repeated start cannot repeat the command.
 * - `dd` copies the output without buffering it, and only its end is kept. The reader stays for as long as a daemon holds the pipe open.
 * - `INVOCATION_ID` is removed because it makes Podman attach new containers to the job's unit.
 * - `APT_CONFIG` gives the pins to every apt that the command starts. The file is emptied at the end, because daemons inherit the variable.
 * - The command, which may contain a secret, and a delivered recipe are removed before the result is written. After a crash, the next job
 *   removes them with the whole folder.
 * - The timeout ends only a command that is idle. It is at work if it has used a twentieth of a core, or has written 10 kB a second, since
 *   the last look. Docker's daemons count while it has a client of theirs. Spinners and polling loops stay below both.
 * - If the job has a `checksum` script, it runs before and after the command, and the result says if both have printed the same.
 * - Processes that outlive a command which ended by itself are left alone, because they may be the application.
 */
const supervisorScript = `cd "$1" && ln -s $$ pid || exit 0
seconds=$2 unit=$3
: >log; mkfifo pipe || exit 0
sync . ..
[ -f checksum ] && software=$(sh ./checksum "$4") || software=
trap '[ ! -f apt.conf ] || : >apt.conf' EXIT
{
  while dd bs=4096 count=64 of=new 2>/dev/null && [ -s new ]; do
    cat log new | tail -c ${maxOutputBytes} >next && mv next log && : >new
  done
  cat >/dev/null
} <pipe &
reader=$!
(
  [ ! -f apt.conf ] || export APT_CONFIG="$1/apt.conf"
  umask 022; cd /root 2>/dev/null || cd /
  unset INVOCATION_ID JOURNAL_STREAM LC_ALL
  export HOME=/root USER=root LANG=C.UTF-8 TERM=dumb DEBIAN_FRONTEND=noninteractive
  exec setsid sh -e "$1/command"
) </dev/null >pipe 2>&1 &
child=$!
await() { n=$2; while kill -0 "$1" 2>/dev/null; do [ $((n -= 1)) -ge 0 ] || return 1; sleep 1; done; }
finish() { rm -f command recipe; echo "$1" >result; }
stop() {
  kill -TERM -$child; await -$child 10; kill -KILL -$child
  await $reader 2; finish "$1"
  [ -z "$unit" ] || systemctl kill --signal=KILL "$unit"
  exit 0
}
trap 'stop interrupted' TERM
measure_work() {
  cat /proc/[0-9]*/stat 2>/dev/null | awk -v session=$child '
    { pid = $1; name = $2; sub(/.*\\) /, "") }
    name ~ /^.(dockerd|containerd).$/ { daemons[pid] }
    $4 == session { ticks += $12 + $13 + $14 + $15; own[pid]; if (name ~ /^.docker/) usesDocker = 1 }
    END {
      if (usesDocker) for (pid in daemons) own[pid]
      for (pid in own) while ((getline line < ("/proc/" pid "/io")) > 0) if (sub(/^write_bytes: /, "", line)) bytes += line
      printf "%d\\n", ticks / 5 + bytes / 10000
    }'
}
looks=0 before=0
until await $child "$seconds"; do
  work=$(measure_work) && [ $((work - before)) -ge "$seconds" ] && [ $((looks += 1)) -lt ${maxDeadlineFactor} ] || stop timed-out
  before=$work
done
wait $child; status=$?; finish "exited $status"
trap - TERM; await $reader 2
[ -n "$software" ] && [ "$(sh ./checksum "$4")" = "$software" ] && echo "exited $status same" >compared && mv compared result
exit 0`;

/** A process ID may have been reused, so a job counts as running only if that process's command line names the job's folder. */
const isRunningFunction = `is_running() { pid=$(readlink "$1/pid") && tr '\\000' ' ' 2>/dev/null <"/proc/$pid/cmdline" | grep -qF "$1/supervise"; }`;

/**
 * A shell script that starts the supervisor script in the background. It does not start the supervisor if this run's job was started before
 * or if another run's job is still running. The arguments are the job's folder, the timeout in seconds, the supervisor script, apt's
 * pins, a recipe's script, the checksum script and its root; the last four may be empty. The `update` command comes on stdin, because process lists and sudo's log show
 * arguments. The scripts are written to files, because systemd would
 * expand the dollar signs in a command line. The pins replace the machine's own `/etc/apt/preferences`, which is therefore appended. apt
 * never reads the job's folder by itself, so a crash leaves no pin in force.
 */
export const startUpdateJobScript = `${isRunningFunction}
${printAptPreferencesFunction}
umask 077; code=$(cat) job=$1 unit=proxroll-update-\${1##*/}
[ ! -L "$job/pid" ] || exit 0
[ -n "$code" ] || { echo 'the update command did not arrive on stdin' >&2; exit 1; }
for other in "\${job%/*}"/*; do
  is_running "$other" && exit 0
  [ "$other" = "$job" ] || rm -rf "$other"
done
save() { printf '%s\\n' "$2" >"$job/$1.$$" && mv "$job/$1.$$" "$job/$1"; }
mkdir -p "$job" && save supervise "$3" && save command "$code" || exit 1
[ -z "$5" ] || save recipe "$5" || exit 1
[ -z "$6" ] || save checksum "$6" || exit 1
if [ -n "$4" ]; then
  own=; eval "$(apt-config shell own Dir::Etc::Preferences/f)"
  pins=$(print_pins "$4") && save preferences "$pins

$([ ! -f "$own" ] || cat "$own")" || exit 1
  save apt.conf "$([ ! -f "$APT_CONFIG" ] || cat "$APT_CONFIG")
Dir::Etc::Preferences \\"$job/preferences\\";" || exit 1
fi
if [ -d /run/systemd/system ]; then
  systemd-run --unit="$unit" --quiet --collect --property=KillMode=process --property=IgnoreSIGPIPE=no --property=UMask=0077 \\
    -- /bin/sh "$job/supervise" "$job" "$2" "$unit" "$7" || exit 1
else
  setsid sh "$job/supervise" "$job" "$2" '' "$7" </dev/null >/dev/null 2>&1 &
fi
for _ in 1 2 3 4 5 6 7 8 9 10; do [ -L "$job/pid" ] && break; sleep 1; done`;

/** Prints the state of the job in the folder `$1`. For a job that has ended, the end of its output follows. */
export const updateJobStateScript = `${isRunningFunction}
if [ ! -L "$1/pid" ]; then
  for other in "\${1%/*}"/*; do [ "$other" != "$1" ] && is_running "$other" && echo blocked && exit; done
  echo absent
elif is_running "$1"; then echo working
else
  grep -m 1 . "$1/result" 2>/dev/null || echo interrupted
  cat "$1/log" "$1/new" 2>/dev/null | tail -c ${maxOutputBytes}
fi`;

export interface UpdateJob {
  readonly run: string;
  /** Counts a run's jobs on the machine, which has one for each application. */
  readonly index?: number;
  /** The `update` setting: a call of a recipe, or the administrator's shell code, which is passed on unchanged. */
  readonly command: string;
  readonly timeoutS: number;
  /** The versions that apt must not choose if the command calls it. */
  readonly pins?: readonly WithheldVersion[];
  /** The software below this folder is compared before and after the command. Recipes make their own comparison. */
  readonly comparedRoot?: string | undefined;
}

export function getJobFolder(run: string, parent: string, index = 0): string {
  return `${parent}/${assertValidRunId(run)}${index === 0 ? '' : `-${index}`}`;
}

export function startUpdateJobCommand(job: UpdateJob, parent = updateJobsFolder): ShellCommand {
  const { run, index, command, timeoutS, pins = [], comparedRoot } = job;
  const folder = getJobFolder(run, parent, index);
  const recipe = findRecipeCall(command);
  // The shell reads the recipe instead of executing its file, because `/var` may be mounted with `noexec`.
  const code = recipe === undefined ? command : `exec sh ${posixQuoteAll([`${folder}/recipe`, ...recipe.arguments])}`;
  const scriptArguments = [folder, `${timeoutS}`, supervisorScript, encodeAptPreferences(pins), recipe?.script ?? ''];
  const comparison = recipe === undefined && comparedRoot !== undefined ? [softwareChecksumScript, comparedRoot] : [];
  return {
    ...mutatingCommand(commandTimeoutsMs.systemd, 'sh', '-c', startUpdateJobScript, 'start-update', ...scriptArguments, ...comparison),
    stdin: code,
  };
}

export type EndedUpdateJob = { readonly output: readonly string[] } & (
  | { readonly kind: 'exited'; readonly exitCode: number; readonly hasSameSoftware?: true }
  | { readonly kind: 'timed-out' }
  | { readonly kind: 'interrupted' }
);

/** `blocked` means that this run's job has not started, and that the job of an earlier run is still running. */
export type UpdateJobState = { readonly kind: 'absent' } | { readonly kind: 'blocked' } | { readonly kind: 'working' } | EndedUpdateJob;

/** @param maskArguments - Gets the output before its lines are shortened, because half of an argument would not be recognised. */
export function updateJobStateQuery(
  run: string,
  parent = updateJobsFolder,
  maskArguments: Redact = (text) => text,
  index = 0,
): Query<UpdateJobState> {
  const query = textQuery<UpdateJobState>(
    readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', updateJobStateScript, 'update-state', getJobFolder(run, parent, index)),
    (text, source) => {
      const [status = ''] = text.split('\n', 1);
      if (status === 'absent' || status === 'blocked' || status === 'working') return { kind: status };
      const [, exitCode, same] = /^exited (\d{1,3})( same)?$/.exec(status) ?? [];
      const readOutput = () => sanitizeOutput(text.slice(status.length + 1), maskArguments);
      if (exitCode !== undefined)
        return {
          kind: 'exited',
          exitCode: Number(exitCode),
          output: readOutput(),
          ...(same === undefined ? {} : { hasSameSoftware: true }),
        };
      if (status === 'timed-out' || status === 'interrupted') return { kind: status, output: readOutput() };
      throw createUnparsableOutputError(source, 'the state of the update command', text);
    },
  );
  // The parser needs the output's real length to tell whether it was cut, and shortens the lines itself.
  return { ...query, keepsLongLines: true };
}

const terminalEscapePattern = /\p{Cc}\[[0-9;?]{0,30}[A-Za-z]/gu;

/**
 * Turns output into lines of plain text without secrets. If the output was cut, its incomplete first line is dropped, because a partial
 * secret would not be recognised. Of a progress bar that redraws its line, only the last state is kept.
 */
function sanitizeOutput(text: string, maskArguments: Redact): readonly string[] {
  const wholeLines = Buffer.byteLength(text) < maxOutputBytes ? text : text.slice(-maxOutputBytes).replace(/^[^\n]*/, '');
  const plain = wholeLines.replaceAll(terminalEscapePattern, (found) => (found.startsWith('\u001b') ? '' : found));
  return redactLikelySecrets(maskArguments(plain))
    .split('\n')
    .map((line) => toSingleLine(line.trimEnd().split('\r').at(-1) ?? '', maxLineLength))
    .filter((line) => line !== '');
}
