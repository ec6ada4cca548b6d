/** A drain sends a container to a node that the run has patched to Proxmox VE 9.3. It gets a uid there, so it cannot go back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packageSets, threeNodeWorld } from '../../sim/world/presets.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';

const newKernel = '7.0.14-30-pve';
const old = { pending: packageSets['release-9.3'] ?? [], newKernel };

async function runUntilPause(ha: { readonly ha?: { readonly state: 'started' } }): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({
    world: {
      ...threeNodeWorld,
      nodes: { pve1: old, pve2: old, pve3: old },
      guests: { 110: { kind: 'lxc', on: 'pve1', onBoot: false, ...ha } },
    },
    ownNode: 'pve1',
    config: 'deadlines: { drain: 5 }',
  });
  program.world.guest(110).isStartBrokenOn = ({ runningKernel }) => runningKernel === newKernel;
  assert.equal(await program.runs(['run', '--service']), Exit.paused);
  const status = (await program.calls(['status'])).out.replaceAll(/\s+/g, ' ');
  const { node } = program.world.guest(110);
  assert.notEqual(node, 'pve1');
  assert.match(status, /ct 110 .*\[guest\.lost\]/);
  assert.match(status, new RegExp(`proxroll rollback ${node} .*proxroll rollback ${node} --package`));
  return program;
}

test('offers the rollback of the node on which a container does not start, and that rollback starts it', async () => {
  const program = await runUntilPause({});
  const container = program.world.guest(110);
  await program.calls(['rollback', container.node, '--yes']);
  await program.ends();
  assert.equal(container.status, 'running');
});

test('offers the rollback of the node on which the HA manager has given up on a container', async () => {
  await runUntilPause({ ha: { state: 'started' } });
});

test('a cancellation says where the container is down, and how to start it', async () => {
  const program = await runUntilPause({});
  const { node } = program.world.guest(110);
  await program.calls(['cancel']);
  await program.ends();
  assert.match(program.log, new RegExp(`run cancelled.*ct 110 \\S+ of pve1 is down on ${node} .*on ${node}: pct start 110`));
});
