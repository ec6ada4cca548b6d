/** Writes the extra log records that `--debug` enables. */
import { inspect } from 'node:util';
import type { CommandLogEntry } from '../ports/shell.ts';
import type { Logger } from './logger.ts';

export function createCommandLogger(log: Logger): (note: CommandLogEntry) => void {
  return ({ host, argv, tookMs, outcome }) => {
    if (outcome.kind === 'answered') log.debug({ host, argv, tookMs, exitCode: outcome.exitCode }, 'command');
    else log.debug({ host, argv, tookMs, why: outcome.why }, 'command without an answer');
  };
}

/** Returns a function that writes an unexpected error to the debug log, including its stack trace. */
export function createUnexpectedErrorLogger(log: Logger): (machine: string, error: unknown) => void {
  return (machine, error) => log.debug({ machine, err: { message: inspect(error) } }, 'a bug');
}
