/** Tests runs that begin a day after a node has gone down, through the real command line and service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const dayMs = 86_400_000;

function createProgram(keys: object, config: string): Promise<SimulatedProgram> {
  const guests = { 102: { ha: { state: 'started' } } };
  const scenario = { intent: 'It must run', world: 'three-nodes', due: ['pve2'], guests, ...keys, expect: { run: 'finished' } };
  return SimulatedProgram.make({ world: parseScenario(JSON.stringify(scenario), 'scenario.yaml').world, ownNode: 'pve1', config });
}

test('does not blame the run for an HA VM that a power cut restarted the day before', async () => {
  const program = await createProgram({}, '{}');
  program.world.boot.cutPower(program.world.node('pve2'), 'power', true);
  await program.clock.pass(dayMs);
  assert.equal(program.world.guest(102).interruptions.length, 1);
  await program.calls(['run', '--yes']);
  assert.equal(await program.ends(), 0);
  assert.match(program.log, /vm 102 \(db\): moved from pve2 to pve1 by the HA manager/);
  assert.doesNotMatch(program.log, /went down during the run/);
});

test('expects the HA manager to send no guest to an excluded node that has been shut down', async () => {
  const nodes = { pve4: { memory: '64GiB' }, pve5: { memory: '64GiB' } };
  const guests = Object.fromEntries(
    [1, 2, 3, 4].map((index) => [200 + index, { name: `ha${index}`, on: `pve${index}`, memory: '1GiB', ha: { state: 'started' } }]),
  );
  const program = await createProgram({ nodes, guests }, 'nodes: { pve5: { patch: false } }');
  program.world.boot.reboot(program.world.node('pve5'), 'poweroff');
  await program.clock.pass(dayMs);
  const { exit, out } = await program.calls(['check']);
  assert.equal(exit, 0, out);
  assert.match(out, /pve5 is offline/);
});
