import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterTask } from '../../../../../src/clients/proxmox/tasks.ts';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { listDrainObstacles } from '../../../../../src/stages/pve/guest-decisions/drain/drain-obstacles.ts';
import { buildDrainSituation, drainStep, on, task, underHa } from './drain-table.ts';
import { withPlainText } from '../../../../support/plain-text.ts';

const listObstacles = (guests: readonly GuestFacts[], tasks: readonly ClusterTask[] = []) =>
  listDrainObstacles(
    drainStep,
    buildDrainSituation({
      guests,
      facts: { tasks: () => tasks, taskFailure: () => ({ why: 'aborted', isTransient: false }), logFiles: () => [] },
    }),
  );

const manually = { advice: 'migrate the remaining guests off pve1 manually' };
const unlock = { advice: 'make sure that no task is using vm 101, then on pve1: qm unlock 101' };
const locked = on('pve1', 101, { lock: 'backup' });

test('advises a manual migration if no obstacle is known', () => {
  assert.deepEqual(listObstacles([on('pve1', 101)]), [manually]);
  assert.deepEqual(listObstacles([]), [manually]);
});

test('advises to remove a lock that no task holds', () => assert.deepEqual(withPlainText(listObstacles([locked])), [unlock]));

test('never advises to remove the lock of a running task', () => {
  assert.deepEqual(listObstacles([locked], [task('vzdump', 101)]), [{ advice: 'wait for the task that has locked vm 101' }]);
});

test('advises on every remaining guest', () => {
  assert.deepEqual(withPlainText(listObstacles([locked, on('pve1', 102, underHa), on('pve1', 103)], [task('qmigrate', 102, 'aborted')])), [
    unlock,
    {
      evidence: 'vm 102: its migration has failed once: aborted',
      advice: 'fix the cause, or allow proxroll to shut the guest down (guests.policy.102: shutdown)',
    },
    manually,
  ]);
});

test('offers to force off only an HA container whose shutdown has failed', () => {
  const container = on('pve1', 201, underHa);
  const failure = [task('vzshutdown', 201, 'container did not stop')];
  assert.deepEqual(withPlainText(listObstacles([container], failure)), [
    {
      evidence: 'ct 201 failed to shut down for its move',
      advice: 'fix the cause inside ct 201, or force it off on pve1 (it stays stopped until you start it): pct stop 201',
    },
  ]);
  assert.deepEqual(listObstacles([container]), [manually]);
  assert.deepEqual(listObstacles([on('pve1', 201)], failure), [manually]);
  assert.deepEqual(listObstacles([on('pve1', 101, underHa)], [task('vzshutdown', 101, 'got timeout')]), [manually]);
});
