import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import { backupJobsQuery, clusterTasksQuery, qdeviceQuery, filterRunningTasks } from '../../../src/clients/proxmox/pvesh.ts';
import { toCommandResult, readRecording } from '../../support/recorded.ts';
import { parsed } from '../command-results.ts';
import * as fc from 'fast-check';
import { assertProperty } from '../../support/property.ts';

test('returns an empty object when there is no quorum device', () => {
  assert.deepEqual(parsed(qdeviceQuery, '{}'), { kind: 'none' });
  assert.deepEqual(parsed(qdeviceQuery, '{"Algorithm":"ffsplit","Model":"Net","State":"Connected","QNetd host":"10.0.0.9:5403"}'), {
    kind: 'configured',
    state: 'Connected',
    algorithm: 'ffsplit',
    host: '10.0.0.9',
  });
});

test('does not report a quorum device without a state as connected', () =>
  assert.deepEqual(parsed(qdeviceQuery, '{"Model":"Net"}'), { kind: 'configured', state: 'nothing' }));

test('a running task has neither status nor end, and is the only one that makes a node busy', () => {
  const tasks = clusterTasksQuery.parse(toCommandResult(readRecording('pve-9.2', 'midmig-cluster-tasks')), 'pve1');
  assert.deepEqual(filterRunningTasks(tasks), [
    {
      upid: 'UPID:pve2:00000466:0004B0DB:6B016B61:qmigrate:100:root@pam:',
      node: 'pve2',
      type: 'qmigrate',
      id: '100',
      user: 'root@pam',
      startedAtS: 1795255137,
    },
  ]);
  assert.ok(tasks.some((task) => task.outcome === 'migration aborted'));
});

test('treats a RUNNING task as active and ignores an open console', () => {
  const row = (type: string) => ({ upid: `UPID:${type}`, node: 'pve1', type, starttime: '1', status: 'RUNNING' });
  const tasks = parsed(
    clusterTasksQuery,
    JSON.stringify(['vncproxy', 'vncshell', 'spiceproxy', 'spiceshell', 'termproxy', 'vzdump'].map(row)),
  );
  assert.deepEqual(
    filterRunningTasks(tasks).map((task) => task.type),
    ['vzdump'],
  );
});

test('a pvesh that cannot reach the cluster file system is a failure, not an empty cluster', () =>
  assert.throws(
    () => clusterTasksQuery.parse({ exitCode: 111, stdout: '', stderr: 'ipcc_send_rec[1] failed: Connection refused', tookMs: 1 }, 'pve2'),
    CommandFailedError,
  ));

test('reads when a live migration ended, and the start that it caused on its target', () => {
  const tasks = parsed(clusterTasksQuery, readRecording('pve-9.2', 'pvesh-cluster-tasks-after-migrate').stdout);
  assert.deepEqual(
    tasks.slice(-2).map(({ type, node, startedAtS, endedAtS }) => [type, node, startedAtS, endedAtS]),
    [
      ['qmigrate', 'pve1', 1795254905, 1795254912],
      ['qmstart', 'pve2', 1795254906, 1795254907],
    ],
  );
});

function parseSelections(...jobs: readonly object[]): readonly unknown[] {
  return parsed(backupJobsQuery(0), JSON.stringify(jobs.map((job) => ({ 'next-run': 60, ...job })))).map(({ selection }) => selection);
}

test('reads which guests the enabled backup jobs select', () => {
  assert.deepEqual(
    parseSelections({ all: 1, exclude: '101,102' }, { vmid: 103 }, { pool: 'web' }, { all: 1, enabled: 0 }, { 'next-run': null }),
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

/** It is Sunday, 1 March 2026, at 04:00 UTC. */
function listCronStarts(zone: string, ...jobs: readonly object[]): readonly string[] {
  const before = process.env['TZ'];
  process.env['TZ'] = zone;
  try {
    return parsed(backupJobsQuery(Date.UTC(2026, 2, 1, 4)), JSON.stringify(jobs)).map(({ nextRunAtMs }) =>
      new Date(nextRunAtMs).toISOString().slice(0, 16),
    );
  } finally {
    if (before === undefined) delete process.env['TZ'];
    else process.env['TZ'] = before;
  }
}

test("calculates the next start of the enabled jobs in vzdump.cron, in the node's time zone", () => {
  const jobs = ['05:01', '05:00', 'wed,sun 00:00', '25:00', '2020-01-01 03:00'].map((schedule) => ({ schedule, enabled: '1' }));
  assert.deepEqual(listCronStarts('Europe/Berlin', ...jobs, { schedule: 'sat 01:00', enabled: '' }), [
    '2026-03-01T04:01',
    '2026-03-02T04:00',
    '2026-03-03T23:00',
  ]);
});

test('reads any days and time of a job in vzdump.cron', () => {
  const week = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat'];
  assertProperty(
    fc.property(fc.subarray(week, { minLength: 1 }), fc.nat(1439), (days, minute) => {
      const time = new Date(minute * 60_000).toISOString().slice(11, 16);
      assert.deepEqual(listCronStarts('UTC', { schedule: `${days.join()} ${time}` }), [
        `2026-03-0${2 + week.indexOf(days[0] ?? '')}T${time}`,
      ]);
    }),
  );
});
