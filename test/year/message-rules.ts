/** Judges the messages of a year by what happened in the world. */
import { dayMs, formatLocalTime, getDayNumber, hourMs, minuteMs, toInstantMs } from './local-time.ts';
import { holdsAt, type Observations, type Occurrence, type ReceivedMessage } from './observations.ts';

const noticeBeginningMs = 2 * dayMs;
/** A command that has broken its guest is tried again only after a week. */
const noticeEndMs = 8 * dayMs;

/**
 * Lists the messages with no change and nothing new, apart from one a week. A run's notice, start and result stand or fall together,
 * because proxroll cannot know beforehand what an update will do.
 */
export function listNoise(seen: Observations): readonly Occurrence[] {
  const news = findNews(seen);
  const eventfulRuns = new Set([...seen.changingRuns, ...[...news].flatMap(({ run }) => run ?? [])]);
  const sent = new Set<string>();
  const noise: Occurrence[] = [];
  let reminderDay = -Infinity;
  for (const message of seen.messages) {
    const { atMs, kind, subject } = message;
    const run = kind === 'planned' ? findAnnouncedRun(message, seen) : message.run;
    // A run that was resumed may announce again what it could not do before.
    const attempt = seen.starts.filter((start) => start.run === run && start.atMs <= atMs).length;
    const key = `${run ?? ''} ${attempt} ${message.severity} ${subject}`;
    const isRepeated = sent.has(key);
    sent.add(key);
    if (news.has(message) || (run !== undefined && eventfulRuns.has(run) && !isRepeated)) continue;
    if (kind === 'planned' && run === undefined && atMs + dayMs > seen.endMs) continue;
    const isReminder = seen.conditions.some((condition) => holdsAt(condition, atMs) && message.text.includes(condition.machine));
    if (isReminder && getDayNumber(atMs) >= reminderDay + 7) reminderDay = getDayNumber(atMs);
    else noise.push({ atMs, text: `${kind}: ${subject}` });
  }
  return noise;
}

/** Lists the timer's starts, and the plain notices and results of the nightly schedule, apart from its notice before the first run. */
export function listRoutineMessages({ messages, starts }: Observations): readonly Occurrence[] {
  const isRoutine = ({ kind, severity, schedule, run, subject, atMs }: ReceivedMessage): boolean => {
    if (starts.some((start) => start.run === run && start.isByPerson)) return false;
    if (kind === 'started') return true;
    if (schedule !== 'nightly' || severity !== 'info') return false;
    return kind === 'planned' ? starts.some((start) => start.atMs < atMs) : kind === 'finished' && !subject.startsWith('resolved');
  };
  return messages.filter(isRoutine).map(({ atMs, kind, subject }) => ({ atMs, text: `${kind}: ${subject}` }));
}

/**
 * A condition justifies two messages: the first that names its machine, and the first after its end that calls it resolved. An obstacle
 * also justifies one notice that it will cost another schedule its start.
 */
function findNews({ conditions, messages }: Observations): ReadonlySet<ReceivedMessage> {
  const reports = messages.filter(({ kind }) => kind !== 'planned' && kind !== 'started');
  const listReports = (machine: string, sinceMs: number, withinMs: number): readonly ReceivedMessage[] =>
    reports.filter(({ atMs, text }) => atMs >= sinceMs && atMs < sinceMs + withinMs && text.includes(machine));
  return new Set(
    conditions.flatMap(({ kind, machine, fromMs, untilMs }) => [
      ...(kind === 'obstacle'
        ? messages.filter((one) => isRefusalNotice(one) && one.atMs >= fromMs && one.atMs < untilMs).slice(0, 1)
        : []),
      ...listReports(machine, fromMs, noticeBeginningMs).slice(0, 1),
      ...listReports(machine, untilMs, noticeEndMs)
        .filter(({ text }) => /resolved|no longer open:/.test(text))
        .slice(0, 1),
    ]),
  );
}

function isRefusalNotice({ subject }: ReceivedMessage): boolean {
  return subject.startsWith('will not start');
}

function findAnnouncedRun({ atMs, schedule }: ReceivedMessage, { starts }: Observations): string | undefined {
  return starts.find((start) => start.schedule === schedule && start.atMs > atMs && start.serviceStartMs <= atMs + dayMs)?.run;
}

/** Lists the problems that no warning has named within two days of their beginning, or for more than eight days since. */
export function listUnreportedProblems({ conditions, messages, endMs }: Observations): readonly Occurrence[] {
  return conditions.flatMap(({ kind, machine, text, fromMs, untilMs }) => {
    if (kind !== 'damage' && kind !== 'failure') return [];
    let dueMs = fromMs + noticeBeginningMs;
    for (const { atMs, severity, text: body } of messages)
      if (atMs >= fromMs && atMs <= dueMs && severity !== 'info' && body.includes(machine)) dueMs = atMs + 8 * dayMs;
    return dueMs < Math.min(untilMs, endMs) ? [{ atMs: dueMs, text: `${machine} ${text}` }] : [];
  });
}

export interface PromisedStart extends Occurrence {
  readonly cameTrue: boolean;
}

/** Every future time in a message is the start or the continuation of a run. */
export function listPromisedStarts(seen: Observations): readonly PromisedStart[] {
  return seen.messages.flatMap((message) =>
    listNamedTimes(message)
      .filter(({ atMs }) => atMs > message.atMs && atMs < seen.endMs)
      .map((time) => ({
        atMs: message.atMs,
        text: `"${message.subject}" names ${formatLocalTime(time.atMs)}`,
        cameTrue: hasComeTrue(message, time, seen),
      })),
  );
}

interface NamedTime {
  readonly atMs: number;
  readonly precisionMs: number;
}

function hasComeTrue(message: ReceivedMessage, { atMs, precisionMs }: NamedTime, { starts, actions }: Observations): boolean {
  const hasStarted = starts.some(
    ({ schedule, serviceStartMs }) => schedule === (message.schedule ?? schedule) && Math.abs(serviceStartMs - atMs) <= precisionMs,
  );
  if (!isRefusalNotice(message)) return hasStarted;
  // This warning exists so that the owner can prevent it from coming true.
  return !hasStarted || actions.some((action) => action.atMs > message.atMs && action.atMs < atMs);
}

/** Reads the forms `2026-04-12 04:00`, `Sun 04:00` and `in 6 d 22 h`. A window such as `Sun 04:00-08:00` is no date. */
function listNamedTimes({ text, atMs }: ReceivedMessage): readonly NamedTime[] {
  const dates = [...text.matchAll(/(?<!--until '?)(\d{4}-\d\d-\d\d) (\d\d:\d\d)/g)].map(([, date, time]) => Date.parse(`${date}T${time}`));
  const weekdays = [...text.matchAll(/\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun) (\d\d:\d\d)(?!-)/g)].flatMap(
    ([, weekday = '', time = '']) =>
      Array.from({ length: 8 }, (_, days) => toInstantMs(getDayNumber(atMs) + days, time)).find(
        (ms) => ms > atMs && new Date(ms).toDateString().startsWith(weekday),
      ) ?? [],
  );
  const delays = [...text.matchAll(/\bin (\d+) d(?: (\d+) h)?\b/g)].map(
    ([, days, hours = 0]) => Number(days) * dayMs + Number(hours) * hourMs,
  );
  return [
    ...[...new Set([...dates, ...weekdays])].map((ms) => ({ atMs: ms, precisionMs: minuteMs })),
    ...delays.map((ms) => ({ atMs: atMs + ms, precisionMs: hourMs })),
  ];
}
