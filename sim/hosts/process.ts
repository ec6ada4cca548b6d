/** One running program on a simulated host: what it prints, and what ends it before its time. */
import type { Argv } from '../../src/ports/shell.ts';
import type { SimNode } from './node.ts';
import type { SimCluster } from '../cluster/cluster.ts';
import type { KillCause, RunningProcess } from './process-types.ts';

export class SimProcess implements RunningProcess {
  stdout = '';
  stderr = '';
  /** Set by programs that take time: what being killed means to them. */
  onKill: ((by: KillCause) => void) | undefined;
  /** It does nothing any more, although its code may still be on the way to its next wait. */
  killed = false;
  /** Where apt tells what it does (`APT::Status-Fd`). */
  statusFile: string | undefined;
  /** Follows the output as it comes, as a journal does. */
  onOutput: ((text: string) => void) | undefined;

  constructor(
    readonly world: SimCluster,
    readonly node: SimNode,
    readonly argv: Argv,
    readonly stdin: string,
  ) {}

  /** Prints lines, each with its line end. */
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

  /** What it tells the log of its host: in a unit that stands among what it prints. */
  syslog(line: string): void {
    if (this.node.alive) this.onOutput?.(`${line}\n`);
  }

  /** Says why on stderr and answers `exitCode`. */
  fail(exitCode: number, ...lines: readonly string[]): number {
    this.err(...lines);
    return exitCode;
  }

  /** Kills it. */
  end(by: KillCause): void {
    this.killed = true;
    this.onKill?.(by);
  }

  /** Lets `ms` pass; answers false at once when the program is or was killed. */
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

/** A program: what it does on its host. Its answer is the exit code; one that answers at once took no time. */
export type SimProgram = (process: SimProcess) => number | Promise<number>;
