/** What the timer does with a node that returns late, a VM that never could migrate, and one that shuts down slowly. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended, newKernel } from '../engine/schedules/unattended-site.ts';

const weekly = 'schedule: sun 04:00';
const storages = { nas: { type: 'nfs', shared: true } } as const;

/** pve2 goes first, and pve1 last. */
async function installSlowNode(bootMinutes: number, settings = '', guests = {}) {
  const site = await installUnattended(
    {
      nodes: { pve1: { newKernel }, pve2: { newKernel, bootMs: bootMinutes * 60_000 }, pve3: {} },
      storages,
      guests: { 102: { name: 'db', on: 'pve2', storage: 'nas', ha: {} }, ...guests },
    },
    settings,
    weekly,
  );
  return {
    ...site,
    listBoots: () => site.world.nodes.map(({ boots }) => boots),
    readStatus: async () => (await site.type('status --verbose')).output.replaceAll(/\s+/g, ' '),
  };
}

test('the timer goes on when a node returns late within the window', async () => {
  const { until, listPauses, listBoots, readStatus, events } = await installSlowNode(50, 'windows: [sun 04:00-08:00]');
  await until(10);
  assert.deepEqual(listPauses(), ['reboot.deadline']);
  assert.deepEqual(listBoots(), [1, 1, 0]);
  assert.equal(events.filter(({ type }) => type === 'run.began').length, 1);
  assert.match(await readStatus(), /raise deadlines\.reboot/);
});

test('after the window, the guests return and the next node waits for the next window', async () => {
  const { until, listPauses, listBoots, world } = await installSlowNode(100, 'windows: [sun 04:00-05:00, mon 04:00-10:00]');
  await until(10);
  assert.deepEqual(listPauses(), ['reboot.deadline', 'window.closed']);
  assert.deepEqual(listBoots(), [0, 1, 0]);
  assert.equal(world.guest(102).node, 'pve2');
  await until(11);
  assert.deepEqual(listBoots(), [1, 1, 0]);
});

test('after the window, no container is restarted to bring it home', async () => {
  const guests = { 110: { ...container('wiki', 'pve2'), storage: 'nas', ha: {} } };
  const { until, listPauses, world } = await installSlowNode(100, 'windows: [sun 04:00-05:00]', guests);
  await until(10);
  assert.deepEqual(listPauses(), ['reboot.deadline', 'window.closed']);
  assert.notEqual(world.guest(110).node, 'pve2');
});

for (const time of ['04:45', '08:10'])
  test(`a kernel that starts only after a power cycle at ${time} stays suspect, but its node gets its guests back`, async () => {
    const { until, type, listBoots, world, readStatus } = await installSlowNode(2, 'windows: [sun 04:00-20:00]');
    world.node('pve2').nextBoot = { afterMs: Infinity };
    await until(10, time);
    world.nodeCameUp('pve2');
    await until(10, '11:00');
    await type('notify plan');
    await until(10);
    assert.equal(world.guest(102).node, 'pve2');
    assert.deepEqual(listBoots(), [0, 1, 0]);
    const status = await readStatus();
    assert.match(status, /--accept pve2\/failed-kernel/);
    assert.doesNotMatch(status, /has not come back/);
  });

test('a late return does not replace the review of the first node', async () => {
  const { until, listPauses } = await installSlowNode(50, 'after_first_node: wait');
  await until(10);
  assert.deepEqual(listPauses(), ['reboot.deadline', 'first-node.done']);
});

for (const command of ['pause', 'hold --cluster'])
  test(`after "proxroll ${command}" the run waits, and status says that the node is back`, async () => {
    const { until, type, events, readStatus } = await installSlowNode(50);
    await until(10, '04:40');
    assert.match(await readStatus(), /pve2 has not come back/);
    await type(command);
    await until(10);
    assert.equal(events.filter(({ type }) => type === 'run.resumed').length, 0);
    const status = await readStatus();
    assert.match(status, /pve2 is back, but its reboot took longer than deadlines\.reboot/);
    assert.doesNotMatch(status, /has not come back|cannot reach|2 votes/);
  });

for (const [title, on, afterFirstRun] of [
  ['an unpatched node refuses its VM too', 'pve2', false],
  ['an earlier run could not move its VM either', 'pve1', true],
] as const)
  test(`a node is upgraded in place if ${title}`, async () => {
    const spec = { nodes: { pve1: {}, pve2: {}, pve3: {} }, storages, guests: { 103: { name: 'haos', on, storage: 'nas' } } };
    const { world, repositories, until } = await installUnattended(spec, '', 'schedule: daily 04:00');
    const lacksFix = () => repositories.findOldestMissingFix(world.node(on)) !== undefined;
    world.guest(103).refusal = "host doesn't support requested feature: CPUID.07H:EBX.avx512f";
    repositories.publishKernel();
    repositories.publishSecurityFix('sudo');
    await until(10, '04:55');
    assert.equal(lacksFix(), afterFirstRun);
    repositories.publish(world.nodes, { name: 'pve-manager', to: '9.1.2' });
    await until(11, '04:55');
    assert.deepEqual([lacksFix(), world.node(on).boots], [false, 0]);
  });

test('the advice for a slow shutdown raises the timeout and keeps the start order', async () => {
  const guests = { 201: { name: 'accounts', on: 'pve1', shutdownMs: 60 * 60_000, config: { startup: 'order=2,up=30' } } };
  const { until, type } = await installUnattended({ nodes: { pve1: { newKernel } }, guests }, 'guests.policy: { 201: shutdown }', weekly);
  await until(10, '05:00');
  assert.match((await type('status --verbose')).output, /qm set 201 --startup order=2,up=30,down=600/);
});

test('a skipped reboot is explained by its obstacle, not by its reasons', async () => {
  const guests = { 201: { name: 'accounts', on: 'pve1', shutdownMs: 60 * 60_000 } };
  const { until, type } = await installUnattended({ nodes: { pve1: { newKernel } }, guests }, 'guests.policy: { 201: shutdown }', weekly);
  await until(10, '05:00');
  const status = (await type('status')).output.replaceAll(/\s+/g, ' ');
  assert.match(status, /was not rebooted, because vm 201 .* failed to shut down\b.* stop guest 201 yourself/);
  assert.doesNotMatch(status, /is installed/);
});
