/**
 * Decides when an exposure deserves a message. It compares the age of each missing fix with the timetable, and needs no cause for that.
 *
 *     will end with a run that has not been due yet                      expected
 *     has outlasted that run by three days, or has no run after a week   overdue
 *     comes from a choice that can be forgotten                          choice
 *     belongs to a machine that is stopped, excluded or not enrolled     row-only
 *
 * A hold or a stop leaves no trace once it has ended. The rule therefore returns until when each fix was excused, and gets that back at its
 * next call. Only the runs after that time count.
 */
import type { HoldPeriod } from '../holds-and-freezes/holds-and-freezes.ts';
import { listExposures, type Exposure } from './exposure.ts';
import type { ExposureCause, ExposureLevel } from './exposure-verdict.ts';
import { getInventoryRowId, type InventoryRow } from './inventory.ts';
import { findFixSourceAdvice, isRecent } from './status.ts';
import { hasRunLately, isBetweenUses, regularUseMs, wasStartedWithin } from './part-time-guests.ts';

const dayMs = 86_400_000;
const graceAfterRunMs = 3 * dayMs;
/** It is an hour short of a week, because the daily refresh starts at a random minute. */
export const graceWithoutRunMs = 167 * 3_600_000;
/** A node's next kernel brings a reboot anyway, so a fix may wait this long for one. */
export const kernelIntervalMs = 30 * dayMs;

/** A schedule, as it applies to one machine. */
export interface MachineSchedule {
  readonly name: string;
  readonly installs: boolean;
  readonly restarts: boolean;
  /** Leaves out the starts that a hold with an end skips. Returns infinity if there is none. */
  readonly findStartAfter: (ms: number) => number;
  readonly isHeldWithoutEnd?: boolean | undefined;
  /** True while any hold on it is in force. */
  readonly isHeld?: boolean | undefined;
  /** When its recent plans were approved, oldest first. */
  readonly approvalsMs?: readonly number[] | undefined;
  /** When its last run continues, which needs a second window. */
  readonly continuesAtMs?: number | undefined;
  readonly obstacle?: 'paused-run' | 'drain' | 'not-started' | undefined;
}

export interface ExposureFacts {
  readonly nowMs: number;
  readonly isTimerOn: boolean;
  readonly schedules: readonly MachineSchedule[];
  /** True if the timer has just been started or the schedules edited, so that their earlier starts never existed. */
  readonly isTimetableNew: boolean;
  /** True if the machine's last verdict has blamed the timer. */
  readonly wasTimerOff?: boolean;
  readonly clusterHolds: readonly Pick<HoldPeriod, 'fromMs' | 'untilMs'>[];
  readonly kernelSeriesDays: number;
  readonly leadDays: number;
  /** Only a stop that the daily refresh sees is an excuse, or a guest that is off during every run would never be reported. */
  readonly isRefresh: boolean;
  readonly isRefreshFailing: boolean;
  readonly excusedUntilMs: Readonly<Record<string, number>>;
}

export interface Judgement {
  readonly exposure: Exposure;
  readonly level: ExposureLevel;
  readonly cause: ExposureCause;
  readonly run?: ScheduledRun;
  /** The schedule that would end the exposure, if it were not on hold. */
  readonly heldSchedule?: string;
  readonly excusedUntilMs: Readonly<Record<string, number>>;
}

interface ScheduledRun {
  readonly atMs: number;
  readonly schedule: MachineSchedule;
}

type Decision = Pick<Judgement, 'level' | 'cause' | 'run' | 'heldSchedule'> & { readonly countsFromMs: number };

