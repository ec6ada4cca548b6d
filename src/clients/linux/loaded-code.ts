/**
 * Reads which code a machine's own processes have loaded, and when they started. Source: `man proc_pid_maps` and `man proc_pid_stat`.
 *
 * A start time counts clock ticks since the kernel's boot. In a container, lxcfs makes `/proc/uptime` count from another moment, so the
 * start of a new process serves as the current tick. A time namespace shifts both alike.
 */
import type { LoadedFile } from '../../model/cves/interpreters.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, rawQuery, type Query } from '../core/query.ts';

/**
 * Prints the time and the current tick, and defines two functions of a process's folder. `is_nested` recognises the processes of
 * containers, which do not use this machine's packages. Another root alone may be a chroot, and another PID namespace alone a sandbox.
 */
const preamble = [
  'read_start() { stat=$(cat "$1/stat") || return; set -- ${stat##*) }; start=${20}; };',
  'is_nested() { [ -e "$1/ns/pid" ] && ! [ "$1/root/usr" -ef /usr ] &&',
  '{ ! [ "$1/ns/pid" -ef /proc/self/ns/pid ] || grep -qE "/(docker|libpod)[-/][0-9a-f]{64}" "$1/cgroup"; }; };',
  'now=$(date +%s%3N) && read_start /proc/self && echo "$now $start" || exit;',
].join(' ');

const tickMs = 10;

/** Prints each mapped file that was replaced or may be an interpreter, with the start of the oldest process that has it. */
export const loadedFilesScript = [
  preamble,
  "wanted=' /(usr|lib|lib64|bin|sbin|opt)/.* \\(deleted\\)$|/(lib|ls)?(python|pypy|perl|ruby|php|node|jvm)[^/]*$';",
  'for maps in $(grep -lE "$wanted" /proc/[0-9]*/maps); do',
  'is_nested "${maps%/*}" || { read_start "${maps%/*}" && sed -nE "\\#$wanted#s#^[^/]*#$start #p" "$maps"; };',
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
    const [nowMs, nowTicks] = matchOutputOrThrow(header, /^(\d{12,15}) (\d{1,15})$/, 'the time', source);
    const replaced: string[] = [];
    const files = lines.map((line): LoadedFile => {
      const [ticks, path, deleted] = matchOutputOrThrow(line, /^(\d{1,15}) (\/.*?)( \(deleted\))?$/, 'a file', source);
      if (deleted !== '' && /^\/(usr|lib|lib64|bin|sbin|opt)\//.test(path)) replaced.push(path);
      return { path, sinceMs: Number(nowMs) - (Number(nowTicks) - Number(ticks)) * tickMs };
    });
    return { replaced, files };
  },
);
