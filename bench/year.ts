/** Measures what it is like to live with proxroll for a year (`test/year/`). */
import { daysInYear, drawCalendar } from '../test/year/calendar.ts';
import { withSiteTimeZone } from '../test/year/local-time.ts';
import { simulateDays } from '../test/year/simulate.ts';
import { yearSiteNames } from '../test/year/sites.ts';
import { openYearSite } from '../test/year/suggested-site.ts';
import { judgeAdvice, judgeYear, type YearFigure } from '../test/year/targets.ts';
import { buildMaxBudget, type Benchmark, type Measurement } from './measurement.ts';

export const yearBenchmark: Benchmark = {
  name: 'year',
  about: 'actions, messages, late fixes and copies in a simulated year on each small site; pass names to select sites',
  measure: measureYears(false),
};

export const adviceBenchmark: Benchmark = {
  name: 'advice',
  about: 'what comes of typing the commands of every warning in a simulated year on each small site; pass names to select sites',
  measure: measureYears(true),
};

function measureYears(isOwnerLiteral: boolean): Benchmark['measure'] {
  const judge = isOwnerLiteral ? judgeAdvice : judgeYear;
  return async (args, size) => {
    const measurements: Measurement[] = [];
    for (const name of size === 'tiny' ? ['office'] : args.length === 0 ? yearSiteNames : args) {
      const known = yearSiteNames.find((other) => other === name);
      if (known === undefined) throw new Error(`there is no site ${name}: choose from ${yearSiteNames.join(', ')}`);
      const site = await openYearSite(known);
      const days = size === 'tiny' ? 1 : daysInYear;
      const seen = await simulateDays({ site, seed: 1, events: drawCalendar(site, 1), firstDay: 0, days, isOwnerLiteral });
      measurements.push(...toYearMeasurements(name, await withSiteTimeZone(() => judge(seen))));
    }
    return measurements;
  };
}

export function toYearMeasurements(site: string, figures: readonly YearFigure[]): readonly Measurement[] {
  return figures.map(({ what, value, limit }) => ({
    what: `${site}: ${what}`,
    measured: `${value}`,
    ...(limit === undefined ? {} : { budget: buildMaxBudget(value, limit, `${limit}`) }),
  }));
}
