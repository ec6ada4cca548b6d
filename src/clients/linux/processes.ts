/** Running processes: with replaced programs, of VMs, and scripts of packages. */
import { readOnlyCommand, splitArgv, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, nonEmptyLines, matchOrThrow, unparsableOutput, type Query } from '../core/query.ts';

export interface StaleProcess {
  readonly pid: number;
  readonly program: string;
}

/**
 * Processes whose program was replaced or removed since they started: the kernel shows their `exe` as deleted. find exits 1 if a process ends
 * meanwhile, and still prints the others. Source: `man proc`.
 */
export const staleProcessesQuery: Query<readonly StaleProcess[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...splitArgv('find /proc -mindepth 2 -maxdepth 2 -name exe'),
    '-lname',
    '* (deleted)',
    '-printf',
    '%h %l\\n',
  ),
  (answer, source, fail) => {
    if (answer.exitCode > 1 || (answer.exitCode === 1 && !/No such (file or directory|process)/.test(answer.stderr))) throw fail();
    return nonEmptyLines(answer.stdout).map((line) => {
      const [pid, program] = matchOrThrow(line, /^\/proc\/(\d+) (\/.*) \(deleted\)$/, 'a process', source);
      return { pid: Number(pid), program };
    });
  },
);

/** The programs of all processes. Those of the kernel have none, and find then exits 1. */
export const runningProgramsQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, ...splitArgv('find /proc -mindepth 2 -maxdepth 2 -name exe -lname'), '/*', '-printf', '%l\\n'),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode > 1) throw fail();
    const programs = nonEmptyLines(stdout).map((line) => line.replace(/ \(deleted\)$/, ''));
    const odd = programs.length === 0 ? stdout : programs.find((path) => !path.startsWith('/'));
    if (odd !== undefined) throw unparsableOutput(source, 'a program', odd);
    return [...new Set(programs)].sort();
  },
);

/**
 * The process of each running VM, by vmid. Other pid files in this folder belong to helpers: `101.swtpm.pid` and `qsd-101.pid` with a TPM,
 * `qsd-vm-101-efi-enroll.pid` for a moment. Source: the names in qemu-server's Helpers.pm.
 */
export const vmProcessesQuery: Query<Readonly<Record<string, number>>> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'grep', '-r', '--include=*.pid', '', '/run/qemu-server'),
  (answer, source, fail) => {
    if (answer.exitCode > 1 && !/No such file or directory/.test(answer.stderr)) throw fail();
    return Object.fromEntries(
      nonEmptyLines(answer.stdout).flatMap((line) => {
        const [name, text] = matchOrThrow(line, /^\/run\/qemu-server\/(.+?)\.pid:(.*)$/s, 'a pid file', source);
        if (!/^\d+$/.test(name)) return [];
        if (!/^\s*\d+\s*$/.test(text)) throw unparsableOutput(source, 'a pid file', line);
        return [[name, Number(text)] as const];
      }),
    );
  },
);

export interface RunningPackageScript {
  /** `openmediavault.postinst` */
  readonly name: string;
  readonly forMs: number;
}

/** Scripts that dpkg waits for, the longest first. Source: `man ps`, seen with procps 4. */
export const runningPackageScriptsQuery: Query<readonly RunningPackageScript[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'ps', '-e', '-w', '-w', '-o', 'etimes=,args='),
  ({ exitCode, stdout }, source, fail) => {
    if (exitCode !== 0) throw fail();
    const lines = nonEmptyLines(stdout);
    if (lines.length === 0) throw unparsableOutput(source, 'a process', stdout);
    const scripts = lines.flatMap((line): readonly RunningPackageScript[] => {
      const [seconds, program] = matchOrThrow(line, /^\s*(\d+) (.*)$/, 'a process', source);
      const [, name] = /(?:^|\s)\/var\/lib\/dpkg\/(?:info|tmp\.ci)\/(\S+inst|\S+rm)(?:\s|$)/.exec(program) ?? [];
      return name === undefined ? [] : [{ name, forMs: Number(seconds) * 1000 }];
    });
    return scripts.sort((one, other) => other.forMs - one.forMs);
  },
);