/** Judges each exposure by itself, so that an old choice hides no overdue fix. */
export function judgeExposures(row: InventoryRow, facts: ExposureFacts): readonly Judgement[] {
  return listExposures(row, facts.nowMs).map((exposure) => {
    const keys = ('packages' in exposure ? exposure.packages : [exposure.kind]).map((name) => `${getInventoryRowId(row)}/${name}`);
    // A waiting time excuses whatever follows it, but not itself.
    const ownKeys = isKernelWait(exposure) ? keys.map((key) => `${key}/wait`) : keys;
    const fromMs = Math.max(exposure.sinceMs, facts.excusedUntilMs[ownKeys[0] ?? ''] ?? 0);
    const { countsFromMs, ...decision } = decide(exposure, row, fromMs, facts);
    const excuses = [
      ...(isKernelWait(exposure) ? keys.map((key) => [key, facts.nowMs] as const) : []),
      ...ownKeys.map((key) => [key, Math.max(countsFromMs, facts.excusedUntilMs[key] ?? 0)] as const),
    ];
    return { exposure, ...decision, excusedUntilMs: Object.fromEntries(excuses.filter(([, atMs]) => atMs > exposure.sinceMs)) };
  });
}

function decide(exposure: Exposure, row: InventoryRow, fromMs: number, facts: ExposureFacts): Decision {
  const { nowMs, clusterHolds } = facts;
  const excuse = (level: ExposureLevel, cause: ExposureCause): Decision => ({ level, cause, countsFromMs: nowMs });
  if (!row.enrolled || row.exclusion !== undefined) return excuse('row-only', 'none');
  if (row.isStopped === true && !isBetweenUses(row, nowMs))
    return { level: 'row-only', cause: 'none', countsFromMs: facts.isRefresh && !hasRunLately(row, nowMs) ? nowMs : fromMs };

  const ownHoldEndMs = row.hold === undefined ? -Infinity : (row.hold.untilMs ?? Infinity);
  const choice = findChoice(exposure) ?? (row.isReportOnly === true && exposure.kind !== 'unreadable' ? 'report-only' : undefined);
  // A hold with an end date suppresses the machine's reminders, because it cannot be forgotten.
  if (choice !== undefined) return excuse(nowMs < ownHoldEndMs && ownHoldEndMs < Infinity ? 'row-only' : 'choice', choice);
  if (ownHoldEndMs === Infinity) return excuse('choice', 'machine-hold');
  const activeHolds = clusterHolds.filter((hold) => isDuring(hold, nowMs));
  if (activeHolds.some(({ untilMs }) => untilMs === Infinity)) return excuse('choice', 'cluster-hold');

  const unheld = facts.schedules.filter(({ isHeldWithoutEnd }) => isHeldWithoutEnd !== true);
  const findRunOf = (schedules: readonly MachineSchedule[]) => findEndingRun(exposure, row, nowMs, { ...facts, schedules });
  const isLeftToOthers = unheld.length === facts.schedules.length || findRunOf(unheld) !== undefined;
  const heldRun = isLeftToOthers ? undefined : findRunOf(facts.schedules);
  if (heldRun !== undefined) return { ...excuse('choice', 'schedule-hold'), heldSchedule: heldRun.schedule.name };

  const timetable = {
    ...facts,
    schedules: isLeftToOthers ? unheld : facts.schedules,
    clusterHolds: [...clusterHolds, { fromMs: -Infinity, untilMs: ownHoldEndMs }],
  };
  if (nowMs < ownHoldEndMs || activeHolds.length > 0) {
    const run = findEndingRun(exposure, row, nowMs, timetable);
    return {
      ...excuse(run === undefined ? 'row-only' : 'expected', activeHolds.length > 0 ? 'cluster-hold' : 'machine-hold'),
      ...(run && { run }),
    };
  }
  // Like any other hold with an end, one on the schedules also excuses a fix that has missed a run before it.
  const running = facts.schedules.filter(({ isHeld }) => isHeld !== true);
  const isWaitingForHold = running.length < facts.schedules.length && findRunOf(running) === undefined;
  const runAfterHold = isWaitingForHold ? findEndingRun(exposure, row, nowMs, timetable) : undefined;
  return decideByTimetable(exposure, row, runAfterHold === undefined ? fromMs : nowMs, timetable);
}

