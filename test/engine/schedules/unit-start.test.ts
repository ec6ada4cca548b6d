/** People type `systemctl restart proxroll` after editing the configuration, as they do for any other service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { installUnattended, newKernel } from './unattended-site.ts';

const nodes = { pve1: {}, pve2: { newKernel }, pve3: { newKernel } };
const weekly = 'schedules: { weekly: { schedule: [sun 23:00] } }';
const startUnit = 'run --service';

async function install(schedules: string) {
  const site = await installUnattended({ nodes }, '', schedules);
  const rebooted: string[] = [];
  site.world.onNodeDown.add((node) => void rebooted.push(node));
  return { ...site, rebooted };
}

for (const schedules of [weekly, 'schedule: sun 23:00'])
  test(`with "${schedules}", a start of the unit at noon patches nothing, and names proxroll run`, async () => {
    const site = await install(schedules);
    await site.until(10, '12:00');
    const { exit, output } = await site.type(startUnit);
    assert.deepEqual([exit, site.rebooted, site.events], [0, [], []]);
    assert.match(output, /nothing was started: no schedule is due; to patch now: proxroll run$/m);
    assert.doesNotMatch((await site.type('status')).output, /did not start/);
    await site.until(11, '03:00');
    assert.deepEqual(site.rebooted, ['pve2', 'pve3']);
  });

test("a start that may be the timer's, because new times have just restarted it, makes no schedule due", async () => {
  const site = await install('schedule: sun 23:00');
  const { exit } = await site.program.calls(['run', '--service'], { startedByTimer: 'possibly' });
  assert.deepEqual([exit, site.rebooted, site.events], [0, [], []]);
});

test('with schedules, proxroll run still patches at any time', async () => {
  const site = await install(weekly);
  assert.equal((await site.type('run --yes')).exit, 0);
  assert.deepEqual(site.rebooted, ['pve2', 'pve3']);
});

test('with schedules, a start of the unit leaves a paused run to proxroll resume', async () => {
  const site = await install(`${weekly}\nafter_first_node: wait`);
  await site.type('run --yes');
  await site.type(startUnit);
  assert.deepEqual([site.rebooted, site.listPauses()], [['pve2'], ['first-node.done']]);
  await site.type('resume');
  assert.deepEqual(site.rebooted, ['pve2', 'pve3']);
});

test('without schedules, a start of the unit patches the cluster', async () => {
  const site = await install('');
  assert.deepEqual([(await site.type(startUnit)).exit, site.rebooted], [0, ['pve2', 'pve3']]);
});
