/** Judges the messages of a year by what happened in the world. */
import { dayMs, formatLocalTime, getDayNumber, hourMs, isFirstSunday, minuteMs, toInstantMs } from './local-time.ts';
import { describeExposure, isApprovalOutdated, listOverdueFixes } from './fix-rules.ts';
import {
  allMachines,
  holdsAt,
  listConcealingConditions,
  type Condition,
  type Interval,
  type Observations,
  type Occurrence,
  type ReceivedMessage,
} from './observations.ts';
import { getWindowStartMs, listDays, windowMs } from './schedules.ts';
import { isExposureNews, mayBeOverdue } from './silence-rules.ts';

const noticeBeginningMs = 2 * dayMs;
/** A command that has broken its guest is tried again only after a week. */
const noticeEndMs = 8 * dayMs;
/** It may take the next monthly run to show that a problem has ended. */
const resolutionMs = 36 * dayMs;

/** Lists the messages that neither accompany a node night, report a rollback or a changed condition, nor are the week's one reminder. */
export function listNoise(seen: Observations): readonly Occurrence[] {
  const taken = new Map<string, readonly string[]>();
  const noise: Occurrence[] = [];
  let reminderDay = -Infinity;
  for (const message of seen.messages) {
    if (isExposureNews(message, seen)) continue;
    const { writtenAtMs: atMs, kind, severity, subject } = message;
    if (takeReason([...listRunReasons(message, seen), ...listConditionReasons(message, seen)], taken)) continue;
    if (namesFurtherMachine(message, seen)) continue;
    const isReminder =
      seen.conditions.some((one) => holdsAt(one, atMs, getNoticeEndMs(one)) && isAbout(message, one)) ||
      lacksApproval(seen, atMs) ||
      namesMissedFix(message, seen) ||
      (message.code === 'exposure' && message.warnsOf.some((machine) => mayBeOverdue(seen, machine, atMs)));
    if (isReminder && severity !== 'info' && getDayNumber(atMs) >= reminderDay + 7) reminderDay = getDayNumber(atMs);
    else noise.push({ atMs, text: `${kind}, ${severity}: ${subject}` });
  }
  return noise;
}

/**
 * Gives a message one of its reasons. An earlier message yields its reason if it has another that is free.
 * `taken` maps each reason in use to all reasons of the message that uses it.
 */
function takeReason(reasons: readonly string[], taken: Map<string, readonly string[]>, tried = new Set<string>()): boolean {
  const canBeFreed = (reason: string): boolean => !tried.has(reason) && takeReason(taken.get(reason) ?? [], taken, tried.add(reason));
  const reason = reasons.find((one) => !taken.has(one)) ?? reasons.find(canBeFreed);
  if (reason !== undefined) taken.set(reason, reasons);
  return reason !== undefined;
}

/** Each reason justifies one message. A change justifies no warning, because that needs something to be wrong. */
function listRunReasons(message: ReceivedMessage, seen: Observations): readonly string[] {
  const { writtenAtMs: atMs, kind, severity, subject, text, schedule, run } = message;
  const day = getDayNumber(atMs);
  const rollbacks = seen.rollbacks
    .filter((one) => getDayNumber(one.atMs) === day && text.includes(one.machine))
    .map((one) => `rollback ${one.atMs}`);
  if (kind === 'problems' || (isNightly(seen, schedule) && severity !== 'info')) return rollbacks;
  const hasCause = seen.conditions.some((one) => holdsAt(one, atMs, dayMs) && isAbout(message, one)) || lacksApproval(seen, atMs);
  const hasWork = kind === 'planned' || seen.changingRuns.has(run ?? '');
  if (!hasCause && (severity !== 'info' || !hasWork)) return rollbacks;
  const attempt = seen.starts.filter((start) => start.run === run && start.atMs <= atMs).length;
  // The notice on Saturday and the result on Sunday belong to the same week.
  const occasion = `${schedule ?? ''} ${Math.floor(day / 7)} ${attempt}`;
  return [`${occasion} ${kind === 'reboot' ? subject : kind === 'planned' || kind === 'started' ? kind : 'result'}`, ...rollbacks];
}

