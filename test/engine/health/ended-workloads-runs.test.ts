/** What a restart ends or breaks, as the plan, the rehearsal and the result show it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCrashLoop } from '../../../sim/faults/crashing-service.ts';
import type { SimNode } from '../../../sim/hosts/node.ts';
import type { OsSpec } from '../../../sim/world/spec.ts';
import { readOpenProblems } from '../../../src/engine/records/record-store.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

const libc = { name: 'libc6', from: '2.41-11', to: '2.41-12' };

function createServer(restartsFor: readonly ('update' | 'node')[], patch = 'type:ct: true', more: OsSpec = {}): Promise<SimulatedProgram> {
  const inside = {
    services: ['bot.service', 'wiki.service'],
    containers: ['db', 'recipes'],
    startedByHand: ['bot.service', 'recipes'],
    pending: [restartsFor.includes('update') ? libc : []].flat(),
    ...more,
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

function getSystem({ world }: SimulatedProgram): SimNode {
  return world.guest(110).inside ?? assert.fail();
}

function listRunning(program: SimulatedProgram): readonly string[] {
  const { services, containers = [] } = getSystem(program);
  return [...services, ...containers].filter((name) => name === 'bot.service' || name === 'recipes');
}

const both = ['bot.service', 'recipes'];

for (const causes of [['update'], ['node'], ['update', 'node']] as const)
  test(`starts again what does not start at boot, after the restart for its ${causes.join(' and ')}`, async () => {
    const program = await createServer(causes);
    assert.match(await print(program, 'plan'), /started again after a restart ct 110 \(apps\): service bot.service, container recipes /);
    assert.doesNotMatch(await print(program, 'rehearse'), /is not running/);
    assert.equal(await program.runs(), 0);
    assert.deepEqual([listRunning(program), program.world.guest(110).interruptions.length], [both, causes.length]);
    assert.doesNotMatch(await print(program, 'status --verbose'), /is not running/);
  });

for (const cause of ['update', 'node'] as const)
  test(`keeps a problem open, and the update, if a service fails after the restart for its ${cause}`, async () => {
    const program = await createServer([cause]);
    const system = getSystem(program);
    program.world.log.listen(({ event }) => {
      if (event.type === 'guest.runs') system.failedUnits = ['bot.service'];
    });
    await program.runs();
    const countProblems = async (): Promise<number> => {
      await program.clock.pass(2 * 3_600_000);
      await program.calls(['updates', '--refresh']);
      return (await readOpenProblems(program.disk.open())).length;
    };
    assert.deepEqual([await countProblems(), listRunning(program), program.world.guest(110).interruptions.length], [1, ['recipes'], 1]);
    Object.assign(system, { failedUnits: [], services: [...system.services, 'bot.service'] });
    assert.equal(await countProblems(), 0);
  });

test('starts them again after a rollback', async () => {
  const program = await createServer(['update']);
  Object.assign(program.world.guest(110), { losesServices: ['wiki.service'] });
  await program.runs();
  assert.deepEqual([getSystem(program).apt.installed.get('libc6'), listRunning(program)], [libc.from, both]);
});

test("starts a container again that the engine's update has stopped", async () => {
  const pending = [{ name: 'docker.io', from: '26.1', to: '26.2', stopsContainers: true }];
  const program = await createServer([], 'type:ct: { reboot: never }', { containers: ['recipes'], pending });
  assert.equal(await program.runs(), 0);
  assert.deepEqual([listRunning(program), program.world.guest(110).interruptions.length], [both, 0]);
});

test('starts them again after each restart migration', async () => {
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {}, pve2: { newKernel: '6.17.4-2-pve' }, pve3: {} },
      guests: { 110: { kind: 'lxc', name: 'apps', on: 'pve2', inside: { containers: ['recipes'], startedByHand: ['recipes'] } } },
    },
    ownNode: 'pve1',
    config: 'guests: { patch: { type:ct: true } }',
  });
  let duringReboot: readonly string[] = [];
  program.world.log.listen(({ event }) => {
    if (event.type === 'node.down') duringReboot = listRunning(program);
  });
  assert.equal(await program.runs(), 0);
  assert.deepEqual([duringReboot, listRunning(program), program.world.guest(110).interruptions.length], [['recipes'], ['recipes'], 2]);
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
