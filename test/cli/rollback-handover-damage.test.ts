/** A node's rollback takes new baselines, so the run that it replaces must record the guests that it has damaged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageByKind } from '../../sim/faults/restart-damage.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';

/** Breaks a container when it starts on the new kernel, rolls its node back, and returns the status after the next refresh. */
async function readStatusAfterRollback(damage: 'lasts' | 'ends'): Promise<string> {
  const program = await SimulatedProgram.make({
    world: { ...threeNodeWorld, guests: { 120: { kind: 'lxc', name: 'feeds', on: 'pve2', inside: {} } } },
    ownNode: 'pve1',
    config: 'guests: { policy: shutdown, patch: { 120: feeds } }',
  });
  const { world } = program;
  const oldKernel = world.node('pve2').runningKernel;
  const setBroken = (isBroken: boolean): void => damageByKind.service.set(world.guest(120), world, isBroken);
  setBroken(false);
  world.log.listen(({ event }) => {
    if (event.type === 'guest.runs')
      world.timers.after(0, () => setBroken(damage === 'lasts' || world.node('pve2').runningKernel !== oldKernel));
  });
  assert.equal(await program.runs(['run', '--service', 'pve2', 'pve3']), Exit.paused);
  await program.calls(['rollback', 'pve2', '--yes']);
  await program.ends();
  assert.equal(world.node('pve2').runningKernel, oldKernel, program.log);
  await program.calls(['updates', '--refresh']);
  const { out } = await program.calls(['status', '--verbose']);
  return out.replaceAll(/\s+/g, ' ');
}

test('a guest that the rollback of its node does not repair is an open problem', async () => {
  assert.match(await readStatusAfterRollback('lasts'), /ct 120 \(feeds\).*sync-data\.service/);
});

test('a guest that the rollback of its node repairs is no problem any more', async () => {
  assert.doesNotMatch(await readStatusAfterRollback('ends'), /sync-data\.service/);
});
