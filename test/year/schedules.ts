/** Reads the schedules of a configuration without proxroll's own code, which is under test. It knows the forms that the sites use. */
import { parse } from 'yaml';
import { hourMs, isFirstSunday, isSunday, toInstantMs } from './local-time.ts';

export interface SiteSchedule {
  readonly name: string;
  readonly time: string;
  readonly isDueOn: (day: number) => boolean;
  readonly isNightly: boolean;
  readonly hasTargets: boolean;
}

/** The length of every site's Sunday window, and the time for which a start without a window may wait behind a backup or another run. */
export const windowMs = 4 * hourMs;

/** The owner renames a schedule by appending this. Observations keep the original name. */
export const renamedSuffix = '-guests';

const dayFilters: Readonly<Record<string, SiteSchedule['isDueOn']>> = {
  daily: () => true,
  'first sunday': isFirstSunday,
  ...Object.fromEntries(
    ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'].map((name, offset) => [name, (day: number) => isSunday(day - offset)]),
  ),
};

interface WrittenStarts {
  readonly schedule?: string | readonly string[];
  readonly targets?: unknown;
  readonly schedules?: Readonly<Record<string, WrittenStarts>>;
}

export function readSiteSchedules(config: string): readonly SiteSchedule[] {
  const { schedules, schedule = schedules === undefined ? 'sun 04:00' : [] } = (parse(config, { uniqueKeys: false }) ??
    {}) as WrittenStarts;
  return Object.entries<WrittenStarts>({ default: { schedule }, ...schedules }).flatMap(([name, entry]) =>
    [entry.schedule ?? []].flat().map((text) => {
      const isDueOn = dayFilters[text.slice(0, -6)];
      if (isDueOn === undefined) throw new Error(`the simulated timer does not know the schedule "${text}"`);
      return { name, time: text.slice(-5), isDueOn, isNightly: text.startsWith('daily'), hasTargets: entry.targets !== undefined };
    }),
  );
}

/** Returns the start of the nodes' window on a Sunday. */
export function getWindowStartMs(day: number): number {
  return toInstantMs(day, '04:00');
}

export function listDays(first: number, last: number): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
