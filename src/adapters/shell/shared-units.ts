/**
 * Runs read-only commands outside the sandbox without a transient unit for each. Starting a unit costs systemd, the bus and the journal
 * more CPU time than most queries need, so a unit holds a shell that runs one command after another for a few seconds.
 */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { unwrapUnitCommand } from '../../clients/linux/systemd/sandbox.ts';
import { posixQuote, posixQuoteAll } from '../../model/text/posix-quote.ts';
import type { Clock } from '../../ports/clock.ts';
import type { RandomSource } from '../../ports/ports.ts';
import type { Argv, ShellCommand } from '../../ports/shell.ts';
import { startDeadline } from './deadline.ts';
import { COMMAND_ENV } from './environment.ts';
import type { FinishedProcess, ProcessRunner } from './local-shell.ts';
import { CommandBatchOutputParser, createRandomOutputDelimiter } from './marked-output.ts';

/** A shell is not kept for longer, so that it holds no replaced library and no mount in use. */
const maxAgeMs = 20_000;

/**
 * Each command gets pipes of its own. A container could otherwise keep the shell's, and write into the answers of other machines.
 * The function prints the marker before the command, and again with its exit code.
 */
const preamble = `exec 5>&1
run() {
  mark=$1; shift
  echo "$mark 0"; echo "$mark 0" >&2
  code=$({ { { "$@" 2>&1 >&3 3>&- 4>&- 5>&-; echo $? >&4; } | cat >&2; } 3>&1 | cat >&5; } 4>&1)
  [ -n "$code" ] && echo "$mark $code" && echo "$mark $code" >&2
}
`;

interface UnitShell {
  readonly streams: Readonly<Record<'stdin' | 'stdout' | 'stderr', Socket>>;
  /** Aborted when the shell's output has ended. */
  readonly ended: AbortSignal;
  /** Ends the program that has started the shell. It would only take memory, and be killed noisily when the service ends. */
  readonly endStarter: () => void;
  isTooOld: boolean;
}

/**
 * The runner takes only read-only commands that `wrapToRunOutsideSandbox` has wrapped. It also declines a command whose shell ends without
 * an answer, because a read-only command is safe to repeat.
 *
 * @param shellArgv - Starts a shell that reads its commands from stdin, and outlives its starter.
 */
export function createSharedUnitRunner(shellArgv: Argv, clock: Clock, random: RandomSource): ProcessRunner {
  const idle = new Set<UnitShell>();
  const close = (shell: UnitShell): void => {
    idle.delete(shell);
    shell.endStarter();
    for (const stream of Object.values(shell.streams)) stream.destroy();
  };
  const start = (): UnitShell => {
    const shell = startShell(shellArgv);
    shell.ended.addEventListener('abort', () => close(shell));
    setTimeout(() => {
      shell.isTooOld = true;
      if (idle.has(shell)) close(shell);
    }, maxAgeMs).unref();
    return shell;
  };
  return async (command) => {
    const { effect, stdin = '' } = command;
    const wrapped = effect === 'reads' ? unwrapUnitCommand(command.argv) : undefined;
    if (wrapped === undefined || [stdin, ...wrapped.argv].some((text) => text.includes('\0'))) return undefined;
    const [shell = start()] = idle;
    idle.delete(shell);
    const mark = createRandomOutputDelimiter(random);
    const answer = readAnswer(shell, mark, command, clock);
    // `printf` is built into the shell, so the input appears in no process list.
    const words = posixQuoteAll([mark, 'timeout', '-s', 'KILL', `${wrapped.timeoutS}`, ...wrapped.argv]);
    shell.streams.stdin.write(`printf %s ${posixQuote(stdin)} | run ${words} || exit\n`);
    const finished = await answer;
    if (finished?.end.kind === 'ended' && !shell.isTooOld && !shell.ended.aborted) idle.add(shell);
    else close(shell);
    return finished;
  };
}

/** The shell does not keep this process alive. It ends with its input, so also when this process is killed. */
function startShell(argv: Argv): UnitShell {
  // The input goes through another descriptor, because Node.js closes a child's stdin when that child exits.
  const args = ['-c', 'exec "$@" <&3 3<&-', 'sh', ...argv];
  const child = spawn('sh', args, { cwd: '/', env: COMMAND_ENV, detached: true, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
  const streams = { stdin: child.stdio[3] as Socket, stdout: child.stdout as Socket, stderr: child.stderr as Socket };
  const ended = new AbortController();
  const end = (): void => ended.abort('ended');
  child.on('error', end).unref();
  for (const stream of Object.values(streams)) stream.on('error', end).unref();
  streams.stdout.on('end', end);
  streams.stdin.write(preamble);
  return { streams, ended: ended.signal, endStarter: () => void child.kill('SIGKILL'), isTooOld: false };
}

async function readAnswer(
  { streams, ended, endStarter }: UnitShell,
  mark: string,
  command: ShellCommand,
  clock: Clock,
): Promise<FinishedProcess | undefined> {
  const deadline = startDeadline(clock, command.deadlineMs);
  const answered = new AbortController();
  const parser = new CommandBatchOutputParser(mark, [command]);
  const finished = await new Promise<FinishedProcess | undefined>((resolve) => {
    const giveUp = (kind: 'timeout' | 'too-long'): void => resolve({ end: { kind }, stdout: '', stderr: '' });
    deadline.signal.addEventListener('abort', () => giveUp('timeout'));
    ended.addEventListener('abort', () => resolve(undefined), { signal: answered.signal });
    for (const name of ['stdout', 'stderr'] as const)
      streams[name].on('data', (chunk: Buffer) => {
        const [result] = parser.push(name, chunk);
        if (parser.hasStarted) endStarter();
        if (parser.tooLong) giveUp('too-long');
        if (result !== undefined)
          resolve({ end: { kind: 'ended', exitCode: result.exitCode, signal: null }, stdout: result.stdout, stderr: result.stderr });
      });
  });
  deadline.stop();
  answered.abort('answered');
  for (const stream of [streams.stdout, streams.stderr]) stream.removeAllListeners('data');
  return finished;
}
