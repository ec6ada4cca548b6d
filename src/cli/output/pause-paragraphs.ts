/** Words paused runs for the terminal and the messages, with the facts that only the engine can derive from their journals. */
import type { RunState } from '../../engine/journal/run-state.ts';
import { hasRunFailures } from '../../engine/outcome/outcome.ts';
import { describePausedRun } from '../../engine/paused-runs/holding-run.ts';
import { awaitsLateNode } from '../../engine/paused-runs/returned-node.ts';
import { listProblemsOfRun } from '../../engine/records/apply-run.ts';
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { formatList } from '../../model/text/format.ts';
import { describeEarlierPause, describePause } from '../../notifications/plain/pause.ts';
import { groupStatements, stateProblems } from '../../notifications/plain/problems.ts';
import { isPausedForMaintenance } from '../../engine/journal/drained-node.ts';
import { describeDrainedNode } from '../../notifications/drain-messages.ts';
import { describeWarnings } from '../../notifications/plain/leftovers.ts';
import { buildParagraph } from '../../notifications/plain/sentences.ts';
import { formatSuspendedRunsNotice, getDrainStatus } from '../../report/status/drain-status.ts';
import { buildMachineStatusRows } from '../../report/status/machine-rows.ts';
import { formatPastTime } from '../../report/status/past-times.ts';
import { formatMachineCounts, formatQuorumStatus } from '../../report/status/results.ts';

export function isWaiting({ phase, cancelling }: RunState): boolean {
  return phase === 'paused' && cancelling === undefined;
}

export function describePausedRunWithFailures(state: RunState, nowMs = state.lastAtMs): readonly Paragraph[] {
  return [...describePause(state, awaitsLateNode(state)), ...describeFailuresBeforePause(state, nowMs)];
}

/** A pause may last for days, so the machines that have failed before it do not wait for the result. */
export function describeFailuresBeforePause(state: RunState, nowMs = state.lastAtMs): readonly Paragraph[] {
  return groupStatements(stateProblems(hasRunFailures(state) ? listProblemsOfRun(state) : [], nowMs));
}

/** Adds whether it is safe to power off a node, because the administrator at the terminal may be about to do so. */
export function describePauseForTerminal(state: RunState): readonly Paragraph[] {
  const drain = getDrainStatus(state);
  if (drain !== undefined && isPausedForMaintenance(state))
    return [...describeDrainedNode(state, drain), ...describeQuorum(state), ...describeWarnings(state)];
  return [...describeUnfinishedDrain(state), ...describePause(state, awaitsLateNode(state)), ...describeQuorum(state)];
}

function describeUnfinishedDrain({ manualNode, drainedAtMs }: RunState): readonly Paragraph[] {
  if (manualNode === undefined) return [];
  if (drainedAtMs === undefined) return [buildParagraph('urgent', `${manualNode} is not drained yet`)];
  return [buildParagraph('urgent', `${manualNode} is not back in service yet`, [formatSuspendedRunsNotice(manualNode)])];
}

function describeQuorum({ paused }: RunState): readonly Paragraph[] {
  if (paused?.votes === undefined || paused.votes.afterOneMore >= paused.votes.needed) return [];
  const { votes, code } = paused;
  const subject = code === 'node.drained' ? 'The cluster has' : votes.present >= votes.needed ? 'The quorum' : 'The quorum is';
  return [buildParagraph('important', `${subject} ${formatQuorumStatus(votes, code)}`)];
}

/** Nothing watches a paused run, so `status` also says how old its facts are. */
export function describePauseInStatus(state: RunState, nowMs: number): readonly Paragraph[] {
  const { atMs = state.lastAtMs, by } = state.paused ?? {};
  if (isPausedForMaintenance(state))
    return [
      ...describePauseForTerminal(state),
      buildParagraph('minor', `${state.manualNode} has been drained since ${formatPastTime(state.drainedAtMs ?? atMs, nowMs)}`),
    ];
  const rows = state.manualNode === undefined ? buildMachineStatusRows(state) : [];
  const [current, waiting] = [rows.filter(({ outcome }) => outcome === 'paused'), rows.filter(({ outcome }) => outcome === 'waiting')];
  return [
    ...describePauseForTerminal(state),
    buildParagraph('minor', `Run ${state.run} was paused at ${formatPastTime(atMs, nowMs)}${by === undefined ? '' : ` by ${by}`}`, [
      current.length === 0 ? '' : `it has not finished with ${formatList(current.map(({ machine }) => machine))}`,
      waiting.length === 0 ? '' : `it has not begun with ${formatMachineCounts(waiting)}`,
    ]),
  ];
}

/** Mentions the runs besides this one that wait for a person. */
export function describeEarlierPauses(runs: readonly RunState[], { run }: RunState): readonly Paragraph[] {
  return runs.filter((other) => other.run !== run && describePausedRun(other)?.waitsFor === 'operator').map(describeEarlierPause);
}
