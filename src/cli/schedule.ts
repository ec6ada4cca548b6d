/** Shows and checks when the timer starts runs, and passes the schedules on to systemd. */
import {
  listConfiguredTimes,
  findScheduleWindowIssues,
  findTimerIssues,
  findTimerWindowIssues,
  getConfiguredCalendars,
  enableTimerCommand,
  isScheduleApplied,
  isTimerOverridden,
  listPackagedStartsMs,
  type ScheduleIssue,
} from '../config/schedule-checks.ts';
import { countStartsToCompare, explainRejectedTimeZone, findScheduledStartIssues } from '../config/schedule-starts.ts';
import type { Config } from '../config/schema.ts';
import { defaultConfigFile } from '../config/source.ts';
import { getConfiguredWindowStatus } from '../engine/time-budget/time-left.ts';
import { knownValue, unknownValue, type QueryResult } from '../model/query-result.ts';
import { parseSchedule, toCalendarExpressions, type TimerState } from '../model/schedules/schedule-syntax.ts';
import { CalendarRejectedError, type RunTimer } from '../ports/timer.ts';
import { capitalizeSentence, wrapText } from '../report/terminal/text-layout.ts';
import { formatWeekdayDateTime } from '../report/terminal/time-format.ts';
import { CommandRefusedError } from './errors/errors.ts';
import type { CliSession } from './session.ts';
import { hasNamedSchedules, hasSchedule, listSchedules } from '../config/schedules.ts';
import { findNextStartMs } from '../model/schedules/schedule-times.ts';
import type { ScheduleStatus } from '../model/schedules/schedule-status.ts';
import { formatNextRunNote } from '../report/status/schedules.ts';
import { cmd, rich, type RichText } from '../model/text/rich-text.ts';
import { describeScheduleHold, formatScheduleRelease, listOpenHolds } from '../model/holds-and-freezes/schedule-hold.ts';

export function describeTimerOff(command: RichText): RichText {
  return rich`The timer is off. To turn it on, run: ${command}`;
}

export interface NextScheduledRun {
  /** When the timer fires next. It is missing if the timer is off or could not be read. */
  readonly startsMs?: number;
  /** True if the timer is on, but has no next start. */
  readonly neverFires?: true;
  /** Sentences that say when the next run starts, and anything that keeps the timer from following the configuration. */
  readonly notes: readonly RichText[];
  /** Only what is wrong with the timer, for a view that gives the next start itself. */
  readonly warnings: readonly RichText[];
}

/** Returns `undefined` if the timer does not apply, because this machine has no systemd or another configuration file is in use. */
async function readTimer(session: CliSession): Promise<QueryResult<TimerState> | undefined> {
  const timer = usesTimerConfigFile(session) ? await session.environment.openTimer?.() : undefined;
  return timer?.read().then(knownValue, (error: Error) => unknownValue(error.message));
}

function usesTimerConfigFile({ globals: { configFile = defaultConfigFile } }: CliSession): boolean {
  return configFile === defaultConfigFile;
}

/**
 * Describes when the next scheduled run starts. The time comes from systemd, so it is correct even if the timer differs from the
 * configuration.
 *
 * @param readStatuses - The statuses add the retries and holds, which systemd does not know.
 * @param listsSchedules - False if the caller shows the next run of each named schedule itself.
 */
export async function describeNextScheduledRun(
  session: CliSession,
  readStatuses?: () => Promise<readonly ScheduleStatus[] | undefined>,
  listsSchedules = true,
): Promise<NextScheduledRun | undefined> {
  const timer = await readTimer(session);
  if (timer === undefined) return undefined;
  if (!timer.known) return warnOfTimer(`The next scheduled run is unknown: ${timer.why}`);
  const config = await session.config();
  const { isActive, nextStartMs, hasIntervals } = timer.value;
  if (!isActive)
    return {
      notes: [rich`No run is scheduled. To turn the timer on: ${enableTimerCommand}`],
      warnings: [describeTimerOff(enableTimerCommand)],
    };
  const issues = findTimerIssues(config, timer.value).map(({ headline }) => capitalizeSentence(headline));
  if (nextStartMs === undefined)
    return { ...warnOfTimer(formatNextStart(undefined, config), ...issues), ...(hasIntervals ? {} : { neverFires: true }) };
  const statuses = (await readStatuses?.()) ?? [];
  const startsMs = Math.min(nextStartMs, ...statuses.flatMap(({ isRetry, nextRunAtMs }) => (isRetry && nextRunAtMs) ?? []));
  const namedStarts = listsSchedules ? listNextStarts(session, config, statuses) : [];
  if (hasNamedSchedules(config)) return { startsMs, notes: [...namedStarts, ...issues], warnings: issues };
  const notes = [formatNextStart(startsMs, config, statuses[0]), ...issues];
  return { startsMs, notes, warnings: getConfiguredWindowStatus(config, startsMs).kind === 'closed' ? notes : issues };
}

