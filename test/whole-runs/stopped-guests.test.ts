/** Whole runs that reboot a node on which the owner has stopped guests that have "Start at boot". */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';
import { container, installUnattended, newKernel } from '../engine/schedules/unattended-site.ts';

function run(world: string, node: string, faults: readonly string[], expected: string): ReturnType<typeof runInlineScenario> {
  return runInlineScenario(`
intent: A stopped guest must stay stopped and keep its options
world: ${world}
due: [${node}]
guests:
  110: { kind: lxc, name: old-dhcp, on: ${node}, storage: local, status: stopped }
  111: { name: old-nas, on: ${node}, storage: local, status: stopped }
config: { guests: { policy: { all: shutdown } } }
do: [${faults.join(', ')}]
expect: { ${expected} }
`);
}

const stopped = '{ running: false, interruptions: 0 }';
const refusal = '{ when: pve/pve2/upgrade done, node: pve2, does: blocks-its-reboot }';
const consent = '{ when: +1m after run paused, node: pve2, does: lets-itself-reboot }';
const lateReturn = '{ when: pve2 is asked to reboot, node: pve2, returns-after: 40m }';
const answer = (how: string): string => `{ when: +40m after run paused, person: ${how} }`;

for (const [what, world, node, faults, ending] of [
  ['on a single server', 'lone-node', 'pve1', [], 'finished'],
  ["on proxroll's own node", 'three-nodes', 'pve1', [], 'finished'],
  ['if proxroll is killed', 'three-nodes', 'pve2', ['{ when: pve2 goes down, kill: agent, restart-after: 60s }'], 'finished'],
  ['if a cancellation comes too late for the reboot', 'three-nodes', 'pve2', ['{ when: pve2 goes down, person: stops }'], 'finished'],
  ['while a refused reboot pauses the run', 'three-nodes', 'pve2', [refusal], 'paused, pause: reboot.refused'],
  ['if that reboot is tried again', 'three-nodes', 'pve2', [refusal, consent, answer('resumes')], 'finished'],
  ['if a late node is given up', 'three-nodes', 'pve2', [lateReturn, answer('abandons')], 'abandoned'],
  ['if a late node is rolled back', 'three-nodes', 'pve2', [lateReturn, answer('rolls-back, node: pve2')], 'finished'],
] as const)
  test(`stopped guests stay stopped and keep "Start at boot" ${what}`, async () => {
    const result = await run(world, node, faults, `run: ${ending}, guests: { 110: ${stopped}, 111: ${stopped} }`);
    assert.deepEqual([result.world.guest(110).onBoot, result.world.guest(111).onBoot], [true, true]);
  });

test('a guest that is deleted meanwhile leaves nothing to undo', async () => {
  const { log } = await run(
    'lone-node',
    'pve1',
    ['{ when: pve/pve1/rejoin done, guest: 110, does: is-deleted }'],
    `run: finished, guests: { 111: ${stopped} }`,
  );
  assert.doesNotMatch(log.join('\n'), /undo it with/);
});

test('a guest that stays locked is named with its command, and the other one is restored', async () => {
  const lock = '{ when: pve/pve1/rejoin done, guest: 110, is-locked: snapshot }';
  const { log, world } = await run('lone-node', 'pve1', [lock], `run: finished, guests: { 111: ${stopped} }`);
  assert.match(log.join('\n'), /pct set 110 --onboot 1/);
  assert.equal(world.guest(111).onBoot, true);
});

const shutDownWeekly = 'schedule: sun 04:00\nguests.policy: { all: shutdown }\nguests.patch: { all: true }';

function installLateNode(): ReturnType<typeof installUnattended> {
  const guests = {
    110: { ...container('old', 'pve2'), status: 'stopped' },
    111: { ...container('media', 'pve2'), inside: { files: { '/etc/fstab': '//10.98.0.112/films /mnt/films cifs nofail 0 0\n' } } },
    112: container('smbd', 'pve2'),
  } as const;
  return installUnattended({ nodes: { pve1: {}, pve2: { newKernel, bootMs: 4 * 3_600_000 }, pve3: {} }, guests }, '', shutDownWeekly);
}

test("a node that returns hours late starts a share's client by itself, and its return is reported once", async () => {
  const { until, world, messages } = await installLateNode();
  await until(10);
  assert.deepEqual([world.guest(110).up, world.guest(111).up, world.guest(112).up], [false, true, true]);
  await until(12);
  assert.equal(messages.filter(({ outcome }) => outcome === 'pve2 is back, but the run is still paused').length, 1);
});

for (const ending of ['restored', 'accepted'])
  test(`"Start at boot" that a cancellation has left off is an open problem until it is ${ending}`, async () => {
    const { until, type, world, program } = await installLateNode();
    await until(10, '05:00');
    await type('cancel');
    await until(10);
    await type('run --yes');
    assert.match((await type('status --verbose')).output, /Open problem of ct 110 \(old\)/);
    assert.match((await type('changes')).output, /pct set 110 --onboot 1/);
    if (ending === 'restored') await program.clock.drive(world.execute(world.node('pve2'), ['pct', 'set', '110', '--onboot', '1']));
    await type(ending === 'restored' ? 'updates --refresh' : 'updates 110 --accept');
    assert.doesNotMatch((await type('status --verbose')).output, /Open problem of ct 110/);
  });

