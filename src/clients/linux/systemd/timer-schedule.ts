/** Reads and changes the schedule of `proxroll.timer`. */
import { commandTimeoutsMs, mutatingCommand, readOnlyCommand, runCommandOrThrow, type HostShell } from '../../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, runQuery, textQuery, type Query } from '../../core/query.ts';
import { nextTimerStartQuery } from './proxroll-units.ts';

const timerUnit = 'proxroll.timer';

/** The name sorts before `override.conf`, so a schedule that was set with `systemctl edit` takes precedence. */
export const scheduleDropInPath = `/etc/systemd/system/${timerUnit}.d/00-schedule.conf`;

export function formatScheduleDropIn(calendars: readonly string[]): string {
  return [
    '# proxroll generates this file. To change the times, edit `schedules` in /etc/proxroll/config.yaml.',
    '[Timer]',
    'OnCalendar=',
    ...calendars.map((calendar) => `OnCalendar=${calendar}`),
    '',
  ].join('\n');
}

export function parseScheduleDropIn(text: string): readonly string[] {
  return listValues(text, 'OnCalendar');
}

export interface TimerUnit {
  readonly isActive: boolean;
  /** When it was turned on, or restarted with new times. */
  readonly activeSinceMs?: number;
  /** True from the moment at which the timer fires until the service that it has started ends. */
  readonly isTriggered: boolean;
  readonly calendars: readonly string[];
  readonly hasIntervals: boolean;
  readonly dropIns: readonly string[];
}

export const timerUnitQuery: Query<TimerUnit> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.systemd,
    'systemctl',
    'show',
    timerUnit,
    '--property=ActiveState,SubState,TimersCalendar,TimersMonotonic,DropInPaths,ActiveEnterTimestamp',
    '--timestamp=unix',
  ),
  (text, source) => {
    const [state] = listValues(text, 'ActiveState');
    if (state === undefined) throw createUnparsableOutputError(source, 'ActiveState', text);
    const [, seconds] = /^ActiveEnterTimestamp=@(\d{1,11})$/m.exec(text) ?? [];
    return {
      isActive: state === 'active',
      ...(seconds === undefined ? {} : { activeSinceMs: Number(seconds) * 1000 }),
      isTriggered: listValues(text, 'SubState').includes('running'),
      // Each value looks like `{ OnCalendar=Sun *-*-* 04:00:00 ; next_elapse=... }`.
      calendars: listValues(text, 'TimersCalendar').flatMap((value) => /^\{ OnCalendar=([^;]+) ;/.exec(value)?.[1] ?? []),
      hasIntervals: listValues(text, 'TimersMonotonic').length > 0,
      dropIns: listValues(text, 'DropInPaths').flatMap((paths) => paths.split(' ')),
    };
  },
);

const msByUnit: Readonly<Record<string, number>> = { s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 };

/** Reads by how many milliseconds the timer may fire late. systemd prints the values like `1h 30min`. */
export const timerDelayQuery: Query<number> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', timerUnit, '--property=RandomizedDelayUSec,AccuracyUSec'),
  (text, source) => {
    if (listValues(text, 'RandomizedDelayUSec').length === 0) throw createUnparsableOutputError(source, 'RandomizedDelayUSec', text);
    return [...text.matchAll(/[= ](\d{1,3})(s|min|h|d)\b/g)].reduce(
      (sum, [, count, unit = '']) => sum + Number(count) * (msByUnit[unit] ?? 0),
      0,
    );
  },
);

/** Returns the non-empty values of all `KEY=VALUE` lines with this key. */
function listValues(text: string, key: string): readonly string[] {
  return nonEmptyLines(text).flatMap((line) => (line.startsWith(`${key}=`) && line !== `${key}=` ? [line.slice(key.length + 1)] : []));
}

/**
 * Lists the next times at which a systemd calendar expression is due. The default number covers a whole month even for an hourly timer.
 *
 * @param afterMs - The time from which to list them, instead of now.
 */
export function calendarStartsQuery(calendar: string, count = 1000, afterMs?: number): Query<readonly number[]> {
  const baseTime = afterMs === undefined ? [] : [`--base-time=@${Math.floor(afterMs / 1000)}`];
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.systemd, 'systemd-analyze', 'calendar', `--iterations=${count}`, ...baseTime, '--', calendar),
    (text, source) => {
      if (!text.includes('Next elapse:')) throw createUnparsableOutputError(source, 'the next start', text);
      // For each start time, `systemd-analyze` prints exactly one line in UTC, regardless of the machine's time zone.
      const times = [...text.matchAll(/: \w{3} (\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) UTC$/gm)];
      return times.map(([, date = '', time = '']) => Date.parse(`${date}T${time}Z`));
    },
  );
}

/**
 * Returns when the timer fires next, or `undefined` if it never does. systemd reports no time while the timer's own run is in progress, so
 * the time is then calculated from the timer's calendar expressions.
 */
export async function readNextTimerStart(hostShell: HostShell): Promise<number | undefined> {
  const reportedMs = await runQuery(hostShell, nextTimerStartQuery);
  if (reportedMs !== undefined) return reportedMs;
  const { isTriggered, calendars } = await runQuery(hostShell, timerUnitQuery);
  if (!isTriggered) return undefined;
  const starts = await Promise.all(calendars.map((calendar) => runQuery(hostShell, calendarStartsQuery(calendar))));
  const firstStartsMs = starts.flatMap((startsMs) => startsMs.slice(0, 1));
  return firstStartsMs.length === 0 ? undefined : Math.min(...firstStartsMs);
}

export async function controlTimer(hostShell: HostShell, action: 'start' | 'stop'): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', action, timerUnit));
}

export async function setTimerEnabled(hostShell: HostShell, isEnabled: boolean): Promise<void> {
  const verb = isEnabled ? 'enable' : 'disable';
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', verb, '--now', timerUnit));
}

export async function reloadUnitFiles(hostShell: HostShell): Promise<void> {
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'daemon-reload'));
}
