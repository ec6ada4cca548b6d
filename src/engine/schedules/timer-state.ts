/** Compares `proxroll.timer` with the configuration, because a drop-in may have given it other times. */
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { timerUnitQuery, type TimerUnit } from '../../clients/linux/systemd/timer-schedule.ts';
import { getConfiguredCalendars, isTimerOverridden } from '../../config/schedule-checks.ts';
import type { Runtime } from '../context/runtime.ts';

export type ScheduleEnvironment = Pick<Runtime, 'config' | 'ports'>;

export function getLocalShell({ ports: { shell } }: ScheduleEnvironment): HostShell {
  return { shell, host: { name: 'this node', own: true } };
}

/** Returns `undefined` if systemd cannot be asked. */
export async function readTimerState(
  environment: ScheduleEnvironment,
): Promise<(TimerUnit & { readonly hasOtherTimes: boolean }) | undefined> {
  const result = await tryQuery(getLocalShell(environment), timerUnitQuery);
  if (!result.known) return undefined;
  const unit = result.value;
  const hasTimes = unit.hasIntervals || unit.calendars.length > 0;
  return {
    ...unit,
    hasOtherTimes: hasTimes && isTimerOverridden({ ...unit, appliedCalendars: getConfiguredCalendars(environment.config) }),
  };
}
