/** Pauses a run that this process is not executing. Nothing is reverted, because that needs the cluster lock. */
import type { PauseError } from '../../model/run/pause.ts';
import type { StateStore } from '../../ports/store.ts';
import type { Journal } from '../journal/journal.ts';
import { removeResumeMarker } from '../stored-runs/stored-runs.ts';
import { readCancelRequest } from '../requests/control-requests.ts';
import { completeCancellationAdvice, type RunExecutionResult } from '../run-execution/execute-run.ts';
import { withOwnKernelAdvice } from './own-kernel-advice.ts';
import { withUndrainAdvice } from '../requests/undrain-request.ts';
import { endAtRetryCommand, withAdvice } from '../../model/run/retry-advice.ts';
import { cmd } from '../../model/text/rich-text.ts';

/** A pending cancellation stays in force, together with the resume marker, so that the next process completes it. */
export async function pauseWithoutClusterLock(
  { code, reason }: PauseError,
  journal: Journal,
  store: StateStore,
): Promise<RunExecutionResult> {
  const isCancelling = (await readCancelRequest(store)) !== undefined;
  const cancelAdvice =
    code === 'asked' || code === 'window.closed' ? completeCancellationAdvice : endAtRetryCommand(reason.advice, cmd`proxroll cancel`);
  await journal.record({
    type: 'run.paused',
    code,
    ...(isCancelling
      ? withAdvice(reason, cancelAdvice)
      : withUndrainAdvice(
          code === 'asked' || code === 'window.closed' ? reason : withOwnKernelAdvice(reason, journal.state),
          journal.state,
        )),
  });
  if (!isCancelling) await removeResumeMarker(store);
  return { kind: 'paused', state: journal.state };
}
