import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawCalendar, eventKinds, listEventNames } from './calendar.ts';
import { readYearSite, yearSiteNames } from './sites.ts';
import { openYearSite } from './suggested-site.ts';

for (const name of yearSiteNames)
  test(`every kind of event that ${name} can meet happens each year, and falls on a node night`, async () => {
    const site = await openYearSite(name);
    const expected = new Set(listEventNames(site));
    const years = [1, 2, 3, 4].map((seed) => drawCalendar(site, seed));
    for (const events of years) assert.deepEqual(new Set(events.map((event) => event.name)), expected);
    // The office has only twelve node nights a year.
    for (const events of name === 'office' ? [years.flat()] : years)
      assert.deepEqual(new Set(events.flatMap((event) => (event.nodeNight === undefined ? [] : [event.name]))), expected);
  });

test('every kind of event has a site', () => {
  assert.deepEqual(new Set(yearSiteNames.flatMap((name) => listEventNames(readYearSite(name)))), new Set(Object.keys(eventKinds)));
});

test('the seed alone decides the calendar', () => {
  const site = readYearSite('home-cluster');
  assert.deepEqual(drawCalendar(site, 7), drawCalendar(site, 7));
  assert.notDeepEqual(drawCalendar(site, 7), drawCalendar(site, 8));
});
