/** Retries an operation while the cluster is not ready for it. */
import { PauseError, type PauseReason } from '../../model/run/pause.ts';
import { formatDuration } from '../../model/text/format.ts';
import { isTransientError } from './transient-errors.ts';
import { defaultMaxPollMs, waitUntil, type PollResult, type WaitContext } from '../waiting/wait.ts';
import type { RichText } from '../../model/text/rich-text.ts';

export interface RetryOptions {
  readonly timeoutMs: number;
  /** Describes the operation that keeps failing, such as `cannot lock the cluster`. */
  readonly headline: string;
  readonly advice: RichText;
  /** Called once if the retries last long enough to be worth reporting. */
  readonly onLongWait?: (reason: PauseReason) => Promise<void>;
  /** Returns a clearer cause than the error message, if it can find one. It may throw a transient error. */
  readonly diagnose?: () => Promise<string | undefined>;
}

const pollMs = 2000;
const longWaitMs = 15_000;

/**
 * Retries `attempt` while it fails with transient errors. After a power cut, the cluster file system and quorum return only once the
 * slowest node has booted.
 *
 * @throws PauseError with the code `cluster.unready` on timeout, or `asked` after a request to pause or stop.
 * @throws CancelRequestedError
 */
export function retryTransientErrors<T>(options: RetryOptions, attempt: () => Promise<T>, context: WaitContext): Promise<T> {
  const { timeoutMs, headline, advice } = options;
  const { clock } = context.runtime.ports;
  const beganMs = clock.elapsed();
  let hasReported = false;
  const poll = async (): Promise<PollResult<T>> => {
    try {
      return { value: await attempt() };
    } catch (error) {
      if (!isTransientError(error)) throw error;
      const waitedMs = clock.elapsed() - beganMs;
      const cause = await describeCause(error, options);
      if (!hasReported && waitedMs >= longWaitMs) {
        hasReported = true;
        await options.onLongWait?.({ headline, evidence: `${cause}; retrying for up to ${formatDuration(timeoutMs)}`, advice });
      }
      return {
        waitingFor: `this problem to clear: ${headline}: ${cause}`,
        onTimeout: () => {
          throw new PauseError('cluster.unready', { headline, evidence: `${cause}, for ${formatDuration(waitedMs)}`, advice });
        },
      };
    }
  };
  return waitUntil({ purpose: 'precondition', timeoutMs, pollMs, maxPollMs: defaultMaxPollMs, poll }, context);
}

async function describeCause(error: Error, { diagnose }: RetryOptions): Promise<string> {
  try {
    return (await diagnose?.()) ?? error.message;
  } catch (diagnoseError) {
    if (!isTransientError(diagnoseError)) throw diagnoseError;
    return error.message;
  }
}
