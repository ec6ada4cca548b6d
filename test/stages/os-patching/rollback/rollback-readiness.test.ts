import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withRollbackReadiness } from '../../../../src/stages/os-patching/rollback/rollback-readiness.ts';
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
