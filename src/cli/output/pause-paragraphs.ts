/** Words paused runs for the terminal and the messages, with the facts that only the engine can derive from their journals. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { hasRunFailures } from '../../engine/outcome/outcome.ts';
import { describePausedRun } from '../../engine/paused-runs/holding-run.ts';
import { awaitsLateNode } from '../../engine/paused-runs/returned-node.ts';
import { listProblemsOfRun } from '../../engine/records/apply-run.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { describeEarlierPause, describePause } from '../../notifications/plain/pause.ts';
import { groupStatements, stateProblems } from '../../notifications/plain/problems.ts';

/** A pause may last for days, so the machines that have failed before it do not wait for the result. */
export function describePausedRunWithFailures(state: RunState, nowMs = state.lastAtMs): readonly Paragraph[] {
  const problems = hasRunFailures(state) ? listProblemsOfRun(state) : [];
  return [...describePause(state, awaitsLateNode(state)), ...groupStatements(stateProblems(problems, nowMs))];
}

/** Mentions the runs besides this one that wait for a person. */
export function describeEarlierPauses(runs: readonly RunState[], { run }: RunState): readonly Paragraph[] {
  return runs.filter((other) => other.run !== run && describePausedRun(other)?.waitsFor === 'operator').map(describeEarlierPause);
}
