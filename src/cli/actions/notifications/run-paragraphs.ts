/** Gives the messages about a run's pause or end the paragraphs that need more than its journal. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { hasRunFailures } from '../../../engine/outcome/outcome.ts';
import { awaitsLateNode } from '../../../engine/paused-runs/returned-node.ts';
import { applyRunToRecords } from '../../../engine/records/apply-run.ts';
import { describePausedRun } from '../../../engine/paused-runs/holding-run.ts';
import { listUnfinishedRuns } from '../../../engine/stored-runs/stored-runs.ts';
import type { Paragraph } from '../../../model/notifications/paragraph.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import { listOpenProblems } from '../../../model/records/open-problems.ts';
import { describeEarlierPause, describePause } from '../../../notifications/plain/pause.ts';
import { groupStatements, stateProblems } from '../../../notifications/plain/problems.ts';
import { describeResult } from '../../../notifications/plain/result.ts';
import type { AlarmLog } from './alarm-log.ts';
import { readWeekSummary } from './week-summary.ts';

/** A pause may last for days, so the machines that have failed before it do not wait for the result. */
export function addPauseParagraphs(message: NotificationMessage, state: RunState): NotificationMessage {
  if (message.kind !== 'paused') return message;
  const problems = hasRunFailures(state) ? listOpenProblems(applyRunToRecords([], state)) : [];
  return { ...message, plain: [...describePause(state, awaitsLateNode(state)), ...groupStatements(stateProblems(problems, message.atMs))] };
}

/** It never rejects. */
export async function addResultParagraphs(
  message: NotificationMessage,
  state: RunState,
  alarms: AlarmLog,
  runtime: Runtime | undefined,
): Promise<NotificationMessage> {
  const { problems } = await alarms.readMachines();
  const otherRuns = runtime === undefined ? [] : await describeOtherRuns(runtime, state);
  const result = describeResult(state, problems, otherRuns);
  const week = runtime && (await readWeekSummary(runtime, state, problems.length + otherRuns.length === 0));
  return { ...message, plain: week === undefined ? result : [...result, { level: 'success', headline: week.replace(/\.$/, '') }] };
}

async function describeOtherRuns({ ports }: Runtime, { run }: RunState): Promise<readonly Paragraph[]> {
  try {
    const runs = await listUnfinishedRuns(ports.store);
    return runs.filter((other) => other.run !== run && describePausedRun(other)?.waitsFor === 'operator').map(describeEarlierPause);
  } catch (error) {
    return [{ level: 'minor', headline: `The earlier runs could not be read (${String(error)})` }];
  }
}
