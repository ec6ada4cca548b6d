/** Implements `hold` and `unhold` for a schedule. */
import { findSchedule, listSchedules, type Schedule } from '../../config/schedules.ts';
import { findEndOfSkipMs } from '../../engine/schedules/schedule-holds.ts';
import { getFollowingWindowMs } from '../../engine/time-budget/time-left.ts';
import { describeRelease, includesTime } from '../../model/holds-and-freezes/hold-periods.ts';
import { findFirstUnheldMs, isHeldAt, type HoldRequest } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { describeScheduleHold, formatScheduleHoldCommand, type ScheduleHold } from '../../model/holds-and-freezes/schedule-hold.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { ScheduleStatus } from '../../model/schedules/schedule-status.ts';
import { findNextStartMs } from '../../model/schedules/schedule-times.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';
import { capitalizeSentence, wrapText } from '../../report/terminal/text-layout.ts';
import { formatWeekdayDateTime } from '../../report/terminal/time-format.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { holdOutput } from '../json/controls.ts';
import { getScheduleSettingsOrThrow } from '../options/schedule-option.ts';
import type { CliSession } from '../session.ts';
import { listMeanings } from '../../engine/targets/machine-names.ts';

export interface HeldSchedule extends Schedule {
  readonly isNameShared: boolean;
}

/**
 * Returns the schedule that the arguments mean, if any. A name that a node or guest has too means that machine.
 *
 * @throws CommandRefusedError if `--schedule` names no schedule, or is not the only target.
 */
export async function findScheduleToHold(
  session: CliSession,
  verb: 'hold' | 'unhold',
  name: string | undefined,
  options: { readonly schedule?: string; readonly cluster?: true },
): Promise<HeldSchedule | undefined> {
  if (options.schedule !== undefined && (name ?? options.cluster) !== undefined)
    throw new CommandRefusedError(
      'nothing was changed: --schedule cannot be combined with a name or --cluster',
      '',
      'give only one of them',
    );
  const wanted = options.schedule ?? name;
  if (wanted === undefined || options.cluster === true) return undefined;
  const config = await session.readConfigFile();
  getScheduleSettingsOrThrow(config, options.schedule);
  const schedule = findSchedule(config, wanted);
  if (schedule === undefined) return undefined;
  if (options.schedule !== undefined) return { ...schedule, isNameShared: true };
  const { machines } = await (await session.connect()).listMachines();
  if (listMeanings(wanted, machines).length === 0) return { ...schedule, isNameShared: false };
  session.printNotice(
    `${wanted} names both a machine and a schedule, and is taken as the machine. For the schedule, run: ${String(formatScheduleHoldCommand(verb, wanted, true))}`,
  );
  return undefined;
}

/** @param period - Without one, the hold skips the next run. */
export async function holdSchedule(
  session: CliSession,
  schedule: HeldSchedule,
  period: Pick<HoldRequest, 'fromMs' | 'untilMs'> | undefined,
  { reason, json }: { readonly reason: string; readonly json?: true },
): Promise<void> {
  const { name, isNameShared } = schedule;
  const nowMs = session.environment.clock.now();
  const actions = await session.connectForRecords();
  const readStatus = async (): Promise<ScheduleStatus | undefined> =>
    (await actions.readSchedules({ includesOnlySchedule: true }))?.find((one) => one.name === name);
  const status = await readStatus();
  const nextMs = findNextWorkMs(schedule, status, nowMs);
  const times = period ?? { untilMs: findEndOfSkipMs(schedule, nextMs, findFollowingWorkMs(schedule, status, nextMs)) };
  // A start that waits in the queue was due before now, and is skipped too.
  const hold = { fromMs: period?.fromMs ?? Math.min(nowMs, nextMs), ...omitUndefined({ untilMs: times.untilMs }), reason, isNameShared };
  const { holds, kept, removed } = await actions.changeScheduleHold(name, hold);
  if (json) return session.printJson(holdOutput, { schedule: name, held: isHeldAt(undefined, nowMs, holds), reason, ...times });
  const findNextMs = (afterMs: number): number => findStartAfter(schedule, afterMs);
  const firstMs = hold.fromMs <= nextMs ? nextMs : findNextMs(hold.fromMs - 1);
  const { resumesAtMs = 0 } = (await readStatus()) ?? {};
  // A run that waits for its window continues in the first one after the hold, which may come before the next start.
  const followingMs = Math.min(findFirstUnheldMs(undefined, firstMs, findNextMs, holds), resumesAtMs > firstMs ? resumesAtMs : Infinity);
  const skipped = findNextMs(firstMs) < followingMs ? 'its runs from' : 'its run on';
  printLines(session, [
    ...(period === undefined ? [] : [`${capitalizeSentence(describeScheduleHold(name, { ...hold, reason: '' }, nowMs))}.`]),
    isHeldAt(undefined, firstMs, [hold])
      ? `${period === undefined ? `Schedule ${name}` : 'It'} skips ${skipped} ${formatWeekdayDateTime(firstMs)}${Number.isFinite(followingMs) ? `, and runs again on ${formatWeekdayDateTime(followingMs)}` : ''}.`
      : `It has no start in that time, and runs on ${formatWeekdayDateTime(followingMs)}.`,
    ...(await describeOtherSchedules(session, name, hold)),
    ...removed.map((earlier) => `This replaces the previous hold: ${describeScheduleHold(name, earlier, nowMs)}`),
    rich`${describeRelease(hold, kept, nowMs)}: ${formatScheduleHoldCommand('unhold', name, isNameShared)}`,
    ...kept.map((other) => `This hold stays: ${describeScheduleHold(name, other, nowMs)}`),
    ...((await actions.isServiceActive()) ? [rich`The run that is in progress goes on. To end it, run: ${cmd`proxroll cancel`}`] : []),
  ]);
}

