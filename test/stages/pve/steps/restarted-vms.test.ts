/** A VM that is restarted on a patched node needs its QEMU, although all nodes had the same one when the run began. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drainHandler } from '../../../../src/stages/pve/steps/drain/drain.ts';
import { haMaintenanceOnHandler } from '../../../../src/stages/pve/steps/ha/ha-maintenance.ts';
import { returnGuestsHandler } from '../../../../src/stages/pve/steps/return/return-guests.ts';
import { EngineHarness } from '../../../engine/harness.ts';

const drain = { id: 'pve/pve3/drain', kind: 'drain', machine: 'pve3', why: '' } as const;

/** Upgrades QEMU on pve3, where vm 103 runs. */
async function createPatchedNode(yaml = ''): Promise<EngineHarness> {
  const harness = await EngineHarness.fromScenario(`nodes: { pve3: { pending: [{ name: pve-qemu-kvm, to: 10.1.2-4 }] } }\n${yaml}`);
  await harness.runByHand('pve3', 'apt-get', '-y', 'dist-upgrade');
  await harness.drive(harness.context.refreshClusterState());
  return harness;
}

async function restart(harness: EngineHarness): Promise<void> {
  await harness.runByHand('pve3', 'qm', 'stop', '103');
  await harness.runByHand('pve3', 'qm', 'start', '103');
  await harness.advance(15_000);
}

const countRefusals = ({ world }: EngineHarness) => world.log.entries.filter(({ event }) => event.type === 'migration.incompatible').length;

for (const [isRestarted, node] of [
  [false, 'pve2'],
  [true, 'pve3'],
] as const)
  test(`a VM that was ${isRestarted ? 'restarted stays away from' : 'not restarted returns to'} its unpatched node`, async () => {
    const harness = await createPatchedNode();
    await harness.recordChanges({ kind: 'guest-moved', vmid: 103, guest: 'qemu', title: 'vm 103', home: 'pve2', to: 'pve3' });
    if (isRestarted) await restart(harness);
    const step = { id: 'put-back/pve2/return', kind: 'return', machine: 'pve2', why: '' } as const;
    await harness.startStep(step);
    await harness.drive(returnGuestsHandler.run(step, {}, harness.context));
    assert.deepEqual([harness.world.guest(103).node, countRefusals(harness)], [node, 0]);
  });

test('a drain does not send a VM that was restarted after the cluster was read', async () => {
  const harness = await createPatchedNode();
  await restart(harness);
  await harness.startStep(drain);
  const { reason } = await harness.driveToPause(drainHandler.run(drain, {}, harness.context));
  assert.equal(countRefusals(harness), 0);
  assert.match(reason.evidence, /it was started as pc-i440fx-10\.1/);
});

test('HA maintenance is not requested for a restarted VM that no node can take', async () => {
  const harness = await createPatchedNode('guests: { 103: { ha: {} } }');
  await harness.runByHand('pve3', 'ha-manager', 'set', 'vm:103', '--state', 'stopped');
  await harness.advance(60_000);
  await harness.runByHand('pve3', 'ha-manager', 'set', 'vm:103', '--state', 'started');
  await harness.advance(60_000);
  const step = { id: 'pve/pve3/maintenance-on', kind: 'maintenance-on', machine: 'pve3', why: '' } as const;
  await harness.startStep(step);
  const { reason } = await harness.driveToPause(haMaintenanceOnHandler.run(step, { services: [] }, harness.context));
  assert.match(reason.evidence, /it was started as pc-i440fx-10\.1/);
});
