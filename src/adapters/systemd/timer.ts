/** Implements the `RunTimer` interface with the local systemd. Proxmox VE is not required, and reading the timer does not require root. */
import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { CommandFailedError, type HostShell } from '../../clients/core/command.ts';
import { runQuery } from '../../clients/core/query.ts';
import {
  calendarStartsQuery,
  controlTimer,
  formatScheduleDropIn,
  parseScheduleDropIn,
  readNextTimerStart,
  reloadUnitFiles,
  scheduleDropInPath,
  setTimerEnabled,
  timerUnitQuery,
} from '../../clients/linux/systemd/timer-schedule.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { Shell } from '../../ports/shell.ts';
import { CalendarRejectedError, type RunTimer } from '../../ports/timer.ts';
import { isStartForMissedTime } from './missed-start.ts';

export function createSystemdRunTimer(shell: Shell): RunTimer {
  const local: HostShell = { shell, host: { name: 'this node', own: true } };
  const listStarts: RunTimer['listStarts'] = (calendar, count) =>
    runQuery(local, calendarStartsQuery(calendar, count)).catch((error: unknown) => {
      const isRejected = error instanceof CommandFailedError && error.answer.stderr.includes('Failed to parse calendar');
      throw isRejected ? new CalendarRejectedError(`systemd rejects OnCalendar=${calendar}`, { cause: error }) : error;
    });
  return {
    read: async () => {
      const { dropIns, isTriggered, activeSinceMs, ...unit } = await runQuery(local, timerUnitQuery);
      return {
        ...unit,
        overrides: dropIns.filter((path) => path !== scheduleDropInPath),
        appliedCalendars: parseScheduleDropIn(await readDropIn()),
        ...omitUndefined({ nextStartMs: unit.isActive ? await readNextTimerStart(local) : undefined }),
      };
    },
    listStarts,
    setEnabled: (isEnabled) => setTimerEnabled(local, isEnabled),
    isStartForMissedTime: () => isStartForMissedTime(local),
    apply: async (calendars) => {
      // systemd would ignore an expression that it cannot parse, such as one with an unknown time zone, and the timer would never fire.
      for (const calendar of calendars) await listStarts(calendar, 1);
      const { isActive } = await runQuery(local, timerUnitQuery);
      // systemd fires at once if one of the new times has passed since the timer was started. The restart records when they took effect,
      // so that the service can recognize such a start.
      if (isActive) await controlTimer(local, 'stop');
      try {
        await writeDropIn(calendars);
        await reloadUnitFiles(local);
      } finally {
        if (isActive) await controlTimer(local, 'start');
      }
    },
  };
}

function readDropIn(): Promise<string> {
  return readFile(scheduleDropInPath, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return '';
    throw error;
  });
}

async function writeDropIn(calendars: readonly string[]): Promise<void> {
  if (calendars.length === 0) return rm(scheduleDropInPath, { force: true });
  await mkdir(dirname(scheduleDropInPath), { recursive: true });
  await writeFile(`${scheduleDropInPath}.new`, formatScheduleDropIn(calendars));
  await rename(`${scheduleDropInPath}.new`, scheduleDropInPath);
}