function warnOfTimer(...warnings: readonly RichText[]): NextScheduledRun {
  return { notes: warnings, warnings };
}

/** With `--schedule`, the other schedules are left out. */
function listNextStarts({ globals, environment }: CliSession, config: Config, statuses: readonly ScheduleStatus[]): readonly RichText[] {
  return listSchedules(config)
    .filter(({ name }) => name === (globals.schedule ?? name))
    .map(({ name, times, config: own }) => {
      const status = statuses.find((other) => other.name === name);
      const startsMs = status?.nextRunAtMs ?? findNextStartMs(times, own.time_zone, environment.clock.now());
      return formatNextStart(startsMs, own, status, `Next run of schedule ${name}`);
    });
}

function formatNextStart(startsMs: number | undefined, config: Config, status?: ScheduleStatus, label = 'Next scheduled run'): RichText {
  if (startsMs === undefined)
    return rich`The timer is on, but systemd reports no next start. For details: ${cmd`systemctl status proxroll.timer`}`;
  const next = `${label}: ${formatWeekdayDateTime(startsMs)}${formatNextRunNote(status ?? {})}`;
  return getConfiguredWindowStatus(config, startsMs).kind === 'closed'
    ? `${next}. That run will not start, because no maintenance window is open then.`
    : next;
}

export function printNextScheduledRun(session: CliSession, next: NextScheduledRun | undefined): void {
  for (const note of next?.notes ?? []) session.print(wrapText(note, session.textOptions().width).join('\n'));
}

/** Lists what `config check` reports about the schedule, the timer and the maintenance windows. */
export async function findScheduleIssues(session: CliSession, config: Config): Promise<readonly ScheduleIssue[]> {
  const hasTimes = listConfiguredTimes(config).length > 0;
  if (!hasTimes && config.windows.length === 0) return [];
  const nowMs = session.environment.clock.now();
  const result = await readTimer(session);
  const timer = result?.known === true ? result.value : undefined;
  const issues = [...(await findStartTimeIssues(session, config, nowMs)), ...(timer === undefined ? [] : findTimerIssues(config, timer))];
  if (timer?.isActive === true) issues.push(...(await listHoldIssues(session, nowMs)));
  if (result?.known === false)
    issues.push({ severity: 'note', key: 'schedules', headline: `the timer could not be checked: ${result.why}` });
  if (timer !== undefined && isTimerOverridden(timer)) {
    const systemd = await session.environment.openTimer?.();
    const startsMs = await Promise.all(timer.calendars.map(async (calendar) => (await systemd?.listStarts(calendar)) ?? []));
    return [...issues, ...findTimerWindowIssues(config, timer, startsMs.flat())];
  }
  return hasTimes ? issues : [...issues, ...findTimerWindowIssues(config, timer, listPackagedStartsMs(nowMs))];
}

async function listHoldIssues(session: CliSession, nowMs: number): Promise<readonly ScheduleIssue[]> {
  try {
    const statuses = (await (await session.connectWithoutSecrets()).readSchedules({ includesOnlySchedule: true })) ?? [];
    return statuses.flatMap(({ name, holds = [] }) =>
      listOpenHolds(holds, nowMs).map((hold): ScheduleIssue => ({
        severity: 'note',
        key: `schedules.${name}`,
        headline: rich`${describeScheduleHold(name, hold, nowMs)}; ${formatScheduleRelease(name, [hold])}`,
      })),
    );
  } catch (error) {
    // Anybody may check a file, but only root may read the holds.
    if (error instanceof CommandRefusedError) return [];
    throw error;
  }
}

