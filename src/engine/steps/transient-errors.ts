/** Errors that may pass by themselves: no answer, or an answer that makes no sense. All others are a pause or a bug. */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import { WebServiceError } from '../../clients/core/web-service.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { ShellError } from '../../ports/shell.ts';

/** Something that a step needs to know could not be read; the message says what, and why. */
export class UnreadableStateError extends Error {
  override readonly name = 'Unseen';
}

/** @throws UnreadableStateError if the value is unknown */
export function unwrapOrThrow<T>(reading: QueryResult<T>): T {
  if (!reading.known) throw new UnreadableStateError(reading.why);
  return reading.value;
}

/** A question had no answer before the step had changed anything: this does not count as an attempt. */
export class StepNotStartedError extends UnreadableStateError {}

export function isTransientError(error: unknown): error is Error {
  return (
    (error instanceof ShellError && error.kind !== 'dry-run') ||
    error instanceof UnparsableOutputError ||
    error instanceof CommandFailedError ||
    (error instanceof WebServiceError && error.kind !== 'refused') ||
    error instanceof UnreadableStateError
  );
}

/** For what a step asks before it changes anything. @throws StepNotStartedError if there is no answer for now */
export async function queryBeforeChanges<T>(asked: Promise<T>): Promise<T> {
  try {
    return await asked;
  } catch (error) {
    throw isTransientError(error) ? new StepNotStartedError(error.message, { cause: error }) : error;
  }
}
