/** Lists running processes, such as VMs, package scripts and programs whose executable was replaced. */
import { readOnlyCommand, splitCommandLineAtSpaces, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, nonEmptyLines, matchOutputOrThrow, createUnparsableOutputError, type Query } from '../core/query.ts';

export interface ReplacedExecutableProcess {
  readonly pid: number;
  readonly program: string;
}

/**
 * Lists the processes whose executable was replaced or removed after they started, which the kernel shows as a deleted `exe` link. If a
 * process ends during the search, find exits with 1 but still prints the others. Source: `man proc`.
 */
export const replacedExecutableProcessesQuery: Query<readonly ReplacedExecutableProcess[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...splitCommandLineAtSpaces('find /proc -mindepth 2 -maxdepth 2 -name exe'),
    '-lname',
    '* (deleted)',
    '-printf',
    '%h %l\\n',
  ),
  (result, source, fail) => {
    if (result.exitCode > 1 || (result.exitCode === 1 && !/No such (file or directory|process)/.test(result.stderr))) throw fail();
    return nonEmptyLines(result.stdout).map((line) => {
      const [pid, program] = matchOutputOrThrow(line, /^\/proc\/(\d+) (\/.*) \(deleted\)$/, 'a process', source);
      return { pid: Number(pid), program };
    });
  },
);

/** Lists the executables of all processes. Kernel threads have none, which makes find exit with 1. */
export const runningExecutablesQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...splitCommandLineAtSpaces('find /proc -mindepth 2 -maxdepth 2 -name exe -lname'),
    '/*',
    '-printf',
    '%l\\n',
  ),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    const programs = nonEmptyLines(stdout).map((line) => line.replace(/ \(deleted\)$/, ''));
    const invalid = programs.length === 0 ? stdout : programs.find((path) => !path.startsWith('/'));
    if (invalid !== undefined) throw createUnparsableOutputError(source, 'a program', invalid);
    return [...new Set(programs)].sort();
  },
);

/**
 * Maps the VMID of each running VM to its process id. Other pid files in the folder belong to helper processes and are ignored:
 * `101.swtpm.pid` and `qsd-101.pid` for a TPM, and briefly `qsd-vm-101-efi-enroll.pid`. Source: Helpers.pm in qemu-server.
 */
export const vmProcessesQuery: Query<Readonly<Record<string, number>>> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'grep', '-r', '--include=*.pid', '', '/run/qemu-server'),
  (result, source, fail) => {
    if (result.exitCode > 1 && !/No such file or directory/.test(result.stderr)) throw fail();
    return Object.fromEntries(
      nonEmptyLines(result.stdout).flatMap((line) => {
        const [name, text] = matchOutputOrThrow(line, /^\/run\/qemu-server\/(.+?)\.pid:(.*)$/s, 'a pid file', source);
        if (!/^\d+$/.test(name)) return [];
        if (!/^\s*\d+\s*$/.test(text)) throw createUnparsableOutputError(source, 'a pid file', line);
        return [[name, Number(text)] as const];
      }),
    );
  },
);

export interface RunningPackageScript {
  /** This is the script's file name, such as `openmediavault.postinst`. */
  readonly name: string;
  readonly forMs: number;
}

/** Lists the package scripts that dpkg is waiting for, longest-running first. Source: `man ps`, seen with procps 4. */
export const runningPackageScriptsQuery: Query<readonly RunningPackageScript[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ps', '-e', '-w', '-w', '-o', 'etimes=,args='),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode !== 0) throw fail();
    const lines = nonEmptyLines(stdout);
    if (lines.length === 0) throw createUnparsableOutputError(source, 'a process', stdout);
    const scripts = lines.flatMap((line): readonly RunningPackageScript[] => {
      const [seconds, program] = matchOutputOrThrow(line, /^\s*(\d+) (.*)$/, 'a process', source);
      const [, name] = /(?:^|\s)\/var\/lib\/dpkg\/(?:info|tmp\.ci)\/(\S+inst|\S+rm)(?:\s|$)/.exec(program) ?? [];
      return name === undefined ? [] : [{ name, forMs: Number(seconds) * 1000 }];
    });
    return scripts.sort((one, other) => other.forMs - one.forMs);
  },
);
