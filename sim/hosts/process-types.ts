/** The types for processes and transient systemd units on a simulated host. */
import type { Argv } from '../../src/ports/shell.ts';

/** What killed a process. A process can clean up after a signal, but not after a power failure. */
export type KillCause = 'signal' | 'power';

export interface RunningProcess {
  readonly argv: Argv;
  /** Receives output as it is written, like the systemd journal. */
  onOutput: ((text: string) => void) | undefined;
  /** Prints lines to the stderr of the process. */
  err(...lines: readonly string[]): void;
  /** Kills the process. */
  end(by: KillCause): void;
}

export interface SimCommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export type SimUnitState =
  /** The unit's timer is waiting, and the service has not started yet. */
  | { readonly active: 'activating'; readonly sub: 'waiting' }
  | { readonly active: 'active'; readonly sub: 'running' }
  | { readonly active: 'active'; readonly sub: 'exited' }
  | { readonly active: 'failed'; readonly sub: 'failed'; readonly result: 'exit-code' | 'signal'; readonly exitCode: number };

export interface SimUnit {
  readonly name: string;
  readonly argv: Argv;
  /** The value of `--description`. Without one, systemd describes the unit by its command line. */
  readonly description?: string | undefined;
  readonly environment?: Readonly<Record<string, string>>;
  readonly remainAfterExit: boolean;
  readonly collect: boolean;
  state: SimUnitState;
  /** The lines that `journalctl --output=cat` prints. */
  readonly journal: string[];
  process: RunningProcess | undefined;
  /** Settles when the unit's process has exited. It is `undefined` until the process starts. */
  ended?: Promise<void>;
  /** Cancels the timer of a unit that has not started yet. */
  cancel: (() => void) | undefined;
}
