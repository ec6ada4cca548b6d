/** Commands on hosts. They are lists of words: no caller ever builds a shell string. */
import { maxReasonLength } from '../model/text/untrusted-text.ts';
import type { SshTarget } from '../model/guests/guest.ts';
import { redactLikelySecrets } from '../model/text/redact.ts';

export interface Host {
  /** Its host key is known under this name, too. */
  readonly name: string;
  /** For ssh; the name if missing. */
  readonly address?: string;
  /** The node that runs proxroll: no ssh there. */
  readonly own: boolean;
  /** For a guest: through its present node. */
  readonly through?: GuestAccess;
  readonly ssh?: SshTarget;
}

/** `lxc`: the container's own tools. `qemu`: the agent inside the VM. */
export interface GuestAccess {
  readonly node: Host;
  readonly kind: 'lxc' | 'qemu';
  readonly vmid: number;
}

export type Argv = readonly [program: string, ...rest: string[]];

export interface ShellCommand {
  readonly argv: Argv;
  /** Never logged. */
  readonly stdin?: string;
  readonly deadlineMs: number;
  /** What it may print on stdout and on stderr, if more than usual; longer output is a failure. */
  readonly maxOutputBytes?: number;
  /** A dry run refuses `changes`. */
  readonly effect: 'reads' | 'changes';
}

export interface CommandResult {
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
   * @throws ShellError when there is no answer
   */
  run(host: Host, command: ShellCommand): Promise<CommandResult>;
  /**
   * Runs several commands that only read, one after the other in one round trip. A command that fails or is missing does not stop the ones after it.
   * @throws ShellError when none of them has an answer
   */
  runAll(host: Host, commands: readonly ShellCommand[]): Promise<readonly CommandResult[]>;
  /** Closes the connection to a host that is about to go down. */
  disconnect(host: Host): Promise<void>;
}

/**
 * `unreachable`: no connection, nothing was run. `host-key`, `login`: refused, nothing was run. `no-answer`: the deadline passed or the connection
 * broke; the command may have run, and may still be running. `dry-run`: a changing command under `--dry-run`; nothing was run.
 */
export type ShellErrorKind = 'unreachable' | 'host-key' | 'login' | 'no-answer' | 'dry-run';

/** One command that has ended. Input and output are left out: either may hold secrets. */
export interface CommandLogEntry {
  readonly host: string;
  readonly argv: Argv;
  readonly tookMs: number;
  readonly outcome:
    | { readonly kind: 'answered'; readonly exitCode: number }
    | { readonly kind: 'failed'; readonly why: ShellErrorKind | 'bug' };
}

/** A command for messages, without scripts of several lines. */
export function formatCommandLine(argv: Argv): string {
  return argv.map((word) => (word.includes('\n') ? '…' : word)).join(' ');
}

/** A reason may quote all that a machine printed. Some text beyond the limit is needed to recognise a secret at its end. */
function redactAndTruncate(detail: string): string {
  const told = redactLikelySecrets(detail.slice(0, 4 * maxReasonLength));
  return told.length <= maxReasonLength ? told : `${told.slice(0, maxReasonLength - 1)}…`;
}

export class ShellError extends Error {
  override readonly name = 'ShellFailure';
  readonly detail: string;
  constructor(
    readonly kind: ShellErrorKind,
    readonly host: string,
    readonly argv: Argv,
    detail: string,
    options?: { readonly cause?: unknown },
  ) {
    const told = redactAndTruncate(detail);
    super(`${host}: ${formatCommandLine(argv)}: ${told}`, options);
    this.detail = told;
  }
}

/** For `--dry-run`: refuses commands that change something. */
export function createDryRunShell(inner: Shell): Shell {
  return {
    run(host, command) {
      if (command.effect === 'changes')
        return Promise.reject(new ShellError('dry-run', host.name, command.argv, 'not run, because this is a dry run'));
      return inner.run(host, command);
    },
    runAll: (host, commands) => inner.runAll(host, commands),
    disconnect: (host) => inner.disconnect(host),
  };
}
