import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseWorldFile } from '../../../sim/scenario/yaml/parse-world.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const world = `
nodes: { pve1: {}, pve2: {}, pve3: {} }
guests: { 201: { kind: qemu, name: mail, on: pve2, memory: 1GiB } }
`;

test('repeats drain and undrain without a change, and still refuses without --if-needed', async () => {
  const program = await SimulatedProgram.make({ world: parseWorldFile(world, 'world.yaml'), ownNode: 'pve1', config: '' });
  const call = async (line: string) => {
    const { exit, out } = await program.calls([...line.split(' '), '--json']);
    await program.ends();
    const { outcome, changed } = JSON.parse(out);
    return [exit, outcome, changed];
  };
  const countChanges = () => program.commands.filter(({ command }) => command.effect === 'changes').length;

  assert.deepEqual(await call('drain pve2 --if-needed --reason DISK-7'), [0, 'drained', true]);
  const afterDrain = countChanges();
  assert.deepEqual(await call('drain pve2 --if-needed'), [0, 'drained', false]);
  assert.deepEqual(await call('undrain pve3 --if-needed'), [0, 'nothing-to-do', false]);
  assert.deepEqual(await call('drain pve2'), [4, 'blocked', false]);
  assert.deepEqual(await call('drain pve3 --if-needed'), [4, 'blocked', false]);
  assert.equal(countChanges(), afterDrain);

  assert.deepEqual(await call('undrain pve2 --if-needed'), [0, 'finished', true]);
  const afterUndrain = countChanges();
  assert.deepEqual(await call('undrain pve2 --if-needed'), [0, 'nothing-to-do', false]);
  assert.equal((await call('undrain pve2'))[0], 2);
  assert.equal((await call('undrain pve9 --if-needed'))[0], 3);
  assert.equal(countChanges(), afterUndrain);
  assert.equal(JSON.parse((await program.calls(['report', '--json'])).out).startReason, 'DISK-7');
});

test('does not confirm a drained node once another node has failed', async () => {
  const program = await SimulatedProgram.make({ world: parseWorldFile(world, 'world.yaml'), ownNode: 'pve1', config: '' });
  await program.calls(['drain', 'pve2']);
  await program.ends();
  program.world.boot.cutPower(program.world.node('pve3'), 'power', false);
  await program.clock.drive(program.clock.sleep(30_000));
  const { exit, err } = await program.calls(['drain', 'pve2', '--if-needed']);
  assert.equal(exit, 3);
  assert.match(err, /pve2 is drained, but no longer safe to work on[^]*pve3 is offline/);
});
