/** Turns the observations of a year into figures, each with its target and the evidence of a miss. */
import { dayMs, formatLocalTime, getDayNumber } from './local-time.ts';
import { listNoise, listPromisedStarts, listRoutineMessages, listUnreportedProblems } from './message-rules.ts';
import { holdsAt, type Observations, type Occurrence, type Sample } from './observations.ts';
import { isStartAllowed } from './schedules.ts';

export interface YearFigure {
  readonly what: string;
  readonly value: number;
  /** A figure without a limit shows what the year has exercised. */
  readonly limit?: number;
  readonly misses: readonly string[];
}

const machineFailedExit = 6;
const pausedExit = 4;

export function judgeYear(seen: Observations): readonly YearFigure[] {
  const promises = listPromisedStarts(seen);
  const needlessActions = seen.actions.filter(({ isNeeded }) => !isNeeded);
  const brokenPromises = promises.filter(({ cameTrue }) => !cameTrue);
  return [
    forbid('needless actions by a person', needlessActions),
    forbid('messages with no change and nothing new', listNoise(seen)),
    forbid('messages that only report a start or a routine night', listRoutineMessages(seen)),
    limitWorst('days that a guest lacks a security fix', seen.guestFixDays, 3),
    limitWorst("days that an HA container's fix waits for a restart", seen.haContainerRestartDays, 3),
    limitWorst('snapshots and backups of ours for one guest', seen.copies, 2),
    forbid('backups of the owner lost', seen.lostBackups),
    forbid('backups of the owner that failed or were skipped', seen.failedBackups),
    forbid('false all-clears of status', listFalseAllClears(seen)),
    forbid('problems without a message or reminder', listUnreportedProblems(seen)),
    forbid('starts at a time that nobody chose', listUntimelyStarts(seen)),
    forbid('dates in messages that did not come true', brokenPromises),
    forbid('healthy guests rolled back or reported as failed', listFalseAlarms(seen)),
    forbid("rollbacks after a guest's third in a week", listExcessRollbacks(seen)),
    forbid('broken invariants', seen.brokenInvariants),
    report('runs', seen.starts.filter(({ kind }) => kind === 'began').length),
    report('runs that changed something', seen.changingRuns.size),
    report('runs that met the backup job', seen.runsDuringBackup.size),
    report('rollbacks', seen.rollbacks.length),
    report('messages', seen.messages.length),
    report('dates in messages', promises.length),
    report('needed actions by a person', seen.actions.length - needlessActions.length),
    report("days that a guest's library fix waits for a restart", getWorstValue(seen.guestRestartDays)),
    report('days that a node lacks a security fix', getWorstValue(seen.nodeFixDays)),
  ];
}

export function formatMisses(figures: readonly YearFigure[]): readonly string[] {
  return figures.flatMap(({ what, misses }) => misses.map((miss) => `${what}: ${miss}`));
}

function formatOccurrence({ atMs, text }: Occurrence): string {
  return `${formatLocalTime(atMs)}: ${text}`;
}

function forbid(what: string, misses: readonly Occurrence[]): YearFigure {
  return { what, value: misses.length, limit: 0, misses: misses.map(formatOccurrence) };
}

function limitWorst(what: string, samples: ReadonlyMap<string, Sample>, limit: number): YearFigure {
  return {
    what,
    value: getWorstValue(samples),
    limit,
    misses: [...samples.values()].filter(({ value }) => value > limit).map(formatOccurrence),
  };
}

function report(what: string, value: number): YearFigure {
  return { what, value, misses: [] };
}

function getWorstValue(samples: ReadonlyMap<string, Sample>): number {
  return Math.max(0, ...[...samples.values()].map(({ value }) => value));
}

/** `status` must name each machine that has a problem. Damage also needs the exit code of a failure, or that of a paused run. */
function listFalseAllClears({ statuses, conditions }: Observations): readonly Occurrence[] {
  return statuses.flatMap(({ atMs, exit, text: output }) =>
    conditions
      .filter((condition) => holdsAt(condition, atMs))
      .flatMap(({ kind, machine, text }) => {
        if (kind === 'damage' && exit !== machineFailedExit && exit !== pausedExit)
          return [{ atMs, text: `${machine} ${text}, but status exits with ${exit}` }];
        const isOmitted = (kind === 'damage' || kind === 'failure') && !showsProblem(output, machine);
        return isOmitted ? [{ atMs, text: `${machine} ${text}, but status does not name it` }] : [];
      }),
  );
}

/** It is not enough that the machine appears in some list. */
function showsProblem(status: string, machine: string): boolean {
  return new RegExp(`problem of ${machine}|not patched: ${machine}|${machine} \\S+ failed`).test(status);
}

/** Each rollback discards data and so deserves its message. Finding the bad package may take a few, but they must come to an end. */
function listExcessRollbacks({ rollbacks }: Observations): readonly Occurrence[] {
  return rollbacks.filter(
    ({ machine, atMs }, index) =>
      rollbacks.slice(0, index).filter((earlier) => earlier.machine === machine && atMs - earlier.atMs < 7 * dayMs).length >= 3,
  );
}

function listUntimelyStarts({ starts }: Observations): readonly Occurrence[] {
  return starts
    .filter(({ schedule, kind, atMs, isByPerson }) => !isByPerson && !isStartAllowed(schedule, kind, atMs))
    .map(({ schedule, kind, atMs }) => ({ atMs, text: `a run of ${schedule} ${kind}` }));
}

/** `status` has a day to notice a repair. */
function listFalseAlarms({ rollbacks, messages, statuses, conditions }: Observations): readonly Occurrence[] {
  const faults = conditions.filter(({ kind }) => kind !== 'circumstance');
  // A guest that is offered a bad release is healthy, except on the night that it installs it.
  const hasFailed = (name: string, atMs: number): boolean =>
    faults.some((fault) => fault.kind !== 'bad-release' && name.startsWith(fault.machine) && holdsAt(fault, atMs)) ||
    rollbacks.some((rollback) => name.startsWith(rollback.machine) && getDayNumber(rollback.atMs) === getDayNumber(atMs));
  const reported = messages.flatMap(({ atMs, failedMachines }) =>
    failedMachines.filter((name) => !hasFailed(name, atMs)).map((name) => ({ atMs, text: `${name} is reported as failed` })),
  );
  const shown = statuses
    .filter(({ atMs, exit }) => exit === machineFailedExit && !faults.some((fault) => holdsAt(fault, atMs, dayMs)))
    .map(({ atMs }) => ({ atMs, text: 'status reports a failed machine' }));
  return [...rollbacks.filter(({ wasHealthy }) => wasHealthy), ...reported, ...shown];
}
