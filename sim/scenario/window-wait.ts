/** Decides whether a run only has to wait for its next maintenance window, and when the timer fires for that window. */
import { configSchema } from '../../src/config/schema.ts';
import { getMaintenanceWindowStatus, parseMaintenanceWindow } from '../../src/model/maintenance-windows/maintenance-window.ts';
import type { ResumePolicy, ScenarioEnding } from './runner-types.ts';

const minuteMs = 60_000;

/** The advice decides, not the pause code: an operator who is told to wait for the next window does nothing else. */
export function isToldToWaitForWindow(ending: ScenarioEnding): boolean {
  return ending.kind === 'paused' && ending.advice?.includes('next window') === true;
}

/** The timer fires whenever a window opens. */
export function createWindowWait(config: Readonly<Record<string, unknown>>): NonNullable<ResumePolicy['getWindowWaitMs']> {
  const { windows: texts, time_zone: timeZone } = configSchema.parse(config);
  const windows = texts.flatMap((text) => parseMaintenanceWindow(text) ?? []);
  return ({ world, agent }, ending) => {
    const nowMs = world.timers.now() + agent.clockAheadMs;
    const now = getMaintenanceWindowStatus(windows, nowMs, timeZone);
    if (!isToldToWaitForWindow(ending) && !(ending.kind === 'blocked' && now.kind === 'closed')) return undefined;
    const openMinutes = now.kind === 'open' ? now.leftMinutes : 0;
    const then = getMaintenanceWindowStatus(windows, nowMs + openMinutes * minuteMs, timeZone);
    return then.kind === 'closed' ? (openMinutes + then.opensInMinutes) * minuteMs : undefined;
  };
}
