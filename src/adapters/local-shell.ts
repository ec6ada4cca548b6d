/**
 * Commands on the own node. Each child leads a process group and session of its own: a ^C in our terminal does not reach it, and when a deadline
 * passes all that it started ends with it.
 */
import { spawn } from 'node:child_process';
import { constants } from 'node:os';
import type { Clock } from '../ports/clock.ts';
import { ShellFailure, type Answer, type Command, type Host, type Shell } from '../ports/shell.ts';
import { deadline } from './deadline.ts';
import { COMMAND_ENV, USUAL_OUTPUT_BYTES } from './environment.ts';
import { mustOnlyRead, ofKilled, tooLongAnswer, tooLongText } from './marked-output.ts';
import { killGroup, signalGroup } from './process-group.ts';

/** Runs commands here, whatever host it is given: `clusterShell` sends it only the own node. Too much output is a ShellFailure. */
export function localShell({ clock }: { readonly clock: Clock }): Shell {
  return {
    run: (host, command) => run(clock, host, command, 'fails'),
    async runAll(host, commands) {
      mustOnlyRead(commands);
      const answers: Answer[] = [];
      for (const command of commands) answers.push(await run(clock, host, command, 'answers'));
      return answers;
    },
    disconnect: () => Promise.resolve(),
  };
}

/** Process groups of commands that only read: they are ended with this process. */
const reading = new Set<number>();
process.on('exit', () => {
  for (const leader of reading) signalGroup(leader, 'SIGTERM');
});

type End =
  | { readonly how: 'ended'; readonly exitCode: number | null; readonly signal: NodeJS.Signals | null }
  | { readonly how: 'not-started'; readonly error: NodeJS.ErrnoException }
  | { readonly how: 'late' | 'too-long' };

/** @param ended whether a command that a signal or too much output ended fails, or answers as a shell would, so that a batch goes on */
async function run(clock: Clock, host: Host, command: Command, ended: 'fails' | 'answers'): Promise<Answer> {
  const { argv, deadlineMs } = command;
  const started = clock.elapsed();
  const { end, stdout, stderr } = await outputOf(command, clock).catch((error: NodeJS.ErrnoException) => {
    // Some errors are thrown at once, such as too long arguments.
    if (error.syscall === undefined) throw error;
    return { end: { how: 'not-started', error } as const, stdout: '', stderr: '' };
  });
  const answer = (exitCode: number, errors = stderr): Answer => ({ exitCode, stdout, stderr: errors, tookMs: clock.elapsed() - started });
  const fail = (kind: 'no-answer' | 'unreachable', detail: string) => new ShellFailure(kind, host.name, argv, detail);
  switch (end.how) {
    case 'late':
      throw fail('no-answer', `no answer within ${deadlineMs} ms; it was ended`);
    case 'too-long':
      if (ended === 'answers') return { ...tooLongAnswer(command), tookMs: clock.elapsed() - started };
      throw fail('no-answer', tooLongText(command));
    case 'not-started':
      if (end.error.code === 'ENOENT') return answer(127, `${argv[0]}: not found\n`);
      if (end.error.code === 'EACCES') return answer(126, `${argv[0]}: cannot be executed\n`);
      throw fail('unreachable', `could not be started: ${end.error.message}`);
    case 'ended': {
      if (end.signal === null) return answer(end.exitCode ?? 1);
      if (ended === 'fails') throw fail('no-answer', `was ended by ${end.signal}`);
      const exitCode = 128 + constants.signals[end.signal];
      return { ...answer(exitCode), ...ofKilled(exitCode) };
    }
  }
}

async function outputOf(
  { argv: [program, ...args], stdin, deadlineMs, effect, mostBytes = USUAL_OUTPUT_BYTES }: Command,
  clock: Clock,
): Promise<{ readonly end: End; readonly stdout: string; readonly stderr: string }> {
  const printed: Readonly<Record<'stdout' | 'stderr', Buffer[]>> = { stdout: [], stderr: [] };
  // In `/`: nothing would start if our own folder is gone.
  const child = spawn(program, args, { cwd: '/', env: COMMAND_ENV, detached: true, stdio: 'pipe' });
  const { pid } = child;
  if (pid !== undefined && effect === 'reads') reading.add(pid);
  const due = deadline(clock, deadlineMs);
  const end = await new Promise<End>((resolve) => {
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
  if (pid !== undefined) reading.delete(pid);
  if (end.how === 'late' || end.how === 'too-long') {
    // A daemon that left the group may keep the other end open, and we would never exit.
    child.stdout.destroy();
    child.stderr.destroy();
    await killGroup(clock, pid);
  }
  const text = (name: 'stdout' | 'stderr') => (end.how === 'ended' ? Buffer.concat(printed[name]).toString('utf8') : '');
  return { end, stdout: text('stdout'), stderr: text('stderr') };
}
