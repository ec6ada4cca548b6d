import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findProtectedDataServer, isRollbackSetByOwnEntry } from '../../../../src/stages/os-patching/rollback/own-entry.ts';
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
      [isRollbackSetByOwnEntry(step, context), findProtectedDataServer(step, context)],
      [expected, expected ? undefined : 'database'],
    );
  });

test('a machine that is no guest has only its own entry', async () => {
  const turn = await GuestTurn.create({ snapshot: 'if-possible' });
  const { guest: _guest, ...step } = turn.buildStep('prove');
  assert.equal(isRollbackSetByOwnEntry({ ...step, node: 'nas' }, turn.harness.context), true);
});

test('protects a server that only the plan has seen', async () => {
  const turn = await GuestTurn.create({ snapshot: 'if-possible' });
  const find = () => findProtectedDataServer(turn.buildStep('prove'), turn.harness.context);
  await turn.harness.finishStep(turn.buildStep('look'));
  assert.equal(find(), undefined);
  await turn.harness.finishStep({ ...turn.buildStep('snapshot'), dataServer: 'message broker' });
  assert.equal(find(), 'message broker');
});
