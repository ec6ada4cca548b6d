/** Finds schedules that do the same work twice. */
import { listStartsMs } from '../model/schedules/schedule-times.ts';
import type { ScheduleIssue } from './schedule-checks.ts';
import { listSchedules, type Schedule } from './schedules.ts';
import type { Config } from './schema.ts';

/** This is long enough for any two monthly times to meet, if they ever do. */
const comparedMs = 366 * 86_400_000;

/** Two schedules with the same work may have different days for the sake of their windows, so they count only if they start together. */
export function findDuplicateSchedules(config: Config): readonly ScheduleIssue[] {
  const schedules = listSchedules(config);
  return schedules.flatMap((first, index) =>
    schedules.slice(index + 1).flatMap((second): ScheduleIssue | readonly ScheduleIssue[] => {
      if (getWorkKey(first) !== getWorkKey(second)) return [];
      const headline = `it does the same as schedule ${first.name}, and starts at the same time. Remove one of them`;
      return startTogether(first, second) ? { severity: 'note', key: `schedules.${second.name}`, headline } : [];
    }),
  );
}

function getWorkKey({ settings, config: { upgrade, reboot } }: Schedule): string {
  return JSON.stringify([[...(settings?.targets ?? [])].sort(), [...(settings?.stages ?? [])].sort(), upgrade, reboot]);
}

function startTogether(first: Schedule, second: Schedule): boolean {
  const startsMs = new Set(listStartsMs(first.times, 'UTC', 0, comparedMs));
  return listStartsMs(second.times, 'UTC', 0, comparedMs).some((ms) => startsMs.has(ms));
}
