/** Applies the exposure rule to the stored inventory. It asks only this node's systemd, so it also works while the cluster cannot be read. */
import { getNodeSettings } from '../config/node-settings.ts';
import { hasNamedSchedules, listSchedules, type Schedule } from '../config/schedules.ts';
import { exposurePath, readExposureFile, type ExposureFile } from '../engine/inventory/exposure-file.ts';
import { readInventory } from '../engine/inventory/inventory-file.ts';
import { readScheduleStatuses } from '../engine/schedules/schedule-statuses.ts';
import { getLocalShell, readTimerState, type ScheduleEnvironment } from '../engine/schedules/timer-state.ts';
import { readClusterHoldFile } from '../engine/turn-permission/cluster-hold.ts';
import { findFirstUnheldMs, isHeldAt, parseHoldPeriods } from '../model/holds-and-freezes/holds-and-freezes.ts';
import { listCauseDetails } from '../model/inventory/dismissals.ts';
import { listExposures } from '../model/inventory/exposure.ts';
import { explainExposure, explainMissingRefresh } from '../model/inventory/exposure-advice.ts';
import { graceWithoutRunMs, judgeExposures, type MachineSchedule } from '../model/inventory/exposure-rule.ts';
import { exposureCauses, exposureLevels, findExposureVerdict, type ExposureVerdict } from '../model/inventory/exposure-verdict.ts';
import { type InventoryRow, getRowMachine } from '../model/inventory/inventory.ts';
import type { HoldingRun, ScheduleStatus } from '../model/schedules/schedule-status.ts';
import { findNextStartMs } from '../model/schedules/schedule-times.ts';
import { toAdviceSteps } from '../model/text/advice-steps.ts';
import { toSingleLine } from '../model/text/untrusted-text.ts';
import { ignoreDiskFullError } from '../ports/store.ts';
import { deleteEndedDismissals } from './update-dismissals.ts';
import { findAwaitedMachine, readAwaitedGuest, readPausedRuns } from './waiting-machines.ts';
import { isHeldWithoutEnd, omitEndlessHolds } from '../model/holds-and-freezes/schedule-hold.ts';

const maxRememberedApprovals = 10;
const maxSummaryLength = 400;
/** The past starts of a timer with a drop-in are unknown. It is taken to fire at least monthly. */
const maxUnknownIntervalMs = 35 * 86_400_000;
const emptyFile: ExposureFile = { verdicts: [], excusedUntilMs: {}, timetable: '' };

/**
 * Stores and returns the verdicts.
 *
 * @param refresh - Is given if a full refresh has just been tried.
 */
export async function updateExposureVerdicts(
  environment: ScheduleEnvironment,
  refresh?: { readonly error?: string },
): Promise<readonly ExposureVerdict[]> {
  const { store, clock } = environment.ports;
  const nowMs = clock.now();
  const before = (await readExposureFile(store)) ?? emptyFile;
  const failure =
    refresh?.error === undefined ? undefined : { sinceMs: before.refreshFailure?.sinceMs ?? nowMs, why: toSingleLine(refresh.error, 200) };
  const refreshFailure = refresh === undefined ? before.refreshFailure : failure;
  const inventory = await readInventory(store);
  const rows = inventory.known ? inventory.value.rows.filter((row) => listExposures(row, nowMs).length > 0) : [];
  const judged = rows.length === 0 ? emptyFile : await judgeRows(rows, environment, { ...before, refreshFailure }, refresh !== undefined);
  const after = { ...(inventory.known ? judged : judgeMissingInventory({ ...before, refreshFailure }, nowMs)), refreshFailure };
  if (JSON.stringify(after) !== JSON.stringify(before)) await ignoreDiskFullError(store.write(exposurePath, `${JSON.stringify(after)}\n`));
  const isRefreshed = refresh !== undefined && failure === undefined && inventory.known;
  await deleteEndedDismissals(environment.ports, isRefreshed ? inventory.value.rows : undefined);
  return after.verdicts;
}

