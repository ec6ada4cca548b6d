/**
 * Decides which machines a run need not refresh, because their package lists were refreshed for it right before it began.
 *
 * The command that starts the run does not take this shortcut, because the administrator may just have changed a repository.
 */
import type { CompletedListRefresh } from '../../model/run/list-refresh.ts';
import { measureAge, type Timeline } from '../../model/time/age.ts';
import { readTimeline } from '../journal/timeline.ts';
import type { RunContext } from '../context/run-context.ts';

/** This allows for planning and for the start of the service on a busy node. */
const maxRefreshAgeMs = 3 * 60_000;

export function selectRecentRefreshes(refreshes: readonly CompletedListRefresh[], timeline: Timeline): readonly CompletedListRefresh[] {
  return refreshes.filter(({ atMs }) => {
    const { ms, isCertain } = measureAge(timeline, atMs);
    return isCertain && ms <= maxRefreshAgeMs;
  });
}

/** Returns true if the run's first refresh leaves the machine out. A run that plans again after a pause must not ask this. */
export function hasFreshPackageLists(machine: string, context: RunContext): boolean {
  const { refreshed = [], plan, pauses, hooks } = context.state();
  const own = refreshed.filter((refresh) => refresh.machine === machine);
  // Newer lists would no longer match the plan, however old these are by now.
  if (plan !== undefined) return own.length > 0;
  // An administrator or a hook may have changed the repositories.
  if (pauses.length > 0 || hooks.length > 0) return false;
  return selectRecentRefreshes(own, readTimeline(context)).length > 0;
}
