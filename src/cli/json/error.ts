/** Describes the field `error`, which says why a command did not succeed. */
import type { CommanderError } from 'commander';
import type { ConfigProblem } from '../../config/load.ts';
import { errorCodeMeanings, getDefaultErrorCode, type ErrorCode } from '../errors/error-codes.ts';
import { explainError } from '../errors/error-messages.ts';
import { InvalidConfigError } from '../errors/errors.ts';
import { Exit, type ExitCode } from '../errors/exit-codes.ts';
import { advice, named, number, object, oneOf, optional, renderJson, text } from './json-type.ts';
import { configProblems } from './setup.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface JsonError {
  readonly code: ErrorCode;
  readonly message: string;
  readonly evidence: string;
  readonly advice: RichText;
  readonly exitCode: ExitCode;
  readonly problems?: readonly ConfigProblem[];
}

export const jsonError = named(
  'Error',
  'Why the command did not succeed.',
  object<JsonError>({
    code: [oneOf(...(Object.keys(errorCodeMeanings) as ErrorCode[])), 'The kind of failure. Later releases may add codes.'],
    message: [text, 'What happened, in one line.'],
    evidence: [text, 'What proxroll observed. It may be empty.'],
    advice: [advice, 'What to do next.'],
    exitCode: [number, "The command's exit code."],
    problems: [optional(configProblems), 'The mistakes in the configuration.'],
  }),
);

/**
 * Returns the one document that a command prints, or `undefined` if it has nothing to print.
 *
 * @param result - What the command had to say before it ended. A list cannot take an `error`, and its entries say what failed.
 * @param error - The error that ended the command, if any.
 */
export function buildFinalDocument(result: object | undefined, exit: ExitCode, error: JsonError | undefined): object | undefined {
  if (error === undefined && (exit === Exit.ok || Array.isArray(result))) return result;
  return { ...(Array.isArray(result) ? {} : result), error: renderJson(jsonError, error ?? describeExitCode(exit)) };
}

export function describeError(error: unknown): JsonError {
  const { code, headline, evidence, advice, exit } = explainError(error);
  return {
    code,
    message: headline,
    evidence,
    advice,
    exitCode: exit,
    ...(error instanceof InvalidConfigError ? { problems: error.problems } : {}),
  };
}

/** @param command - The command that rejected its arguments, such as `proxroll history node`. */
export function describeUsageError({ code, message }: CommanderError, command: string): JsonError {
  return {
    code: 'usage',
    // Commander has no message for a missing subcommand, because it prints the help instead.
    message:
      code === 'commander.help' ? `${command} needs a subcommand` : message.replace(/^(error|proxroll): /, '').replaceAll(/\s*\n\s*/g, ' '),
    evidence: '',
    advice: rich`see the usage: ${cmd`${command} --help`}`,
    exitCode: Exit.usage,
  };
}

function describeExitCode(exitCode: ExitCode): JsonError {
  const code = getDefaultErrorCode(exitCode);
  return {
    code,
    message: `the command ended with exit code ${exitCode} (${code})`,
    evidence: '',
    advice: rich`the other fields of this output say why; for the meaning of the exit code: ${cmd`proxroll explain ${exitCode}`}`,
    exitCode,
  };
}
