import assert from 'node:assert/strict';
import { test } from 'node:test';
import { damageByKind } from '../../../sim/faults/restart-damage.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { enforceBrokenGuestInvariant } from '../records/broken-guest-invariant.ts';
import { container, installUnattended, newKernel } from '../schedules/unattended-site.ts';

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

/** The monthly run moves ct 112 away from pve2, leaves ct 111 there, and pauses because the upgrade fails. */
async function pauseAtBrokenNode() {
  const site = await installUnattended(
    {
      nodes: { pve1: {}, pve2: { newKernel, pending: [{ name: 'qemu-server', to: '9.0.30' }] }, pve3: {} },
      guests: { 110: container('wiki', 'pve1'), 111: container('shop', 'pve2'), 112: container('mail', 'pve2') },
    },
    'guests.policy: { shop: leave }',
  );
  const { apt } = site.world.node('pve2');
  apt.failing.add('qemu-server');
  site.publishFix();
  await site.until(10);
  assert.deepEqual(site.listPauses(), ['upgrade.failed']);
  site.publishFix();
  return { ...site, apt };
}

test('a half-upgraded node keeps only its own guest unpatched, and is reminded of weekly', async () => {
  const { until, listUnfixed, messages, type, program } = await pauseAtBrokenNode();
  const sentCount = messages.length;
  await until(18);
  assert.deepEqual(listUnfixed(), [111]);
  const [reminder, ...others] = messages.slice(sentCount).filter(({ severity }) => severity !== 'info');
  assert.match(JSON.stringify(reminder), /still paused/);
  assert.match(JSON.stringify(reminder), /shop[^"]* waiting for security fixes/);
  assert.deepEqual(others, []);
  assert.equal((await type('status')).exit, 4);
  assert.match((await type('plan --schedule nightly')).output, /ct 111 \(shop\).*it waits for the paused run of schedule monthly/);
  // Simulated days would pass while the command waits for its modules, so time stands still until the event loop has delivered them.
  const modules = ['rehearsal/rehearse', 'rehearsal/fail-option', 'rehearsal/new-kernel', 'scenario/yaml/parse-yaml'];
  const load = () => Promise.all(modules.map((name) => import(new URL(`../../../sim/${name}.ts`, import.meta.url).href)));
  for (const seconds of [1, 10, 60]) void program.clock.sleep(seconds * 1000).then(() => program.clock.holdFor(load()));
  const rehearsal = await type('rehearse --schedule nightly');
  assert.equal(rehearsal.exit, 0, rehearsal.output);
  assert.doesNotMatch((await type('updates --refresh')).output, /lists were not refreshed/);
});

test('a run that others have passed plans its guests again when it is resumed', async () => {
  const { until, listUnfixed, type, apt, world, listPauses } = await pauseAtBrokenNode();
  await until(11);
  apt.failing.clear();
  apt.repair();
  const { exit, output } = await type('resume --now');
  assert.deepEqual([exit, listPauses(), listUnfixed(), world.guest(112).node], [0, ['upgrade.failed'], [], 'pve2'], output);
});

for (const command of ['resume --now', 'cancel'])
  test(`${command} reports the damage from a restart, although another run has patched the guest since`, async () => {
    const { until, listUnfixed, type, apt, world } = await pauseAtBrokenNode();
    damageByKind.service.set(world.guest(112), world, true);
    await until(11);
    assert.deepEqual(listUnfixed(), [111]);
    apt.failing.clear();
    apt.repair();
    await type(command);
    await until(13);
    assert.match((await type('status --verbose')).output, /open problem[^]*sync-data\.service has failed/i);
  });

test('pause stops the runs that would pass a paused one, until that is cancelled', async () => {
  const { until, listUnfixed, type } = await pauseAtBrokenNode();
  assert.match((await type('pause')).output, /the timer starts no other run/);
  await until(11);
  assert.deepEqual(listUnfixed(), [110, 111, 112]);
  await type('cancel');
  await until(12);
  assert.ok(!listUnfixed().includes(110));
});

test('pause also stops the other runs if the step that it waits for fails', async () => {
  const { program, world, until, publishFix, listUnfixed, listPauses } = await installUnattended({
    nodes: { pve1: {}, pve2: { pending: [{ name: 'qemu-server', to: '9.0.30' }] }, pve3: {} },
  });
  const { apt } = world.node('pve2');
  apt.failing.add('qemu-server');
  world.log.listen(
    ({ event }) => void (event.type === 'apt.ended' && event.exitCode !== 0 && program.disk.files.set('control', 'pause\n')),
  );
  await until(10);
  publishFix();
  await until(11);
  assert.deepEqual([listPauses(), listUnfixed()], [['upgrade.failed'], [110]]);
});

test('a cancellation reaches only the run that it means', async () => {
  const { until, type, events, program } = await pauseAtBrokenNode();
  const [paused = ''] = events.flatMap((event) => (event.type === 'run.began' ? event.run : []));
  await until(11, '03:00');
  await program.clock.pass(15_000);
  assert.equal((await type(`cancel ${paused}`)).exit, 5);
  assert.match((await type('cancel')).output, new RegExp(`This has not ended run ${paused}`));
  await until(12);
  assert.equal((await type('status')).exit, 4);
  assert.match((await type('cancel 1999')).output, new RegExp(`give one of: ${paused}`));
  assert.match((await type(`cancel ${paused}`)).output, new RegExp(`The run was cancelled\\.[^]*proxroll report ${paused}`));
});

test('guests are patched while a node is drained and off, and the node run follows its undrain', async () => {
  const { until, listUnfixed, type, publishFix, world } = await installUnattended(
    {
      storages: { nas: { type: 'nfs', shared: true, content: 'images,rootdir' } },
      guests: { 110: container('wiki', 'pve1'), 113: { ...container('dns', 'pve3'), storage: 'nas', ha: { state: 'started' } } },
    },
    'restart_for_fixes: all',
  );
  assert.equal((await type('drain pve3 --yes')).exit, 0);
  world.boot.reboot(world.node('pve3'), 'poweroff');
  await until(10);
  publishFix();
  await until(11);
  assert.deepEqual(listUnfixed(), []);
  assert.notEqual(world.node('pve2').runningKernel, newKernel);
  world.nodeCameUp('pve3');
  await until(11, '13:00');
  const { exit, output } = await type('undrain pve3');
  assert.deepEqual([exit, world.guest(113).node], [0, 'pve3'], output);
  await until(17);
  assert.equal(world.node('pve2').runningKernel, newKernel);
});

test('a node can be drained while a run waits for its window, and that run then waits for the undrain', async () => {
  const { until, type, world, listPauses, program } = await installUnattended({
    nodes: { pve1: {}, pve2: { newKernel, bootMs: 900_000 }, pve3: { newKernel, bootMs: 900_000 } },
  });
  program.config = program.config.replace('sun 04:00-08:00', 'daily 04:00-04:40');
  const countPatched = (): number => world.nodes.filter(({ runningKernel }) => runningKernel === newKernel).length;
  await until(10);
  assert.equal((await type('drain pve2 --yes')).exit, 0);
  await until(11);
  assert.deepEqual([listPauses(), countPatched()], [['window.closed', 'node.drained'], 1]);
  assert.equal((await type('undrain pve2')).exit, 0);
  await until(12);
  assert.equal(countPatched(), 2);
});
