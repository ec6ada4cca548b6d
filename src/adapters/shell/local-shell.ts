/**
 * Runs commands on the local node. Each child process gets its own process group and session, so that Ctrl-C in our terminal does not reach
 * it and a timeout kills everything it started.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import { formatDuration } from '../../model/text/format.ts';
import type { Clock } from '../../ports/clock.ts';
import { ShellError, type CommandResult, type ShellCommand, type Host, type Shell } from '../../ports/shell.ts';
import { startDeadline } from './deadline.ts';
import { COMMAND_ENV, DEFAULT_MAX_OUTPUT_BYTES } from './environment.ts';
import { assertReadOnlyCommands, getFailureIfKilledBySigkill, buildOutputTooLargeResult, formatOutputLimitError } from './marked-output.ts';
import { killProcessGroup, signalProcessGroup } from '../process/process-group.ts';

export interface FinishedProcess {
  readonly end: ProcessEnd;
  readonly stdout: string;
  readonly stderr: string;
}

/** Returns `undefined` if the command has to be started as a child process instead. */
export type ProcessRunner = (command: ShellCommand) => Promise<FinishedProcess | undefined>;

interface LocalShellOptions {
  readonly clock: Clock;
  readonly tryFirst?: ProcessRunner;
}

/**
 * Creates a shell that runs every command on this machine, whichever host is passed. A command that exceeds its output limit causes a
 * ShellError.
 */
export function createLocalShell(options: LocalShellOptions): Shell {
  return {
    run: (host, command) => runCommand(options, host, command, 'fails'),
    async runAll(host, commands) {
      assertReadOnlyCommands(commands);
      const results: CommandResult[] = [];
      for (const command of commands) results.push(await runCommand(options, host, command, 'answers'));
      return results;
    },
    disconnect: () => Promise.resolve(),
  };
}

/**
 * Holds the process groups of running read-only commands. They are killed when proxroll exits, which is safe because they change nothing.
 */
const readOnlyProcessGroups = new Set<number>();
process.on('exit', () => {
  for (const leader of readOnlyProcessGroups) signalProcessGroup(leader, 'SIGTERM');
});

type ProcessEnd =
  | { readonly kind: 'ended'; readonly exitCode: number | null; readonly signal: NodeJS.Signals | null }
  | { readonly kind: 'not-started'; readonly error: NodeJS.ErrnoException }
  | { readonly kind: 'timeout' | 'too-long' };

/**
 * Runs one command on the local machine.
 *
 * @param onKilled Decides what happens if the command is killed or prints too much output. With `fails`, an error is thrown. With
 * `answers`, a failed result is returned, so that the rest of a batch can still run.
 */
async function runCommand(
  { clock, tryFirst }: LocalShellOptions,
  host: Host,
  command: ShellCommand,
  onKilled: 'fails' | 'answers',
): Promise<CommandResult> {
  const { argv, deadlineMs } = command;
  const started = clock.elapsed();
  const execute = async (): Promise<FinishedProcess> => (await tryFirst?.(command)) ?? spawnAndCollect(command, clock);
  const { end, stdout, stderr } = await execute().catch((error: NodeJS.ErrnoException) => {
    // spawn throws some errors synchronously, for example if the arguments are too long.
    if (error.syscall === undefined) throw error;
    return { end: { kind: 'not-started', error } as const, stdout: '', stderr: '' };
  });
  const result = (exitCode: number, errors = stderr): CommandResult => ({
    exitCode,
    stdout,
    stderr: errors,
    tookMs: clock.elapsed() - started,
  });
  const fail = (kind: 'no-answer' | 'unreachable', detail: string) => new ShellError(kind, host.name, argv, detail);
  switch (end.kind) {
    case 'timeout': {
      const failure = `no answer within ${formatDuration(deadlineMs)}, so the command was killed`;
      if (onKilled === 'answers' && command.isOptional === true) return { ...result(137), failure };
      throw fail('no-answer', failure);
    }
    case 'too-long':
      if (onKilled === 'answers') return { ...buildOutputTooLargeResult(command), tookMs: clock.elapsed() - started };
      throw fail('no-answer', formatOutputLimitError(command));
    case 'not-started':
      if (end.error.code === 'ENOENT') return result(127, `${argv[0]}: not found\n`);
      if (end.error.code === 'EACCES') return result(126, `${argv[0]}: cannot be executed\n`);
      throw fail('unreachable', `${argv[0]} could not be started: ${end.error.message}`);
    case 'ended': {
      if (end.signal === null) return result(end.exitCode ?? 1);
      if (onKilled === 'fails') throw fail('no-answer', `the command was killed by ${end.signal}`);
      const exitCode = 128 + constants.signals[end.signal];
      return { ...result(exitCode), ...getFailureIfKilledBySigkill(exitCode) };
    }
  }
}

async function spawnAndCollect(
  { argv: [program, ...args], stdin, deadlineMs, effect, maxOutputBytes: mostBytes = DEFAULT_MAX_OUTPUT_BYTES }: ShellCommand,
  clock: Clock,
): Promise<FinishedProcess> {
  const chunks: Readonly<Record<'stdout' | 'stderr', Buffer[]>> = { stdout: [], stderr: [] };
  // The command runs in `/`, because it could not start if our own working directory had been deleted.
  const child = spawn(program, args, { cwd: '/', env: COMMAND_ENV, detached: true, stdio: 'pipe' });
  const { pid } = child;
  if (pid !== undefined && effect === 'reads') readOnlyProcessGroups.add(pid);
  const deadline = startDeadline(clock, deadlineMs);
  const end = await new Promise<ProcessEnd>((resolve) => {
    deadline.signal.addEventListener('abort', () => resolve({ kind: 'timeout' }));
    child.on('error', (error) => resolve({ kind: 'not-started', error }));
    child.on('close', (exitCode, signal) => resolve({ kind: 'ended', exitCode, signal }));
    for (const name of ['stdout', 'stderr'] as const) {
      let bytes = 0;
      child[name].on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes <= mostBytes) chunks[name].push(chunk);
        else resolve({ kind: 'too-long' });
      });
    }
    // Errors on stdin are ignored, because the command may exit without reading its input.
    child.stdin.on('error', () => undefined);
    child.stdin.end(stdin);
  });
  deadline.stop();
  if (pid !== undefined) readOnlyProcessGroups.delete(pid);
  if (end.kind === 'timeout' || end.kind === 'too-long') {
    // The output pipes are closed explicitly. A daemon started by the command may keep them open, which would prevent proxroll from
    // exiting.
    child.stdout.destroy();
    child.stderr.destroy();
    await killProcessGroup(clock, pid);
  }
  const text = (name: 'stdout' | 'stderr') => (end.kind === 'ended' ? Buffer.concat(chunks[name]).toString('utf8') : '');
  return { end, stdout: text('stdout'), stderr: text('stderr') };
}
