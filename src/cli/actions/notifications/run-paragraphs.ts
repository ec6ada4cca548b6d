/** Gives the messages about a run's pause or end the paragraphs that need more than its journal. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { hasRunFailures } from '../../../engine/outcome/outcome.ts';
import { awaitsLateNode } from '../../../engine/paused-runs/returned-node.ts';
import { applyRunToRecords } from '../../../engine/records/apply-run.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import { listOpenProblems } from '../../../model/records/open-problems.ts';
import { describePause } from '../../../notifications/plain/pause.ts';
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
  const result = describeResult(state, (await alarms.readMachines()).problems);
  const week = runtime && (await readWeekSummary(runtime, state));
  return { ...message, plain: week === undefined ? result : [...result, { level: 'success', headline: week.replace(/\.$/, '') }] };
}
