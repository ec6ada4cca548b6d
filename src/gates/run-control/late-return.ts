/** Decides when the timer continues a run that has paused because a node took too long to reboot. */

/** For this long after the pause, the node is polled, and the run is still near its scheduled time. */
const graceMs = 2 * 3_600_000;
const pollMs = 10 * 60_000;
/** An attempt that has left the run paused, as a busy cluster does, is repeated by the hourly check. */
const retryMs = 50 * 60_000;

export interface LateReturn {
  readonly sincePauseMs: number;
  readonly sinceAttemptMs: number;
  readonly window: 'always' | 'open' | 'closed';
  /** True if continuing would repeat the hooks of the whole run, which may stop anything. */
  readonly hasRunHooks: boolean;
}

export type LateResume = 'now' | 'with-schedule';

/**
 * Outside its windows, a run only verifies the node and undoes its changes, because each disruptive step waits for a window. Without
 * windows nothing would hold it back, so it continues only near the time that the owner has chosen.
 */
export function decideLateResume({ sincePauseMs, sinceAttemptMs, window, hasRunHooks }: LateReturn): LateResume | undefined {
  if (window === 'closed' && hasRunHooks) return undefined;
  const hasJustTried = sinceAttemptMs >= 0 && sinceAttemptMs < Math.min(retryMs, sincePauseMs);
  return hasJustTried || (window === 'always' && sincePauseMs > graceMs) ? 'with-schedule' : 'now';
}

/** Returns when to ask the node again, or `undefined` once the hourly check is enough. */
export function findNextPollMs(pausedAtMs: number, nowMs: number): number | undefined {
  return nowMs >= pausedAtMs && nowMs + pollMs <= pausedAtMs + graceMs ? nowMs + pollMs : undefined;
}

export interface LateBoot {
  readonly deadlineMs: number;
  readonly sincePauseMs: number;
  readonly uptimeMs: number;
  readonly firmwareMs: number;
  /** The time from the old boot's last log entry to this boot's first, if the node's journal has both. */
  readonly logGapMs: number | undefined;
}

/**
 * A kernel that hangs leaves no log, and its power cycle restarts every counter. So a boot was only slow if the shutdown, the firmware and
 * the running kernel leave no more time unexplained than a punctual reboot may take.
 */
export function wasBootOnlySlow({ deadlineMs, sincePauseMs, uptimeMs, firmwareMs, logGapMs }: LateBoot): boolean {
  const sinceRequestMs = deadlineMs + sincePauseMs;
  // A long shutdown shortens the gap in the log. A negative gap comes from a wrong clock, and so may a firmware time that exceeds the reboot.
  const unloggedMs = Math.min(sinceRequestMs - uptimeMs, logGapMs === undefined || logGapMs < 0 ? Infinity : logGapMs);
  return unloggedMs - (firmwareMs > sinceRequestMs ? 0 : firmwareMs) <= deadlineMs;
}
