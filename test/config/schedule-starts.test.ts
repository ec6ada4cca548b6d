import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import { createLocalShell } from '../../src/adapters/shell/local-shell.ts';
import { createSystemdRunTimer } from '../../src/adapters/systemd/timer.ts';
import { countStartsToCompare, findScheduledStartIssues } from '../../src/config/schedule-starts.ts';
import { parseSchedule, toCalendarExpressions } from '../../src/model/schedules/schedule-syntax.ts';

const parseStart = (text: string) => parseSchedule([text])[0] ?? assert.fail(`${text} is not a schedule`);
const listHeadlines = (...args: Parameters<typeof findScheduledStartIssues>) =>
  findScheduledStartIssues(...args).map(({ headline }) => String(headline));

const schedules = [
  ['last sunday 02:30', 'Europe/Berlin', ['2027-03-28 02:30']],
  ['sun 03:00', 'Europe/Helsinki', ['2027-03-28 03:00']],
  ['sun 02:00', 'America/New_York', ['2027-03-14 02:00']],
  ['first sunday 02:15', 'Australia/Lord_Howe', ['2027-10-03 02:15']],
  ['sun 03:00', 'Europe/Berlin', []],
  ['sun 01:30', 'America/New_York', []],
  ['daily 23:59', 'Pacific/Auckland', []],
  ['daily 00:00', 'Pacific/Honolulu', []],
] as const;

for (const [text, zone, skipped] of schedules)
  test(`${text} in ${zone} loses ${skipped[0] ?? 'no start'}`, () =>
    assert.deepEqual(
      listHeadlines(parseStart(text), zone, Date.UTC(2027, 1, 26), undefined).map(
        (headline) => /no run at (.*), because daylight/.exec(headline)?.[1],
      ),
      skipped,
    ));

const withSystemd = { skip: !existsSync('/usr/bin/systemd-analyze') || !existsSync('/usr/share/zoneinfo/Europe/Berlin') };
const systemd = createSystemdRunTimer(createLocalShell({ clock: createSystemClock() }));

for (const [text, zone] of schedules)
  test(`the real systemd makes the predicted starts for ${text} in ${zone}`, withSystemd, async () => {
    const [start, nowMs] = [parseStart(text), Date.now()];
    const startsMs = await systemd.listStarts(toCalendarExpressions([start], zone)[0] ?? '', countStartsToCompare(start, nowMs));
    assert.deepEqual(listHeadlines(start, zone, nowMs, startsMs), listHeadlines(start, zone, nowMs, undefined));
  });

test('the real systemd rejects a time zone that is not installed', withSystemd, () =>
  assert.rejects(systemd.listStarts('Sat *-*-* 03:00:00 Nowhere/Eastern', 1), { name: 'CalendarRejectedError' }),
);
