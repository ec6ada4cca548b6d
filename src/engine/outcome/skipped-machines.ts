/** Lists the machines that a run has left out of its plan, as they stand now. */
import { listDisruptedGuests } from '../../model/plan/disrupted-guests.ts';
import type { SkippedMachine } from '../../model/plan/plan.ts';
import { hasTurnFailed, wasTurnSkipped } from './outcome.ts';
import type { RunState } from '../journal/run-state.ts';

/** A plan counts a guest as up to date if patching a node gives it the restart that it needs. That is true only once it has happened. */
export function listSkippedMachines(state: RunState): readonly SkippedMachine[] {
  return (state.plan?.skippedMachines ?? []).map((skipped) => {
    if (
      skipped.isExpected === true &&
      state.warnings.some(({ subject, isStartedByReboot }) => subject === skipped.subject && isStartedByReboot === true)
    )
      return { subject: skipped.subject, why: 'it was stopped when the run was planned', isExpected: true };
    const node = findNodeAwaitedForRestart(skipped, state);
    return node === undefined
      ? skipped
      : { subject: skipped.subject, blocker: 'restart', why: `a restart is due, which it gets when ${node} is patched` };
  });
}

/** Returns the node whose turn is still to give the guest its restart. */
export function findNodeAwaitedForRestart({ subject, upToDate, onlyNeedsRestart }: SkippedMachine, state: RunState): string | undefined {
  if (upToDate !== true || onlyNeedsRestart !== true) return undefined;
  const nodes = (state.plan?.nodePlans ?? []).flatMap((plan) =>
    listDisruptedGuests(plan).some(({ title }) => title === subject) ? plan.node : [],
  );
  const isRestarted = state.nodesDone.some((turn) => nodes.includes(turn.machine) && !hasTurnFailed(turn) && !wasTurnSkipped(turn, state));
  return isRestarted ? undefined : nodes[0];
}
