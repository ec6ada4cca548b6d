/** Runs the hooks that surround the whole run. */
import type { DisruptionOutcome } from '../../model/run/disruption.ts';
import type { HealthProblem } from '../../model/run/health.ts';
import { formatHookTitle, wholeRunSubject } from '../../model/run/hook.ts';
import type { RunContext } from '../run-context.ts';
import { runAfterHooks, runBeforeHooks, warnAboutFailedHooks } from './run-hooks.ts';

/** @throws PauseError, ProcessStoppedError or CancelRequestedError. */
export async function runHooksBeforeRun(context: RunContext): Promise<void> {
  // A process that was killed during the last hooks of the run must not make the next process begin the run again.
  const isEnding = context.state().hooks.some(({ subject, outcome = 'paused' }) => subject.kind === 'run' && outcome !== 'paused');
  // A hook may have changed the cluster, for example by waking a storage server.
  if (!isEnding && (await runBeforeHooks(wholeRunSubject, context))) await context.refreshClusterState();
}

/**
 * Reports the outcome to the run's hooks. A failure only causes a warning, because there is nothing left to protect, and a paused run would
 * block the next one.
 *
 * @throws ProcessStoppedError
 */
export async function runHooksAfterRun(outcome: DisruptionOutcome, outer: RunContext): Promise<void> {
  const context: RunContext = { ...outer, readControlRequest: () => Promise.resolve('nothing') };
  await warnAboutFailedHooks(await runAfterHooks(({ kind }) => (kind === 'run' ? outcome : undefined), context), context);
}

/** Lists the "after" commands that have not succeeded. A run that ends with any of them is incomplete. */
export function listUnfinishedHooks(context: RunContext): readonly HealthProblem[] {
  return context
    .state()
    .loans.flatMap((change) =>
      change.kind === 'hook' ? [{ subject: `hook ${change.call.hook}`, problem: `${formatHookTitle(change.call)} has not succeeded` }] : [],
    );
}
