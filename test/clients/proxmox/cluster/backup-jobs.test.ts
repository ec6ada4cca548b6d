import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { backupJobsQuery } from '../../../../src/clients/proxmox/cluster/backup-jobs.ts';
import { formatJobsOutput } from '../../../builders/backup-jobs.ts';
import { assertProperty } from '../../../support/property.ts';
import { readRecording } from '../../../support/recorded.ts';
import { parsed } from '../../command-results.ts';

/** It is Sunday, 1 March 2026, at 05:00 in Berlin. */
const query = backupJobsQuery(Date.UTC(2026, 2, 1, 4));

function parseSelections(...jobs: readonly object[]): readonly unknown[] {
  const output = formatJobsOutput(Object.fromEntries(jobs.map((job, index) => [`job${index}`, { schedule: 'daily', ...job }])));
  return parsed(query, output).map(({ selection }) => selection);
}

test('reads which guests the enabled backup jobs select', () => {
  assert.deepEqual(
    parseSelections(
      { all: 1, exclude: '101,102' },
      { vmid: 103 },
      { pool: 'web' },
      { all: 1, enabled: 0 },
      { schedule: '2020-01-01 03:00' },
    ),
    [
      { kind: 'all-except', vmids: [101, 102] },
      { kind: 'only', vmids: [103] },
      { kind: 'pool', pool: 'web' },
    ],
  );
});

test('reads any list of VMIDs in a backup job', () => {
  assertProperty(
    fc.property(fc.array(fc.integer({ min: 100, max: 999 })), fc.constantFrom(',', ';', ' '), (vmids, separator) => {
      assert.deepEqual(parseSelections({ vmid: vmids.join(separator) }), [{ kind: 'only', vmids: [...vmids].sort((a, b) => a - b) }]);
    }),
  );
});

test('names an enabled job whose schedule it cannot understand', () => {
  assert.throws(() => parseSelections({ schedule: 'at night' }), /schedule of backup job job0.*at night/);
  assert.deepEqual(parseSelections({ schedule: 'at night', enabled: 0 }), []);
});

test('does not treat an unreadable /etc/pve as having no jobs', () => {
  assert.throws(() => query.parse({ exitCode: 2, stdout: '', stderr: '', tookMs: 1 }, 'pve1'), /exit code 2/);
});

function listCronStarts(...lines: readonly string[]): readonly string[] {
  process.env['TZ'] = 'Europe/Berlin';
  return parsed(query, formatJobsOutput({}, lines)).map(({ nextRunAtMs }) => new Date(nextRunAtMs).toISOString().slice(0, 16));
}

test("calculates the next start of the enabled jobs in vzdump.cron, in the node's time zone", () => {
  const lines = ['1 5 * * *', '0 5 * * *', '0 0 * * 3,7', '0 0 * * wed-fri'].map((time) => `${time} root vzdump --all 1`);
  assert.deepEqual(listCronStarts('PATH="/usr/bin"', ...lines, '0 1 * * 6 root #vzdump --all 1'), [
    '2026-03-01T04:01',
    '2026-03-02T04:00',
    '2026-03-03T23:00',
    '2026-03-03T23:00',
  ]);
});

test('reads any days and time of a job in vzdump.cron', () => {
  assertProperty(
    fc.property(fc.subarray([1, 2, 3, 4, 5, 6], { minLength: 1 }), fc.integer({ min: 1, max: 23 }), fc.nat(59), (days, hour, minute) => {
      const start = new Date(Date.UTC(2026, 2, 1 + (days[0] ?? 0), hour - 1, minute));
      assert.deepEqual(listCronStarts(`${minute} ${hour} * * ${days.join()} root vzdump 101`), [start.toISOString().slice(0, 16)]);
    }),
  );
});

/** The expected jobs are those of the recording `pvesh-cluster-backup`, which has no times for the three in vzdump.cron. */
test('finds the jobs that `pvesh get /cluster/backup` lists', () => {
  process.env['TZ'] = 'UTC';
  const jobs = parsed(backupJobsQuery(Date.UTC(2027, 0, 8, 17, 12)), readRecording('pve-9.3', 'grep-backup-jobs').stdout);
  const [listed, local] = [{ kind: 'only', vmids: [101, 102] }, 'local'];
  assert.deepEqual(
    jobs.map(({ nextRunAtMs, selection, storage, node, excludesPaths }) => [nextRunAtMs / 1000, selection, storage, node, excludesPaths]),
    [
      [Date.UTC(2027, 0, 9, 3) / 1000, listed, local, undefined, undefined],
      [Date.UTC(2027, 0, 9, 1, 30) / 1000, { kind: 'all-except', vmids: [105, 106] }, undefined, 'pve1', true],
      [Date.UTC(2027, 0, 11, 4, 5) / 1000, { kind: 'pool', pool: 'shop' }, local, undefined, undefined],
      [1_799_542_800, { kind: 'all-except', vmids: [] }, local, undefined, undefined],
      [1_799_447_400, listed, local, 'pve1', true],
    ],
  );
});
