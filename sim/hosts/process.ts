/** One running program on a simulated host, with its output and its reaction to being killed. */
import type { Argv } from '../../src/ports/shell.ts';
import type { SimNode } from './node.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import type { KillCause, RunningProcess } from './process-types.ts';

export class SimProcess implements RunningProcess {
  readonly startedAtMs: number;
  readonly isByOperator: boolean;
  stdout = '';
  stderr = '';
  /** Long-running programs set this callback to react to being killed. */
  onKill: ((by: KillCause) => void) | undefined;
  /** True once the process has been killed. Its code may still run until its next wait, but must have no further effect. */
  killed = false;
  /** The file that apt writes its progress to (`APT::Status-Fd`). */
  statusFile: string | undefined;
  /** The content of the file that replaces apt's preferences (`Dir::Etc::Preferences`). */
  aptPreferences = '';
  /** Receives output as it is written, like the systemd journal. */
  onOutput: ((text: string) => void) | undefined;

  constructor(
    readonly world: SimCluster,
    readonly node: SimNode,
    readonly argv: Argv,
    readonly stdin: string,
  ) {
    this.startedAtMs = world.timers.now();
    this.isByOperator = world.log.isOperatorTyping;
  }

  /** Prints each line to stdout, followed by a newline. */
  out(...lines: readonly string[]): void {
    for (const line of lines) this.write(`${line}\n`);
  }

  write(text: string): void {
    this.stdout += text;
    this.onOutput?.(text);
  }

  err(...lines: readonly string[]): void {
    for (const line of lines) {
      this.stderr += `${line}\n`;
      this.onOutput?.(`${line}\n`);
    }
  }

  /** Writes a line to syslog. For a process in a unit, the line appears in the journal between the lines of its output. */
  syslog(line: string): void {
    if (this.node.alive) this.onOutput?.(`${line}\n`);
  }

  /** Prints the lines to stderr and returns `exitCode`. */
  fail(exitCode: number, ...lines: readonly string[]): number {
    this.err(...lines);
    return exitCode;
  }

  /** Kills the process. */
  end(by: KillCause): void {
    this.killed = true;
    this.onKill?.(by);
  }

  /** Waits for `ms`. Resolves to false as soon as the process is killed. */
  wait(ms: number): Promise<boolean> {
    if (this.killed) return Promise.resolve(false);
    return new Promise((resolve) => {
      const cancel = this.world.timers.after(ms, () => {
        this.onKill = undefined;
        resolve(true);
      });
      this.onKill = () => {
        cancel();
        resolve(false);
      };
    });
  }
}

/** The implementation of a simulated command. It returns the exit code, and a synchronous result means that it took no time. */
export type SimProgram = (process: SimProcess) => number | Promise<number>;
