/** Decides whether a schedule has been failing to patch, which makes `proxroll status` exit with 6. */
import type { MachineProblem } from '../records/open-problems.ts';
import { isScheduleStale, type ScheduleStatus } from './schedule-status.ts';

/**
 * A hold on the cluster makes a schedule stale too, and leaves no trace once it has ended. So a stale schedule counts only with a fault: a timer that is
 * off, a start that began no run, a postponed run, or a machine that its last run left unpatched and whose problem is still open.
 */
export function isScheduleFailing(status: ScheduleStatus, problems: readonly MachineProblem[], nowMs: number): boolean {
  const { isOnHold, notStarted, missesWindow, lastRun, nextRunAtMs } = status;
  if (isOnHold === true) return false;
  // A schedule that has never begun a run may have no date from which to become stale.
  if (status.staleAtMs === undefined && lastRun === undefined) return notStarted?.findings[0]?.check === 'schedule';
  if (!isScheduleStale(status, nowMs)) return false;
  if (nextRunAtMs === undefined || notStarted !== undefined || missesWindow === true || lastRun?.outcome === 'refused') return true;
  if (lastRun?.outcome === 'postponed') return lastRun.postponed?.code !== 'cluster.held';
  return (lastRun?.unpatched ?? []).some(
    ({ subject, preventsSuccess }) => preventsSuccess && problems.some(({ machine }) => machine === subject),
  );
}
