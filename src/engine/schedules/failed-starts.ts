/** Reads the starts that were lost because the node was off, the timer did not fire, or the service failed before it could record anything. */
import { hasNamedSchedules, listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import type { MissedStart } from '../../model/schedules/schedule-status.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { listStartsMs } from '../../model/schedules/schedule-times.ts';
import type { StateStore } from '../../ports/store.ts';
import { readLastStartAttempt, type LastRunStartAttempt, saveMissedStart } from '../stored-runs/last-start.ts';
import { addDueStarts, getFreshSinceMs } from './due-starts.ts';
import { describeMissedStart } from './missed-starts.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { timerDelayQuery } from '../../clients/linux/systemd/timer-schedule.ts';
import { isHeldAt } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { readClusterHoldFile } from '../turn-permission/cluster-hold.ts';
import { readScheduleQueue, saveScheduleQueue, saveWakeTime } from './queue.ts';
import { getLocalShell, readTimerState, type ScheduleEnvironment } from './timer-state.ts';
import { readResumeMarker } from '../stored-runs/stored-runs.ts';
import { isWakeTimeOutdated } from './wake-check.ts';
import { isScheduleHeldAt, readScheduleHolds } from './schedule-holds.ts';

/** `share/report-failure` adds a line for each failure: its time in seconds since 1970, and what the service has logged. */
const path = 'failed-starts';
/** `proxroll-announce.service` deletes this file when it ends, and then has the service started. */
const lostStartMarkerPath = 'lost-start';
/** The timer is active this long after the kernel has started, at the latest. */
const maxBootMs = 600_000;

/** Returns the last lost start of each schedule, unless its hold would have skipped it. */
export async function readFailedStarts(store: StateStore, config: Config): Promise<readonly MissedStart[]> {
  const lines = [...((await store.read(path)) ?? '').matchAll(/^(\d{1,11}) (?:proxroll: )?(.*)$/gm)].reverse();
  const failed = listSchedules(config).flatMap(({ name, times }): MissedStart | readonly MissedStart[] => {
    for (const [, seconds, log = ''] of lines) {
      const atMs = Number(seconds) * 1000;
      const [dueAtMs] = listStartsMs(times, config.time_zone, getFreshSinceMs(atMs, 0), atMs);
      if (dueAtMs !== undefined)
        return { ...describeMissedStart({ name, dueAtMs }, `the service failed (${toSingleLine(log, 300)})`, config), isOutage: true };
    }
    return [];
  });
  return omitHeldStarts(store, failed);
}

/** Leaves out the starts that a hold on their schedule skips, because nobody misses those. */
export async function omitHeldStarts(store: StateStore, starts: readonly MissedStart[]): Promise<readonly MissedStart[]> {
  const areHeld = await Promise.all(starts.map(({ schedule, dueAtMs }) => isScheduleHeldAt(store, schedule, dueAtMs)));
  return starts.filter((_, index) => !areHeld[index]);
}

/** Moves them to the records of their schedules, which the next run of each clears. The caller must hold the run lock. */
export async function recordFailedStarts(store: StateStore, config: Config): Promise<void> {
  if ((await store.read(path)) === undefined) return;
  for (const start of await readFailedStarts(store, config)) await saveMissedStart(store, start);
  await store.remove(path);
}

/**
 * Lists each schedule's last start in this period that has left no record, if the timer was on then or came up with this node. Otherwise
 * a person had turned it off, or added the time after it had passed.
 */
export async function listLostStarts(
  environment: ScheduleEnvironment,
  afterMs: number,
  untilMs: number,
  isTimerStart = false,
): Promise<readonly MissedStart[]> {
  const { config, ports } = environment;
  const { store, clock } = ports;
  const starts = addDueStarts({ waiting: [] }, config, afterMs, untilMs).queue.waiting;
  const timer = starts.length === 0 ? undefined : await readTimerState(environment);
  if (timer === undefined || !(timer.isActive || isTimerStart) || (timer.hasOtherTimes && !hasNamedSchedules(config))) return [];
  const bootedAtMs = clock.now() - (clock.uptime?.()?.uptimeMs ?? Infinity);
  const hold = await readClusterHoldFile(getLocalShell(environment));
  const lost: MissedStart[] = [];
  for (const start of starts) {
    const { name, dueAtMs } = start;
    if (isHeldAt(hold, dueAtMs, await readScheduleHolds(store, name)) || ((await readLastStartAttempt(store, name))?.atMs ?? 0) >= dueAtMs)
      continue;
    const wasTimerOn = dueAtMs > (timer.activeSinceMs ?? Infinity);
    const wasNodeOff = bootedAtMs > afterMs && Math.max(dueAtMs, timer.activeSinceMs ?? 0) <= bootedAtMs + maxBootMs;
    if (!wasTimerOn && !wasNodeOff) continue;
    const cause = wasTimerOn ? 'proxroll.timer did not start the service' : 'this node or proxroll.timer was off';
    lost.push({
      ...describeMissedStart(start, cause, config),
      ...(wasTimerOn ? {} : { isBadTime: true, isOutage: true }),
      ...(timer.hasOtherTimes ? { isFinal: true } : {}),
    });
  }
  return lost;
}

/** Lists the lost starts that no service has seen yet. The service must be inactive, because it queues them when it ends. */
export async function listUnreportedStarts(environment: ScheduleEnvironment): Promise<readonly MissedStart[]> {
  const { store, clock } = environment.ports;
  const { checkedAtMs } = await readScheduleQueue(store);
  if (checkedAtMs === undefined || (await readResumeMarker(store)) !== undefined) return [];
  const list = (delayMs: number): Promise<readonly MissedStart[]> =>
    listLostStarts(environment, checkedAtMs, getFreshSinceMs(clock.now(), delayMs));
  return (await list(0)).length === 0 ? [] : list(valueOrDefault(await tryQuery(getLocalShell(environment), timerDelayQuery), 0));
}

/**
 * Has the service started if a start was lost or a window would pass unused, because the timer may not fire again for a month. The first
 * call only notes from when on the starts count. The service must be inactive.
 */
export async function watchForLostStarts(environment: ScheduleEnvironment): Promise<void> {
  const { store, clock } = environment.ports;
  if ((await readScheduleQueue(store)).checkedAtMs === undefined) {
    const delay = await tryQuery(getLocalShell(environment), timerDelayQuery);
    // The timer may still be about to fire for a time that has just passed.
    const checkedAtMs = getFreshSinceMs(clock.now(), valueOrDefault(delay, 0));
    const hasFreshStart = addDueStarts({ waiting: [] }, environment.config, checkedAtMs, clock.now() + 60_000).due.length > 0;
    if (!hasFreshStart) await saveScheduleQueue(store, { checkedAtMs, waiting: [], unserved: [] });
  } else if (
    [...(await readFailedStarts(store, environment.config)), ...(await listUnreportedStarts(environment))].length > 0 ||
    (await isWakeTimeOutdated(environment))
  ) {
    await saveWakeTime(store, [0], clock.now());
    await store.write(lostStartMarkerPath, '');
  }
}

/** Returns a schedule's last start that began no run, including one that no service has recorded yet. */
export async function readLastFailedStart(
  store: StateStore,
  config: Config,
  schedule = defaultScheduleName,
  unreported: readonly MissedStart[] = [],
): Promise<LastRunStartAttempt | undefined> {
  const lost = [...(await readFailedStarts(store, config)), ...unreported].find((start) => start.schedule === schedule);
  if (lost === undefined) return readLastStartAttempt(store, schedule);
  return { state: 'refused', trigger: 'timer', atMs: lost.dueAtMs, findings: [{ ...lost.finding, severity: 'blocker' }] };
}
