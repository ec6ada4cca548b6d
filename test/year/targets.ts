/** Turns the observations of a year into figures, each with its target and the evidence of a miss. */
import { isView } from './advice-reading.ts';
import { countCommandsOfProblems, listMisleadingCommands, listRefusedCommands, listUnhelpfulLinks } from './advice-rules.ts';
import { countMissedWindows, describeExposure, listOverdueFixes, measureFixDays } from './fix-rules.ts';
import { dayMs, formatLocalTime, getDayNumber, isSunday, toInstantMs } from './local-time.ts';
import { listNoise, listOutdatedWarnings, listPromisedStarts, listRoutineMessages, listUnreportedProblems } from './message-rules.ts';
import {
  holdsAt,
  includesMachine,
  isNode,
  listConcealingConditions,
  type Observations,
  type Occurrence,
  type RunStart,
  type Sample,
} from './observations.ts';
import { listDays, windowMs } from './schedules.ts';
import { listGroundlessReports, listLateReports, measureUnreportedDays } from './silence-rules.ts';

export interface YearFigure {
  readonly what: string;
  readonly value: number;
  /** A figure without a limit shows what the year has exercised. */
  readonly limit?: number;
  readonly misses: readonly Occurrence[];
}

const machineFailedExit = 6;
const pausedExit = 4;
const invalidConfigExit = 2;

export function judgeYear(seen: Observations): readonly YearFigure[] {
  const promises = listPromisedStarts(seen);
  const needlessActions = seen.actions.filter(({ isNeeded }) => !isNeeded);
  const brokenPromises = promises.filter(({ cameTrue }) => !cameTrue);
  return [
    forbid('needless actions by a person', needlessActions),
    forbid('messages with no change and nothing new', listNoise(seen)),
    forbid('messages that only report a start or a routine night', listRoutineMessages(seen)),
    limitWorst("days until a guest's security fix is in use", measureFixDays(seen, 'guests'), 3),
    limitWorst("days until a node's security fix is in use", measureFixDays(seen, 'nodes'), 8),
    limitWorst('approved windows that a fix has missed', countMissedWindows(seen), 0),
    limitWorst('snapshots and backups of ours for one guest', [...seen.copies.values()], 4),
    forbid('kept snapshots that outlive their rule', seen.outlivedSnapshots),
    forbid('kept snapshots that are in the way', seen.obstructingSnapshots),
    forbid('backups of the owner lost', seen.lostBackups),
    forbid('backups of the owner that failed or were skipped', seen.failedBackups),
    forbid('false all-clears of status', listFalseAllClears(seen)),
    forbid('problems without a message or reminder', listUnreportedProblems(seen)),
    limitWorst('days that an overdue fix goes unreported', measureUnreportedDays(seen), 7),
    forbid('machines whose overdue fix is reported late', listLateReports(seen)),
    forbid('warnings of a fix that is not overdue', listGroundlessReports(seen)),
    forbid('warnings about a cause that has ended', listOutdatedWarnings(seen)),
    forbid('starts at a time that nobody chose', listUntimelyStarts(seen)),
    forbid('dates in messages that did not come true', brokenPromises),
    forbid('healthy guests rolled back or reported as failed', listFalseAlarms(seen)),
    forbid("rollbacks after a guest's third in a week", listExcessRollbacks(seen)),
    ...judgeInvariants(seen),
    report('runs', seen.starts.filter(({ kind }) => kind === 'began').length),
    report('runs that changed something', seen.changingRuns.size),
    report('runs that met the backup job', seen.runsDuringBackup.size),
    report('rollbacks', seen.rollbacks.length),
    report('kept snapshots', seen.keptSnapshots.size),
    report('messages', seen.messages.length),
    report('dates in messages', promises.length),
    report('needed actions by a person', seen.actions.length - needlessActions.length),
    report(
      "days until a guest's fix is in use, counting all",
      getLongestExposureDays(seen, (machine) => !isNode(machine)),
    ),
    report("days until a node's fix is in use, counting all", getLongestExposureDays(seen, isNode)),
  ];
}

/** Judges a year with the literal owner. Their runs would hide late fixes and cause messages, so most other targets do not apply. */
export function judgeAdvice(seen: Observations): readonly YearFigure[] {
  return [
    forbid('advised commands that are refused', listRefusedCommands(seen)),
    forbid('advised commands that do something else', listMisleadingCommands(seen)),
    limitWorst('commands until a problem ends', countCommandsOfProblems(seen), 3),
    forbid('links that do not explain their problem', listUnhelpfulLinks(seen)),
    ...judgeInvariants(seen),
    report('typed commands', seen.typedCommands.length),
    report('typed commands that are no views', seen.typedCommands.filter(({ text }) => !isView(text)).length),
  ];
}

/** Only these fail a year. A crash counts, because nothing has judged the run that it has ended. */
export function judgeInvariants(seen: Pick<Observations, 'brokenInvariants' | 'errors'>): readonly YearFigure[] {
  return [forbid('broken invariants', seen.brokenInvariants), forbid('internal errors', seen.errors)];
}

export function formatMisses(figures: readonly YearFigure[]): readonly string[] {
  return figures.flatMap(({ what, misses }) => misses.map((miss) => `${what}: ${formatOccurrence(miss)}`));
}

function formatOccurrence({ atMs, text }: Occurrence): string {
  return `${formatLocalTime(atMs)}: ${text}`;
}

function forbid(what: string, misses: readonly Occurrence[]): YearFigure {
  return { what, value: misses.length, limit: 0, misses };
}

