/** The interface for running commands on hosts. Commands are argument arrays, so no caller ever builds a shell string. */
import { maxReasonLength } from '../model/text/untrusted-text.ts';
import type { SshTarget } from '../model/guests/guest.ts';
import { redactLikelySecrets } from '../model/secrets/redact.ts';

export interface Host {
  /** The name is also the alias under which the host's SSH key is looked up. */
  readonly name: string;
  /** The SSH address, which defaults to the name. */
  readonly address?: string;
  /** True for the node that runs proxroll, where commands run without SSH. */
  readonly own: boolean;
  /** Set if the host is a guest. Commands reach a guest through the node on which it currently runs. */
  readonly through?: GuestExecRoute;
  readonly ssh?: SshTarget;
}

/** Describes how to run commands in a guest from its node: with `pct exec` for a container, or through the QEMU guest agent for a VM. */
export interface GuestExecRoute {
  readonly node: Host;
  readonly kind: 'lxc' | 'qemu';
  readonly vmid: number;
}

export type Argv = readonly [program: string, ...rest: string[]];

export interface ShellCommand {
  readonly argv: Argv;
  /** The log shows this instead of `argv`, if that may contain secrets. */
  readonly publicArgv?: Argv;
  /** The input is never logged, so it may contain secrets. */
  readonly stdin?: string;
  readonly deadlineMs: number;
  /** Overrides the default limit on stdout and stderr. The command fails if it prints more. */
  readonly maxOutputBytes?: number;
  /** Whether the command only reads or also changes something. A dry run refuses commands that change something. */
  readonly effect: 'reads' | 'changes';
  /** In a batch, such a command fails alone: if it times out or sudo refuses it, its result has a `failure`, and the others still run. */
  readonly isOptional?: true;
  /** Such a command only waits, so it does not count towards the limit on concurrent commands in guests. */
  readonly isIdle?: true;
}

/** The time that the required commands of a batch are sure to have if all optional ones time out. */
const minRequiredShareMs = 15_000;

/** Returns the timeout of a batch whose progress cannot be followed, as in a guest. */
export function getBatchDeadlineMs(commands: readonly ShellCommand[]): number {
  const optionalMs = commands.reduce((sum, { isOptional, deadlineMs }) => sum + (isOptional === true ? deadlineMs : 0), 0);
  return Math.max(optionalMs === 0 ? 0 : optionalMs + minRequiredShareMs, ...commands.map(({ deadlineMs }) => deadlineMs));
}

export interface CommandResult {
  /** As in a shell, the exit code is 127 if the command does not exist. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
  readonly tookMs: number;
  /** The reason why this command produced no result. `runAll` sets it if other commands in the same batch did produce results. */
  readonly failure?: string;
}

export interface Shell {
  /**
   * Runs one command as root (through sudo for other SSH users) with `LC_ALL=C` and `TERM=dumb`. It resolves for any exit code.
   *
   * @throws ShellError if the command produces no result.
   */
  run(host: Host, command: ShellCommand): Promise<CommandResult>;
  /**
   * Runs several read-only commands in sequence, in one round trip. A failed or missing command does not stop the following ones.
   *
   * @throws ShellError if none of the commands produces a result.
   */
  runAll(host: Host, commands: readonly ShellCommand[]): Promise<readonly CommandResult[]>;
  /** Closes the connection to a host that is about to go down. */
  disconnect(host: Host): Promise<void>;
}

/**
 * Explains why a command produced no result.
 *
 * - `unreachable`: no connection could be made, so nothing ran.
 * - `host-key`, `login`: the connection was refused, so nothing ran.
 * - `no-answer`: the command timed out or the connection broke, so it may have run and may still be running.
 * - `dry-run`: the command would change something and was not run.
 */
export type ShellErrorKind = 'unreachable' | 'host-key' | 'login' | 'no-answer' | 'dry-run';

/** The log record of a finished command. It omits input and output, because both may contain secrets. */
export interface CommandLogEntry {
  readonly host: string;
  readonly argv: Argv;
  readonly tookMs: number;
  readonly outcome:
    | { readonly kind: 'answered'; readonly exitCode: number }
    | { readonly kind: 'failed'; readonly why: ShellErrorKind | 'bug' };
}

/** Formats a command for messages. Multi-line script arguments are replaced by an ellipsis. */
export function formatCommandLine(argv: Argv): string {
  return argv.map((word) => (word.includes('\n') ? '…' : word)).join(' ');
}

const maxCommandLength = 100;

/** Shortens a long command for an error message. It drops whole arguments, because a partial secret would not be redacted. */
export function abbreviateCommandLine([program, ...args]: Argv): string {
  // The options of systemd-run would use up the space before the program that has failed is named.
  const wrapped = program === 'systemd-run' && args[0] === '--pipe' ? args[args.indexOf('--') + 1] : undefined;
  if (wrapped !== undefined) return `${program} … ${formatCommandLine([wrapped])} …`;
  let shown: Argv = [program];
  for (const argument of args) {
    const longer: Argv = [...shown, argument];
    if (formatCommandLine(longer).length > maxCommandLength) return `${formatCommandLine(shown)} …`;
    shown = longer;
  }
  return formatCommandLine(shown);
}

/**
 * Redacts and shortens an error detail, which may be a command's entire output. Redaction comes first and looks past the cut-off point, so
 * that a secret that spans the cut-off point is still recognised.
 */
function redactAndTruncate(detail: string): string {
  const redacted = redactLikelySecrets(detail.slice(0, 4 * maxReasonLength));
  return redacted.length <= maxReasonLength ? redacted : `${redacted.slice(0, maxReasonLength - 1)}…`;
}

/** Builds the error message. Connection errors omit the command line, because they would occur with any command. */
function formatShellError(kind: ShellErrorKind, host: string, argv: Argv, detail: string): string {
  switch (kind) {
    case 'unreachable':
      return `cannot reach ${host}: ${detail}`;
    case 'host-key':
      return `cannot verify the identity of ${host}: ${detail}`;
    case 'login':
      return `cannot run commands on ${host}: ${detail}`;
    case 'no-answer':
      return `${host}: ${detail} (while running \`${abbreviateCommandLine(argv)}\`)`;
    case 'dry-run':
      return `${host}: ${detail} (\`${abbreviateCommandLine(argv)}\`)`;
  }
}

export class ShellError extends Error {
  override readonly name = 'ShellError';
  readonly detail: string;
  /** True for an error of the kind `login` if the login itself worked, but sudo refused the command. */
  readonly isSudoRefusal: boolean;
  constructor(
    readonly kind: ShellErrorKind,
    readonly host: string,
    readonly argv: Argv,
    detail: string,
    options?: { readonly cause?: unknown; readonly isSudoRefusal?: boolean },
  ) {
    const redacted = redactAndTruncate(detail);
    super(formatShellError(kind, host, argv, redacted), options);
    this.detail = redacted;
    this.isSudoRefusal = options?.isSudoRefusal === true;
  }
}

/** Wraps a shell for `--dry-run`, so that commands which change something are refused. */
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
