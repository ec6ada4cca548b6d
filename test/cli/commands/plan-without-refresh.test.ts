import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../simulated-program.ts';

const note = /The package lists were not refreshed, so more updates may be pending/;

test('a plan that a blocker keeps from refreshing the package lists says so', async () => {
  const program = await SimulatedProgram.make({
    world: { name: 'lab', nodes: { pve1: {}, pve2: { pending: [{ name: 'tzdata', from: '1', to: '2' }] }, pve3: {} } },
    ownNode: 'pve1',
    config: '',
  });
  const showPlan = async () => (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  assert.doesNotMatch(await showPlan(), note);
  program.world.node('pve3').sickUnits.set('pvestatd', 'failed');
  const blocked = await showPlan();
  assert.match(blocked, /Nothing to do: pve1/);
  assert.match(blocked, note);
});

test('it also says so if every machine has something to do', async () => {
  const outdated = { pending: [{ name: 'tzdata', from: '1', to: '2' }] };
  const program = await SimulatedProgram.make({
    world: { name: 'lab', nodes: { pve1: outdated, pve2: outdated, pve3: outdated } },
    ownNode: 'pve1',
    config: '',
  });
  program.world.node('pve3').sickUnits.set('pvestatd', 'failed');
  const blocked = (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  assert.doesNotMatch(blocked, /Nothing to do/);
  assert.match(blocked, note);
});