/** A condition justifies one message at its beginning and one at its end, and one of each for every schedule if it affects the whole site. */
function listConditionReasons(message: ReceivedMessage, { conditions }: Observations): readonly string[] {
  const { writtenAtMs: atMs, text, schedule = '' } = message;
  const isResolution = /resolved|no longer/.test(text);
  return conditions.flatMap((condition, index) => {
    if (!isAbout(message, condition)) return [];
    const key = condition.machine === allMachines ? `${index} ${schedule}` : `${index}`;
    const hasEnded = isResolution && atMs >= condition.untilMs && atMs < condition.untilMs + resolutionMs;
    return [...(hasEnded ? [`end ${key}`] : []), ...(holdsAt(condition, atMs, noticeBeginningMs) ? [`beginning ${key}`] : [])];
  });
}

/** An obstacle of several machines becomes a problem of each only when that machine has an update, which is news. */
function namesFurtherMachine({ warnsOf, writtenAtMs: atMs }: ReceivedMessage, { conditions, messages }: Observations): boolean {
  return conditions.some((condition) => {
    if (!holdsAt(condition, atMs)) return false;
    const earlier = messages.filter((one) => one.severity !== 'info' && one.writtenAtMs >= condition.fromMs && one.writtenAtMs < atMs);
    const isNew = (name: string): boolean => warnsOf.includes(name) && earlier.every(({ text }) => !text.includes(name));
    return condition.preventsUpdate?.some(isNew) === true;
  });
}

/** A machine whose approved fix has missed its window has a problem, even after the cause has ended. */
function namesMissedFix({ text, writtenAtMs: atMs }: ReceivedMessage, seen: Observations): boolean {
  const lastRunMs = seen.starts.filter((start) => !isNightly(seen, start.schedule) && start.atMs < atMs).at(-1)?.atMs ?? 0;
  const wasApproved = ({ fromMs }: Interval): boolean => seen.approvalsMs.some((ms) => ms > fromMs && ms < lastRunMs);
  return seen.exposures.some((fix) => fix.needsApproval && holdsAt(fix, atMs) && text.includes(fix.machine) && wasApproved(fix));
}

/** Only the next attempt can show that an update works again. */
function getNoticeEndMs({ kind }: Condition): number {
  return kind === 'failure' || kind === 'obstacle' ? noticeEndMs : dayMs;
}

function isAbout({ text }: ReceivedMessage, { machine, alias = machine, preventsUpdate = [], preventsRestart = [] }: Condition): boolean {
  return [machine, alias, ...preventsUpdate, ...preventsRestart].some((name) => name === allMachines || text.includes(name));
}

function isNightly({ schedules }: Observations, name: string | undefined): boolean {
  return schedules.some((schedule) => schedule.name === name && schedule.isNightly);
}

/** Returns whether the last monthly start, or that of the next day, has no approval that is still up to date. */
function lacksApproval(seen: Observations, atMs: number): boolean {
  if (seen.exposures.every(({ needsApproval }) => !needsApproval)) return false;
  const tomorrow = getDayNumber(atMs) + 1;
  const startMs = getWindowStartMs(Math.max(...listDays(tomorrow - 35, tomorrow).filter(isFirstSunday)));
  const approvedAtMs = seen.approvalsMs.filter((ms) => ms < atMs && ms > startMs - 7 * dayMs).at(-1);
  return approvedAtMs === undefined || isApprovalOutdated(seen, approvedAtMs, Math.min(atMs, startMs));
}

/** Lists the timer's starts, and the plain notices and results of the nightly schedule, apart from its notice before the first run. */
export function listRoutineMessages(seen: Observations): readonly Occurrence[] {
  const { messages, starts } = seen;
  const isRoutine = ({ kind, severity, schedule, run, text, atMs }: ReceivedMessage): boolean => {
    if (starts.some((start) => start.run === run && start.isByPerson)) return false;
    if (kind === 'started') return true;
    if (!isNightly(seen, schedule) || severity !== 'info') return false;
    return kind === 'planned' ? starts.some((start) => start.atMs < atMs) : kind === 'finished' && !/^resolved: /m.test(text);
  };
  return messages.filter(isRoutine).map(({ atMs, kind, subject }) => ({ atMs, text: `${kind}: ${subject}` }));
}

function isRefusalNotice({ subject }: ReceivedMessage): boolean {
  return subject.startsWith('will not start');
}

