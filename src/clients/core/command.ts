/** Where a command runs, how it is built, and how long it may take. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { redactLikelySecrets } from '../../model/text/redact.ts';
import { formatCommandLine, type CommandResult, type Argv, type ShellCommand, type Host, type Shell } from '../../ports/shell.ts';

export interface HostShell {
  readonly shell: Shell;
  readonly host: Host;
}

/** How a node is reached: by its address, as far as that is known. @param ownNode the node that runs proxroll */
export function buildNodeHost({ name, address }: { readonly name: string; readonly address?: string | undefined }, ownNode: string): Host {
  return { name, own: name === ownNode, ...omitUndefined({ address }) };
}

/** The output of a command does not have the expected form. */
export class UnparsableOutputError extends Error {
  override readonly name = 'Unparsable';
  constructor(
    readonly host: string,
    readonly command: string,
    readonly field: string,
    readonly seen: string,
  ) {
    super(`${host}: \`${command}\`: cannot make sense of ${field}: ${seen}`);
  }
}

export class CommandFailedError extends Error {
  override readonly name = 'CommandFailed';
  constructor(
    readonly host: string,
    readonly argv: Argv,
    readonly answer: CommandResult,
  ) {
    super(`${host}: \`${formatCommandLine(argv)}\` failed with exit code ${answer.exitCode}: ${summarizeCommandOutput(answer)}`);
  }
}

/** The last three lines, of stderr if there are any, without secrets. */
export function summarizeCommandOutput(answer: CommandResult): string {
  const text = answer.stderr.trim() === '' ? answer.stdout : answer.stderr;
  return toSingleLine(redactLikelySecrets(text).trim().split('\n').slice(-3).join(' / '), maxReasonLength);
}

/** @returns its stdout @throws CommandFailedError for an exit code other than 0, ShellError without an answer */
export async function runOrThrow(at: HostShell, command: ShellCommand): Promise<string> {
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode !== 0) throw new CommandFailedError(at.host.name, command.argv, answer);
  return answer.stdout;
}

/** Allows a long answer: thousands of guests, with their snapshots and notes. */
export function withLargeOutputLimit(command: ShellCommand): ShellCommand {
  return { ...command, maxOutputBytes: 64 * 1024 * 1024 };
}

/** Guards a name from data where its program would take an option too, because not all programs know `--`. @throws Error for an option */
export function assertNotOption(word: string): string {
  if (word.startsWith('-')) throw new Error(`an option in place of a name: ${toSingleLine(word, 100)}`);
  return word;
}

/** A command as it is typed. For commands in which no word has a blank. */
export function splitArgv(line: string): Argv {
  return line.split(' ') as unknown as Argv;
}

export function readOnlyCommand(deadlineMs: number, ...argv: Argv): ShellCommand {
  return { argv, deadlineMs, effect: 'reads' };
}

export function mutatingCommand(deadlineMs: number, ...argv: Argv): ShellCommand {
  return { argv, deadlineMs, effect: 'changes' };
}

/**
 * How long each command may take before it counts as unanswered, in milliseconds. Longer work runs as a transient unit, so upgrades and migrations
 * are not in this table.
 */
export const commandTimeoutsMs = {
  /** Also for pmxcfs: it answers at once or hangs. */
  file: 15_000,
  /** Measured: 0.02 s. */
  quorum: 10_000,
  /** About 1 s, several seconds on a busy node. */
  pvesh: 60_000,
  /** `crm-command` retries for 11 s without quorum. */
  haManager: 30_000,
  guestTool: 30_000,
  /** dpkg's database and apt's small questions. */
  dpkg: 30_000,
  /** update-grub scans every disk, and kernels are copied to EFI partitions. */
  loader: 300_000,
  /** Seconds on slow disks. */
  aptSimulate: 120_000,
  /** While a person waits for the plan: seconds, unless a mirror hangs. */
  listsRefresh: 120_000,
  /** apt's archive may have thousands of files. */
  aptClean: 120_000,
  systemd: 30_000,
  /** Waits for a minute. */
  unitEnd: 90_000,
  /** systemd waits up to 90 s before it kills. */
  systemdStop: 120_000,
  /** A large journal on a slow disk takes a while. */
  journal: 60_000,
  /** zpool may wait for a disk. */
  zpool: 60_000,
  /** ceph waits 10 s for its monitors and may hang after that. */
  ceph: 45_000,
  /** A message to all members. */
  pmxcfsWrite: 30_000,
} as const;