function limitWorst(what: string, samples: readonly Sample[], limit: number): YearFigure {
  return { what, value: Math.max(0, ...samples.map(({ value }) => value)), limit, misses: samples.filter(({ value }) => value > limit) };
}

function report(what: string, value: number): YearFigure {
  return { what, value, misses: [] };
}

function getLongestExposureDays({ exposures, endMs }: Observations, matches: (machine: string) => boolean): number {
  const durationsMs = exposures.filter(({ machine }) => matches(machine)).map(({ fromMs, untilMs }) => Math.min(untilMs, endMs) - fromMs);
  return Math.ceil(Math.max(0, ...durationsMs) / dayMs);
}

/**
 * `status` must name each machine that has a problem. Damage also needs the exit code of a failure, or that of a paused run. For an overdue
 * fix, either will do.
 */
function listFalseAllClears(seen: Observations): readonly Occurrence[] {
  const overdue = listOverdueFixes(seen);
  return seen.statuses.flatMap(({ atMs, exit, warnsOf }) => {
    if (exit === 'killed' || exit === invalidConfigExit) return [];
    const omissions = seen.conditions
      .filter((condition) => holdsAt(condition, atMs))
      .flatMap((condition) => {
        const { kind, machine, text } = condition;
        if (kind === 'damage' && exit !== machineFailedExit && exit !== pausedExit)
          return [`${machine} ${text}, but status exits with ${exit}`];
        const isKnown =
          kind === 'damage' || (kind === 'failure' && !listConcealingConditions(seen, condition).some((one) => holdsAt(one, atMs, dayMs)));
        return isKnown && !warnsOf.includes(machine) ? [`${machine} ${text}, but status does not name it`] : [];
      });
    const hidden = overdue.find((fix) => exit === 0 && holdsAt(fix, atMs) && !warnsOf.includes(fix.machine));
    if (hidden !== undefined) omissions.push(`${describeExposure(hidden)}, but status neither fails nor names it`);
    return omissions.map((text) => ({ atMs, text }));
  });
}

/** Each rollback discards data and so deserves its message. Finding the bad package may take a few, but they must come to an end. */
function listExcessRollbacks({ rollbacks }: Observations): readonly Occurrence[] {
  return rollbacks.filter(
    ({ machine, atMs }, index) =>
      rollbacks.slice(0, index).filter((earlier) => earlier.machine === machine && atMs - earlier.atMs < 7 * dayMs).length >= 3,
  );
}

function listUntimelyStarts(seen: Observations): readonly Occurrence[] {
  return seen.starts
    .filter((start) => !start.isByPerson && !isStartAllowed(start, seen))
    .map(({ schedule, kind, atMs }) => ({ atMs, text: `a run of ${schedule} ${kind}` }));
}

/** A later window may continue a run, or make up for a start that has met an obstacle. */
function isStartAllowed({ schedule, kind, atMs }: RunStart, { schedules, conditions }: Observations): boolean {
  const day = getDayNumber(atMs);
  return schedules.some(({ name, time, isDueOn }) => {
    if (name !== schedule || atMs < toInstantMs(day, time) || atMs >= toInstantMs(day, time) + windowMs) return false;
    const dueMs = toInstantMs(Math.max(...listDays(day - 35, day).filter(isDueOn)), time);
    const wasPrevented = conditions.some((one) => one.preventsUpdate !== undefined && holdsAt(one, dueMs + windowMs, windowMs));
    return isDueOn(day) || (isSunday(day) && (kind === 'resumed' || wasPrevented));
  });
}

/**
 * `status` has a day to notice a repair. It may also fail until the window after an obstacle, while a fix is over a week old, and once a
 * receiver has been down for a day.
 */
function listFalseAlarms({ rollbacks, messages, statuses, conditions, exposures }: Observations): readonly Occurrence[] {
  const faults = conditions.filter(({ kind, preventsUpdate }) => kind !== 'circumstance' || preventsUpdate !== undefined);
  // A guest that is offered a bad release is healthy, except on the night that it installs it.
  const hasFailed = (name: string, atMs: number): boolean =>
    faults.some(
      (fault) =>
        fault.kind !== 'bad-release' &&
        includesMachine([fault.machine, ...(fault.preventsUpdate ?? [])], name.replace(/ \(.*/, '')) &&
        holdsAt(fault, atMs, windowMs),
    ) || rollbacks.some((rollback) => name.startsWith(rollback.machine) && getDayNumber(rollback.atMs) === getDayNumber(atMs));
  const reported = messages.flatMap(({ writtenAtMs, atMs, failedMachines }) =>
    failedMachines
      .filter((name) => !hasFailed(name, writtenAtMs) && !hasFailed(name, atMs))
      .map((name) => ({ atMs, text: `${name} is reported as failed` })),
  );
  const shown = statuses
    .filter(
      ({ atMs, exit }) =>
        exit === machineFailedExit && !faults.some((fault) => holdsAt(fault, atMs, (fault.kind === 'obstacle' ? 7 : 1) * dayMs)),
    )
    .filter(({ atMs }) => !exposures.some((fix) => holdsAt(fix, atMs) && atMs - fix.fromMs > 7 * dayMs))
    .filter(
      ({ atMs }) => !conditions.some((one) => one.preventsMessages === true && holdsAt(one, atMs, dayMs) && atMs - one.fromMs > dayMs),
    )
    .map(({ atMs }) => ({ atMs, text: 'status reports a failed machine' }));
  return [...rollbacks.filter(({ wasHealthy }) => wasHealthy), ...reported, ...shown];
}
