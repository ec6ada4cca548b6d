import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import { qdeviceQuery } from '../../../src/clients/proxmox/pvesh.ts';
import { clusterTasksQuery, filterRunningTasks } from '../../../src/clients/proxmox/tasks.ts';
import { toCommandResult, readRecording } from '../../support/recorded.ts';
import { parsed } from '../command-results.ts';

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