test('a node is patched, but not rebooted until a stopped guest has lost its backup lock', async () => {
  const guests = { 110: { ...container('old', 'pve1'), status: 'stopped', lock: 'backup' }, 111: container('media', 'pve1') } as const;
  const { until, type, world, program } = await installUnattended({ nodes: { pve1: { newKernel } }, guests }, '', shutDownWeekly);
  const { bootId } = world.node('pve1');
  const advice = /a reboot of pve1 would start ct 110 \(old\).*pct unlock 110/;
  assert.match((await type('plan')).output.replaceAll(/\s+/g, ' '), advice);
  await until(10, '05:00');
  const output = (await type('status --verbose')).output.replaceAll(/\s+/g, ' ');
  assert.match(output, advice);
  assert.match(output, /a reboot is due .* but was skipped/);
  assert.deepEqual([world.node('pve1').bootId === bootId, world.guest(110).up, world.guest(111).up], [true, false, true]);
  await program.clock.drive(world.execute(world.node('pve1'), ['pct', 'unlock', '110']));
  await until(17, '05:00');
  assert.deepEqual([world.node('pve1').bootId === bootId, world.guest(110).up, world.guest(110).onBoot], [false, false, true]);
});

for (const [action, policy, onBoot] of [
  ['stops-guest', 'shutdown', true],
  ['kills-guest', 'shutdown', true],
  ['kills-guest', 'leave', true],
  ['kills-guest', 'leave', false],
] as const)
  test(`a guest that its owner stops during the turn stays stopped (${action}, ${policy}, onboot ${onBoot})`, async () => {
    const { world, log } = await runInlineScenario(`
intent: A guest that its owner has just stopped must stay stopped
world: lone-node
guests: { 110: { kind: lxc, name: dhcp, on: pve1, storage: local, on-boot: ${onBoot}, inside: { pending: [] } } }
config: { guests: { policy: { all: ${policy} }, patch: { 110: { name: dhcp } } } }
do: [{ when: pve/pve1/upgrade started, person: ${action}, guest: 110 }]
expect: { run: finished, nodes: { pve1: { reboots: 1 } }, guests: { 110: { running: false, interruptions: 1 } } }
`);
    assert.equal(world.guest(110).onBoot, onBoot);
    assert.match(log.join('\n'), /somebody stopped it while pve1 was being patched/);
  });

test('a rollback keeps stopped guests stopped, and starts one that has crashed on the new kernel', async () => {
  const guests = {
    110: { ...container('old', 'pve1'), status: 'stopped' },
    111: container('media', 'pve1'),
    112: container('wiki', 'pve1'),
  } as const;
  const { until, type, world, program } = await installUnattended({ nodes: { pve1: { newKernel } }, guests }, '', shutDownWeekly);
  await until(10, '05:00');
  await program.clock.drive(world.execute(world.node('pve1'), ['pct', 'shutdown', '111']));
  world.guests.halt(world.guest(112), 'stop');
  await until(10, '06:00');
  await type('rollback pve1 --yes');
  await until(10, '07:00');
  assert.deepEqual(
    [110, 111, 112].map((vmid) => [world.guest(vmid).up, world.guest(vmid).onBoot]),
    [
      [false, true],
      [false, true],
      [true, true],
    ],
  );
  assert.doesNotMatch((await type('status --verbose')).output, /paused/);
});

for (const ending of ['finished', 'cancelled'])
  test(`a guest that has obeyed the shutdown of a ${ending} run too late comes back with the next reboot`, async () => {
    const guests = { 110: container('slow', 'pve1') };
    // A run pauses for an enrolled guest that is halfway through its shutdown.
    const config = ending === 'cancelled' ? shutDownWeekly : 'schedule: sun 04:00\nguests.policy: { all: shutdown }';
    const { until, type, world } = await installUnattended({ nodes: { pve1: { newKernel } }, guests }, '', config);
    world.guest(110).shutdownMs = 3 * 3_600_000;
    await until(10, '05:00');
    if (ending === 'cancelled') await type('cancel');
    await until(10, '08:00');
    assert.equal(world.guest(110).up, false);
    const plan = (await type('plan')).output.replaceAll(/\s+/g, ' ');
    await type('run --yes');
    await until(10, '09:00');
    assert.equal(world.guest(110).up, true);
    assert.match(plan, /the reboot starts ct 110 \(slow\), which an earlier run has shut down/);
    assert.doesNotMatch((await type('status --verbose')).output, /Open problem of ct 110|the guest is stopped/);
  });

test('the result does not call a guest stopped that was repaired during the pause', async () => {
  const guests = { 120: { name: 'nas', on: 'pve2', config: { agent: '1' }, inside: { services: ['smbd.service'] } } };
  const { until, type, world, program } = await installUnattended(
    { nodes: { pve1: { newKernel }, pve2: { newKernel }, pve3: {} }, guests },
    '',
    shutDownWeekly,
  );
  world.guest(120).failsToStart = true;
  await until(10, '05:30');
  assert.match((await type('status --verbose')).output, /is still stopped/);
  world.guest(120).failsToStart = false;
  await program.clock.drive(world.execute(world.node('pve2'), ['qm', 'start', '120']));
  await type('resume');
  await until(10, '07:00');
  assert.doesNotMatch((await type('status --verbose')).output, /is still stopped|is stopped/);
});
