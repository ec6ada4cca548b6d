import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StepNotAllowedError } from '../../../../src/engine/errors/transient-errors.ts';
import {
  assertGuestsHaveReachedReplicas,
  assertNoHaGuestIsSyncing,
  waitForReplicatedHaGuests,
} from '../../../../src/stages/pve/migration/ha-replicas.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { withPlainText } from '../../../support/plain-text.ts';

const step = { id: 'pve/pve2/maintenance-on', kind: 'maintenance-on', machine: 'pve2', why: '' } as const;
const oneReplica = 'replicas: { pve3: { age: 5m } }';
const twoReplicas = 'replicas: { pve1: { age: 5m }, pve3: { age: 5m } }';

function createHarness(guest = `ha: {}, ${oneReplica}`, policy = 'migrate'): Promise<EngineHarness> {
  return EngineHarness.fromScenario(`storages: { tank: { type: zfspool, shared: false } }
guests: { 102: { storage: tank, disk: 20GiB, ${guest} } }
config: { deadlines: { drain: 1 }, attempts: { guest: 2 }, guests: { policy: ${policy} } }`);
}

const wait = (harness: EngineHarness): Promise<boolean> => harness.drive(waitForReplicatedHaGuests(step, harness.context));
const assertReached = (harness: EngineHarness): Promise<void> => harness.drive(assertGuestsHaveReachedReplicas(step, harness.context));

test('waits for a running sync, and pauses if it does not end', async () => {
  const harness = await createHarness();
  await harness.drive(assertNoHaGuestIsSyncing(step, harness.context));
  harness.world.guest(102).replicatesUntilMs = harness.clock.now() + 600_000;
  await assert.rejects(harness.drive(assertNoHaGuestIsSyncing(step, harness.context)), StepNotAllowedError);
  assert.deepEqual([await wait(harness), harness.countCommands(/boot_id/)], [true, 0]);
  const { code, reason } = await harness.driveToPause(assertNoHaGuestIsSyncing(step, harness.context));
  assert.deepEqual(withPlainText([code, reason.advice]), [
    'check.blocked',
    'on pve2: pvesr status; once the job has finished: proxroll resume',
  ]);
});

for (const [what, guest, policy] of [
  ['on another node', `on: pve1, ha: {}, ${oneReplica}`, undefined],
  ['outside HA', oneReplica, undefined],
  ['that HA keeps stopped', `status: stopped, ha: { state: stopped }, ${oneReplica}`, undefined],
  ['that is shut down', `ha: {}, ${oneReplica}`, 'shutdown'],
  ['without a replica', 'ha: {}', undefined],
  ['with a replica on every node', `ha: {}, ${twoReplicas}`, undefined],
] as const)
  test(`a guest ${what} does not hold HA maintenance back`, async () => {
    const harness = await createHarness(guest, policy);
    harness.context.perRun.movesAheadOfHaMaintenance = [{ vmid: 102, home: 'pve2' }];
    await assertReached(harness);
    assert.deepEqual(harness.commands, []);
    assert.deepEqual([await wait(harness), harness.countCommands(/boot_id/)], [false, 0]);
  });

test('HA maintenance waits until a guest has reached its only replica, even if its disks may be copied', async () => {
  const harness = await createHarness(undefined, 'migrate-with-disks');
  await assert.rejects(assertReached(harness), /vm 102 \(db\) must move to its replica first/);
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'vm:102', 'pve3');
  await harness.advance(300_000);
  await assertReached(harness);
});

test('waits for the move that it has requested', async () => {
  const harness = await createHarness();
  await harness.runByHand('pve1', 'ha-manager', 'crm-command', 'migrate', 'vm:102', 'pve3');
  await harness.advance(15_000);
  harness.context.perRun.movesAheadOfHaMaintenance = [{ vmid: 102, home: 'pve2' }];
  assert.deepEqual([await wait(harness), harness.world.guest(102).node], [false, 'pve3']);
});

test('HA maintenance does not begin while the only replica is down', async () => {
  const harness = await createHarness();
  harness.world.boot.cutPower(harness.world.node('pve3'), 'power', false);
  await harness.advance(60_000);
  await assert.rejects(assertReached(harness), StepNotAllowedError);
});

test('pauses if the requested move of this guest from this node keeps failing', async () => {
  const harness = await createHarness();
  const moves = (harness.context.perRun.movesAheadOfHaMaintenance = [
    { vmid: 102, home: 'pve1' },
    { vmid: 103, home: 'pve2' },
  ]);
  await wait(harness);
  moves.push({ vmid: 102, home: 'pve2' });
  await wait(harness);
  const { code, reason } = await harness.driveToPause(waitForReplicatedHaGuests(step, harness.context));
  assert.equal(code, 'drain.refused');
  assert.match(String(reason.advice), /move the guest yourself; then: proxroll resume$/);
});
