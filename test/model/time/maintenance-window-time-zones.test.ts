/** Windows follow the wall clock, and waits are real time. The two differ when the clock is changed in between. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseMaintenanceWindow, getMaintenanceWindowStatus } from '../../../src/model/maintenance-windows/maintenance-window.ts';
import { getNextWindowOpeningMs } from '../../../src/engine/time-budget/time-left.ts';
import { config } from '../../builders/cluster.ts';
import { findTimeZone, suggestTimeZone } from '../../../src/model/time/time-zone.ts';
import { assertProperty } from '../../support/property.ts';

const windowAt = (text: string, nowMs: number, zone: string) =>
  getMaintenanceWindowStatus([parseMaintenanceWindow(text) ?? assert.fail(text)], nowMs, zone);

const waits: readonly [title: string, window: string, now: string, minutes: number][] = [
  ['is an hour shorter before summer time', 'sun 04:00-05:00', '2027-03-27T22:00+01:00', 300],
  ['is an hour longer before winter time', 'sun 04:00-05:00', '2027-10-30T22:00+02:00', 420],
  ['ends with the skipped hour if the window begins in it', 'sun 02:30-04:00', '2027-03-28T01:00+01:00', 60],
  ['lasts a week more if the whole window is skipped', 'sun 02:00-03:00', '2027-03-28T01:00+01:00', 10_080],
  ['lasts almost two weeks if the next window is skipped', 'sun 02:00-03:00', '2027-03-21T03:00+01:00', 20_040],
  ['ends when the repeated hour opens the window again', 'sun 02:00-02:30', '2027-10-31T02:45+02:00', 15],
];
for (const [title, window, now, opensInMinutes] of waits)
  test(`the wait for a window ${title}`, () => {
    assert.deepEqual(windowAt(window, Date.parse(now), 'Europe/Berlin'), { kind: 'closed', opensInMinutes });
  });

test('does not skip the window of the night in which summer time begins', () => {
  const berlin = config({ windows: ['sun 04:00-05:00'], time_zone: 'Europe/Berlin' });
  assert.equal(new Date(getNextWindowOpeningMs(berlin, Date.parse('2027-03-27T22:00+01:00'))).toISOString(), '2027-03-28T02:00:00.000Z');
});

/** Changes of the clock with the UTC offsets before and after them, in minutes. Source: the tz database. */
const changes = [
  ['Europe/Berlin', '2024-03-31T01:00Z', 60, 120],
  ['Europe/Berlin', '2024-10-27T01:00Z', 120, 60],
  ['America/New_York', '2024-03-10T07:00Z', -300, -240],
  ['America/New_York', '2024-11-03T06:00Z', -240, -300],
  ['America/Santiago', '2024-09-08T04:00Z', -240, -180],
  ['Australia/Lord_Howe', '2024-04-06T15:00Z', 660, 630],
  ['Australia/Lord_Howe', '2024-10-05T15:30Z', 630, 660],
  ['Pacific/Apia', '2011-12-30T10:00Z', -600, 840],
  ['Asia/Kathmandu', '2024-03-31T01:00Z', 345, 345],
] as const;

test('waits exactly until the first minute in which the wall clock is inside the window', () => {
  const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] as const;
  const around = fc.integer({ min: -2000, max: 200 });
  assertProperty(
    fc.property(
      fc.constantFrom(...changes),
      around,
      fc.integer({ min: -200, max: 200 }),
      fc.integer({ min: 1, max: 90 }),
      (change, now, start, length) => {
        const [zone, time, before, after] = change;
        const changeMinute = Date.parse(time) / 60_000;
        const wallMinute = (minute: number) => changeMinute + minute + (minute < 0 ? before : after);
        const opens = changeMinute + before + start;
        const isOpen = (minute: number) => (((wallMinute(minute) - opens) % 10_080) + 10_080) % 10_080 < length;
        fc.pre(!isOpen(now));
        let opensInMinutes = 1;
        while (!isOpen(now + opensInMinutes)) opensInMinutes += 1;
        const day = days[new Date(opens * 60_000).getUTCDay()] ?? 'sun';
        const window = { days: [day], fromMinute: opens % 1440, toMinute: (opens + length) % 1440 };
        assert.deepEqual(getMaintenanceWindowStatus([window], (changeMinute + now) * 60_000, zone), { kind: 'closed', opensInMinutes });
      },
    ),
    200,
  );
});

test('an open window lasts exactly until the first minute in which the wall clock is outside it', () => {
  const days = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'] as const;
  assertProperty(
    fc.property(
      fc.constantFrom(...changes),
      fc.integer({ min: -200, max: -1 }),
      fc.integer({ min: 0, max: 100 }),
      fc.integer({ min: 1, max: 400 }),
      ([zone, time, before, after], now, openFor, remaining) => {
        const changeMinute = Date.parse(time) / 60_000;
        const wallMinute = (minute: number) => changeMinute + minute + (minute < 0 ? before : after);
        const [opens, closes] = [wallMinute(now) - openFor, wallMinute(now) + remaining];
        let leftMinutes = 1;
        while (wallMinute(now + leftMinutes) >= opens && wallMinute(now + leftMinutes) < closes) leftMinutes += 1;
        const day = days[new Date(opens * 60_000).getUTCDay()] ?? 'sun';
        const window = { days: [day], fromMinute: opens % 1440, toMinute: closes % 1440 };
        assert.deepEqual(getMaintenanceWindowStatus([window], (changeMinute + now) * 60_000, zone), { kind: 'open', leftMinutes });
      },
    ),
    200,
  );
});

test('accepts only the zones that the system has, and suggests one for a city', () => {
  assert.deepEqual(['europe/berlin', 'Europe', 'Mars/Olympus', '../zoneinfo/UTC', '/etc/localtime'].map(findTimeZone), [
    'Europe/Berlin',
    undefined,
    undefined,
    undefined,
    undefined,
  ]);
  assert.deepEqual(['New York', 'Atlantis'].map(suggestTimeZone), ['America/New_York', undefined]);
});
