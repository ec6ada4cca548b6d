/** The expected times are those of Proxmox's crate proxmox-time 2.1.2. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { findNextEventMs, parseCalendarEvent } from '../../../src/model/time/calendar-event.ts';
import { assertProperty } from '../../support/property.ts';

function findNext(schedule: string, after: string): string {
  process.env['TZ'] = 'Europe/Berlin';
  const event = parseCalendarEvent(schedule);
  if (event === undefined) return 'refused';
  const nextMs = findNextEventMs(event, Date.parse(`${after}Z`));
  return nextMs === undefined ? 'never' : new Date(nextMs).toISOString().slice(0, 19);
}

for (const [schedule, after, next] of [
  ['21:00', '2026-03-01T04:00:00', '2026-03-01T20:00:00'],
  ['5:00', '2026-03-01T04:00:00', '2026-03-02T04:00:00'],
  ['*/30', '2026-03-01T04:00:00', '2026-03-01T04:30:00'],
  ['15', '2026-03-01T04:00:00', '2026-03-01T04:15:00'],
  ['*/2:00', '2026-03-01T04:00:00', '2026-03-01T05:00:00'],
  ['2,22:30', '2026-03-01T04:00:00', '2026-03-01T21:30:00'],
  ['mon..fri 7..18:00/15', '2026-03-01T04:00:00', '2026-03-02T06:00:00'],
  ['sun 01:00', '2026-03-01T04:00:00', '2026-03-08T00:00:00'],
  ['Saturday..mon 4:00:30', '2026-03-01T04:00:00', '2026-03-02T03:00:30'],
  ['sat *-1..7 15:00', '2026-03-01T04:00:00', '2026-03-07T14:00:00'],
  ['monthly', '2026-03-01T04:00:00', '2026-03-31T22:00:00'],
  ['yearly', '2026-03-01T04:00:00', '2026-12-31T23:00:00'],
  ['quarterly', '2026-03-01T04:00:00', '2026-03-31T22:00:00'],
  ['weekly', '2026-03-01T04:00:00', '2026-03-01T23:00:00'],
  ['hourly', '2026-03-01T04:00:00', '2026-03-01T05:00:00'],
  ['daily UTC', '2026-03-01T04:00:00', '2026-03-02T00:00:00'],
  ['2-29', '2026-03-01T04:00:00', '2028-02-28T23:00:00'],
  ['2-30', '2026-03-01T04:00:00', 'never'],
  ['2020-01-01 03:00', '2026-03-01T04:00:00', 'never'],
  ['24:00', '2026-03-01T04:00:00', '2026-03-01T04:24:00'],
  ['mon-fri 3:00', '2026-03-01T04:00:00', 'refused'],
  ['5..3:00', '2026-03-01T04:00:00', 'refused'],
  ['Daily', '2026-03-01T04:00:00', 'refused'],
  ['UTC', '2026-03-01T04:00:00', 'refused'],
  ['2:30', '2026-03-28T12:00:00', '2026-03-30T00:30:00'],
  ['2:30', '2026-10-24T12:00:00', '2026-10-25T00:30:00'],
  ['2:30', '2026-10-25T01:31:00', '2026-10-26T01:30:00'],
] as const)
  test(`"${schedule}" after ${after} UTC is ${next}`, () => assert.equal(findNext(schedule, after), next));

test('a daily time starts within a day, at that time', () => {
  assertProperty(
    fc.property(fc.nat(23), fc.nat(59), fc.nat(2 ** 31), (hour, minute, afterS) => {
      const event = parseCalendarEvent(`${hour}:${minute} UTC`) ?? assert.fail();
      const nextS = (findNextEventMs(event, afterS * 1000) ?? 0) / 1000;
      assert.ok(nextS > afterS && nextS <= afterS + 86_400);
      assert.equal(nextS % 86_400, hour * 3600 + minute * 60);
    }),
  );
});