function decideByTimetable(exposure: Exposure, row: InventoryRow, fromMs: number, facts: ExposureFacts): Decision {
  const { nowMs } = facts;
  const countsFromMs = isExcusedByNewTimetable(exposure, row, facts) ? nowMs : fromMs;
  const schedules = facts.schedules.map((schedule) => skipApprovedRun(schedule, countsFromMs));
  const run = findEndingRun(exposure, row, countsFromMs, { ...facts, schedules });
  // Unlike an outage, a missing repository does not pass by itself, and no run is worth waiting for.
  const graceMs =
    exposure.kind === 'unreadable' && findFixSourceAdvice(row, exposure.why) !== undefined ? graceAfterRunMs : graceWithoutRunMs;
  const deadlineMs = run === undefined ? countsFromMs + graceMs : Math.max(run.atMs, run.schedule.continuesAtMs ?? 0) + graceAfterRunMs;
  const cause = findCause(exposure, row, run, facts);
  // A schedule that covers the machine but never starts is a mistake.
  const isLeftToOwner = cause === 'unscheduled' && !schedules.some(({ installs }) => installs);
  const isChoice = cause === 'setting' || cause === 'manual-restart' || isLeftToOwner;
  const inTime = run === undefined || isChoice || exposure.kind === 'unreadable' ? 'row-only' : 'expected';
  return { level: nowMs < deadlineMs ? inTime : isChoice ? 'choice' : 'overdue', cause, countsFromMs, ...(run && { run }) };
}

/** Starting the timer makes up for a missed run only if the next one is near. */
function isExcusedByNewTimetable(exposure: Exposure, row: InventoryRow, facts: ExposureFacts): boolean {
  const next = facts.isTimetableNew ? findEndingRun(exposure, row, facts.nowMs, facts) : undefined;
  return next !== undefined && (facts.wasTimerOff !== true || next.atMs - facts.nowMs <= 7 * dayMs);
}

/** No run restarts a machine for an update that is not known to be a fix. */
function needsManualRestart({ manualRestartAdvice, mayBeOrdinary }: Extract<Exposure, { kind: 'needs-restart' }>): boolean {
  return manualRestartAdvice !== undefined || mayBeOrdinary === true;
}

function isUnfinishedRun(obstacle: MachineSchedule['obstacle']): obstacle is 'paused-run' | 'drain' {
  return obstacle === 'paused-run' || obstacle === 'drain';
}

function findChoice(exposure: Exposure): ExposureCause | undefined {
  if (exposure.kind === 'out-of-support') return 'out-of-support';
  if (exposure.kind === 'held') return 'package-hold';
  if (exposure.kind === 'kernel-pinned') return 'kernel-pin';
  return exposure.kind === 'withheld' && exposure.cause === 'rejected' ? 'rejected' : undefined;
}

function isKernelWait(exposure: Exposure): boolean {
  return exposure.kind === 'withheld' && (exposure.cause === 'kernel-series' || exposure.cause === 'lead-node');
}

function isDuring({ fromMs, untilMs }: ExposureFacts['clusterHolds'][number], atMs: number): boolean {
  return fromMs <= atMs && atMs < untilMs;
}

/** A run whose plan was approved before a fix appeared neither installs that fix nor restarts for it. */
function skipApprovedRun(schedule: MachineSchedule, sinceMs: number): MachineSchedule {
  const { approvalsMs = [], findStartAfter } = schedule;
  const firstMs = findStartAfter(sinceMs);
  const approvedAtMs = approvalsMs.filter((atMs) => atMs < firstMs).at(-1);
  if (approvedAtMs === undefined || approvedAtMs >= sinceMs || findStartAfter(approvedAtMs) !== firstMs) return schedule;
  return { ...schedule, findStartAfter: (ms) => findStartAfter(Math.max(ms, firstMs)) };
}