/** Lists the problems that no warning has named within two days of their beginning, or for more than eight days since. */
export function listUnreportedProblems(seen: Observations): readonly Occurrence[] {
  const warnings = seen.messages.filter(({ severity }) => severity !== 'info');
  const outages = seen.conditions.filter(({ preventsMessages }) => preventsMessages === true);
  const listSilence = (
    text: string,
    { fromMs, untilMs }: Interval,
    reports: readonly ReceivedMessage[],
    excuses: readonly Interval[],
  ): readonly Occurrence[] => {
    const covers = [
      ...reports.map(({ atMs }) => ({ fromMs: atMs, untilMs: atMs + 8 * dayMs })),
      ...excuses.map((excuse) => ({ fromMs: excuse.fromMs, untilMs: excuse.untilMs + noticeBeginningMs })),
    ];
    let dueMs = fromMs + noticeBeginningMs;
    for (const cover of covers.sort((a, b) => a.fromMs - b.fromMs)) if (cover.fromMs <= dueMs) dueMs = Math.max(dueMs, cover.untilMs);
    return dueMs < Math.min(untilMs, seen.endMs) ? [{ atMs: dueMs, text }] : [];
  };
  const problems = seen.conditions.filter(({ kind }) => kind === 'damage' || kind === 'failure');
  return [
    ...problems.flatMap((problem) => {
      const reports = warnings.filter(({ atMs, text }) => atMs >= problem.fromMs && text.includes(problem.machine));
      return listSilence(`${problem.machine} ${problem.text}`, problem, reports, [...outages, ...listConcealingConditions(seen, problem)]);
    }),
    // A warning about a whole schedule names no machine.
    ...listOverdueFixes(seen).flatMap((fix) => listSilence(describeExposure(fix), fix, warnings, outages)),
  ];
}

/** Lists the warnings that cite a cause more than two days after its end. */
export function listOutdatedWarnings({ messages, conditions }: Observations): readonly Occurrence[] {
  const symptoms = [...new Set(conditions.flatMap(({ symptom }) => symptom ?? []))];
  return messages.flatMap(({ writtenAtMs: atMs, severity, subject, text }) =>
    symptoms
      .filter((symptom) => severity !== 'info' && text.includes(symptom))
      .filter((symptom) => !conditions.some((one) => one.symptom === symptom && holdsAt(one, atMs, noticeBeginningMs)))
      .map((symptom) => ({ atMs, text: `"${symptom}" in "${subject}"` })),
  );
}

export interface PromisedStart extends Occurrence {
  readonly cameTrue: boolean;
}

/** Apart from a backup job's schedule, every future time in a message is the start or the continuation of a run. */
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

/** An attempt keeps the promise if something is in its way. A start may also wait for its turn behind another run. */
function hasComeTrue(message: ReceivedMessage, { atMs, precisionMs }: NamedTime, seen: Observations): boolean {
  const { starts, actions, conditions, serviceActivity } = seen;
  const wasAttempted = serviceActivity.some((activity) => holdsAt(activity, atMs + precisionMs, 2 * precisionMs));
  const hasStarted = starts.some(
    ({ schedule, serviceStartMs }) =>
      isAboutSchedule(message, schedule) &&
      serviceStartMs >= atMs - precisionMs &&
      serviceStartMs <= atMs + (wasAttempted ? windowMs : precisionMs),
  );
  const changesMs = [...actions.map((action) => action.atMs), ...conditions.map(({ untilMs }) => untilMs)];
  // This warning exists so that the owner can prevent it from coming true.
  if (isRefusalNotice(message) && atMs - message.writtenAtMs <= dayMs)
    return !hasStarted || changesMs.some((ms) => ms > message.writtenAtMs && ms < atMs);
  const obstacles = conditions.filter((one) => one.preventsUpdate !== undefined && holdsAt(one, atMs));
  if (hasStarted || obstacles.some(({ preventsUpdate }) => preventsUpdate?.includes(allMachines) === true)) return true;
  return wasAttempted && (obstacles.length > 0 || lacksApproval(seen, atMs));
}

/** A reminder carries the schedule of the run that has sent it, and may be about another one. */
function isAboutSchedule({ kind, schedule, text }: ReceivedMessage, name: string | undefined): boolean {
  return name === (schedule ?? name) || (kind === 'problems' && text.includes(`schedule ${name}: `));
}

/** A message quotes a backup job by its schedule. The simulator writes a date there if no daily time leads to the job's next start. */
const quotedJobSchedule = /"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC"/g;

/** Reads the forms `2026-04-12 04:00`, `Sun 04:00` and `in 6 d 22 h`. A window such as `Sun 04:00-08:00` is no date. */
function listNamedTimes({ text: whole, writtenAtMs: atMs }: ReceivedMessage): readonly NamedTime[] {
  const text = whole.replace(quotedJobSchedule, '');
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
