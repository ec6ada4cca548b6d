/** Access to `proxroll.timer`, the systemd timer that starts scheduled runs. */
import type { TimerState } from '../model/schedules/schedule-syntax.ts';

export interface RunTimer {
  read(): Promise<TimerState>;
  /**
   * Lists the next times at which a calendar expression is due, in milliseconds since the epoch.
   *
   * @throws CalendarRejectedError
   */
  listStarts(calendar: string, count?: number): Promise<readonly number[]>;
  /**
   * Makes the timer fire at these times. An empty list restores the packaged schedule. A timer that is off stays off.
   *
   * @throws CalendarRejectedError before anything is changed.
   */
  apply(calendars: readonly string[]): Promise<void>;
  /** Turns the timer on or off, now and for later boots. */
  setEnabled(isEnabled: boolean): Promise<void>;
  /** Tells the running service whether the timer has started it for a time before the timer was turned on or got its times. */
  isStartForMissedTime(): Promise<boolean>;
}

/** systemd cannot parse a calendar expression. */
export class CalendarRejectedError extends Error {
  override readonly name = 'CalendarRejectedError';
}
