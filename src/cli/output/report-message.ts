/** Rebuilds the message about a run's end or pause, with which its short report begins. */
import { isRunOver, type RunState } from '../../engine/journal/run-state.ts';
import type { NotificationMessage } from '../../model/notifications/message.ts';
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { getNotificationRunFields } from '../../notifications/message-facts.ts';
import { describeResult } from '../../notifications/plain/result.ts';
import { addPauseParagraphs } from '../actions/notifications/run-paragraphs.ts';

/**
 * A report is about one run, which may be long past. It therefore leaves out the problems of other runs, and gives no all-clear.
 *
 * @param problems - All open problems.
 * @returns `undefined` if the run has no patching result, because it is under way, was interrupted or only drains a node.
 */
export function buildReportMessage(state: RunState, problems: readonly MachineProblem[]): NotificationMessage | undefined {
  if (state.manualNode !== undefined) return undefined;
  const fields = { ...getNotificationRunFields(state, state.lastAtMs), severity: 'info', outcome: '', text: '', facts: [] } as const;
  if (!isRunOver(state)) {
    const isPaused = state.phase === 'paused' && state.cancelling === undefined;
    return isPaused ? addPauseParagraphs({ ...fields, kind: 'paused' }, state) : undefined;
  }
  const own = problems.filter(({ run }) => run === state.run);
  const plain = describeResult(state, own).map((paragraph) => (paragraph.level === 'success' ? { ...paragraph, details: [] } : paragraph));
  return plain.length === 0 ? undefined : { ...fields, kind: 'finished', plain };
}
