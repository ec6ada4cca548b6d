/** What a restart ends or breaks, as the plan, the rehearsal and the result show it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCrashLoop } from '../../../sim/faults/crashing-service.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

const libc = { name: 'libc6', from: '2.41-11', to: '2.41-12' };

function createServer(restartsFor: readonly ('update' | 'node')[], patch = 'type:ct: true'): Promise<SimulatedProgram> {
  const inside = {
    services: ['bot.service', 'wiki.service'],
    containers: ['db', 'recipes'],
    startedByHand: ['bot.service', 'recipes'],
    pending: [restartsFor.includes('update') ? libc : []].flat(),
  };
  return SimulatedProgram.make({
    world: {
      nodes: { pve1: restartsFor.includes('node') ? { newKernel: '6.17.4-2-pve' } : {} },
      guests: { 110: { kind: 'lxc', name: 'apps', on: 'pve1', onBoot: true, inside } },
    },
    ownNode: 'pve1',
    config: `guests: { policy: shutdown, patch: { ${patch} } }`,
  });
}

async function print(program: SimulatedProgram, command: string): Promise<string> {
  const { out, err } = await program.calls(command.split(' '));
  return `${out} ${err}`.replaceAll(/\s+/g, ' ');
}

for (const causes of [['update'], ['node'], ['update', 'node']] as const)
  test(`names once what a guest loses at the restart for its ${causes.join(' and ')}`, async () => {
    const program = await createServer(causes);
    assert.match(
      await print(program, 'plan'),
      /may not come back after a restart ct 110 \(apps\): service bot.service, container recipes /,
    );
    const ended = /: service bot.service is not running; container recipes is not running[; ]/g;
    assert.match(await print(program, 'rehearse'), ended);
    assert.equal(await program.runs(), 0);
    assert.equal((await print(program, 'status --verbose')).match(ended)?.length, 1);
  });

test('does not look into a guest that is not enrolled, or that does not restart', async () => {
  for (const program of [await createServer(['node'], ''), await createServer([])])
    assert.doesNotMatch(await print(program, 'plan'), /bot\.service/);
});

for (const isOld of [false, true])
  test(`${isOld ? 'tolerates an old' : 'pauses for a new'} crash loop on a patched node`, async () => {
    const pending = [{ name: 'cron', from: '1', to: '2' }];
    const program = await SimulatedProgram.make({
      world: { nodes: { pve1: { pending }, pve2: { pending }, pve3: {} } },
      ownNode: 'pve1',
      config: '',
    });
    const { world } = program;
    startCrashLoop(world, world.node('pve2'), { name: 'cron.service', package: isOld ? undefined : 'cron', upMs: 200, times: 10_000 });
    await program.clock.pass(5000);
    await program.runs();
    assert.equal(world.node('pve1').apt.installed.get('cron'), isOld ? '2' : '1');
    assert.equal((await print(program, 'status --verbose')).includes('cron.service on pve2 keeps crashing'), !isOld);
  });
