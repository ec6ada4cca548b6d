/**
 * Identifies transient errors, which are worth retrying: a host did not respond, or its response could not be parsed. Any other error
 * pauses the run or is a bug.
 */
import { CommandFailedError, UnparsableOutputError } from '../../clients/core/command.ts';
import { WebServiceError } from '../../clients/core/web-service.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { ShellError } from '../../ports/shell.ts';

/** Thrown if a step cannot read data that it needs. The message names the data and the cause. */
export class UnreadableStateError extends Error {
  override readonly name = 'UnreadableStateError';
}

/**
 * Returns the value of a query result.
 *
 * @throws UnreadableStateError if the value is unknown.
 */
export function unwrapQueryResultOrThrow<T>(result: QueryResult<T>): T {
  if (!result.known) throw new UnreadableStateError(result.why);
  return result.value;
}

/** A query failed before the step changed anything, so the failure does not use up one of the step's attempts. */
export class StepNotStartedError extends UnreadableStateError {}

/** A step was about to act, but one of its conditions no longer holds. The executor waits for them again. */
export class StepNotAllowedError extends StepNotStartedError {}

export function isTransientError(error: unknown): error is Error {
  return (
    (error instanceof ShellError && error.kind !== 'dry-run') ||
    error instanceof UnparsableOutputError ||
    error instanceof CommandFailedError ||
    (error instanceof WebServiceError && error.kind !== 'refused') ||
    error instanceof UnreadableStateError
  );
}

/**
 * Wraps a query that a step makes before it changes anything.
 *
 * @throws StepNotStartedError if the query fails with a transient error.
 */
export async function wrapQueryErrorAsStepNotStarted<T>(query: Promise<T>): Promise<T> {
  try {
    return await query;
  } catch (error) {
    throw isTransientError(error) ? new StepNotStartedError(error.message, { cause: error }) : error;
  }
}

/** Returns the transient error with which the work failed, if any. Other errors are thrown. */
export async function catchTransientError(work: () => Promise<void>): Promise<Error | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    return error;
  }
}
