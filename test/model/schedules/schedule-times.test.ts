import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findNextStartMs, listStartsMs } from '../../../src/model/schedules/schedule-times.ts';

const listStarts = (times: readonly string[], zone: string, after: string, until: string) =>
  listStartsMs(times, zone, Date.parse(after), Date.parse(until)).map((ms) => new Date(ms).toISOString().slice(0, 16));

test('lists the starts after the beginning and up to the end, each once', () => {
  assert.deepEqual(listStarts(['daily 03:00', 'sun 03:00 and 01:00'], 'UTC', '2026-03-07T03:00Z', '2026-03-09T03:00Z'), [
    '2026-03-08T01:00',
    '2026-03-08T03:00',
    '2026-03-09T03:00',
  ]);
});

test('takes the day of the week from the time zone', () => {
  assert.deepEqual(listStarts(['sun 04:00'], 'Pacific/Auckland', '2026-03-07T14:00Z', '2026-03-07T16:00Z'), ['2026-03-07T15:00']);
});

test('has no start in a skipped hour, and one in a repeated hour', () => {
  assert.deepEqual(listStarts(['sun 02:30'], 'Europe/Berlin', '2026-03-28T00:00Z', '2026-03-30T00:00Z'), []);
  assert.deepEqual(listStarts(['sun 02:30'], 'Europe/Berlin', '2026-10-24T00:00Z', '2026-10-26T00:00Z'), ['2026-10-25T00:30']);
});

test('finds the next monthly start beyond one that daylight saving time skips', () => {
  const nextMs = findNextStartMs(['last sunday 02:30'], 'Europe/Berlin', Date.parse('2026-02-22T12:00Z'));
  assert.equal(nextMs, Date.parse('2026-04-26T00:30Z'));
});
