/** Tells the receivers when the timer returns to work that it could not do. None of these functions rejects. */
import type { Runtime } from '../../../engine/context/runtime.ts';
import { readNextAttempt } from '../../../engine/schedules/next-attempt.ts';
import { readScheduleStatuses } from '../../../engine/schedules/schedule-statuses.ts';
import { readUnfinishedRunFacts } from '../../../engine/schedules/unfinished-runs.ts';
import { formatHoldStatus, type ClusterHold } from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import { defaultScheduleName } from '../../../model/schedules/run-schedule.ts';
import { addNotificationFact, toNotificationFacts } from '../../../notifications/message-facts.ts';
import { formatWeekdayDateTime } from '../../../report/terminal/time-format.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { findEarliestRetryMs } from '../../../engine/outcome/work-due.ts';
import { findFailedDrain } from '../../../engine/records/failed-drain.ts';
import { getDrainRetryMs } from '../../../stages/pve/guest-decisions/drain/drain-retry.ts';
import { addParagraphs, buildParagraph } from '../../../notifications/plain/sentences.ts';

export async function addNextAttempt(
  message: NotificationMessage,
  runtime: Runtime | undefined,
  notBeforeMs?: number,
): Promise<NotificationMessage> {
  const add = (value: string, sentence = `The timer tries again on ${value}`): NotificationMessage =>
    addNotificationFact(addParagraphs(message, buildParagraph('minor', sentence)), { name: 'next attempt', value });
  try {
    const next = runtime && (await readNextAttempt(runtime, message.schedule ?? defaultScheduleName, notBeforeMs));
    if (next === undefined) return message;
    return add(
      `${formatWeekdayDateTime(next.atMs)}${next.isRetry && notBeforeMs === undefined ? ', and in each later window until the work is done' : ''}`,
    );
  } catch (error) {
    return add(`unknown (${String(error)})`, 'It is unknown when the timer tries again');
  }
}

/** Adds the date to the result of a run that has postponed work, left some due, or given up a drain. */
export async function addNextAttemptAfterRun(
  message: NotificationMessage,
  state: RunState,
  runtime: Runtime | undefined,
): Promise<NotificationMessage> {
  if (state.postponed !== undefined || findEarliestRetryMs(state) === 0) return addNextAttempt(message, runtime);
  const [failed] = state.nodesDone.flatMap(({ machine }) => findFailedDrain(machine, state) ?? []);
  return failed === undefined ? message : addNextAttempt(message, runtime, getDrainRetryMs(failed));
}

/** Builds a message for each run that would continue now, if the cluster were not on hold. */
export async function listHeldRunMessages(
  origin: Pick<NotificationMessage, 'cluster' | 'host'>,
  hold: ClusterHold,
  runtime: Runtime,
): Promise<readonly NotificationMessage[]> {
  const build = (outcome: string, detail: string): NotificationMessage => ({
    ...origin,
    atMs: runtime.ports.clock.now(),
    kind: 'paused',
    severity: 'warning',
    outcome,
    text: '',
    plain: [buildParagraph('important', 'Patching is on hold', [detail], formatHoldStatus(hold))],
    facts: toNotificationFacts(['seen', String(formatHoldStatus(hold))]),
  });
  try {
    const runs = (await readUnfinishedRunFacts(runtime)).filter(({ pause, isWindowOpen }) => pause?.waitsFor === 'window' && isWindowOpen);
    const statuses = runs.length === 0 ? [] : await readScheduleStatuses(runtime, { isTimerOn: true, isServiceActive: true, hold });
    return runs.map(({ run, schedule }) => {
      const atMs = statuses.find(({ lastRun }) => lastRun?.run === run)?.resumesAtMs;
      const when = atMs === undefined ? 'in the first window after the hold' : `on ${formatWeekdayDateTime(atMs)}`;
      return {
        ...build(`on hold: the waiting run continues ${when}`, `the waiting run continues ${when}`),
        run,
        ...(schedule === defaultScheduleName ? {} : { schedule }),
      };
    });
  } catch (error) {
    return [build(`on hold, and the waiting runs cannot be read: ${String(error)}`, `the waiting runs cannot be read (${String(error)})`)];
  }
}
