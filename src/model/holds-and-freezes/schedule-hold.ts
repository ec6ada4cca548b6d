/**
 * A hold on a schedule skips that schedule's starts, while the other schedules go on. A hold that has ended or was released is kept, so
 * that the starts which it has skipped never count as missed.
 */
import { z } from 'zod';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import { toSingleLine } from '../text/untrusted-text.ts';
import { formatWeekdayDateTime } from '../time/time-zone.ts';
import { dividePeriods, type DividedPeriods } from './hold-periods.ts';

export const scheduleHoldSchema = z.object({
  fromMs: z.number(),
  /** It is missing if the hold lasts until it is released. */
  untilMs: z.number().optional(),
  reason: z.string().optional(),
  by: z.string().optional(),
  /** True if a node or guest may have the schedule's name, so that commands must name the schedule with `--schedule`. */
  isNameShared: z.boolean().optional(),
});

export type ScheduleHold = Readonly<z.infer<typeof scheduleHoldSchema>>;

const keepEndedMs = 400 * 86_400_000;

export function listOpenHolds(holds: readonly ScheduleHold[], nowMs: number): readonly ScheduleHold[] {
  return holds.filter(({ untilMs = Infinity }) => untilMs > nowMs);
}

export function isHeldWithoutEnd(holds: readonly ScheduleHold[], nowMs: number): boolean {
  return holds.some(({ fromMs, untilMs }) => fromMs <= nowMs && untilMs === undefined);
}

/** A hold without an end can be forgotten, so it moves no deadline. */
export function omitEndlessHolds(holds: readonly ScheduleHold[]): readonly ScheduleHold[] {
  return holds.filter(({ untilMs }) => untilMs !== undefined);
}

/** The time that a removed hold has already covered stays on record. */
export function changeScheduleHolds(
  holds: readonly ScheduleHold[],
  change: ScheduleHold | 'release',
  nowMs: number,
): DividedPeriods<ScheduleHold> & { readonly holds: readonly ScheduleHold[] } {
  const { kept, removed } = dividePeriods(listOpenHolds(holds, nowMs), change, nowMs);
  const recorded = listOpenHolds(holds, nowMs - keepEndedMs).flatMap((hold) => {
    if (!removed.includes(hold)) return hold;
    return hold.fromMs < nowMs ? { ...hold, untilMs: nowMs } : [];
  });
  return { holds: change === 'release' ? recorded : [...recorded, change], kept, removed };
}

export function formatScheduleHoldCommand(verb: 'hold' | 'unhold', name: string, isNameShared = false): RichText {
  return cmd`proxroll ${verb} ${isNameShared ? '--schedule ' : ''}${name}`;
}

export function formatScheduleRelease(name: string, holds: readonly ScheduleHold[]): RichText {
  const isNameShared = holds.some((hold) => hold.isNameShared === true);
  return rich`to release the hold: ${formatScheduleHoldCommand('unhold', name, isNameShared)}`;
}

/** Returns a phrase such as `schedule monthly is on hold until Sun 2026-04-05 08:00 CEST (stocktaking, by root)`. */
export function describeScheduleHold(name: string, { fromMs, untilMs, reason = '', by }: ScheduleHold, nowMs: number): string {
  const state = fromMs > nowMs ? `will be on hold from ${formatWeekdayDateTime(fromMs)}` : 'is on hold';
  const end = untilMs === undefined ? 'with no end' : `until ${formatWeekdayDateTime(untilMs)}`;
  const notes = [...(reason === '' ? [] : [reason]), ...(by === undefined ? [] : [`by ${by}`])];
  return `schedule ${name} ${state} ${end}${notes.length === 0 ? '' : ` (${toSingleLine(notes.join(', '))})`}`;
}
