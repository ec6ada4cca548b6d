/** Runs the hooks that are configured with `for: run`, at the start and at the end of a run. */
import { callsWholeRunHooks } from '../../gates/run-control/hooks.ts';
import type { DisruptionOutcome } from '../../model/run/disruption.ts';
import type { HealthProblem } from '../../model/health/health.ts';
import { formatHookRecordTitle, formatHookTitle, wholeRunSubject } from '../../model/hooks/hook.ts';
import type { RunContext } from '../context/run-context.ts';
import { runAfterHooks, runBeforeHooks, warnAboutFailedHooks } from './run-hooks.ts';
import { ignoringControlRequests } from '../requests/control-requests.ts';

/**
 * Runs the "before" commands of the hooks that are configured with `for: run`.
 *
 * @throws PauseError, ProcessStoppedError or CancelRequestedError.
 */
export async function runHooksBeforeRun(context: RunContext): Promise<void> {
  if (!callsWholeRunHooks(context.state().manualNode)) return;
  // If an earlier process was killed during the run's final "after" commands, the "before" commands must not run again.
  const isEnding = context.state().hooks.some(({ subject, outcome = 'paused' }) => subject.kind === 'run' && outcome !== 'paused');
  // A hook may have changed the cluster, for example by waking a storage server.
  if (!isEnding && (await runBeforeHooks(wholeRunSubject, context))) await context.refreshClusterState();
}

/**
 * Runs the "after" commands of the hooks that are configured with `for: run`, and passes them the run's outcome. A failure only causes a
 * warning, because no work remains that a pause could prevent, and a paused run would block the next run.
 *
 * @throws ProcessStoppedError if this process is stopped.
 */
export async function runHooksAfterRun(outcome: DisruptionOutcome, outer: RunContext): Promise<void> {
  const context = ignoringControlRequests(outer);
  await warnAboutFailedHooks(await runAfterHooks(({ kind }) => (kind === 'run' ? outcome : undefined), context), context);
}

/** Lists the "after" commands that have not succeeded. A run that ends with any of them is incomplete. */
export function listUnfinishedHooks(context: RunContext): readonly HealthProblem[] {
  return context
    .state()
    .temporaryChanges.flatMap((change) =>
      change.kind === 'hook'
        ? [{ subject: formatHookRecordTitle(change.call.hook), problem: `${formatHookTitle(change.call)} has not succeeded` }]
        : [],
    );
}
