/** Runs commands on other machines over SSH. Each machine has one persistent connection that carries several commands at once. */
import { formatKnownHostsName } from '../../model/network/address.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { NetworkDeviceSshLogin } from '../../model/guests/guest.ts';
import type { CredentialsByConfigKey } from '../../model/network/credentials.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import {
  getBatchDeadlineMs,
  ShellError,
  type CommandResult,
  type Argv,
  type ShellCommand,
  type Host,
  type Shell,
} from '../../ports/shell.ts';
import type { Deadline } from '../shell/deadline.ts';
import { DEFAULT_MAX_OUTPUT_BYTES } from '../shell/environment.ts';
import { clusterHostKeyFiles, readKnownHostKeys, type HostKeyFiles } from './host-keys.ts';
import {
  CommandBatchOutputParser,
  DelimitedOutputParser,
  createRandomOutputDelimiter,
  buildOutputTooLargeResult,
  formatOutputLimitError,
  runAllCommandsInBatches,
  type CommandResultWithoutDuration,
  type NonEmptyCommandList,
} from '../shell/marked-output.ts';
import {
  buildCommandBatchScript,
  wrapInPosixShell,
  buildSingleCommandScript,
  findSudoRefusal,
  type PrivilegeElevation,
} from '../shell/remote-script.ts';
import { clusterPrivateKeyFiles, SshConnectError, readPrivateKeys, SshConnection } from './ssh-connection.ts';
import { runSshSession, SshConnectionPool, type OutputChunkHandler, type SshSessionStreams } from './ssh-session.ts';

export interface SshShellOptions {
  readonly clock: Clock;
  readonly random: RandomSource;
  /** The user for the SSH login, by default `root`. Any other user runs every command through `sudo -n`. */
  readonly user?: string;
  readonly keyFiles?: readonly string[];
  readonly hostKeyFiles?: HostKeyFiles;
  readonly password?: string;
  /**
   * The host key fingerprint according to a trusted source, such as a UniFi controller. Entries in known_hosts files take precedence over
   * it.
   */
  readonly reportedFingerprint?: string;
  /** Accepts a host key signature with SHA-1. This is only set for network devices. */
  readonly allowSha1?: boolean;
  readonly port?: number;
  /** Returns the SSH port of a cluster node. If this function is given, its result takes precedence over `port`. */
  readonly getNodePort?: (node: string) => number;
  readonly connectTimeoutMs?: number;
  readonly keepaliveMs?: number;
  readonly keepaliveCount?: number;
  /** Says how commands gain root privileges. By default, every user except root uses `sudo`. */
  readonly elevation?: PrivilegeElevation;
}

export interface SshShell extends Shell {
  close(): void;
}

const connectionDefaults = { port: 22, connectTimeoutMs: 10_000, keepaliveMs: 15_000, keepaliveCount: 4 };
/** The number of concurrent commands per connection stays below sshd's default limit of 10 sessions (MaxSessions). */
const maxChannels = 8;

/**
 * Creates a shell that runs commands over SSH. A command's timeout starts when an SSH channel becomes available, and includes the time to
 * connect. In a batch, each timeout starts when the previous command ends. If sudo refuses a command, the error has the kind `login`.
 */
export function createSshShell(options: SshShellOptions): SshShell {
  const { clock, random, user = 'root' } = options;
  const elevation = options.elevation ?? (user === 'root' ? 'none' : 'sudo');
  const pool = new SshConnectionPool(maxChannels, (node, address, signal) => openConnection(options, node, address, user, signal));

  /**
   * Runs several commands in one SSH session.
   *
   * @returns the results up to and including the first command that exceeded its output limit.
   * @throws ShellError if the batch could not be started or ended early.
   */
  const runBatch = async (host: Host, commands: NonEmptyCommandList): Promise<readonly CommandResult[]> => {
    const [first] = commands;
    const marker = createRandomOutputDelimiter(random);
    const output = new CommandBatchOutputParser(marker, commands);
    const results: CommandResult[] = [];
    let since = clock.elapsed();
    const recordResult = (commandResult: CommandResultWithoutDuration, deadline: Deadline): void => {
      results.push({ ...commandResult, tookMs: clock.elapsed() - since });
      since = clock.elapsed();
      const next = commands[results.length];
      if (next !== undefined) deadline.renew(getWaitInBatchMs(next));
    };
    const getCurrentCommand = (): ShellCommand => commands[results.length] ?? first;
    const createHandler =
      (stream: 'stdout' | 'stderr'): OutputChunkHandler =>
      (chunk, abortSession, deadline) => {
        for (const commandResult of output.push(stream, chunk)) recordResult(commandResult, deadline);
        if (output.tooLong) abortSession(formatOutputLimitError(getCurrentCommand()));
      };
    const request = {
      host,
      deadlineMs: getWaitInBatchMs(first),
      script: wrapInPosixShell(buildCommandBatchScript(commands, elevation)),
      getCurrentArgv: () => getCurrentCommand().argv,
    };
    try {
      await runSshSession(pool, clock, request, {
        stdin: `${marker}\n`,
        onStdout: createHandler('stdout'),
        onStderr: createHandler('stderr'),
      });
    } catch (error) {
      if (!output.tooLong || !output.hasStarted) throw error;
      return [...results, { ...buildOutputTooLargeResult(getCurrentCommand()), tookMs: clock.elapsed() - since }];
    }
    if (!output.hasStarted) throw createNotStartedError(host, first.argv, user, output.trailingStderr);
    if (results.length !== commands.length) {
      const detail = `the remote shell exited after ${results.length} of ${commands.length} commands: ${output.trailingStderr}`;
      throw new ShellError('no-answer', host.name, getCurrentCommand().argv, detail);
    }
    return results;
  };

  return {
    async run(host, command) {
      const started = clock.elapsed();
      const marker = createRandomOutputDelimiter(random);
      const getMaxBytes = () => command.maxOutputBytes ?? DEFAULT_MAX_OUTPUT_BYTES;
      const [stdout, stderr] = [new DelimitedOutputParser(marker, 1, getMaxBytes), new DelimitedOutputParser(marker, 1, getMaxBytes)];
      const startedStreams = new Set<DelimitedOutputParser>();
      const createHandler =
        (output: DelimitedOutputParser): OutputChunkHandler =>
        (chunk, abortSession) => {
          if (output.push(chunk).length > 0) startedStreams.add(output);
          if (output.tooLong) abortSession(formatOutputLimitError(command));
        };
      const script = wrapInPosixShell(buildSingleCommandScript(command, elevation, marker));
      const streams: SshSessionStreams = { stdin: command.stdin ?? '', onStdout: createHandler(stdout), onStderr: createHandler(stderr) };
      const exitCode = await runSshSession(
        pool,
        clock,
        { host, deadlineMs: command.deadlineMs, script, getCurrentArgv: () => command.argv },
        streams,
      );
      const [out, err] = [stdout.rest().toString('utf8'), stderr.rest().toString('utf8')];
      if (startedStreams.size < 2) throw createNotStartedError(host, command.argv, user, `${out}${err}`.trim() || 'no error message');
      const result: CommandResult = { exitCode, stdout: out, stderr: err, tookMs: clock.elapsed() - started };
      assertSudoAllowed(host, command, result, elevation, user);
      return result;
    },

    async runAll(host, commands) {
      const results = await runAllCommandsInBatches(commands, (remaining) => runBatch(host, remaining));
      return results.map((result, index) => {
        const command = commands[index];
        if (command !== undefined && command.isOptional !== true) assertSudoAllowed(host, command, result, elevation, user);
        const refusal = elevation === 'sudo' ? findSudoRefusal(result.exitCode, result.stderr) : undefined;
        return refusal === undefined ? result : { ...result, failure: refusal };
      });
    },

    disconnect(host) {
      pool.drop(host.name);
      return Promise.resolve();
    },

    close() {
      pool.dropAll();
    },
  };
}

