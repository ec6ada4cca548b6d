import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getRollbackLimits, isRollbackSetByOwnEntry } from '../../../../src/stages/os-patching/rollback/own-entry.ts';
import { GuestTurn } from '../guest-turn.ts';

for (const [snapshot, expected] of [
  [true, true],
  ['if-possible', false],
] as const)
  test(`snapshot: ${snapshot} under the guest's VMID ${expected ? 'lifts' : 'keeps'} the limits of a rollback`, async () => {
    const turn = await GuestTurn.create({ snapshot });
    const [step, { context }] = [turn.buildStep('prove'), turn.harness];
    await turn.harness.finishStep(turn.buildStep('look'), undefined, { programs: ['mariadbd'] });
    assert.deepEqual(
      [isRollbackSetByOwnEntry(step, context), getRollbackLimits(step, context).dataServer],
      [expected, expected ? undefined : 'database'],
    );
  });

test('a machine that is no guest has only its own entry', async () => {
  const turn = await GuestTurn.create({ snapshot: 'if-possible' });
  const { guest: _guest, ...step } = turn.buildStep('prove');
  assert.equal(isRollbackSetByOwnEntry({ ...step, machine: 'nas' }, turn.harness.context), true);
});

test('protects a server that only the plan has seen', async () => {
  const turn = await GuestTurn.create({ snapshot: 'if-possible' });
  const find = () => getRollbackLimits(turn.buildStep('prove'), turn.harness.context).dataServer;
  await turn.harness.finishStep(turn.buildStep('look'));
  assert.equal(find(), undefined);
  await turn.harness.finishStep({ ...turn.buildStep('snapshot'), dataServer: 'message broker' });
  assert.equal(find(), 'message broker');
});

test('protects a share that was mounted after the plan', async () => {
  const turn = await GuestTurn.create({ snapshot: 'if-possible' });
  await turn.harness.finishStep(turn.buildStep('look'), undefined, { writableShares: ['/mnt/scans'] });
  assert.deepEqual(getRollbackLimits(turn.buildStep('prove'), turn.harness.context), { outsideData: ['/mnt/scans'] });
});

test("a guest's own entry lifts neither a shared volume nor a missing save", async () => {
  const turn = await GuestTurn.create({ snapshot: true });
  const binding = { volumeSharers: [{ vmid: 121, title: 'vm 121' }], withoutSave: 'usb is full' };
  await turn.harness.finishStep({ ...turn.buildStep('snapshot'), ...binding, dataServer: 'database', outsideData: ['/mnt/scans'] });
  assert.deepEqual(getRollbackLimits(turn.buildStep('prove'), turn.harness.context), binding);
});
