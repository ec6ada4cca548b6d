/** Commands on other machines over ssh: one kept connection for each, with several commands at once on it. */
import { formatKnownHostsName } from '../../model/network/address.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { DeviceLogin } from '../../model/guests/guest.ts';
import type { CredentialsByConfigKey } from '../../model/network/credentials.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import { ShellError, type CommandResult, type Argv, type ShellCommand, type Host, type Shell } from '../../ports/shell.ts';
import type { Deadline } from '../shell/deadline.ts';
import { DEFAULT_MAX_OUTPUT_BYTES } from '../shell/environment.ts';
import { clusterHostKeyFiles, readKnownHostKeys, type HostKeyFiles } from './host-keys.ts';
import {
  BatchOutputParser,
  MarkedOutputParser,
  createOutputMarker,
  buildOutputLimitResult,
  formatOutputLimitError,
  runBatchesUntilComplete,
  type UntimedCommandResult,
  type NonEmptyCommandList,
} from '../shell/marked-output.ts';
import {
  buildBatchScript,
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
  /** `root` unless given. Another user runs every command through `sudo -n`. */
  readonly user?: string;
  readonly keyFiles?: readonly string[];
  readonly hostKeyFiles?: HostKeyFiles;
  readonly password?: string;
  /** The fingerprint of a host key that somebody trustworthy told; files that know the host count more. */
  readonly reportedFingerprint?: string;
  /** Accepts a host key signature with SHA-1. This is only set for network devices. */
  readonly allowSha1?: boolean;
  readonly port?: number;
  readonly connectTimeoutMs?: number;
  readonly keepaliveMs?: number;
  readonly keepaliveCount?: number;
  /** `sudo` for every user but root, unless given. */
  readonly elevation?: PrivilegeElevation;
}

export interface SshShell extends Shell {
  close(): void;
}

const connectionDefaults = { port: 22, connectTimeoutMs: 10_000, keepaliveMs: 15_000, keepaliveCount: 4 };
/** sshd allows 10 sessions on a connection (MaxSessions). */
const maxChannels = 8;

/**
 * A deadline counts from the moment a command has its place and includes the connection; in a batch each command has its own, counted from the end of
 * the one before. A sudo that refuses is a failure of kind `login`.
 */
export function createSshShell(options: SshShellOptions): SshShell {
  const { clock, random, user = 'root' } = options;
  const elevation = options.elevation ?? (user === 'root' ? 'none' : 'sudo');
  const peers = new SshConnectionPool(maxChannels, (node, address, signal) => openConnection(options, node, address, user, signal));

  /** @returns the answers up to the first command that printed too much, with its own @throws ShellError */
  const batch = async (host: Host, commands: NonEmptyCommandList): Promise<readonly CommandResult[]> => {
    const [first] = commands;
    const mark = createOutputMarker(random);
    const output = new BatchOutputParser(mark, commands);
    const answers: CommandResult[] = [];
    let since = clock.elapsed();
    const answered = (printed: UntimedCommandResult, due: Deadline): void => {
      answers.push({ ...printed, tookMs: clock.elapsed() - since });
      since = clock.elapsed();
      const next = commands[answers.length];
      if (next !== undefined) due.renew(next.deadlineMs);
    };
    const underWay = (): ShellCommand => commands[answers.length] ?? first;
    const take =
      (stream: 'stdout' | 'stderr'): OutputChunkHandler =>
      (chunk, giveUp, due) => {
        for (const printed of output.push(stream, chunk)) answered(printed, due);
        if (output.tooLong) giveUp(formatOutputLimitError(underWay()));
      };
    const order = {
      host,
      deadlineMs: first.deadlineMs,
      script: wrapInPosixShell(buildBatchScript(commands, elevation)),
      getCurrentArgv: () => underWay().argv,
    };
    try {
      await runSshSession(peers, clock, order, { stdin: `${mark}\n`, onStdout: take('stdout'), onStderr: take('stderr') });
    } catch (error) {
      if (!output.tooLong || !output.begun) throw error;
      return [...answers, { ...buildOutputLimitResult(underWay()), tookMs: clock.elapsed() - since }];
    }
    if (!output.begun) throw createNotStartedError(host, first.argv, user, output.complaint);
    if (answers.length !== commands.length) {
      const detail = `the batch ended after ${answers.length} of ${commands.length} commands: ${output.complaint}`;
      throw new ShellError('no-answer', host.name, underWay().argv, detail);
    }
    return answers;
  };

  return {
    async run(host, command) {
      const started = clock.elapsed();
      const mark = createOutputMarker(random);
      const mostBytes = () => command.maxOutputBytes ?? DEFAULT_MAX_OUTPUT_BYTES;
      const [stdout, stderr] = [new MarkedOutputParser(mark, 1, mostBytes), new MarkedOutputParser(mark, 1, mostBytes)];
      const begun = new Set<MarkedOutputParser>();
      const keep =
        (output: MarkedOutputParser): OutputChunkHandler =>
        (chunk, giveUp) => {
          if (output.push(chunk).length > 0) begun.add(output);
          if (output.tooLong) giveUp(formatOutputLimitError(command));
        };
      const script = wrapInPosixShell(buildSingleCommandScript(command, elevation, mark));
      const use: SshSessionStreams = { stdin: command.stdin ?? '', onStdout: keep(stdout), onStderr: keep(stderr) };
      const exitCode = await runSshSession(
        peers,
        clock,
        { host, deadlineMs: command.deadlineMs, script, getCurrentArgv: () => command.argv },
        use,
      );
      const [out, err] = [stdout.rest().toString('utf8'), stderr.rest().toString('utf8')];
      if (begun.size < 2) throw createNotStartedError(host, command.argv, user, `${out}${err}`.trim() || 'it printed no reason');
      const answer: CommandResult = { exitCode, stdout: out, stderr: err, tookMs: clock.elapsed() - started };
      assertSudoAllowed(host, command, answer, elevation, user);
      return answer;
    },

    async runAll(host, commands) {
      const answers = await runBatchesUntilComplete(commands, (some) => batch(host, some));
      commands.forEach((command, index) => {
        const answer = answers[index];
        if (answer !== undefined) assertSudoAllowed(host, command, answer, elevation, user);
      });
      return answers;
    },

    disconnect(host) {
      peers.drop(host.name);
      return Promise.resolve();
    },

    close() {
      peers.dropAll();
    },
  };
}

