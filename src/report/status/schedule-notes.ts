/** Says in short when each schedule runs next, and what keeps it from patching. */
import type { MachineProblem } from '../../model/records/open-problems.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import type { ScheduleStatus } from '../../model/schedules/schedule-status.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { capitalizeSentence, wrapText, wrapWithIndent } from '../terminal/text-layout.ts';
import { formatWeekdayDateTime } from '../terminal/time-format.ts';
import { describeQueuedStart, formatNextRunNote, listScheduleProblems, type ScheduleProblem } from './schedules.ts';

const introductions: Readonly<Record<Exclude<ScheduleProblem['kind'], 'left out'>, string>> = {
  'held up': 'It is held up, because ',
  'not started': 'It did not start on ',
  postponed: 'Its last run was postponed: ',
  waiting: 'It has been waiting to start since ',
  'no window': '',
  'will not start': 'It will not start: ',
  stale: 'It has fallen behind, as ',
  'not patched': 'It did not patch ',
};

/** The verdict has the next start, so an only schedule is left out unless there is more to say. */
export function formatScheduleNotes(
  status: ScheduleStatus,
  isNamed: boolean,
  open: readonly MachineProblem[],
  nowMs: number,
  width: number,
): readonly string[] {
  const { name, queuedSinceMs, requiresApproval, approval, resumesAtMs, nextRunAtMs, isRetry } = status;
  const notes: RichText[] = queuedSinceMs === undefined ? [] : [`${describeQueuedStart(queuedSinceMs)}.`];
  for (const { kind, text, advice } of listScheduleProblems(status, nowMs, open)) {
    // The advice to turn the timer on stands once, below all schedules.
    if (kind !== 'left out') notes.push(rich`${introductions[kind]}${text}.`, kind === 'stale' && nextRunAtMs === undefined ? '' : advice);
  }
  if (requiresApproval && approval === undefined && resumesAtMs === undefined)
    notes.push(rich`Its plan needs your approval: ${cmd`proxroll approve${formatScheduleOption(name)}`}`);
  if (!isNamed && notes.length === 0 && isRetry !== true) return [];
  return [
    ...wrapText(`${isNamed ? `Schedule ${name}` : 'The schedule'} ${describeNextStart(status)}.`, width),
    ...notes.flatMap((note) => (note === '' ? [] : wrapWithIndent('  ', capitalizeSentence(note), width))),
  ];
}

function describeNextStart(status: ScheduleStatus): string {
  const { resumesAtMs, nextRunAtMs } = status;
  if (resumesAtMs !== undefined) return `continues on ${formatWeekdayDateTime(resumesAtMs)}`;
  return nextRunAtMs === undefined
    ? 'has no known next start'
    : `is next due on ${formatWeekdayDateTime(nextRunAtMs)}${formatNextRunNote(status)}`;
}