export async function unholdSchedule(session: CliSession, { name }: Schedule, { json }: { readonly json?: true }): Promise<void> {
  const actions = await session.connectForRecords();
  const { kept, removed } = await actions.changeScheduleHold(name, 'release');
  if (json) return session.printJson(holdOutput, { schedule: name, held: false });
  const next = await actions.readNextAttempt(name);
  const nowMs = session.environment.clock.now();
  const wasPlanned = removed.some(({ fromMs }) => fromMs > nowMs);
  const state = removed.length === 0 ? 'was not' : wasPlanned ? 'will not be' : 'is no longer';
  printLines(session, [
    `Schedule ${name} ${state} on hold.${next === undefined ? '' : ` It runs on ${formatWeekdayDateTime(next.atMs)}.`}`,
    ...(wasPlanned || removed.length > 1 ? removed.map((hold) => `Released: ${describeScheduleHold(name, hold, nowMs)}`) : []),
    ...kept.map((hold) => `This hold stays: ${describeScheduleHold(name, hold, nowMs)}`),
  ]);
}

/** Names the other schedules that patch some of the same machines during the hold. */
async function describeOtherSchedules(session: CliSession, name: string, hold: ScheduleHold): Promise<readonly string[]> {
  const actions = await session.connectForRecords();
  const starts: { readonly other: string; readonly atMs: number }[] = [];
  for (const { name: other } of listSchedules(await session.readConfigFile())) {
    const next = other === name ? undefined : await actions.readNextAttempt(other, hold.fromMs - 1);
    if (next !== undefined && includesTime(hold, next.atMs)) starts.push({ other, atMs: next.atMs });
  }
  if (starts.length === 0) return [];
  const machines = await actions.listScheduledMachines();
  if (!machines.known) return [`Other schedules may still patch its machines, but the cluster cannot be read: ${machines.why}`];
  return starts.flatMap(({ other, atMs }) => {
    const shared = machines.value.flatMap(({ title, schedules }) => (schedules.includes(name) && schedules.includes(other) ? title : []));
    return shared.length === 0 ? [] : `Schedule ${other} still patches ${formatTruncatedList(shared)} on ${formatWeekdayDateTime(atMs)}.`;
  });
}

/** The next run may also be a start that waits for its turn, a retry, or a run that continues in its next window. */
function findNextWorkMs(schedule: Schedule, status: ScheduleStatus | undefined, nowMs: number): number {
  const { queuedSinceMs = Infinity, resumesAtMs = Infinity, nextRunAtMs = findStartAfter(schedule, nowMs) } = status ?? {};
  return Math.min(queuedSinceMs, resumesAtMs, nextRunAtMs);
}

/** A run that waits for a window needs no new start to continue. */
function findFollowingWorkMs(schedule: Schedule, status: ScheduleStatus | undefined, afterMs: number): number {
  const windowMs = status?.resumesAtMs === undefined ? Infinity : getFollowingWindowMs(schedule.config, afterMs);
  return Math.min(windowMs, findStartAfter(schedule, afterMs));
}

function findStartAfter({ times, config }: Schedule, afterMs: number): number {
  return findNextStartMs(times, config.time_zone, afterMs) ?? Infinity;
}

function printLines(session: CliSession, lines: readonly RichText[]): void {
  session.print(lines.flatMap((line) => wrapText(line, session.textOptions().width)).join('\n'));
}
