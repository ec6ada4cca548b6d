/** An HA guest with the policy `shutdown` keeps running during an update, unless its node reboots after all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';

function createProgram(requestsReboot = false): Promise<SimulatedProgram> {
  return SimulatedProgram.make({
    world: {
      ...threeNodeWorld,
      nodes: {
        pve1: {},
        pve2: { pending: [{ name: requestsReboot ? 'pve-manager' : 'pve-cluster', to: '9.1.2', requestsReboot }] },
        pve3: {},
      },
      guests: { 101: { kind: 'qemu', name: 'erp', on: 'pve2', ha: { state: 'started' } } },
    },
    ownNode: 'pve1',
    config: 'guests: { policy: { 101: shutdown } }',
  });
}

test('a pause says that the guest runs without the protection of HA', async () => {
  const program = await createProgram();
  program.world.node('pve2').apt.failing.add('pve-cluster');
  assert.equal(await program.runs(), Exit.paused);
  assert.deepEqual([program.world.guest(101).status, program.world.guest(101).interruptions], ['running', []]);
  const { out } = await program.calls(['changes']);
  assert.match(out, /vm 101 \(erp\) was left running on pve2, and the HA manager ignores it/);
  assert.doesNotMatch(`${out}${program.log}`, /vm 101 \(erp\) (is )?stopped/);
});

test('the guest is reported as stopped once it is shut down for an unforeseen reboot', async () => {
  const program = await createProgram(true);
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  assert.equal(await program.runs(['run', '--service', '--plan', digest]), Exit.paused, program.log);
  const [, id = ''] = /--accept (plan\/\w+)/.exec(program.log) ?? [];
  assert.equal((await program.calls(['resume', '--accept', id])).exit, Exit.ok, program.log);
  assert.match(program.log, /vm 101 \(erp\) ignored by HA on pve2.*vm 101 \(erp\) stopped on pve2/s);
  assert.equal(program.world.guest(101).status, 'running');
});
