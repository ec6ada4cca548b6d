import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePointInTime } from '../../../src/model/time/point-in-time.ts';

function inZone<T>(zone: string, work: () => T): T {
  const was = process.env['TZ'];
  process.env['TZ'] = zone;
  try {
    return work();
  } finally {
    if (was === undefined) delete process.env['TZ'];
    else process.env['TZ'] = was;
  }
}

/** Returns the parsed time in UTC, or the error message. */
function parseToText(text: string, now: string): string {
  const point = parsePointInTime(text, Date.parse(now));
  return 'ms' in point ? `${new Date(point.ms).toISOString().slice(0, 16)}Z` : point.wrong;
}

// This is a Wednesday at 10:30 in Berlin.
const wednesday = '2026-12-02T09:30Z';
const understood: readonly [text: string, utc: string][] = [
  ['2026-12-04', '2026-12-03T23:00Z'],
  ['2026-12-04T06:00', '2026-12-04T05:00Z'],
  ['2026-12-04 6:00', '2026-12-04T05:00Z'],
  ['2026-12-04 6:00 pm', '2026-12-04T17:00Z'],
  ['2026-12-04T06:00Z', '2026-12-04T06:00Z'],
  ['2026-12-04T06:00:00.000Z', '2026-12-04T06:00Z'],
  ['2026-12-04T06:00+02:00', '2026-12-04T04:00Z'],
  ['2026-12-04 06:00 -0500', '2026-12-04T11:00Z'],
  ['2026-12-04 24:00', '2026-12-04T23:00Z'],
  ['2028-02-29', '2028-02-28T23:00Z'],
  ['tomorrow 06:00', '2026-12-03T05:00Z'],
  ['Tomorrow at 6am', '2026-12-03T05:00Z'],
  ['tomorrow', '2026-12-02T23:00Z'],
  ['today 18:00', '2026-12-02T17:00Z'],
  ['18:00', '2026-12-02T17:00Z'],
  ['06:00', '2026-12-03T05:00Z'],
  ['saturday', '2026-12-04T23:00Z'],
  ['sun 08:00', '2026-12-06T07:00Z'],
  ['Wednesday 12:00', '2026-12-02T11:00Z'],
  ['wed 08:00', '2026-12-09T07:00Z'],
  ['wednesday', '2026-12-08T23:00Z'],
  ['2h', '2026-12-02T11:30Z'],
  ['in 90 minutes', '2026-12-02T11:00Z'],
  ['1h30m', '2026-12-02T11:00Z'],
  ['3d', '2026-12-05T09:30Z'],
  ['2 weeks', '2026-12-16T09:30Z'],
  ['1d 12h', '2026-12-03T21:30Z'],
];
for (const [text, utc] of understood)
  test(`parses '${text}'`, () => inZone('Europe/Berlin', () => assert.equal(parseToText(text, wednesday), utc)));

const refused: readonly [text: string, why: RegExp][] = [
  ['2027-02-30', /^2027-02-30 is not a valid date$/],
  ['2027-02-29T06:00', /^2027-02-29 is not a valid date$/],
  ['2027-13-01', /^2027-13-01 is not a valid date$/],
  ['2027-04-31 06:00', /^2027-04-31 is not a valid date$/],
  ['2027-04-30 25:00', /^25:00 is not a valid time of day$/],
  ['2027-04-30 06:60', /^06:60 is not a valid time of day$/],
  // These are ambiguous: months or minutes, April or December, this Saturday or the next.
  ...['3m', '04/12/2026', 'next saturday', '5', '', 'soon', 'tomorow', 'today 25:00'].map((text): [string, RegExp] => [
    text,
    /is not understood$/,
  ]),
];
for (const [text, why] of refused) test(`rejects '${text}'`, () => assert.match(parseToText(text, wednesday), why));

const changes: readonly [obligation: string, text: string, now: string, utc: string][] = [
  ['a day must end at the same time of day although the clock goes forward', '1d', '2026-03-28T09:30Z', '2026-03-29T08:30Z'],
  ['hours must be hours although the clock goes forward', '24h', '2026-03-28T09:30Z', '2026-03-29T09:30Z'],
  ['a time that the clock skips must be the one after the gap', 'tomorrow 02:30', '2026-03-28T09:30Z', '2026-03-29T01:30Z'],
  ['of a time that the clock shows twice it must be the later', 'tomorrow 02:30', '2026-10-24T09:30Z', '2026-10-25T01:30Z'],
  ['the time after the change must be by the new clock', 'sunday 04:00', '2026-10-24T09:30Z', '2026-10-25T03:00Z'],
];
for (const [obligation, text, now, utc] of changes)
  test(obligation, () => inZone('Europe/Berlin', () => assert.equal(parseToText(text, now), utc)));