/** A lost inventory ends no exposure. */
function judgeMissingInventory(before: ExposureFile, nowMs: number): ExposureFile {
  const { sinceMs = nowMs, why } = before.refreshFailure ?? {};
  if (nowMs - sinceMs < graceWithoutRunMs) return before;
  const [summary, advice] = explainMissingRefresh(why);
  const machine = 'this site';
  const verdict: ExposureVerdict = { machine, level: 'overdue', cause: 'no-refresh', sinceMs, summary, steps: toAdviceSteps(advice) };
  return { ...before, verdicts: [verdict, ...before.verdicts.filter((other) => other.machine !== machine)] };
}

async function judgeRows(
  rows: readonly InventoryRow[],
  environment: ScheduleEnvironment,
  before: ExposureFile,
  isRefresh: boolean,
): Promise<ExposureFile> {
  const { config, ports } = environment;
  const nowMs = ports.clock.now();
  const [timer, hold] = await Promise.all([readTimerState(environment), readClusterHoldFile(getLocalShell(environment))]);
  // If systemd does not answer, a fix still becomes overdue after the run that the configuration asks for.
  const isTimerOn = timer?.isActive ?? true;
  const statuses = await readScheduleStatuses(environment, { isTimerOn, isServiceActive: true, hold });
  const hasOtherTimes = timer?.hasOtherTimes === true && !hasNamedSchedules(config);
  const schedules = listSchedules(config).map((schedule) => {
    const status = statuses.find(({ name }) => name === schedule.name);
    const { holds = [] } = status ?? {};
    const findStartAfter = hasOtherTimes ? (ms: number) => ms + maxUnknownIntervalMs : createStartFinder(schedule);
    return {
      ...schedule,
      approvalsMs:
        status?.requiresApproval === true
          ? listKnownApprovals(before.approvalsMs?.[schedule.name] ?? [], status.approval?.atMs, findStartAfter, nowMs)
          : undefined,
      status,
      isHeldWithoutEnd: isHeldWithoutEnd(holds, nowMs),
      isHeld: isHeldAt(undefined, nowMs, holds),
      findStartAfter: (ms: number) => findFirstUnheldMs(undefined, findStartAfter(ms), findStartAfter, omitEndlessHolds(holds)),
    };
  });
  const timetable = JSON.stringify([isTimerOn, schedules.map(({ times, settings }) => [times, settings])]);
  const { runs: pausedRuns, findForRow: findReservation } = await readPausedRuns(ports.store);
  const awaitedGuest = await readAwaitedGuest(ports.store);
  const judged = rows.flatMap((row) => {
    const earlier = findExposureVerdict(before.verdicts, row);
    const hasMissedRun = earlier?.level === 'overdue' && earlier.runAtMs !== undefined;
    return judgeExposures(row, {
      nowMs,
      isTimerOn,
      schedules: schedules.flatMap((schedule) => applyToMachine(schedule, row, findReservation(row))),
      isTimetableNew: before.timetable !== '' && before.timetable !== timetable && !hasMissedRun,
      wasTimerOff: before.verdicts.some(
        ({ machine, cause }) => machine === row.title && (cause === 'timer-off' || cause === 'timer-was-off'),
      ),
      clusterHolds: hold === undefined ? [] : parseHoldPeriods(hold.text),
      kernelSeriesDays: config.new_kernel_series_days,
      leadDays: config.lead_days,
      isRefresh,
      isRefreshFailing: before.refreshFailure !== undefined,
      excusedUntilMs: before.excusedUntilMs,
    }).map((judgement) => ({ row, ...judgement }));
  });
  const verdicts = judged.map(({ row, ...judgement }): ExposureVerdict => {
    const { level, cause, exposure, run } = judgement;
    const [summary, advice] = explainExposure(judgement, row, {
      statuses,
      reservedBy: findReservation(row),
      pausedRuns,
      refreshError: before.refreshFailure?.why,
    });
    const text = { summary: toSingleLine(summary, maxSummaryLength), steps: toAdviceSteps(advice) };
    return {
      ...getRowMachine(row),
      level,
      cause,
      causeDetails: listCauseDetails(judgement),
      sinceMs: exposure.sinceMs,
      mayBeOrdinary: 'packages' in exposure ? exposure.mayBeOrdinary : undefined,
      runAtMs: hasOtherTimes ? undefined : run?.atMs,
      waitsFor: findAwaitedMachine(judgement, config, awaitedGuest),
      ...text,
    };
  });
  return {
    verdicts: verdicts.sort(compareVerdicts),
    excusedUntilMs: Object.fromEntries(judged.flatMap(({ excusedUntilMs }) => Object.entries(excusedUntilMs))),
    approvalsMs: Object.fromEntries(schedules.flatMap(({ name, approvalsMs }) => (approvalsMs === undefined ? [] : [[name, approvalsMs]]))),
    timetable,
  };
}

