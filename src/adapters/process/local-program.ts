/**
 * Runs local helper programs such as sendmail, ssh-keygen or a command that prints a secret. Commands that inspect or change the cluster
 * use `local-shell.ts` instead.
 */
import type { Result } from 'execa';
import { formatBytes, formatDuration } from '../../model/text/format.ts';
import { COMMAND_ENV, DEFAULT_MAX_OUTPUT_BYTES } from '../shell/environment.ts';
import { SIGTERM_TO_SIGKILL_DELAY_MS, signalProcessGroup } from './process-group.ts';

export interface LocalProgramOptions {
  readonly timeoutMs?: number;
  readonly input?: string;
  /** If set, the program gets exactly these environment variables and no others. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /**
   * If true, the program uses proxroll's terminal and working directory, so that it can ask for a passphrase. Otherwise the program runs in
   * its own process group, where Ctrl-C does not reach it.
   */
  readonly foreground?: boolean;
}

export interface LocalProgramResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

type FailureKind = 'not-found' | 'not-started' | 'timeout' | 'killed' | 'too-much-output';

/**
 * Thrown if a local program could not be started or did not exit normally. The message never quotes the program's arguments or output,
 * because both may contain secrets.
 */
export class LocalProgramError extends Error {
  override readonly name = 'LocalProgramError';
  constructor(
    program: string,
    readonly kind: FailureKind,
    readonly detail: string,
  ) {
    super(`${program}: ${detail}`);
  }
}

/**
 * @returns the exit code and output of a program that exited by itself, whether it succeeded or not.
 * @throws LocalProgramError in every other case, so that partial output is never mistaken for a result.
 */
export async function runLocalProgram(
  [program = '', ...args]: readonly string[],
  { timeoutMs = 30_000, input = '', env = COMMAND_ENV, foreground = false }: LocalProgramOptions = {},
): Promise<LocalProgramResult> {
  // execa is imported lazily, because most proxroll commands never need it and loading it slows down startup.
  const { execa } = await import('execa');
  const subprocess = execa(program, args, {
    ...(foreground ? {} : { cwd: '/', detached: true }),
    env,
    extendEnv: false,
    input,
    timeout: timeoutMs,
    forceKillAfterDelay: SIGTERM_TO_SIGKILL_DELAY_MS,
    maxBuffer: DEFAULT_MAX_OUTPUT_BYTES,
    stripFinalNewline: false,
    reject: false,
    // execa's cleanup is disabled, because its signal handlers would end proxroll on SIGTERM before the current run could be paused.
    cleanup: false,
  });
  // This timer closes the output pipes. execa waits until they are closed, and a child of the program may keep them open long after the
  // program was killed.
  const closePipes = setTimeout(() => {
    subprocess.stdout.destroy();
    subprocess.stderr.destroy();
  }, timeoutMs + SIGTERM_TO_SIGKILL_DELAY_MS);
  const result = await subprocess;
  clearTimeout(closePipes);

  const { exitCode, stdout, stderr, timedOut, isMaxBuffer } = result;
  if (exitCode !== undefined && !timedOut && !isMaxBuffer) return { exitCode, stdout, stderr };
  if (!foreground && subprocess.pid !== undefined) signalProcessGroup(subprocess.pid, 'SIGKILL');
  throw new LocalProgramError(program, ...describeFailure(result, timeoutMs));
}

function describeFailure(
  { timedOut, isMaxBuffer, signal, code }: Pick<Result, 'timedOut' | 'isMaxBuffer' | 'signal' | 'code'>,
  timeoutMs: number,
): [kind: FailureKind, detail: string] {
  if (timedOut) return ['timeout', `no answer within ${formatDuration(timeoutMs)}`];
  if (isMaxBuffer) return ['too-much-output', `printed more than ${formatBytes(DEFAULT_MAX_OUTPUT_BYTES)}`];
  if (signal !== undefined) return ['killed', `killed by ${signal}`];
  if (code === 'ENOENT') return ['not-found', 'the program was not found'];
  return ['not-started', `could not be started (${code ?? 'unknown error'})`];
}