/** Creates the shell for machines outside the cluster. Each is reached with the user, address and port from the configuration. */
export function createMachineSshShell(options: Omit<SshShellOptions, 'user'>, logins: CredentialsByConfigKey = {}): Shell {
  const shells = new Map<string, Shell>();
  const withShell = <T>({ name, ssh: sshTarget }: Host, action: (shell: Shell, sshHost: Host) => Promise<T>): Promise<T> => {
    if (sshTarget === undefined) throw new Error(`${name} has no SSH settings`);
    const { user, port, address, device } = sshTarget;
    const key = JSON.stringify([user, port, device]);
    const shell = shells.get(key) ?? createSshShell({ ...options, user, ...omitUndefined({ port }), ...getDeviceOptions(device, logins) });
    shells.set(key, shell);
    // The machine is named by its address and port here, because its host key is stored under that name.
    return action(shell, { name: formatKnownHostsName(sshTarget), address, own: false });
  };
  return {
    run: async (host, command) => withShell(host, (shell, sshHost) => shell.run(sshHost, command)),
    runAll: async (host, commands) => withShell(host, (shell, sshHost) => shell.runAll(sshHost, commands)),
    disconnect: async (host) => withShell(host, (shell, sshHost) => shell.disconnect(sshHost)),
  };
}

function getDeviceOptions(device: NetworkDeviceSshLogin | undefined, logins: CredentialsByConfigKey): Partial<SshShellOptions> {
  if (device === undefined) return {};
  const login = logins[device.password ?? ''];
  // No keys are offered if there is a password, because small SSH servers disconnect after a few rejected keys.
  const password = login !== undefined && 'password' in login ? { password: login.password, keyFiles: [] } : {};
  return { elevation: 'none', allowSha1: true, ...password, ...omitUndefined({ reportedFingerprint: device.hostKey }) };
}

async function openConnection(
  options: SshShellOptions,
  node: string,
  address: string,
  user: string,
  signal: AbortSignal,
): Promise<SshConnection> {
  const nodePort = options.getNodePort?.(node);
  const [known, keys] = await Promise.all([
    readKnownHostKeys(node, options.hostKeyFiles ?? clusterHostKeyFiles, options.reportedFingerprint, nodePort).catch((error: Error) => {
      throw new SshConnectError('host-key', error.message, { cause: error });
    }),
    readPrivateKeys(options.keyFiles ?? clusterPrivateKeyFiles),
  ]);
  return SshConnection.open(
    { ...connectionDefaults, ...options, ...omitUndefined({ port: nodePort }), address, user, known, keys },
    signal,
  );
}

function createNotStartedError(host: Host, argv: Argv, user: string, output: string): ShellError {
  return new ShellError('login', host.name, argv, `the login shell of ${user} did not run the command: ${output}`);
}

/** The host itself ends an optional command at its deadline, so the wait for that result is longer. */
function getWaitInBatchMs(command: ShellCommand): number {
  return getBatchDeadlineMs([command]);
}

function assertSudoAllowed(host: Host, command: ShellCommand, result: CommandResult, elevation: PrivilegeElevation, user: string): void {
  const refusal = elevation === 'sudo' ? findSudoRefusal(result.exitCode, result.stderr) : undefined;
  if (refusal === undefined) return;
  const detail = `sudo does not allow ${user} to run ${command.argv[0]} (${refusal})`;
  throw new ShellError('login', host.name, command.argv, detail, { isSudoRefusal: true });
}