function findEndingRun(exposure: Exposure, row: InventoryRow, fromMs: number, facts: ExposureFacts): ScheduledRun | undefined {
  const install = (afterMs: number): ScheduledRun | undefined => findRun('installs', afterMs, facts);
  // Without the daily refresh, the machines are still read after each run.
  if (exposure.kind === 'unreadable') return isUnchecked(row, facts) && !facts.isRefreshFailing ? install(fromMs) : undefined;
  if (exposure.kind === 'needs-restart') {
    const installedAtMs = install(fromMs)?.atMs ?? fromMs;
    if (!needsManualRestart(exposure)) return findRun('restarts', installedAtMs - 1, facts);
    return row.kind === 'node' ? findRun('restarts', installedAtMs + kernelIntervalMs, facts) : undefined;
  }
  if (exposure.kind !== 'withheld' || !isKernelWait(exposure)) return install(fromMs);
  if (exposure.cause === 'kernel-series') return install(Math.max(fromMs, exposure.sinceMs + facts.kernelSeriesDays * dayMs));
  // The lead node may first have to end the trial of the previous kernel, which takes until another run.
  const afterTrial = (run: ScheduledRun | undefined) => run && findRun('restarts', run.atMs + facts.leadDays * dayMs, facts);
  return afterTrial(afterTrial(findRun('restarts', fromMs, facts)));
}

/** A hold without an end is left to the time when it begins. */
function findRun(work: 'installs' | 'restarts', afterMs: number, facts: ExposureFacts): ScheduledRun | undefined {
  const [run] = facts.schedules
    .filter((schedule) => facts.isTimerOn && schedule[work])
    .map((schedule) => ({ schedule, atMs: schedule.findStartAfter(afterMs) }))
    .filter(({ atMs }) => atMs < Infinity)
    .sort((a, b) => a.atMs - b.atMs);
  const hold = run && facts.clusterHolds.find((one) => isDuring(one, run.atMs) && one.untilMs < Infinity);
  return hold === undefined ? run : findRun(work, hold.untilMs - 1, facts);
}

function isUnchecked({ checkedAtMs, reading }: InventoryRow, { nowMs }: ExposureFacts): boolean {
  return !isRecent(checkedAtMs ?? reading?.readAtMs ?? 0, nowMs);
}

function findCause(exposure: Exposure, row: InventoryRow, run: ScheduledRun | undefined, facts: ExposureFacts): ExposureCause {
  if (exposure.kind === 'left-out') return 'setting';
  if (exposure.kind === 'needs-restart') {
    const isNeverRestarted = facts.schedules.length > 0 && !facts.schedules.some(({ restarts }) => restarts);
    if (needsManualRestart(exposure) || isNeverRestarted) return 'manual-restart';
  }
  const obstacle = (run?.schedule ?? facts.schedules.find((schedule) => isUnfinishedRun(schedule.obstacle)))?.obstacle;
  if (exposure.kind === 'unreadable') return isUnchecked(row, facts) ? 'no-refresh' : isUnfinishedRun(obstacle) ? obstacle : 'unreadable';
  if (!facts.isTimerOn) return 'timer-off';
  if (run === undefined) return 'unscheduled';
  if (obstacle !== undefined) return obstacle;
  if (isUnchecked(row, facts) && facts.isRefreshFailing) return 'no-refresh';
  if (exposure.kind === 'withheld' || exposure.kind === 'kept-back') return 'withheld';
  return findMachineCause(exposure, row, run, facts);
}

function findMachineCause(exposure: Exposure, row: InventoryRow, run: ScheduledRun, facts: ExposureFacts): ExposureCause {
  if (exposure.kind === 'pending' && exposure.isUndone === true) return 'undone';
  if (row.isStopped === true) return 'off-during-runs';
  if (row.skipReason !== undefined) return 'skipped';
  if (facts.wasTimerOff === true && run.atMs < facts.nowMs) return 'timer-was-off';
  return wasStartedWithin(Math.min(regularUseMs, facts.nowMs - run.atMs), row, facts.nowMs) ? 'off-during-runs' : 'none';
}
