/**
 * Commands on the own node. Each child leads a process group and session of its own: a ^C in our terminal does not reach it, and when a deadline
 * passes all that it started ends with it.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { Clock } from '../../ports/clock.ts';
import { ShellError, type CommandResult, type ShellCommand, type Host, type Shell } from '../../ports/shell.ts';
import { startDeadline } from './deadline.ts';
import { COMMAND_ENV, DEFAULT_MAX_OUTPUT_BYTES } from './environment.ts';
import { assertReadOnlyCommands, failureIfKilled, buildOutputLimitResult, formatOutputLimitError } from './marked-output.ts';
import { killProcessGroup, signalProcessGroup } from '../process/process-group.ts';

/** Runs commands here, whatever host it is given: `createClusterShell` sends it only the own node. Too much output is a ShellFailure. */
export function createLocalShell({ clock }: { readonly clock: Clock }): Shell {
  return {
    run: (host, command) => runCommand(clock, host, command, 'fails'),
    async runAll(host, commands) {
      assertReadOnlyCommands(commands);
      const answers: CommandResult[] = [];
      for (const command of commands) answers.push(await runCommand(clock, host, command, 'answers'));
      return answers;
    },
    disconnect: () => Promise.resolve(),
  };
}

/** Process groups of commands that only read: they are ended with this process. */
const readOnlyProcessGroups = new Set<number>();
process.on('exit', () => {
  for (const leader of readOnlyProcessGroups) signalProcessGroup(leader, 'SIGTERM');
});

type ProcessEnd =
  | { readonly how: 'ended'; readonly exitCode: number | null; readonly signal: NodeJS.Signals | null }
  | { readonly how: 'not-started'; readonly error: NodeJS.ErrnoException }
  | { readonly how: 'late' | 'too-long' };

/** @param ended whether a command that a signal or too much output ended fails, or answers as a shell would, so that a batch goes on */
async function runCommand(clock: Clock, host: Host, command: ShellCommand, ended: 'fails' | 'answers'): Promise<CommandResult> {
  const { argv, deadlineMs } = command;
  const started = clock.elapsed();
  const { end, stdout, stderr } = await spawnAndCollect(command, clock).catch((error: NodeJS.ErrnoException) => {
    // Some errors are thrown at once, such as too long arguments.
    if (error.syscall === undefined) throw error;
    return { end: { how: 'not-started', error } as const, stdout: '', stderr: '' };
  });
  const answer = (exitCode: number, errors = stderr): CommandResult => ({
    exitCode,
    stdout,
    stderr: errors,
    tookMs: clock.elapsed() - started,
  });
  const fail = (kind: 'no-answer' | 'unreachable', detail: string) => new ShellError(kind, host.name, argv, detail);
  switch (end.how) {
    case 'late':
      throw fail('no-answer', `no answer within ${deadlineMs} ms; it was ended`);
    case 'too-long':
      if (ended === 'answers') return { ...buildOutputLimitResult(command), tookMs: clock.elapsed() - started };
      throw fail('no-answer', formatOutputLimitError(command));
    case 'not-started':
      if (end.error.code === 'ENOENT') return answer(127, `${argv[0]}: not found\n`);
      if (end.error.code === 'EACCES') return answer(126, `${argv[0]}: cannot be executed\n`);
      throw fail('unreachable', `could not be started: ${end.error.message}`);
    case 'ended': {
      if (end.signal === null) return answer(end.exitCode ?? 1);
      if (ended === 'fails') throw fail('no-answer', `was ended by ${end.signal}`);
      const exitCode = 128 + constants.signals[end.signal];
      return { ...answer(exitCode), ...failureIfKilled(exitCode) };
    }
  }
}

async function spawnAndCollect(
  { argv: [program, ...args], stdin, deadlineMs, effect, maxOutputBytes: mostBytes = DEFAULT_MAX_OUTPUT_BYTES }: ShellCommand,
  clock: Clock,
): Promise<{ readonly end: ProcessEnd; readonly stdout: string; readonly stderr: string }> {
  const printed: Readonly<Record<'stdout' | 'stderr', Buffer[]>> = { stdout: [], stderr: [] };
  // In `/`: nothing would start if our own folder is gone.
  const child = spawn(program, args, { cwd: '/', env: COMMAND_ENV, detached: true, stdio: 'pipe' });
  const { pid } = child;
  if (pid !== undefined && effect === 'reads') readOnlyProcessGroups.add(pid);
  const due = startDeadline(clock, deadlineMs);
  const end = await new Promise<ProcessEnd>((resolve) => {
    due.signal.addEventListener('abort', () => resolve({ how: 'late' }));
    child.on('error', (error) => resolve({ how: 'not-started', error }));
    child.on('close', (exitCode, signal) => resolve({ how: 'ended', exitCode, signal }));
    for (const name of ['stdout', 'stderr'] as const) {
      let bytes = 0;
      child[name].on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes <= mostBytes) printed[name].push(chunk);
        else resolve({ how: 'too-long' });
      });
    }
    // It may end without having read its input.
    child.stdin.on('error', () => undefined);
    child.stdin.end(stdin);
  });
  due.stop();
  if (pid !== undefined) readOnlyProcessGroups.delete(pid);
  if (end.how === 'late' || end.how === 'too-long') {
    // A daemon that left the group may keep the other end open, and we would never exit.
    child.stdout.destroy();
    child.stderr.destroy();
    await killProcessGroup(clock, pid);
  }
  const text = (name: 'stdout' | 'stderr') => (end.how === 'ended' ? Buffer.concat(printed[name]).toString('utf8') : '');
  return { end, stdout: text('stdout'), stderr: text('stderr') };
}
