/** Builds and runs shell commands, and defines their errors and timeouts. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { abbreviateCommandLine, type CommandResult, type Argv, type ShellCommand, type Host, type Shell } from '../../ports/shell.ts';
import { standingWarningPattern } from './standing-warnings.ts';

export interface HostShell {
  readonly shell: Shell;
  readonly host: Host;
}

/**
 * Describes how to reach a node: by its address if that is known, and otherwise by its name.
 *
 * @param localNode The node that runs proxroll.
 */
export function buildNodeConnectionTarget(
  { name, address }: { readonly name: string; readonly address?: string | undefined },
  localNode: string,
): Host {
  return { name, own: name === localNode, ...omitUndefined({ address }) };
}

/** The output of a command does not have the expected format. */
export class UnparsableOutputError extends Error {
  override readonly name = 'UnparsableOutputError';
  constructor(
    readonly host: string,
    readonly command: string,
    readonly field: string,
    readonly evidence: string,
  ) {
    super(`${host}: cannot parse ${field}: found ${evidence} (in the output of \`${command}\`; \`proxroll bundle\` makes a bug report)`);
  }
}

export class CommandFailedError extends Error {
  override readonly name = 'CommandFailedError';
  constructor(
    readonly host: string,
    readonly argv: Argv,
    readonly answer: CommandResult,
  ) {
    const cause = summarizeCommandOutput(answer) || 'a command failed without an error message';
    super(`${host}: ${cause} (exit code ${answer.exitCode} from \`${abbreviateCommandLine(argv)}\`)`);
  }
}

/** Returns the last three lines of stderr, or of stdout if stderr is empty, with secrets redacted and without standing warnings. */
export function summarizeCommandOutput(result: CommandResult): string {
  const text = result.stderr.trim() === '' ? result.stdout : result.stderr;
  const lines = redactLikelySecrets(text).trim().split('\n');
  const own = lines.filter((line) => !standingWarningPattern.test(line));
  return toSingleLine((own.length > 0 ? own : lines).slice(-3).join(' / '), maxReasonLength);
}

/**
 * Runs a command on a host and returns its stdout.
 *
 * @throws CommandFailedError if the exit code is not 0.
 * @throws ShellError if the command could not be run or did not finish.
 */
export async function runCommandOrThrow(hostShell: HostShell, command: ShellCommand): Promise<string> {
  const result = await hostShell.shell.run(hostShell.host, command);
  if (result.exitCode !== 0) throw new CommandFailedError(hostShell.host.name, command.argv, result);
  return result.stdout;
}

/** Raises the output limit for cluster-wide commands, which may list thousands of guests with their snapshots and notes. */
export function withLargeOutputLimit(command: ShellCommand): ShellCommand {
  return { ...command, maxOutputBytes: 64 * 1024 * 1024 };
}

/**
 * Returns the argument unchanged, after checking that a program cannot mistake it for an option. The check is needed because not every
 * program supports `--`.
 *
 * @throws Error if the argument starts with a dash.
 */
export function assertNotCliOption(argument: string): string {
  if (argument.startsWith('-'))
    throw new Error(`this name is invalid, because it would be mistaken for a command-line option: ${toSingleLine(argument, 100)}`);
  return argument;
}

/** Splits a command line at spaces. It does not support quoting, so no argument may contain a space. */
export function splitCommandLineAtSpaces(line: string): Argv {
  return line.split(' ') as unknown as Argv;
}

export function readOnlyCommand(deadlineMs: number, ...argv: Argv): ShellCommand {
  return { argv, deadlineMs, effect: 'reads' };
}

export function mutatingCommand(deadlineMs: number, ...argv: Argv): ShellCommand {
  return { argv, deadlineMs, effect: 'changes' };
}

/**
 * These are the timeouts for each kind of command. Upgrades and migrations are not listed, because long jobs run as transient systemd
 * units.
 */
export const commandTimeoutsMs = {
  /** The timeout for reading or writing a file. It also suits `/etc/pve`, which either responds immediately or hangs. */
  file: 15_000,
  /** The timeout for corosync's quorum tools, which were measured to take 0.02 s. */
  quorum: 10_000,
  /** pvesh takes about 1 s, or several seconds on a busy node. */
  pvesh: 60_000,
  /** This timeout allows for `ha-manager crm-command`, which retries for 11 s if the cluster has no quorum. */
  haManager: 30_000,
  guestTool: 30_000,
  /** This covers reading dpkg's database and quick apt queries. */
  dpkg: 30_000,
  /** Updating the boot loader is slow, because update-grub scans every disk and kernels are copied to the EFI partitions. */
  loader: 300_000,
  /** A simulated upgrade takes several seconds on slow disks. */
  aptSimulate: 120_000,
  /**
   * Refreshing the package lists takes seconds unless a mirror hangs. The timeout is kept short, because a user is waiting for the plan.
   */
  listsRefresh: 120_000,
  /** Cleaning apt's cache can be slow, because the cache may contain thousands of files. */
  aptClean: 120_000,
  systemd: 30_000,
  /** The timeout for the command that waits for a systemd unit to finish. It must exceed the minute for which that command waits. */
  /** Stopping a unit can be slow, because systemd waits up to 90 s before it kills the unit's processes. */
  systemdStop: 120_000,
  /** Reading a large journal from a slow disk takes a while. */
  journal: 60_000,
  /** zpool may block on an unresponsive disk. */
  zpool: 60_000,
  /**
   * The timeout for DRBD, multipath and GlusterFS status commands. GlusterFS is slow, because it inspects every file that may need healing.
   */
  storageRedundancy: 60_000,
  /** ceph waits 10 s for its monitors and may hang after that. */
  ceph: 45_000,
  /** The timeout for a write to `/etc/pve`, which has to be replicated to all cluster members. */
  pmxcfsWrite: 30_000,
} as const;