function compareVerdicts(a: ExposureVerdict, b: ExposureVerdict): number {
  return (
    exposureLevels.indexOf(a.level) - exposureLevels.indexOf(b.level) || exposureCauses.indexOf(a.cause) - exposureCauses.indexOf(b.cause)
  );
}

/** Converting times is slow, and most machines have seen their fixes in the same minute. */
function createStartFinder({ times, config }: Schedule): (ms: number) => number {
  const startsMs = new Map<number, number>();
  return (ms) => {
    const minute = Math.floor(ms / 60_000);
    const startMs = startsMs.get(minute) ?? findNextStartMs(times, config.time_zone, ms) ?? Infinity;
    startsMs.set(minute, startMs);
    return startMs;
  };
}

type KnownSchedule = Schedule &
  Pick<MachineSchedule, 'findStartAfter' | 'approvalsMs' | 'isHeldWithoutEnd' | 'isHeld'> & { readonly status: ScheduleStatus | undefined };

function applyToMachine(schedule: KnownSchedule, row: InventoryRow, reservedBy: HoldingRun | undefined): readonly MachineSchedule[] {
  const { name, settings, config, status, findStartAfter, approvalsMs } = schedule;
  const installs = row.schedules?.includes(name) ?? true;
  // A row lists only the schedules that install. The targets of one that only restarts are taken to include the machine.
  if (!installs && (config.upgrade !== 'none' || settings?.stages?.includes(`${row.kind}s`) === false)) return [];
  const { heldUpBy = reservedBy, notStarted, lastRun, resumesAtMs = Infinity, staleAtMs = 0 } = status ?? {};
  const hasFailed = notStarted !== undefined || lastRun?.postponed !== undefined || lastRun?.outcome === 'refused';
  const holdUp = heldUpBy?.waitsFor === 'undrain' ? 'drain' : 'paused-run';
  return [
    {
      name,
      installs,
      restarts: (row.kind === 'node' ? getNodeSettings(config, row.name) : settings)?.reboot !== 'never',
      findStartAfter,
      approvalsMs,
      isHeldWithoutEnd: schedule.isHeldWithoutEnd,
      isHeld: schedule.isHeld,
      continuesAtMs: resumesAtMs <= staleAtMs ? resumesAtMs : undefined,
      obstacle: heldUpBy === undefined ? (hasFailed ? 'not-started' : undefined) : holdUp,
    },
  ];
}

/** An approval that was used or withdrawn before its start has come says nothing about that start. */
function listKnownApprovals(
  earlierMs: readonly number[],
  currentMs: number | undefined,
  findStartAfter: (ms: number) => number,
  nowMs: number,
): number[] {
  const pastMs = earlierMs.filter((atMs) => atMs !== currentMs && findStartAfter(atMs) <= nowMs);
  return [...pastMs, ...(currentMs === undefined ? [] : [currentMs])].slice(-maxRememberedApprovals);
}
