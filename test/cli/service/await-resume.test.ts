import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../simulated-program.ts';

/** Returns once the local node is back from the run's reboot, and the service has not started yet. */
async function bootWithoutService(): Promise<SimulatedProgram> {
  const world = { name: 'lab', nodes: { pve1: { pending: [{ name: 'dbus', from: '1', to: '2' }] } } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: '' });
  const node = program.world.node('pve1');
  const { bootId } = node;
  assert.equal(JSON.parse((await program.calls(['run', '--yes', '--json'])).out).outcome, 'running');
  while (!node.alive || node.bootId === bootId) await program.clock.drive(program.clock.sleep(500));
  return program;
}

test('status --follow waits for a run that has not resumed yet after the reboot of its own node', async () => {
  const program = await bootWithoutService();
  const { exit, out, err } = await program.calls(['status', '--follow', '--json']);
  assert.deepEqual([exit, JSON.parse(out).outcome], [0, 'finished']);
  assert.match(err, /^Waiting for the run to continue after the reboot of pve1\./);
});

test('status --follow reports the run as interrupted if it never resumes', async () => {
  const program = await bootWithoutService();
  program.killService();
  const { exit, out } = await program.calls(['status', '--follow', '--json']);
  assert.deepEqual([exit, JSON.parse(out).outcome], [4, 'interrupted']);
});
