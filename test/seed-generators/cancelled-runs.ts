/** Judges how a run ended after a seed or a sweep has cancelled it. */
import { checkTemporaryChangesReverted } from '../../sim/invariants/journal.ts';
import type { ScenarioResult } from '../../sim/scenario/runner.ts';

/**
 * A cancelled run must end as cancelled, with its temporary changes reverted. It may finish if nothing was left to cancel, which an
 * invariant checks for every request to a run that has begun.
 *
 * @param mayLeave Whether another fault may have prevented the revert of a change that the run lists as left.
 */
export function listCancellationProblems(
  { ending, history, cancelledAt = 0 }: ScenarioResult,
  mayLeave: (leftover: string) => boolean,
  hasTimer = false,
): readonly string[] {
  const later = history.journal.slice(cancelledAt).map(({ event }) => event);
  // The timer of a scenario with several days begins other runs after the cancelled one.
  const isFollowed = later.find(({ type }) => type === 'run.abandoned' || type === 'run.began')?.type === 'run.abandoned' && hasTimer;
  if (ending.kind === 'finished' && !isFollowed) {
    const isLost = later.some(({ type }) => type === 'run.began') && history.world.log.commands.length > 0;
    return isLost ? ['the start was cancelled during its checks, but the run began and finished'] : [];
  }
  if (ending.kind === 'blocked') return [];
  if (ending.kind !== 'abandoned' && ending.kind !== 'finished') return [`the run was cancelled, but it ended as ${ending.kind}`];
  const outstanding = later.flatMap((event) => (event.type === 'run.abandoned' ? event.outstanding : []));
  const unexcused = outstanding.map(String).filter((leftover) => !mayLeave(leftover));
  if (unexcused.length > 0) return [`the cancelled run left temporary changes: ${unexcused.join('; ')}`];
  if (outstanding.length > 0) return [];
  const unreported = checkTemporaryChangesReverted({ ...history, finished: true });
  return unreported === undefined ? [] : [`after the cancellation: ${unreported}`];
}
