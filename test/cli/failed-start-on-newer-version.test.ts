/** A container gets a uid on a node with Proxmox VE 9.3, so it cannot go back to an older node if it does not start there. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packageSets, threeNodeWorld } from '../../sim/world/presets.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';

const newKernel = '7.0.14-30-pve';
const old = { pending: packageSets['release-9.3'] ?? [], newKernel };

test('pauses at once for a container that neither starts on its patched node nor can go back, and the rollback starts it', async () => {
  const program = await SimulatedProgram.make({
    world: {
      ...threeNodeWorld,
      nodes: { pve1: old, pve2: old, pve3: old },
      guests: { 113: { kind: 'lxc', name: 'media', on: 'pve3', onBoot: false } },
    },
    ownNode: 'pve1',
    config: 'deadlines: { drain: 5 }',
  });
  const container = program.world.guest(113);
  container.isStartBrokenOn = ({ runningKernel }) => runningKernel === newKernel;
  assert.equal(await program.runs(['run', '--service', 'pve3']), Exit.paused);
  const status = (await program.calls(['status'])).out.replaceAll(/\s+/g, ' ');
  assert.match(status, /ct 113 \(media\) was stopped while moving back to its original node and now fails to start/);
  assert.match(status, /It cannot go back to pve\d: it has a uid/);
  assert.match(status, /proxroll rollback pve3/);
  assert.match((await program.calls(['changes'])).out, /ct 113 \(media\) of pve3 is down on pve3/);
  const { out } = await program.calls(['rollback', 'pve3', '--yes']);
  assert.doesNotMatch(out.replaceAll(/\s+/g, ' '), /cannot move|goes no further|undone: ct 113/);
  await program.ends();
  assert.deepEqual([container.status, container.node], ['running', 'pve3']);
});
