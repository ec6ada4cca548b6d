/** Commands on other machines over ssh: one kept connection for each, with several commands at once on it. */
import { sshPlace } from '../model/address.ts';
import { defined } from '../model/defined.ts';
import type { DeviceLogin } from '../model/guest.ts';
import type { Logins } from '../model/login.ts';
import type { Clock } from '../ports/clock.ts';
import type { Random } from '../ports/ports.ts';
import { ShellFailure, type Answer, type Argv, type Command, type Host, type Shell } from '../ports/shell.ts';
import type { Deadline } from './deadline.ts';
import { USUAL_OUTPUT_BYTES } from './environment.ts';
import { clusterHostKeyFiles, knownHostKeys, type HostKeyFiles } from './host-keys.ts';
import {
  BatchOutput,
  MarkedOutput,
  newMark,
  tooLongAnswer,
  tooLongText,
  untilAllAnswered,
  type Printed,
  type SomeCommands,
} from './marked-output.ts';
import { batchScript, inPosixShell, singleScript, sudoRefusal, type Elevation } from './remote-script.ts';
import { clusterKeyFiles, ConnectFailure, readPrivateKeys, SshConnection } from './ssh-connection.ts';
import { session, SshPeers, type Receiver, type SessionUse } from './ssh-session.ts';

export interface SshShellOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** `root` unless given. Another user runs every command through `sudo -n`. */
  readonly user?: string;
  readonly keyFiles?: readonly string[];
  readonly hostKeyFiles?: HostKeyFiles;
  readonly password?: string;
  /** The fingerprint of a host key that somebody trustworthy told; files that know the host count more. */
  readonly toldHostKey?: string;
  /** Accepts a host key signature with SHA-1. This is only set for network devices. */
  readonly allowSha1?: boolean;
  readonly port?: number;
  readonly connectTimeoutMs?: number;
  readonly keepaliveMs?: number;
  readonly keepaliveCount?: number;
  /** `sudo` for every user but root, unless given. */
  readonly elevation?: Elevation;
}

export interface SshShell extends Shell {
  close(): void;
}

const usual = { port: 22, connectTimeoutMs: 10_000, keepaliveMs: 15_000, keepaliveCount: 4 };
/** sshd allows 10 sessions on a connection (MaxSessions). */
const channels = 8;

/**
 * A deadline counts from the moment a command has its place and includes the connection; in a batch each command has its own, counted from the end of
 * the one before. A sudo that refuses is a failure of kind `login`.
 */