/** Each schedule is compared with its own windows. */
async function findStartTimeIssues(session: CliSession, config: Config, nowMs: number): Promise<readonly ScheduleIssue[]> {
  const issues: ScheduleIssue[] = [];
  for (const { name, times, config: own } of hasSchedule(config) ? listSchedules(config) : [])
    for (const issue of [...findScheduleWindowIssues(times, own, nowMs), ...(await compareStartsWithSystemd(session, times, own, nowMs))])
      if (issue.key === 'schedule') issues.push({ ...issue, key: `schedules.${name}.schedule` });
      else if (!issues.some(({ key, headline }) => key === issue.key && headline === issue.headline)) issues.push(issue);
  return issues;
}

/** systemd is asked even about a file that the timer does not use, so that a new configuration can be checked before it is installed. */
async function compareStartsWithSystemd(
  session: CliSession,
  times: readonly string[],
  { time_zone }: Config,
  nowMs: number,
): Promise<readonly ScheduleIssue[]> {
  const starts = parseSchedule(times);
  const systemd = starts.length === 0 ? undefined : await session.environment.openTimer?.();
  const systemdStartsMs: (readonly number[])[] = [];
  const failures: ScheduleIssue[] = [];
  try {
    if (systemd !== undefined)
      for (const start of starts) {
        const count = countStartsToCompare(start, nowMs);
        const lists = await Promise.all(toCalendarExpressions([start], time_zone).map((calendar) => systemd.listStarts(calendar, count)));
        // Two expressions can name the same day, such as the fourth and the last Sunday.
        systemdStartsMs.push([...new Set(lists.flat())].sort((a, b) => a - b));
      }
  } catch (error) {
    failures.push(describeComparisonFailure(error as Error, time_zone));
  }
  return [...failures, ...starts.flatMap((start, index) => findScheduledStartIssues(start, time_zone, nowMs, systemdStartsMs[index]))];
}

function describeComparisonFailure(error: Error, timeZone: string): ScheduleIssue {
  if (!isTimeZoneRejected(error, timeZone))
    return { severity: 'note', key: 'schedule', headline: `it could not be compared with systemd's calendar: ${error.message}` };
  const { headline, advice } = explainRejectedTimeZone(timeZone);
  return { severity: 'error', key: 'time_zone', headline: `${headline}; ${advice}` };
}

function isTimeZoneRejected(error: unknown, timeZone: string): boolean {
  return error instanceof CalendarRejectedError && timeZone !== 'local';
}

/**
 * Limits how often `config apply` repeats its work to pick up further edits of the configuration file. The command has to look for such
 * edits itself, because systemd does not watch the file while the command runs.
 */
const maxApplyRounds = 3;

/**
 * Gives the timer the configured schedule, unless it has that schedule already.
 *
 * @throws CommandRefusedError if there is no timer for this configuration file, or if systemd does not know the time zone.
 */
export async function applySchedule(session: CliSession): Promise<void> {
  await giveTimerItsSchedule(session, await openConfiguredTimer(session));
  printNextScheduledRun(session, await describeNextScheduledRun(session));
}

/** @throws CommandRefusedError if there is no timer for this configuration file. */
export async function openConfiguredTimer(session: CliSession): Promise<RunTimer> {
  if (!usesTimerConfigFile(session))
    throw new CommandRefusedError(
      `the timer only uses ${defaultConfigFile}`,
      '',
      'set the schedule in that file, and run the command without --config',
    );
  const timer = await session.environment.openTimer?.();
  if (timer === undefined) throw new CommandRefusedError('systemd is not running on this machine', '', 'run this command on the node');
  return timer;
}

export async function giveTimerItsSchedule(session: CliSession, timer: RunTimer): Promise<void> {
  for (let round = 0; round < maxApplyRounds; round++) {
    const config = await session.config();
    if (isScheduleApplied(config, await timer.read())) break;
    await timer.apply(getConfiguredCalendars(config)).catch((error: Error) => {
      if (!isTimeZoneRejected(error, config.time_zone)) throw error;
      const { headline, advice } = explainRejectedTimeZone(config.time_zone);
      throw new CommandRefusedError(headline, error.message, advice);
    });
  }
}
