import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  formatMaintenanceWindow,
  getMaintenanceWindowStatus,
  parseMaintenanceWindow,
} from '../../../src/model/maintenance-windows/maintenance-window.ts';
import {
  formatScheduledStart,
  listWallClockStarts,
  parseSchedule,
  parseScheduleEntry,
  toCalendarExpressions,
} from '../../../src/model/schedules/schedule-syntax.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { spawnSync } from 'node:child_process';

const accepted: readonly (readonly [text: string, shown: string, calendars: readonly string[]])[] = [
  ['sun 04:00', 'Sun 04:00', ['Sun *-*-* 04:00:00']],
  ['Every Sunday at 4am', 'Sun 04:00', ['Sun *-*-* 04:00:00']],
  ['on Sundays, 4.30 PM', 'Sun 16:30', ['Sun *-*-* 16:30:00']],
  ['Sun 04:00:00', 'Sun 04:00', ['Sun *-*-* 04:00:00']],
  ['weekends 03:00', 'Sat, Sun 03:00', ['Sat,Sun *-*-* 03:00:00']],
  ['every weekday 22', 'Mon-Fri 22:00', ['Mon..Fri *-*-* 22:00:00']],
  ['Mon..Wed 0:05', 'Mon-Wed 00:05', ['Mon..Wed *-*-* 00:05:00']],
  ['fri to mon 01:00', 'Mon, Fri-Sun 01:00', ['Mon,Fri..Sun *-*-* 01:00:00']],
  ['wed and weekends 01:00', 'Wed, Sat, Sun 01:00', ['Wed,Sat,Sun *-*-* 01:00:00']],
  ['every day at 12 am', 'every day 00:00', ['*-*-* 00:00:00']],
  ['daily 04:00 and 16:00', 'every day 04:00; every day 16:00', ['*-*-* 04:00:00', '*-*-* 16:00:00']],
  ['wed 22:00, sat,sun 04:00', 'Wed 22:00; Sat, Sun 04:00', ['Wed *-*-* 22:00:00', 'Sat,Sun *-*-* 04:00:00']],
  ['sun 4, sun 4', 'Sun 04:00; Sun 04:00', ['Sun *-*-* 04:00:00']],
  ['first sunday 04:00', 'first Sun of the month 04:00', ['Sun *-*-01..07 04:00:00']],
  ['every 2nd Tue of the month at 23:59', 'second Tue of the month 23:59', ['Tue *-*-08..14 23:59:00']],
  ['3rd and 1st sat 5am', 'first and third Sat of the month 05:00', ['Sat *-*-01..07 05:00:00', 'Sat *-*-15..21 05:00:00']],
  ['4th thu 05:00', 'fourth Thu of the month 05:00', ['Thu *-*-22..28 05:00:00']],
  ['the last Friday of each month 20:00', 'last Fri of the month 20:00', ['Fri *-*~07/1 20:00:00']],
];

for (const [text, shown, calendars] of accepted)
  test(`reads the schedule '${text}'`, () => {
    const starts = parseSchedule([text]);
    assert.equal(starts.map(formatScheduledStart).join('; '), shown);
    assert.deepEqual(toCalendarExpressions(starts, 'local'), calendars);
  });

for (const text of [
  '',
  'sunday',
  '04:00',
  'off',
  'weekly',
  'sun 24:00',
  'sun 04:60',
  'sun 04:00:30',
  'sun 0400',
  'sun 04:00-08:00',
  'sun 04:00 UTC',
  '0 4 * * 0',
  'every second sunday 04:00',
  'every other sunday 04:00',
  'fifth sunday 04:00',
  'first weekend 04:00',
  'first sat,sun 04:00',
  'first 04:00',
  'sunday of the month 04:00',
  'daily 4 and 8pm',
  'sun 04:00\n[Service]',
  'constructor sun 04:00',
])
  test(`refuses the schedule ${JSON.stringify(text)}`, () => assert.equal(parseScheduleEntry(text), undefined));

test('adds the time zone in the spelling that systemd needs', () => {
  const starts = parseSchedule(['sun 04:00']);
  assert.deepEqual(toCalendarExpressions(starts, 'europe/berlin'), ['Sun *-*-* 04:00:00 Europe/Berlin']);
  assert.deepEqual(toCalendarExpressions(starts, 'Asia/Kolkata'), ['Sun *-*-* 04:00:00 Asia/Kolkata']);
});

test('accepts the same days in a maintenance window', () => {
  assert.deepEqual(['weekends from 3 to 7', '1st Sunday 03:00-07:00'].map(formatMaintenanceWindow), [
    'Sat, Sun 03:00-07:00',
    'first Sun of the month 03:00-07:00',
  ]);
  const window = parseMaintenanceWindow('last sat 22:00-02:00');
  assert.ok(window !== undefined);
  const getStatus = (time: string) => getMaintenanceWindowStatus([window], Date.parse(time), 'UTC');
  // 28 February 2026 is the last Saturday of its month, and so is 28 March.
  assert.deepEqual(getStatus('2026-03-01T01:00Z'), { kind: 'open', leftMinutes: 60 });
  assert.deepEqual(getStatus('2026-03-01T22:00Z'), { kind: 'closed', opensInMinutes: 27 * 1440 });
});

test('produces only well-formed calendar expressions from random words', () => {
  const random = new SeededRandom(1).stream('schedule');
  const words = [
    'sun',
    'mon-fri',
    'first',
    'last',
    'every',
    'daily',
    'weekends',
    ',',
    'and',
    'at',
    '4',
    '04:30',
    'pm',
    '25:00',
    '\n',
    '%',
    '-',
  ];
  let valid = 0;
  for (let round = 0; round < 5000; round++) {
    const text = Array.from({ length: 2 + (round % 4) }, () => words[Math.floor(random.next() * words.length)]).join(' ');
    for (const calendar of toCalendarExpressions(parseSchedule([text]), 'local')) {
      assert.match(calendar, /^([A-Za-z,.]+ )?\*-\*[-~][\d*./]+ ([01]\d|2[0-3]):[0-5]\d:00$/, text);
      valid++;
    }
  }
  assert.ok(valid > 50);
});

const hasSystemdAnalyze = spawnSync('systemd-analyze', ['--version']).status === 0;

test('agrees with systemd-analyze on the normalized form and on the next 30 starts', { skip: !hasSystemdAnalyze }, () => {
  for (const start of parseSchedule(accepted.map(([text]) => text))) {
    const theirs = toCalendarExpressions([start], 'local').flatMap((calendar) => {
      const options = ['--iterations=30', '--base-time=2027-12-31 23:59:59'];
      const { stdout } = spawnSync('systemd-analyze', ['calendar', ...options, calendar], {
        encoding: 'utf8',
        env: { ...process.env, TZ: 'UTC' },
      });
      assert.ok(stdout.includes(`Normalized form: ${calendar}\n`), stdout);
      return stdout.match(/\d{4}-\d\d-\d\d \d\d:\d\d/g) ?? [];
    });
    const ours = listWallClockStarts(start, Date.parse('2028-01-01T00:00Z')).slice(0, 30);
    assert.deepEqual(
      ours.map((minute) => new Date(minute * 60_000).toISOString().slice(0, 16).replace('T', ' ')),
      theirs.sort().slice(0, 30),
    );
  }
});
