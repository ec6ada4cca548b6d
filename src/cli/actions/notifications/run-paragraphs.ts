/** Gives the messages about a run's pause or end the paragraphs that need more than its journal. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { listUnfinishedRuns } from '../../../engine/stored-runs/stored-runs.ts';
import type { Paragraph } from '../../../model/notifications/paragraph.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { findHowTo } from '../../../model/records/how-to.ts';
import { describeEarlierPauses, describePausedRunWithFailures } from '../../output/pause-paragraphs.ts';
import { describeResult } from '../../../notifications/plain/result.ts';
import type { AlarmLog } from './alarm-log.ts';
import { isWeeklyResult, readWeekSummary } from './week-summary.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import { adviseOnSaves, describeSaves, summarizeSaves } from '../../../model/copies/saves.ts';
import { buildParagraph } from '../../../notifications/plain/sentences.ts';
import { nameEarlierProblems } from '../../../notifications/plain/problems.ts';

export function addPauseParagraphs(message: NotificationMessage, state: RunState): NotificationMessage {
  return message.kind === 'paused' ? { ...message, plain: describePausedRunWithFailures(state, message.atMs) } : message;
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
  const result = summarizeEarlierProblems(describeResult(state, problems, otherRuns), state);
  const week = runtime && (await readWeekSummary(runtime, state, problems.length + otherRuns.length === 0));
  const saves = runtime !== undefined && isWeeklyResult(state, runtime) ? await describeAllSaves(runtime) : [];
  const howTo = findHowTo(problems.filter(({ run }) => run === state.run));
  return {
    ...message,
    ...omitUndefined({ howTo }),
    plain: [...result, ...(week === undefined ? [] : [{ level: 'success', headline: week.replace(/\.$/, '') } as const]), ...saves],
  };
}

/** An earlier problem has its weekly reminder, so a result only names its machine. A rollback that has worked is not even named. */
function summarizeEarlierProblems(paragraphs: readonly Paragraph[], { nodesDone }: RunState): readonly Paragraph[] {
  // It is this run's news that a machine is still down after a further update.
  const isPatchedAgain = ({ level, machines = [] }: Paragraph): boolean =>
    level === 'important' && nodesDone.some(({ machine, packages }) => packages > 0 && machines.includes(machine));
  const own = paragraphs.filter((one) => one.isEarlier !== true || isPatchedAgain(one));
  const open = paragraphs.filter((one) => !own.includes(one) && one.level !== 'minor');
  return [...own, ...nameEarlierProblems(open)];
}

async function describeAllSaves({ ports }: Runtime): Promise<readonly Paragraph[]> {
  try {
    return summarizeSaves(await readMachineRecords(ports.store)).map((saves) =>
      buildParagraph('minor', describeSaves(saves), [], adviseOnSaves(saves)),
    );
  } catch (error) {
    return [{ level: 'minor', headline: `The list of saves could not be read (${String(error)})` }];
  }
}

async function describeOtherRuns({ ports }: Runtime, state: RunState): Promise<readonly Paragraph[]> {
  try {
    return describeEarlierPauses(await listUnfinishedRuns(ports.store), state);
  } catch (error) {
    return [{ level: 'minor', headline: `The earlier runs could not be read (${String(error)})` }];
  }
}
