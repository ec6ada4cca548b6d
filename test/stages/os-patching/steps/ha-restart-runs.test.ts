import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../engine/harness.ts';
import { SimulatedProgram } from '../../../cli/simulated-program.ts';

const pending = [{ name: 'libc6', from: '2.41-11', to: '2.41-12' }];
const guests = { 120: { kind: 'lxc', name: 'shop', on: 'pve2', ha: {}, inside: { pending } } } as const;
const nodes = { pve1: {}, pve2: {}, pve3: {} };
const restart = 'guests/ct 120 (shop)/restart';
const whileWaiting = `+5s after ${restart} started`;

const outAndBack = ['made ha-ignored', 'reverted ha-ignored'];
const restarted = ['made ha-ignored', 'made guest-stopped', 'reverted guest-stopped', 'reverted ha-ignored'];

for (const [title, action, run, interruptions, expected] of [
  ['a pause before the restart', { when: whileWaiting, person: 'pauses' }, 'paused', 0, outAndBack],
  ['a cancellation before the restart', { when: whileWaiting, person: 'abandons' }, 'abandoned', 0, outAndBack],
  ['a kill before the restart', { when: whileWaiting, kill: 'agent', 'restart-after': '5s' }, 'finished', 1, [...outAndBack, ...restarted]],
  ['a kill during the restart', { when: 'guest 120 stops', kill: 'agent', 'restart-after': '1s' }, 'finished', 1, restarted],
] as const)
  test(`hands a container back to HA after ${title}`, async () => {
    const expect = { run, guests: { 120: { running: true, interruptions } } };
    const config = { guests: { patch: { 120: 'shop' } } };
    const { events } = await runInlineScenario(
      JSON.stringify({
        intent: `HA must get the container back after ${title}`,
        world: 'empty',
        nodes,
        guests,
        config,
        do: [action],
        expect,
      }),
    );
    const changes = events.flatMap((event) => ('change' in event ? [`${event.type.replace('change.', '')} ${event.change.kind}`] : []));
    assert.deepEqual(changes, expected);
  });

test('follows an approved plan that does not restart an HA container, as those of 0.7.0 do not', async () => {
  const config = 'timer: approved-plans\nguests.patch: { 120: { name: shop, reboot: never } }';
  const program = await SimulatedProgram.make({ world: { nodes, guests }, ownNode: 'pve1', config });
  await program.calls(['approve', '--yes']);
  program.config = config.replace(', reboot: never', '');
  program.startedByTimer = true;
  assert.equal(await program.runs(), 0, program.log);
  assert.equal(program.world.guest(120).inside?.apt.installed.get('libc6'), '2.41-12');
  assert.equal(program.world.log.entries.filter(({ event }) => event.type === 'guest.stopped').length, 0);
});
