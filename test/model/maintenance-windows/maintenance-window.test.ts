import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseMaintenanceWindow,
  getMaintenanceWindowStatus,
  formatMaintenanceWindow,
} from '../../../src/model/maintenance-windows/maintenance-window.ts';

const texts: readonly [text: string, days: string | undefined, from?: number, to?: number][] = [
  ['sun 04:00-08:00', 'sun', 240, 480],
  ['sat,sun 04:00-08:00', 'sat,sun', 240, 480],
  ['Mon-Fri 22:00-02:00', 'mon,tue,wed,thu,fri', 1320, 120],
  ['fri-mon 0:30-24:00', 'fri,sat,sun,mon', 30, 1440],
  ['daily 01:00-02:00', 'mon,tue,wed,thu,fri,sat,sun', 60, 120],
  ['Saturday 04:00 - 08:00', 'sat', 240, 480],
  ['sat, sun 04:00-08:00', 'sat,sun', 240, 480],
  ['Sat-Sun 4:00\u20138:00', 'sat,sun', 240, 480],
  ['Mon \u2013 Fri 22:00 \u2013 02:00', 'mon,tue,wed,thu,fri', 1320, 120],
  ['Saturdays and Sundays 4am to 8am', 'sat,sun', 240, 480],
  ['Sat. & Sun. 12 AM - 12 PM', 'sat,sun', 0, 720],
  ['tues/thurs 22.30-23', 'tue,thu', 1350, 1380],
  ['sun\u00a004:00-08:00', 'sun', 240, 480],
  ['every day 01:00-02:00', 'mon,tue,wed,thu,fri,sat,sun', 60, 120],
  ['', undefined],
  ['04:00-08:00', undefined],
  ['s 04:00-08:00', undefined],
  ['someday 04:00-08:00', undefined],
  ['sat 04:00 - sun 08:00', undefined],
  ['sat 04:00-08:00, sun 05:00-06:00', undefined],
  ['sat 4-8pm', undefined],
  ['sat 13pm-2pm', undefined],
  ['sat 0400-0800', undefined],
  ['sun 04:00', undefined],
  ['sun 04:60-08:00', undefined],
  ['sun 24:00-08:00', undefined],
  ['sun 04:00-25:00', undefined],
  ['mon-tue-wed 04:00-05:00', undefined],
];
for (const [text, days, from, to] of texts)
  test(`the window '${text}' ${days === undefined ? 'is refused' : `opens on ${days}`}`, () => {
    const window = parseMaintenanceWindow(text);
    assert.equal(window?.days.join(','), days);
    if (days !== undefined) assert.deepEqual([window?.fromMinute, window?.toMinute], [from, to]);
  });

// 1 March 2026 is a Sunday.
const cases: readonly [obligation: string, windows: string[], now: string, zone: string, says: object][] = [
  ['without windows any time must be right', [], '2026-03-01T12:00Z', 'UTC', { kind: 'always' }],
  ['inside a window the time left must be told', ['sun 04:00-08:00'], '2026-03-01T05:30Z', 'UTC', { kind: 'open', leftMinutes: 150 }],
  [
    'the minute a window closes must be outside',
    ['sun 04:00-08:00'],
    '2026-03-01T08:00Z',
    'UTC',
    { kind: 'closed', opensInMinutes: 6 * 1440 + 1200 },
  ],
  [
    'a window over midnight must be open after midnight',
    ['sat 22:00-02:00'],
    '2026-03-01T01:00Z',
    'UTC',
    { kind: 'open', leftMinutes: 60 },
  ],
  [
    'a window over midnight must not be open on the night before',
    ['sun 22:00-02:00'],
    '2026-03-01T01:00Z',
    'UTC',
    { kind: 'closed', opensInMinutes: 21 * 60 },
  ],
  [
    'windows that follow on each other must count as one',
    ['sun 04:00-06:00', 'sun 06:00-07:00'],
    '2026-03-01T05:00Z',
    'UTC',
    { kind: 'open', leftMinutes: 120 },
  ],
  [
    'the zone must decide what the clock shows',
    ['sun 04:00-08:00'],
    '2026-03-01T03:30Z',
    'Europe/Berlin',
    { kind: 'open', leftMinutes: 210 },
  ],
  [
    'a window in another zone must be able to lie on another day',
    ['sat 20:00-23:00'],
    '2026-03-01T03:30Z',
    'America/New_York',
    { kind: 'open', leftMinutes: 30 },
  ],
  [
    'an hour that the wall clock skips must not count as time left',
    ['sun 01:00-04:00'],
    '2026-03-29T00:30Z',
    'Europe/Berlin',
    { kind: 'open', leftMinutes: 90 },
  ],
  [
    'a window that would close in the hour that is skipped must close where the clock jumps',
    ['sun 00:00-02:30'],
    '2026-03-29T00:30Z',
    'Europe/Berlin',
    { kind: 'open', leftMinutes: 30 },
  ],
  [
    'an hour that the wall clock shows twice must count twice',
    ['sun 01:00-04:00'],
    '2026-10-24T23:30Z',
    'Europe/Berlin',
    { kind: 'open', leftMinutes: 210 },
  ],
];
for (const [obligation, texts, now, zone, says] of cases)
  test(obligation, (t) => {
    const windows = texts.flatMap((text) => parseMaintenanceWindow(text) ?? []);
    assert.deepEqual(getMaintenanceWindowStatus(windows, Date.parse(now), zone), says);
    const before = process.env['TZ'];
    t.after(() => (before === undefined ? delete process.env['TZ'] : (process.env['TZ'] = before)));
    process.env['TZ'] = zone;
    assert.deepEqual(getMaintenanceWindowStatus(windows, Date.parse(now), 'local'), says, 'where the machine lives there');
  });

const spelled = {
  days: [
    'sat,sun',
    'Sat, Sun',
    'Saturday & Sunday',
    'saturdays and sundays',
    'SAT/SUN',
    'sa-su',
    'Sat \u2013 Sun',
    'Sat to Sun',
    'sat sun',
  ],
  from: ['22:00', '22.00', '22', '10pm', '10:00 PM'],
  dash: ['-', ' - ', '\u2013', ' \u2014 ', '\u2011', ' to ', ' until '],
  to: ['02:00', '2:00', '2', '2am', '2:00 am'],
} as const;

test('parses different spellings of days, times and dashes as the same window', () => {
  const canonical = parseMaintenanceWindow('sat,sun 22:00-02:00');
  assert.ok(canonical !== undefined);
  for (const days of spelled.days)
    for (const from of spelled.from)
      for (const dash of spelled.dash)
        for (const to of spelled.to) {
          const text = `${days} ${from}${dash}${to}`;
          const sameClock = /m$/i.test(from) === /m$/i.test(to);
          assert.deepEqual(parseMaintenanceWindow(text), sameClock ? canonical : undefined, text);
        }
});

for (const [text, plain] of [
  ['wed 22:00-2', 'Wed 22:00-02:00'],
  ['sun, sat 4am-8.30 am', 'Sat, Sun 04:00-08:30'],
  ['mon-fri 0:05-24:00', 'Mon-Fri 00:05-24:00'],
  ['fri-mon 1-2', 'Mon, Fri-Sun 01:00-02:00'],
  ['wed, mon, fri 1-2', 'Mon, Wed, Fri 01:00-02:00'],
  ['daily 1-2', 'every day 01:00-02:00'],
] as const)
  test(`formats ${text} as ${plain}`, () => assert.equal(formatMaintenanceWindow(text), plain));
