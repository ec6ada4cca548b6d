import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseTasksQuery, clusterTasksQuery, nodeTasksQuery } from '../../../src/clients/proxmox/tasks.ts';
import { clusterState } from '../../builders/cluster.ts';
import { readRecording } from '../../support/recorded.ts';
import { parsed } from '../command-results.ts';

test("a standalone node's file has the same tasks as `pvesh get /cluster/tasks`", () => {
  const tasks = parsed(nodeTasksQuery, readRecording('pve-9.3', 'cat-active-tasks').stdout);
  assert.deepEqual(tasks, parsed(clusterTasksQuery, readRecording('pve-9.3', 'pvesh-cluster-tasks').stdout));
  assert.deepEqual(
    tasks.slice(-2).map(({ type, running, outcome }) => [type, running, outcome]),
    [
      ['vzsnapshot', false, "snapshot name 'zulu' already used"],
      ['vzdump', true, undefined],
    ],
  );
});

test("a cluster's tasks are not read from the local file, which lacks those of the other nodes", () => {
  assert.equal(chooseTasksQuery(clusterState()).command.argv[0], 'pvesh');
});
