/**
 * Reads which code a machine's own processes have loaded, and when they started. Source: `man proc_pid_maps` and `man proc_pid_stat`.
 *
 * A start time counts clock ticks since the kernel's boot. In a container, lxcfs makes `/proc/uptime` count from another moment, so the
 * start of a new process serves as the current tick. A time namespace shifts both alike.
 */
import type { LoadedFile } from '../../model/cves/interpreters.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, rawQuery, textQuery, type CommandOutputOrigin, type Query } from '../core/query.ts';
import { clockFormat, parseClockReading } from './host.ts';

/**
 * Prints the time and the current tick, and defines two functions of a process's folder. `is_nested` recognises the processes of
 * containers, which do not use this machine's packages. Another root alone may be a chroot, and another PID namespace alone a sandbox.
 */
const preamble = [
  'read_start() { stat=$(cat "$1/stat") || return; set -- ${stat##*) }; start=${20}; };',
  'is_nested() { [ -e "$1/ns/pid" ] && ! [ "$1/root/usr" -ef /usr ] &&',
  '{ ! [ "$1/ns/pid" -ef /proc/self/ns/pid ] || grep -qE "/(docker|libpod)[-/][0-9a-f]{64}" "$1/cgroup"; }; };',
  `now=$(date ${clockFormat}) && read_start /proc/self && echo "$now $start" || exit;`,
].join(' ');

const tickMs = 10;

/** Reads the preamble's line, and returns a function that converts a tick to the machine's time. */
function parseClock(line: string, source: CommandOutputOrigin): (ticks: string) => number {
  const [now, nowTicks] = matchOutputOrThrow(line, /^(\S{1,30}) (\d{1,15})$/, 'the time', source);
  const nowMs = parseClockReading(now, source);
  return (ticks) => nowMs - (Number(nowTicks) - Number(ticks)) * tickMs;
}

/**
 * `is_login` recognises what ends with an SSH login: sshd's process for it, everything below that, and a user's own systemd. What was
 * detached from a login, as with tmux, has another parent and counts as a service.
 */
const loginTest = [
  "logins=$(grep -lsaE '^sshd(-session)?: [^ /]+(@| \\[priv\\])' /proc/[0-9]*/cmdline; grep -lsE '/user@[0-9]+\\.service/init\\.scope$' /proc/[0-9]*/cgroup);",
  'is_login() { case $logins in *"$1/cgroup"*) return;; esac; while [ -n "$logins" ] && [ "$1" != /proc/0 ]; do',
  'case $logins in *"$1/cmdline"*) return;; esac; stat=$(cat "$1/stat") || break; set -- ${stat##*) }; set -- "/proc/$2"; done; false; };',
].join(' ');

/** Prints each mapped file that was replaced or may be an interpreter, with the start of the oldest process that has it. */
export const loadedFilesScript = [
  preamble,
  loginTest,
  "wanted=' /(usr|lib|lib64|bin|sbin|opt)/.* \\(deleted\\)$|/(lib|ls)?(python|pypy|perl|ruby|php|node|jvm)[^/]*$';",
  'for maps in $(grep -lE "$wanted" /proc/[0-9]*/maps); do',
  'is_nested "${maps%/*}" || is_login "${maps%/*}" || { read_start "${maps%/*}" && sed -nE "\\#$wanted#s#^[^/]*#$start #p" "$maps"; };',
  'done | sort -n | sort -s -u -k2',
].join(' ');

export interface LoadedFiles {
  /** The programs and libraries that were replaced on disk while a process still has them in memory. */
  readonly replaced: readonly string[];
  /** The replaced files, and those whose name resembles that of an interpreter. */
  readonly files: readonly LoadedFile[];
}

export const loadedFilesQuery: Query<LoadedFiles> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'sh', '-c', loadedFilesScript),
  ({ exitCode, stdout, stderr }, source, fail) => {
    // A process may exit at any time. Any other error fails the query, because an unreadable process may be using old code.
    if (exitCode !== 0 || nonEmptyLines(stderr).some((line) => !/No such (file or directory|process)$/.test(line))) throw fail();
    const [header = '', ...lines] = nonEmptyLines(stdout);
    const toTimeMs = parseClock(header, source);
    const replaced: string[] = [];
    const files = lines.map((line): LoadedFile => {
      const [ticks, path, deleted] = matchOutputOrThrow(line, /^(\d{1,15}) (\/.*?)( \(deleted\))?$/, 'a file', source);
      if (deleted !== '' && /^\/(usr|lib|lib64|bin|sbin|opt)\//.test(path)) replaced.push(path);
      return { path, sinceMs: toTimeMs(ticks) };
    });
    return { replaced, files };
  },
);

/**
 * For the main process of each service, prints the change time of each file among its arguments, which may be its script. Other arguments
 * may be secrets, and stay on the machine. `find -H` follows a link to a script. It blocks on a dead share, and has a timeout of its own,
 * because the `timeout` of uutils around this script would not kill its children.
 */
export const serviceFilesScript = [
  preamble,
  'for pid in $(systemctl show --state=running --property=MainPID --value "*.service"); do',
  'read_start "/proc/$pid" || continue;',
  'tr "\\0" "\\n" < "/proc/$pid/cmdline" | sed -nE "2,20{\\#^/(usr|opt|srv|var/www)/#p}" |',
  'while read -r file; do timeout -s KILL 2 find -H "$file" -maxdepth 0 -type f -printf "$start %C@ %p\\n"; done;',
  'done 2>/dev/null; :',
].join(' ');

/** Lists the files among the arguments of services that have changed since their service started. */
export const changedServiceFilesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'sh', '-c', serviceFilesScript, 'service-files'),
  (text, source) => {
    const [header = '', ...lines] = nonEmptyLines(text);
    const toTimeMs = parseClock(header, source);
    return lines.flatMap((line) => {
      const [ticks, changed, path] = matchOutputOrThrow(
        line,
        /^(\d{1,15}) ([\d.]{1,30}) (\/[^\0]{1,4096})$/,
        'a file of a service',
        source,
      );
      return Number(changed) * 1000 > toTimeMs(ticks) ? path : [];
    });
  },
);
