import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { enforceBrokenGuestInvariant } from '../records/broken-guest-invariant.ts';

test('guests are patched while a run waits for its window with a node in HA maintenance', async () => {
  const guests = {
    110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: { pending: [{ name: 'nano', from: '1', to: '2' }] } },
    120: { name: 'web', on: 'pve2', ha: { state: 'started' } },
    140: { name: 'gaming', on: 'pve2', shutdownMs: 'never' },
  } as const;
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {}, pve2: { newKernel: '6.14.11-5-pve' }, pve3: {} }, guests },
    ownNode: 'pve1',
    config: `guests: { policy: { 140: shutdown }, patch: { wiki: true } }
schedules:
  nightly: { schedule: daily 03:00, targets: type:ct }
  monthly: { schedule: first sunday 04:00, windows: sun 04:00-08:00, stages: nodes }`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  enforceBrokenGuestInvariant(program);
  const { world, clock } = program;
  const type = async (command: string): Promise<number> => {
    const { exit } = await program.calls(command.split(' '));
    await program.ends();
    return exit;
  };
  await type('run --yes --schedule monthly');
  await clock.pass(5 * 3_600_000);
  world.guests.halt(world.guest(140), 'operator');
  world.guest(140).shutdownMs = undefined;
  assert.equal(await type('resume'), 4);
  assert.equal(await type('run --yes --schedule nightly'), 0);
  assert.deepEqual([world.ha.nodes.get('pve2')?.requested, world.guest(110).inside?.apt.installed.get('nano')], [true, '2']);
  assert.equal(await type('resume --now'), 0);
  assert.deepEqual([world.ha.nodes.get('pve2')?.requested, world.guest(120).node], [false, 'pve2']);
});
