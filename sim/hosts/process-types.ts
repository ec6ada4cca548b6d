/** What runs on a host, as those know it who start it, listen to it and end it: programs, and units with a program in them. */
import type { Argv } from '../../src/ports/shell.ts';

/** A signal from outside, or the host's power. The first may be cleaned up after, the second not. */
export type KillCause = 'signal' | 'power';

export interface RunningProcess {
  readonly argv: Argv;
  /** Follows the output as it comes, as a journal does. */
  onOutput: ((text: string) => void) | undefined;
  /** Has it say something on stderr. */
  err(...lines: readonly string[]): void;
  /** Kills it. */
  end(by: KillCause): void;
}

export interface SimCommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export type SimUnitState =
  /** Its timer waits; the service itself has not begun. */
  | { readonly active: 'activating'; readonly sub: 'waiting' }
  | { readonly active: 'active'; readonly sub: 'running' }
  | { readonly active: 'active'; readonly sub: 'exited' }
  | { readonly active: 'failed'; readonly sub: 'failed'; readonly result: 'exit-code' | 'signal'; readonly exitCode: number };

export interface SimUnit {
  readonly name: string;
  readonly argv: Argv;
  readonly remainAfterExit: boolean;
  readonly collect: boolean;
  state: SimUnitState;
  /** What `journalctl --output=cat` prints, line by line. */
  readonly journal: string[];
  process: RunningProcess | undefined;
  /** Settles when its program has ended; missing before that has begun. */
  ended?: Promise<void>;
  /** Calls off the timer of one that has not started yet. */
  cancel: (() => void) | undefined;
}