/** For machines outside the cluster, each with the user, address and port that the configuration names. */
export function createMachineSshShell(options: Omit<SshShellOptions, 'user'>, logins: CredentialsByConfigKey = {}): Shell {
  const shells = new Map<string, Shell>();
  const to = <T>({ name, ssh: way }: Host, act: (shell: Shell, there: Host) => Promise<T>): Promise<T> => {
    if (way === undefined) throw new Error(`${name} is not reached over ssh`);
    const { user, port, address, device } = way;
    const key = JSON.stringify([user, port, device]);
    const shell = shells.get(key) ?? createSshShell({ ...options, user, ...omitUndefined({ port }), ...getDeviceOptions(device, logins) });
    shells.set(key, shell);
    // Its host key is known by its address and port.
    return act(shell, { name: formatKnownHostsName(way), address, own: false });
  };
  return {
    run: async (host, command) => to(host, (shell, there) => shell.run(there, command)),
    runAll: async (host, commands) => to(host, (shell, there) => shell.runAll(there, commands)),
    disconnect: async (host) => to(host, (shell, there) => shell.disconnect(there)),
  };
}

function getDeviceOptions(device: DeviceLogin | undefined, logins: CredentialsByConfigKey): Partial<SshShellOptions> {
  if (device === undefined) return {};
  const login = logins[device.password ?? ''];
  // A few wrong keys, and a small server lets nobody in.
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
  const [known, keys] = await Promise.all([
    readKnownHostKeys(node, options.hostKeyFiles ?? clusterHostKeyFiles, options.reportedFingerprint).catch((error: Error) => {
      throw new SshConnectError('host-key', error.message, { cause: error });
    }),
    readPrivateKeys(options.keyFiles ?? clusterPrivateKeyFiles),
  ]);
  return SshConnection.open({ ...connectionDefaults, ...options, address, user, known, keys }, signal);
}

function createNotStartedError(host: Host, argv: Argv, user: string, seen: string): ShellError {
  return new ShellError('login', host.name, argv, `the login shell of ${user} did not start it: ${seen}`);
}

function assertSudoAllowed(host: Host, command: ShellCommand, answer: CommandResult, elevation: PrivilegeElevation, user: string): void {
  const refusal = elevation === 'sudo' ? findSudoRefusal(answer.exitCode, answer.stderr) : undefined;
  if (refusal === undefined) return;
  const next = `sudo on ${host.name} must let it run everything without asking, as the rule does that \`proxroll config sudoers\` prints`;
  throw new ShellError('login', host.name, command.argv, `sudo does not let ${user} run it (${refusal}); ${next}`);
}
