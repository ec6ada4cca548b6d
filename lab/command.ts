/** This file runs programs on the lab's machine. It takes argument arrays and never uses a shell. */
import { execa } from 'execa';

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
  readonly timeoutMs?: number;
}

export interface CommandOutcome {
  /** The exit code is 124 if the program timed out. */
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs a program and returns its result, even if it fails. */
export async function tryCommand(argv: readonly [string, ...string[]], options: RunOptions = {}): Promise<CommandOutcome> {
  const [program, ...rest] = argv;
  const result = await execa(program, rest, {
    reject: false,
    stripFinalNewline: false,
    env: { LC_ALL: 'C', ...options.env },
    ...(options.cwd === undefined ? {} : { cwd: options.cwd }),
    ...(options.input === undefined ? { stdin: 'ignore' as const } : { input: options.input }),
    ...(options.timeoutMs === undefined ? {} : { timeout: options.timeoutMs }),
  });
  const stderr = result.exitCode === undefined && result.stderr === '' ? (result.shortMessage ?? '') : result.stderr;
  return { exitCode: result.timedOut ? 124 : (result.exitCode ?? 127), stdout: result.stdout, stderr };
}

/**
 * Runs a program and returns its stdout.
 *
 * @throws Error with the last lines of output if the program fails.
 */
export async function run(argv: readonly [string, ...string[]], options: RunOptions = {}): Promise<string> {
  return getStdoutOrThrow(argv, await tryCommand(argv, options));
}

export function getStdoutOrThrow(argv: readonly string[], outcome: CommandOutcome): string {
  if (outcome.exitCode === 0) return outcome.stdout;
  const output = `${outcome.stdout}\n${outcome.stderr}`.trim().split('\n').slice(-15).join('\n');
  throw new Error(`${argv.join(' ')} failed with exit code ${outcome.exitCode}:\n${output}`);
}
