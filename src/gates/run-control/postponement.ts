/** Decides whether a run ends at an obstacle instead of pausing. Nobody watches a timer's run, so its pause could last for weeks. */
import { getPauseCodeProperties, type PauseCode, type PauseReason } from '../../model/run/pause.ts';
import { isReportedAsStopping, type TemporaryChange, getChangedMachine } from '../../model/run/temporary-change.ts';

export interface InterruptedRun {
  /** True if the timer has started the run, and no person has resumed it since. */
  readonly isUnattended: boolean;
  /** The nodes whose upgrade or reboot has begun. */
  readonly changedNodes: readonly string[];
  /** Those of them that have not been seen to work since, or on which a guest has failed to start. */
  readonly unverifiedNodes: readonly string[];
  readonly temporaryChanges: readonly TemporaryChange[];
  /** True if a person has yet to review the first node. A new run would take another node for the first. */
  readonly awaitsReview: boolean;
  /** An `after` command that fails says that its machine has not recovered. */
  readonly wasLastHookAfter: boolean;
}

export function mayPostponeRun(code: PauseCode, { suspects = [] }: PauseReason, run: InterruptedRun): boolean {
  const involved = [...run.changedNodes, ...run.temporaryChanges.flatMap(listNodesOfChange)];
  return (
    run.isUnattended &&
    getPauseCodeProperties(code).isObstacle === true &&
    run.unverifiedNodes.length === 0 &&
    // A hold and the hour only stop a run between machines, where a review that is due has already paused the run.
    !(run.awaitsReview && run.changedNodes.length > 0 && code !== 'cluster.held' && code !== 'schedule.late') &&
    !(code === 'hook.failed' && run.wasLastHookAfter) &&
    !suspects.some((node) => involved.includes(node))
  );
}

function listNodesOfChange(change: TemporaryChange): readonly string[] {
  if ('vmid' in change) return 'to' in change ? [change.home, change.to] : [change.home];
  return needsUndo(change) ? [getChangedMachine(change)] : [];
}

/** A run may end without these, as a finished one does: a silence expires, and the result names a failed hook and an ignored shutdown. */
export function needsUndo(change: TemporaryChange): boolean {
  return change.kind !== 'hook' && change.kind !== 'silence' && !isReportedAsStopping(change);
}
