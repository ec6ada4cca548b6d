/** Tests what `config check`, `config apply` and `status` say about the schedule, given what systemd reports for the timer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigText } from '../../src/config/load.ts';
import type { TimerState } from '../../src/model/schedules/schedule-syntax.ts';
import { CalendarRejectedError, type RunTimer } from '../../src/ports/timer.ts';
import type { CliActions } from '../../src/cli/interfaces.ts';
import { runFakeCli } from './fake-environment.ts';

process.env['TZ'] = 'UTC';

const configFile = '/etc/proxroll/config.yaml';
const saturday = 'Sat *-*-* 04:00:00';
const saturdaysMs = Array.from({ length: 200 }, (_, week) => Date.UTC(2026, 0, 3 + 7 * week, 4));
const packaged: TimerState = {
  isActive: true,
  calendars: ['Sun *-*-* 04:00:00'],
  hasIntervals: false,
  overrides: [],
  appliedCalendars: [],
  nextStartMs: Date.parse('2026-03-08T04:00Z'),
};
const off = { ...packaged, isActive: false };
const applied = { ...packaged, calendars: [saturday], appliedCalendars: [saturday] };
const overridden = { ...packaged, calendars: ['Wed *-*-* 02:00:00'], overrides: ['/etc/override.conf'] };

async function call(argv: readonly string[], text: string, initial?: TimerState | Error, overrides: Partial<RunTimer> = {}) {
  let state = initial;
  const written: (readonly string[])[] = [];
  const timer: RunTimer = {
    read: () => (state === undefined || state instanceof Error ? Promise.reject(state ?? new Error('no timer')) : Promise.resolve(state)),
    listStarts: (calendar) => Promise.resolve(calendar === saturday ? saturdaysMs : [Date.parse('2026-03-04T02:00Z')]),
    apply: (calendars) => {
      written.push(calendars);
      state = { ...packaged, calendars: calendars.length === 0 ? packaged.calendars : calendars, appliedCalendars: calendars };
      return Promise.resolve();
    },
    setEnabled: () => Promise.reject(new Error('no command in this test may turn the timer on or off')),
    isStartForMissedTime: () => Promise.resolve(false),
    ...overrides,
  };
  const { exit, out, err } = await runFakeCli(argv, {
    environment: {
      readConfig: () => Promise.resolve(parseConfigText(text, configFile)),
      ...(initial === undefined ? {} : { openTimer: () => Promise.resolve(timer) }),
    },
  });
  return { exit, text: `${out}${err}`.replaceAll(/\s+/g, ' '), written };
}

const noRemark = /^The configuration is valid(?!.*config\.yaml)/;

const checks: readonly (readonly [title: string, config: string, timer: TimerState | Error | undefined, isValid: boolean, says: RegExp])[] =
  [
    ['a schedule inside a window', 'schedule: sat 04:00\nwindows: weekends 03:00-07:00', applied, true, noRemark],
    [
      'a schedule without windows',
      'schedule: { sat: 04:00 }',
      applied,
      true,
      /valid: Schedule default starts: Sat 04:00, local time Guests/,
    ],
    [
      'a schedule that never meets a window',
      'schedule: sat 07:00\nwindows: sat 03:00-07:00',
      undefined,
      false,
      /:1:\d+: schedules\.default\.schedule: no run can ever start.* Sat 07:00/,
    ],
    [
      'monthly days that never coincide',
      'schedule: first sat 04:00\nwindows: last sat 03:00-07:00',
      undefined,
      false,
      /no run can ever start/,
    ],
    [
      'monthly days that sometimes coincide',
      'schedule: fourth sat 04:00\nwindows: last sat 03:00-07:00',
      undefined,
      true,
      /not always open/,
    ],
    [
      'one of two starts outside the windows',
      'schedule: [sat 04:00, wed 04:00]\nwindows: sat 03:00-07:00',
      undefined,
      true,
      /not always open at Wed 04:00;/,
    ],
    ['the default schedule inside a window', 'windows: sun 03:00-07:00', packaged, true, noRemark],
    [
      'the default schedule outside the windows',
      'windows: sat 03:00-07:00',
      packaged,
      false,
      /windows: the timer can never.*Sunday at 04:00 by default/,
    ],
    ['the default schedule and a window in another zone', 'windows: sun 03:00-07:00\ntime_zone: Asia/Tokyo', packaged, false, /can never/],
    ['windows that a disabled timer would miss', 'windows: sat 03:00-07:00', off, true, /can never/],
    ['an override inside a window', 'windows: wed 01:00-07:00', overridden, true, noRemark],
    [
      'an override outside the windows',
      'windows: sun 03:00-07:00',
      overridden,
      false,
      /can never.*\(Wed \*-\*-\* 02:00:00\).*systemctl edit/,
    ],
    ['an override with an interval', 'windows: sun 03:00-07:00', { ...overridden, hasIntervals: true }, true, noRemark],
    [
      'an override that hides the schedule',
      'schedule: sat 04:00',
      { ...overridden, appliedCalendars: [saturday] },
      false,
      /\/etc\/override\.conf overrides it/,
    ],
    ['an override that leaves the times alone', 'schedule: sat 04:00', { ...applied, overrides: ['/etc/override.conf'] }, true, noRemark],
    ['a schedule that is not applied yet', 'schedule: sat 04:00', packaged, true, /to update it: proxroll config apply/],
    ['a schedule while the timer is off', 'schedule: sat 04:00', off, true, /the timer is off.*proxroll setup/],
    ['a timer that cannot be read', 'schedule: sat 04:00', new Error('no bus'), true, /the timer could not be checked: no bus/],
    [
      'a start that daylight saving time skips',
      'schedule: last sunday 02:30\ntime_zone: Europe/Berlin',
      undefined,
      true,
      /starts no run at 20\d\d-03-\d\d 02:30, because daylight saving time skips that hour/,
    ],
    ['schedule: off', 'schedule: off', undefined, false, /systemctl disable --now proxroll\.timer/],
    ['a schedule without days', 'schedule: 04:00', undefined, false, /for every day write: daily 04:00/],
    ['a schedule that YAML has split at a comma', 'schedule: [sat,sun 04:00]', undefined, false, /in quotes: \['sat,sun 04:00'\]/],
    ['a range as the schedule', 'schedule: sun 04:00-08:00', undefined, false, /put the range in windows/],
  ];
for (const [title, config, timer, isValid, says] of checks)
  test(`config check ${isValid ? 'accepts' : 'refuses'} ${title}`, async () => {
    const { exit, text } = await call(['config', 'check'], config, timer);
    assert.match(text, says);
    assert.equal(exit === 0, isValid);
  });

test('config apply changes the timer only if the schedule has changed', async () => {
  assert.deepEqual((await call(['config', 'apply'], 'schedule: sat 04:00', packaged)).written, [[saturday]]);
  assert.deepEqual((await call(['config', 'apply'], 'schedule: sat 04:00', applied)).written, []);
  assert.deepEqual((await call(['config', 'apply'], '{}', applied)).written, [[]]);
  assert.deepEqual((await call(['config', 'apply'], '{}', overridden)).written, []);
});

test('config apply leaves the timer alone if the configuration is invalid or is not the one that the timer uses', async () => {
  const results = [
    await call(['config', 'apply'], 'schedule: often', applied),
    await call(['-c', '/tmp/trial.yaml', 'config', 'apply'], '{}', applied),
  ];
  assert.deepEqual(
    results.map(({ exit, written }) => [exit === 0, written]),
    [
      [false, []],
      [false, []],
    ],
  );
});

test('shows the next start that systemd reports, and says if it will be refused', async () => {
  assert.equal((await call(['config', 'apply'], '{}', packaged)).text, 'Next scheduled run: Sun 2026-03-08 04:00 ');
  assert.match((await call(['config', 'apply'], 'windows: sat 03:00-07:00', packaged)).text, /04:00\. That run will not start/);
  assert.match((await call(['config', 'apply'], '{}', off)).text, /^No run is scheduled\./);
});

test('config check reports where the starts of systemd differ, and says if it could not ask', async () => {
  const check = async (listStarts: RunTimer['listStarts']) =>
    (await call(['config', 'check'], 'schedule: sat 04:00', applied, { listStarts })).text;
  const moved = saturdaysMs.map((ms) => (ms === Date.parse('2026-12-26T04:00Z') ? ms + 3_600_000 : ms));
  assert.match(
    await check(() => Promise.resolve(moved)),
    /systemd does not follow Sat 04:00: it has no start at 2026-12-26 04:00, and it has an extra start at 2026-12-26 05:00;/,
  );
  assert.match(await check(() => Promise.reject(new Error('timed out'))), /could not be compared with systemd's calendar: timed out/);
});

for (const command of ['check', 'apply'])
  test(`config ${command} blames a time zone that systemd does not know`, async () => {
    const reject = () => Promise.reject(new CalendarRejectedError('systemd rejects it'));
    const config = 'schedule: sat 03:00\ntime_zone: Europe/Berlin';
    const { exit, text } = await call(['config', command], config, packaged, { listStarts: reject, apply: reject });
    assert.equal(exit, 2);
    assert.match(text, /systemd does not know the time zone Europe\/Berlin.*timedatectl list-timezones/s);
  });

test('gives the timer the times of all schedules, and not the packaged one', async () => {
  const text = 'schedules: { guests: { schedule: daily 03:00 }, nodes: { schedule: [sat 04:00, daily 03:00] } }';
  assert.deepEqual((await call(['config', 'apply'], text, packaged)).written, [['*-*-* 03:00:00', saturday]]);
});

test('reports an override of the timer, which no named schedule would follow', async () => {
  const { exit, text } = await call(['config', 'check'], 'schedules: { nodes: { schedule: sat 04:00 } }', overridden);
  assert.match(text, /:1:1: schedules: the timer does not follow the schedule, because \/etc\/override\.conf/);
  assert.equal(exit, 2);
});

/** The fake CLI fails if the service uses an action that is not given here. */
function startService(isStartForMissedTime: RunTimer['isStartForMissedTime'], startedByTimer = true, isStartExpected = true) {
  const actions: Partial<CliActions> = {
    setServiceStatus: () => undefined,
    startOrResume: () => Promise.resolve({ kind: 'wait-cancelled' }),
    flushListeners: () => Promise.resolve(),
    requestNextScheduleTurn: () => Promise.resolve([]),
  };
  const timer = { isStartForMissedTime } as RunTimer;
  return runFakeCli(['run', '--service'], {
    actions: isStartExpected ? actions : {},
    environment: { startedByTimer, openTimer: () => Promise.resolve(timer) },
  });
}

test('starts no run and queues no schedule if the timer fires for a time before it was turned on', async () => {
  const { exit, out } = await startService(() => Promise.resolve(true), true, false);
  assert.match(out, /^<6>nothing was started: the timer fired for a time before it was turned on or changed; .*proxroll run\n$/);
  assert.equal(exit, 0);
});

test('does not apply that rule to a manual start', async () => {
  const { out } = await startService(() => Promise.resolve(true), false);
  assert.match(out, /cancelled while it was waiting/);
});

test('warns and goes on if systemd cannot say why the timer has fired', async () => {
  const { out } = await startService(() => Promise.reject(new Error('no bus')));
  assert.match(out, /^<4>it is unknown whether the timer fired on time.*no bus\n.*cancelled while it was waiting/);
});
