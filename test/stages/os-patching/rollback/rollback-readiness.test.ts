import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FaultContext } from '../../../../sim/faults/fault.ts';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { assertStoragesCanRollBack, withRollbackReadiness } from '../../../../src/stages/os-patching/rollback/rollback-readiness.ts';
import { GuestTurn, handlers } from '../guest-turn.ts';

const { remember: _remember, ...forgetful } = handlers.start;
const handler = withRollbackReadiness({ ...forgetful, remember: () => Promise.resolve({ bootId: 'b1' }) });

async function createTurn(): Promise<GuestTurn> {
  const turn = await GuestTurn.create({
    yaml: 'storages: { tank: { type: zfspool, shared: false } }',
    guestYaml: 'storage: tank, replicas: { pve3: { age: 5m } }',
  });
  await turn.takeSnapshot();
  // Any step of the guest registers its host.
  await turn.probe('start');
  return turn;
}

function remember(turn: GuestTurn, checked = handler): Promise<unknown> {
  return turn.harness.drive(Promise.resolve(checked.remember?.(turn.buildStep('shut-down'), turn.harness.context)));
}

test("a step begins as usual, unless the rollback would destroy another tool's snapshot", async () => {
  const turn = await createTurn();
  assert.deepEqual([await remember(turn), await remember(turn, withRollbackReadiness(forgetful))], [{ bootId: 'b1' }, {}]);
  turn.guest.externalSnapshots = [{ name: 'autosnap', newerThan: turn.guest.snapshots }];
  await assert.rejects(remember(turn), /would destroy newer ZFS snapshots: \S+@autosnap/);
});

test('gives up on a sync two minutes before the snapshot is too old', async () => {
  const turn = await createTurn();
  const { harness } = turn;
  turn.guest.replicatesUntilMs = harness.clock.now() + 3_600_000;
  await harness.drive(Promise.resolve(handler.waitUntilReady?.(turn.buildStep('shut-down'), harness.context)));
  assert.equal(Math.round(harness.elapsedMs / 60_000), 28);
  await assert.rejects(remember(turn), /its replication did not finish in time/);
});

function checkStorages(turn: GuestTurn): Promise<void> {
  return assertStoragesCanRollBack(turn.buildStep('roll-back'), turn.harness.context);
}

test('tries again later if the snapshots of a storage cannot be read', async () => {
  const turn = await createTurn();
  turn.harness.faults.arm({ command: 'zfs list', times: 99, does: { kind: 'exits', exitCode: 1, stdout: '', stderr: 'I/O error' } });
  await assert.rejects(turn.harness.drive(checkStorages(turn)), { name: 'UnreadableStateError' });
});

test('names a remedy for a full pool, but none for a newer snapshot', async () => {
  const full = await GuestTurn.create({ yaml: 'storages: { thin: { type: lvmthin } }', guestYaml: 'storage: thin' });
  await full.takeSnapshot();
  poolFaults.isUsedTo('thin', 'pve2', 100, true).inject({ world: full.harness.world } as FaultContext);
  const { reason } = await full.harness.driveToPause(checkStorages(full));
  assert.match(
    String(reason.advice),
    /^repair the guest; or .+, and then, to save its present state .*: proxroll rollback 120 --snapshot \S+$/,
  );
  const newer = await createTurn();
  newer.guest.externalSnapshots = [{ name: 'autosnap', newerThan: newer.guest.snapshots }];
  assert.match(
    String((await newer.harness.driveToPause(checkStorages(newer))).reason.advice),
    /^to save its present state and go back to its snapshot: proxroll rollback 120 /,
  );
});