export function sshShell(options: SshShellOptions): SshShell {
  const { clock, random, user = 'root' } = options;
  const elevation = options.elevation ?? (user === 'root' ? 'none' : 'sudo');
  const peers = new SshPeers(channels, (node, address, signal) => openConnection(options, node, address, user, signal));

  /** @returns the answers up to the first command that printed too much, with its own @throws ShellFailure */
  const batch = async (host: Host, commands: SomeCommands): Promise<readonly Answer[]> => {
    const [first] = commands;
    const mark = newMark(random);
    const output = new BatchOutput(mark, commands);
    const answers: Answer[] = [];
    let since = clock.elapsed();
    const answered = (printed: Printed, due: Deadline): void => {
      answers.push({ ...printed, tookMs: clock.elapsed() - since });
      since = clock.elapsed();
      const next = commands[answers.length];
      if (next !== undefined) due.renew(next.deadlineMs);
    };
    const underWay = (): Command => commands[answers.length] ?? first;
    const take =
      (stream: 'stdout' | 'stderr'): Receiver =>
      (chunk, giveUp, due) => {
        for (const printed of output.push(stream, chunk)) answered(printed, due);
        if (output.tooLong) giveUp(tooLongText(underWay()));
      };
    const order = {
      host,
      deadlineMs: first.deadlineMs,
      script: inPosixShell(batchScript(commands, elevation)),
      underWay: () => underWay().argv,
    };
    try {
      await session(peers, clock, order, { stdin: `${mark}\n`, onStdout: take('stdout'), onStderr: take('stderr') });
    } catch (error) {
      if (!output.tooLong || !output.begun) throw error;
      return [...answers, { ...tooLongAnswer(underWay()), tookMs: clock.elapsed() - since }];
    }
    if (!output.begun) throw notStarted(host, first.argv, user, output.complaint);
    if (answers.length !== commands.length) {
      const detail = `the batch ended after ${answers.length} of ${commands.length} commands: ${output.complaint}`;
      throw new ShellFailure('no-answer', host.name, underWay().argv, detail);
    }
    return answers;
  };

  return {
    async run(host, command) {
      const started = clock.elapsed();
      const mark = newMark(random);
      const mostBytes = () => command.mostBytes ?? USUAL_OUTPUT_BYTES;
      const [stdout, stderr] = [new MarkedOutput(mark, 1, mostBytes), new MarkedOutput(mark, 1, mostBytes)];
      const begun = new Set<MarkedOutput>();
      const keep =
        (output: MarkedOutput): Receiver =>
        (chunk, giveUp) => {
          if (output.push(chunk).length > 0) begun.add(output);
          if (output.tooLong) giveUp(tooLongText(command));
        };
      const script = inPosixShell(singleScript(command, elevation, mark));
      const use: SessionUse = { stdin: command.stdin ?? '', onStdout: keep(stdout), onStderr: keep(stderr) };
      const exitCode = await session(peers, clock, { host, deadlineMs: command.deadlineMs, script, underWay: () => command.argv }, use);
      const [out, err] = [stdout.rest().toString('utf8'), stderr.rest().toString('utf8')];
      if (begun.size < 2) throw notStarted(host, command.argv, user, `${out}${err}`.trim() || 'it printed no reason');
      const answer: Answer = { exitCode, stdout: out, stderr: err, tookMs: clock.elapsed() - started };
      mustNotBeRefused(host, command, answer, elevation, user);
      return answer;
    },

    async runAll(host, commands) {
      const answers = await untilAllAnswered(commands, (some) => batch(host, some));
      commands.forEach((command, index) => {
        const answer = answers[index];
        if (answer !== undefined) mustNotBeRefused(host, command, answer, elevation, user);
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
export function machineSsh(options: Omit<SshShellOptions, 'user'>, logins: Logins = {}): Shell {
  const shells = new Map<string, Shell>();
  const to = <T>({ name, ssh: way }: Host, act: (shell: Shell, there: Host) => Promise<T>): Promise<T> => {
    if (way === undefined) throw new Error(`${name} is not reached over ssh`);
    const { user, port, address, device } = way;
    const key = JSON.stringify([user, port, device]);
    const shell = shells.get(key) ?? sshShell({ ...options, user, ...defined({ port }), ...optionsFor(device, logins) });
    shells.set(key, shell);
    // Its host key is known by its address and port.
    return act(shell, { name: sshPlace(way), address, own: false });
  };
  return {
    run: async (host, command) => to(host, (shell, there) => shell.run(there, command)),
    runAll: async (host, commands) => to(host, (shell, there) => shell.runAll(there, commands)),
    disconnect: async (host) => to(host, (shell, there) => shell.disconnect(there)),
  };
}

function optionsFor(device: DeviceLogin | undefined, logins: Logins): Partial<SshShellOptions> {
  if (device === undefined) return {};
  const login = logins[device.password ?? ''];
  // A few wrong keys, and a small server lets nobody in.
  const password = login !== undefined && 'password' in login ? { password: login.password, keyFiles: [] } : {};
  return { elevation: 'none', allowSha1: true, ...password, ...defined({ toldHostKey: device.hostKey }) };
}

async function openConnection(
  options: SshShellOptions,
  node: string,
  address: string,
  user: string,
  signal: AbortSignal,
): Promise<SshConnection> {
  const [known, keys] = await Promise.all([
    knownHostKeys(node, options.hostKeyFiles ?? clusterHostKeyFiles, options.toldHostKey).catch((error: Error) => {
      throw new ConnectFailure('host-key', error.message, { cause: error });
    }),
    readPrivateKeys(options.keyFiles ?? clusterKeyFiles),
  ]);
  return SshConnection.open({ ...usual, ...options, address, user, known, keys }, signal);
}

function notStarted(host: Host, argv: Argv, user: string, seen: string): ShellFailure {
  return new ShellFailure('login', host.name, argv, `the login shell of ${user} did not start it: ${seen}`);
}

function mustNotBeRefused(host: Host, command: Command, answer: Answer, elevation: Elevation, user: string): void {
  const refusal = elevation === 'sudo' ? sudoRefusal(answer.exitCode, answer.stderr) : undefined;
  if (refusal === undefined) return;
  const next = `sudo on ${host.name} must let it run everything without asking, as the rule does that \`proxroll config sudoers\` prints`;
  throw new ShellFailure('login', host.name, command.argv, `sudo does not let ${user} run it (${refusal}); ${next}`);
}
