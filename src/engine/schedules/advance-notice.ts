/** Records which upcoming timer run has been announced, so that the notification is sent only once, even after a reboot. */
import type { Finding } from '../../model/run/finding.ts';
import { defaultScheduleName, getScheduleFilePath } from '../../model/schedules/run-schedule.ts';
import type { StateStore } from '../../ports/store.ts';
import { getLocalDay } from '../../model/time/time-zone.ts';

const file = 'told-ahead';
const hourMs = 3_600_000;
const retryNoticeIntervalMs = 6.5 * 24 * hourMs;

/** The plan is announced this long before the timer starts the run. */
export const runAnnouncementLeadTimeMs = 24 * hourMs;

/** Returns true for a finding that deserves a notice even if the plan is empty. */
export function isAnnouncedWithoutWork({ check }: Finding): boolean {
  return check === 'kernel-series' || check === 'skipped-work';
}

export async function markUpcomingRunAnnounced(store: StateStore, startsMs: number, schedule = defaultScheduleName): Promise<void> {
  await store.write(getScheduleFilePath(schedule, file), `${startsMs}\n`);
}

/** The notice of a start also stands for its retries in the following nights, so that an obstacle causes one notice a week. */
export async function wasUpcomingRunAnnounced(
  store: StateStore,
  startsMs: number,
  schedule = defaultScheduleName,
  isRetry = false,
): Promise<boolean> {
  const text = await store.read(getScheduleFilePath(schedule, file));
  // Stryker disable next-line StatementDeletion: without the file the time is NaN, which is close to no start.
  if (text === undefined) return false;
  return isRetry ? Math.abs(startsMs - Number(text)) < retryNoticeIntervalMs : isSameScheduledRunTime(Number(text), startsMs);
}

/**
 * Returns true if two start times are close enough to count as the same scheduled run. The comparison is approximate, because
 * `RandomizedDelaySec` shifts the time after each boot, possibly past midnight, and because an hourly timer should be announced only once a
 * day.
 */
export function isSameScheduledRunTime(firstMs: number, secondMs: number): boolean {
  return Math.abs(firstMs - secondMs) < 12 * hourMs || getLocalDay(firstMs) === getLocalDay(secondMs);
}
