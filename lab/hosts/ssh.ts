/** The lab connects to its hosts over ssh from the switch's address, with a key that only the lab has. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { tryCommand } from '../command.ts';
import { stretchTimeoutMs } from '../machine-load.ts';
import type { CommandCaller } from '../cluster/command-socket.ts';
import type { CommandOutcome } from '../command.ts';

export class LabSsh {
  /** @param folder The folder that contains `lab_key` and a `known_hosts` file with all hosts. */
  constructor(private readonly folder: string) {}

  /** Returns the arguments for `ssh`, without the command. Connections are shared, because opening one costs more than most commands. */
  argv(address: string): readonly string[] {
    const options = {
      BatchMode: 'yes',
      ConnectTimeout: '10',
      ServerAliveInterval: '2',
      ServerAliveCountMax: '5',
      LogLevel: 'ERROR',
      IdentitiesOnly: 'yes',
      IdentityFile: join(this.folder, 'lab_key'),
      UserKnownHostsFile: join(this.folder, 'known_hosts'),
      GlobalKnownHostsFile: 'none',
      StrictHostKeyChecking: 'yes',
      ControlMaster: 'auto',
      ControlPath: join(this.folder, 'ssh-%C'),
      ControlPersist: '60',
    };
    return ['-F', 'none', ...Object.entries(options).flatMap(([key, value]) => ['-o', `${key}=${value}`]), `root@${address}`];
  }

  /** Runs a shell command as root. Exit code 255 can come from ssh or from the command. */
  async try(address: string, script: string, timeoutMs = 120_000): Promise<CommandOutcome> {
    return tryCommand(['ssh', ...this.argv(address), '--', script], { timeoutMs: stretchTimeoutMs(timeoutMs) });
  }

  /** Runs a shell command as root, streams its output to the caller, and returns its exit code. */
  async hand(address: string, script: string, { stdin, killed, print }: CommandCaller): Promise<number> {
    const child = spawn('ssh', [...this.argv(address), '--', script], {
      stdio: 'pipe',
      signal: killed,
      env: { ...process.env, LC_ALL: 'C' },
    });
    // The command may exit without reading its input.
    child.stdin.on('error', () => undefined);
    child.stdin.end(stdin);
    const ended = new Promise<number>((resolve) => {
      child.on('error', () => resolve(255));
      child.on('close', (exitCode) => resolve(exitCode ?? 255));
    });
    const listen = async (stream: 'stdout' | 'stderr') => {
      for await (const bytes of child[stream] as AsyncIterable<Buffer>) await print(stream, bytes);
    };
    await Promise.all([listen('stdout'), listen('stderr')]);
    return ended;
  }

  /**
   * Runs a shell command as root and returns its stdout.
   *
   * @throws Error with the command's output if it fails.
   */
  async run(address: string, script: string, timeoutMs = 120_000): Promise<string> {
    const outcome = await this.try(address, script, timeoutMs);
    if (outcome.exitCode === 0) return outcome.stdout;
    throw new Error(`on ${address}: ${script}\nexit code ${outcome.exitCode}\n${outcome.stdout}${outcome.stderr}`);
  }

  /** Waits until the host has booted, even if some of its services have failed. */
  async booted(name: string, address: string): Promise<void> {
    await pollUntil(`an answer from ${name}`, 300_000, async () =>
      (await this.try(address, '/usr/bin/systemctl is-system-running --wait')).exitCode === 255 ? undefined : true,
    );
  }
}

/**
 * Calls `poll` until it returns a value.
 *
 * @throws Error that names `what` if the timeout expires. The timeout is stretched while the machine is overloaded.
 */
export async function pollUntil<T>(what: string, deadlineMs: number, poll: () => Promise<T | undefined>, intervalMs = 100): Promise<T> {
  const startedMs = Date.now();
  let timeoutMs = deadlineMs;
  for (;;) {
    const answer = await poll();
    if (answer !== undefined) return answer;
    timeoutMs = Math.max(timeoutMs, stretchTimeoutMs(deadlineMs));
    if (Date.now() - startedMs > timeoutMs) throw new Error(`not within ${Math.round(timeoutMs / 1000)} s: ${what}`);
    await delay(intervalMs);
  }
}
