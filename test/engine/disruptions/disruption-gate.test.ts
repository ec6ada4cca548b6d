import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findDependencyObstacle } from '../../../src/engine/disruptions/disruption-gate.ts';
import type { Obstacle } from '../../../src/engine/disruptions/obstacles.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { busyBackupServer, failToConnect, ScriptedStep, type Script } from '../scripted-step.ts';
import { withPlainText } from '../../support/plain-text.ts';

async function askGate(script: Script): Promise<Obstacle | undefined> {
  const { harness, step } = await ScriptedStep.plan({ kind: 'reboot', config: { deadlines: { drain: 45 } }, ...script });
  return harness.drive(findDependencyObstacle(step, {}, harness.context));
}

test('lets a machine go down if nothing depends on it', async () => assert.equal(await askGate({ dependencies: () => [] }), undefined));

for (const [kind, minutes, headline] of [
  ['reboot', 10, 'pve2 cannot be taken offline safely'],
  ['restart-ceph', 10, 'the Ceph daemons of pve2 cannot be restarted safely'],
  ['canary', 45, 'a canary on pve2 cannot be restarted now'],
  ['maintenance-on', 45, 'pve2 cannot enter HA maintenance, because HA would restart a container that is in use'],
  ['maintenance-off', 45, 'pve2 must stay in HA maintenance, because HA would restart a container that is in use'],
] as const)
  test(`holds ${kind} back for ${minutes} minutes while a backup runs`, async () => {
    const obstacle = await askGate({ kind, dependencies: () => busyBackupServer });
    assert.deepEqual([obstacle?.kind, obstacle?.timeoutMs, obstacle?.pause.code], ['dependency', minutes * 60_000, 'reboot.unsafe']);
    assert.deepEqual(withPlainText(obstacle?.pause.reason), {
      headline,
      evidence: 'its backup server is running 1 task',
      advice: 'wait until the backup server is idle; then: proxroll resume',
    });
  });

test('does not wait for a dependency that cannot clear by itself', async () => {
  const obstacle = await askGate({ dependencies: () => [knownValue({ kind: 'storage', consumers: ['vm 102 (db)'] })] });
  assert.deepEqual([obstacle?.timeoutMs, obstacle?.advice], [0, 'shut those guests down or move their disks']);
});

test('waits if the dependencies cannot be read', async () => {
  const obstacle = await askGate({ dependencies: () => failToConnect('pve2') });
  assert.equal(obstacle?.timeoutMs, 600_000);
  assert.match(obstacle.waitingFor, /cannot check which guests or services depend on this machine: .*no route/);
});

test('fails if the handler has a bug, or does not report dependencies at all', async () => {
  await assert.rejects(askGate({ dependencies: () => Promise.reject(new RangeError()) }), RangeError);
  await assert.rejects(askGate({}), /pve\/pve2\/reboot takes a machine down, but does not report what depends on it/);
});
