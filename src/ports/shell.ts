/** Commands on hosts. They are lists of words: no caller ever builds a shell string. */
import { longestReason } from '../model/foreign.ts';
import type { SshWay } from '../model/guest.ts';
import { withoutSecrets } from '../model/redact.ts';

export interface Host {
  /** Its host key is known under this name, too. */
  readonly name: string;
  /** For ssh; the name if missing. */
  readonly address?: string;
  /** The node that runs proxroll: no ssh there. */
  readonly own: boolean;
  /** For a guest: through its present node. */
  readonly through?: Through;
  readonly ssh?: SshWay;
}

/** `lxc`: the container's own tools. `qemu`: the agent inside the VM. */
export interface Through {
  readonly node: Host;
  readonly kind: 'lxc' | 'qemu';
  readonly vmid: number;
}

export type Argv = readonly [program: string, ...rest: string[]];

export interface Command {
  readonly argv: Argv;
  /** Never logged. */
  readonly stdin?: string;
  readonly deadlineMs: number;
  /** What it may print on stdout and on stderr, if more than usual; longer output is a failure. */
  readonly mostBytes?: number;
  /** A dry run refuses `changes`. */
  readonly effect: 'reads' | 'changes';
}

export interface Answer {
  /** 127 if there is no such command, as in a shell. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly tookMs: number;
  /** Only in a batch: why this command gave no answer, although others did. */
  readonly failure?: string;
}

export interface Shell {
  /**
   * Runs one command as root (directly, or through sudo for another ssh user), with `LC_ALL=C` and `TERM=dumb`. Any exit code is an answer, not an
   * error.
   * @throws ShellFailure when there is no answer
   */
  run(host: Host, command: Command): Promise<Answer>;
  /**
   * Runs several commands that only read, one after the other in one round trip. A command that fails or is missing does not stop the ones after it.
   * @throws ShellFailure when none of them has an answer
   */
  runAll(host: Host, commands: readonly Command[]): Promise<readonly Answer[]>;
  /** Closes the connection to a host that is about to go down. */
  disconnect(host: Host): Promise<void>;
}

/**
 * `unreachable`: no connection, nothing was run. `host-key`, `login`: refused, nothing was run. `no-answer`: the deadline passed or the connection
 * broke; the command may have run, and may still be running. `dry-run`: a changing command under `--dry-run`; nothing was run.
 */
export type ShellFailureKind = 'unreachable' | 'host-key' | 'login' | 'no-answer' | 'dry-run';

/** One command that has ended. Input and output are left out: either may hold secrets. */
export interface CommandNote {
  readonly host: string;
  readonly argv: Argv;
  readonly tookMs: number;
  readonly outcome:
    | { readonly kind: 'answered'; readonly exitCode: number }
    | { readonly kind: 'failed'; readonly why: ShellFailureKind | 'bug' };
}

/** A command for messages, without scripts of several lines. */
export function commandText(argv: Argv): string {
  return argv.map((word) => (word.includes('\n') ? '…' : word)).join(' ');
}

/** A reason may quote all that a machine printed. Some text beyond the limit is needed to recognise a secret at its end. */
function tellable(detail: string): string {
  const told = withoutSecrets(detail.slice(0, 4 * longestReason));
  return told.length <= longestReason ? told : `${told.slice(0, longestReason - 1)}…`;
}

export class ShellFailure extends Error {
  override readonly name = 'ShellFailure';
  readonly detail: string;
  constructor(
    readonly kind: ShellFailureKind,
    readonly host: string,
    readonly argv: Argv,
    detail: string,
    options?: { readonly cause?: unknown },
  ) {
    const told = tellable(detail);
    super(`${host}: ${commandText(argv)}: ${told}`, options);
    this.detail = told;
  }
}

/** For `--dry-run`: refuses commands that change something. */
export function dryRunShell(inner: Shell): Shell {
  return {
    run(host, command) {
      if (command.effect === 'changes')
        return Promise.reject(new ShellFailure('dry-run', host.name, command.argv, 'not run, because this is a dry run'));
      return inner.run(host, command);
    },
    runAll: (host, commands) => inner.runAll(host, commands),
    disconnect: (host) => inner.disconnect(host),
  };
}
