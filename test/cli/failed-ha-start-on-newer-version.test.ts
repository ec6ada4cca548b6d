/** An HA container gets a uid on a node with Proxmox VE 9.3, so the HA manager cannot relocate it if it does not start there. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packageSets, threeNodeWorld } from '../../sim/world/presets.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';

const newKernel = '7.0.14-30-pve';
const old = { pending: packageSets['release-9.3'] ?? [], newKernel };

test('names the suspects if HA gives up on a container on its patched node, and the advised rollback gets it running', async () => {
  const guests = { 111: { kind: 'lxc', name: 'web', on: 'pve3', ha: { state: 'started' } } } as const;
  const program = await SimulatedProgram.make({
    world: { ...threeNodeWorld, nodes: { pve1: old, pve2: old, pve3: old }, guests },
    ownNode: 'pve1',
    config: '',
  });
  const readStatus = async (): Promise<string> => (await program.calls(['status'])).out.replaceAll(/\s+/g, ' ');
  const { world, clock } = program;
  const requestState = async (state: string): Promise<void> => {
    await clock.drive(world.execute(world.node('pve1'), ['ha-manager', 'set', 'ct:111', '--state', state]), 60_000);
    await clock.drive(clock.sleep(60_000), 120_000);
  };
  const container = world.guest(111);
  container.isStartBrokenOn = ({ runningKernel }) => runningKernel === newKernel;
  assert.equal(await program.runs(['run', '--service', 'pve3']), Exit.paused);
  const status = await readStatus();
  assert.match(status, /ct 111 \(web\) is not running, and the HA manager has stopped trying to start it on pve3/);
  assert.match(status, /proxroll rollback pve3 --package/);
  assert.match(status, /kernel 7\.0\.14-30-pve/);

  await program.calls(['rollback', 'pve3', '--yes']);
  await program.ends();
  assert.match(await readStatus(), /ct:111 --state disabled .* start it only after the rollback has finished/);
  await requestState('disabled');
  await program.calls(['resume']);
  assert.equal(await program.ends(), Exit.ok);
  assert.notEqual(world.node('pve3').runningKernel, newKernel);
  await requestState('started');
  assert.deepEqual([container.status, container.node], ['running', 'pve3']);
});
