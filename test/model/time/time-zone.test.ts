import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import fc from 'fast-check';
import { getMaintenanceWindowStatus, parseMaintenanceWindow } from '../../../src/model/maintenance-windows/maintenance-window.ts';
import { parseDateTime } from '../../../src/model/time/point-in-time.ts';
import { findNextStartMs } from '../../../src/model/schedules/schedule-times.ts';
import { createWallClock, formatZonedDateTime } from '../../../src/model/time/time-zone.ts';
import { parsePosixRule, parseZoneFile } from '../../../src/model/time/zone-file.ts';
import { formatWeekdayDateTime } from '../../../src/report/terminal/time-format.ts';

const zones = ['America/Vancouver', 'America/Nuuk', 'America/Santiago', 'Europe/Dublin', 'Africa/Casablanca', 'Australia/Lord_Howe'];

for (const zone of [...zones, 'AAA3BBB,J60/1:30,300/-1'])
  test(`agrees with the C library on both sides of each transition of ${zone}`, () => {
    const rules = parsePosixRule(zone) ?? parseZoneFile(readFileSync(`/usr/share/zoneinfo/${zone}`));
    const lines = [
      ...execFileSync('zdump', ['-V', '-c', '2020,2045', zone], { encoding: 'utf8' }).matchAll(/ (\w.+) UT = .*gmtoff=(\S+)/g),
    ];
    assert.ok(lines.length > 10);
    for (const [line, time, offsetS] of lines) assert.equal(rules?.(Date.parse(`${time} UTC`) / 1000), Number(offsetS), line);
  });

test('reads a zone without transitions, and a name in lower case', () => {
  const noonMs = Date.parse('2025-07-01T12:00Z');
  const offsets = ['Etc/GMT+6', 'asia/kathmandu'].map((zone) => createWallClock(zone)(noonMs) - noonMs / 60_000);
  assert.deepEqual(offsets, [-360, 345]);
});

test('starts, windows and printed times follow rules that Node.js does not have', (t) => {
  const before = process.env['TZ'];
  t.after(() => (before === undefined ? delete process.env['TZ'] : (process.env['TZ'] = before)));
  process.env['TZ'] = 'AAA8BBB,M12.1.0,M2.1.0';
  const startMs = Date.parse('2027-01-03T11:00Z');
  assert.equal(findNextStartMs(['first sunday 04:00'], 'local', Date.parse('2027-01-01')), startMs);
  const windows = ['sun 04:00-08:00'].flatMap((text) => parseMaintenanceWindow(text) ?? []);
  assert.deepEqual(getMaintenanceWindowStatus(windows, startMs, 'local'), { kind: 'open', leftMinutes: 240 });
  assert.equal(formatWeekdayDateTime(startMs), 'Sun 2027-01-03 04:00');
  assert.deepEqual(parseDateTime('2027-01-03 04:00'), { ms: startMs });
});

test('a stored time is local, and names its offset', (t) => {
  const before = process.env['TZ'];
  t.after(() => (before === undefined ? delete process.env['TZ'] : (process.env['TZ'] = before)));
  const texts = ['UTC', 'Europe/Berlin', 'America/St_Johns'].map((zone) => {
    process.env['TZ'] = zone;
    return formatZonedDateTime(Date.parse('2026-04-01T01:00Z'));
  });
  assert.deepEqual(texts, ['2026-04-01 01:00 UTC', '2026-04-01 03:00 UTC+2', '2026-03-31 22:30 UTC-2:30']);
});

test('rejects a truncated zone file, and never throws for a damaged one', () => {
  const file = readFileSync('/usr/share/zoneinfo/Asia/Tokyo');
  const property = fc.property(fc.nat(file.length - 1), fc.nat(255), fc.integer(), (index, byte, atS) => {
    assert.equal(parseZoneFile(file.subarray(0, index)), undefined);
    assert.ok(Number.isFinite(parseZoneFile(Buffer.from(file).fill(byte, index, index + 1))?.(atS) ?? 0));
  });
  fc.assert(property, { seed: 1, numRuns: 1000 });
});

test('no source file asks Node.js for the local time', () => {
  const source = new URL('../../../src/', import.meta.url);
  const usesLocalTime = /\.([gs]et(FullYear|Month|Date|Day|Hours|Minutes)|getTimezoneOffset|to(Locale)?(Date|Time)String)\(/;
  const files = readdirSync(source, { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.ts'));
  assert.deepEqual(
    files.filter((path) => usesLocalTime.test(readFileSync(new URL(path, source), 'utf8'))),
    [],
  );
});
