/** Does each task of `docs/tasks.md` with the commands and configurations of that page, and checks its effect on the simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { World } from '../../sim/world/world.ts';
import { skipUnlessInstalled } from '../required-programs.ts';
import { readTasks, type Block } from './task-blocks.ts';
import { TaskReader, type ClusterSetup } from './task-reader.ts';

const tasks = readTasks();
const testedTitles: string[] = [];

/** The test fails unless it follows every block of the task, on one cluster or several. */
function testTask(title: string, work: (start: (setup: ClusterSetup) => TaskReader) => Promise<void>, skip: string | false = false): void {
  testedTitles.push(title);
  test(`task: ${title}`, { skip }, async () => {
    const blocks = tasks.get(title) ?? assert.fail('the page has no such task');
    const followed = new Set<Block>();
    await work((setup) => new TaskReader(setup, blocks, followed));
    assert.deepEqual(
      blocks.filter((block) => !followed.has(block)),
      [],
    );
  });
}

const [oldKernel, newKernel] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const listKernels = ({ nodes }: World) => nodes.map((node) => node.runningKernel);
const countPending = ({ nodes }: World) => nodes.map(({ apt }) => apt.pending.length);
const countPendingIn = (world: World, ...vmids: readonly number[]) => vmids.map((vmid) => world.guest(vmid).inside?.apt.pending.length);
const locate = (world: World, vmid: number) => `${world.guest(vmid).status} on ${world.guest(vmid).node}`;
const listUpdateCommands = ({ log }: World) =>
  log.entries.flatMap(({ event }) => (event.type === 'update-command' ? [`${event.machine}: ${event.command}`] : []));

const curl = 'pending: [{ name: curl, from: 8.14.1-1, to: 8.14.1-2 }]';
const libc = 'pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }]';

testTask('Patch every week, with messages on your phone', async (start) => {
  const reader = start({ world: 'due: [pve2]' });
  const [, topic] = await reader.follow(1);
  const [summary = ''] = await reader.follow(2);
  assert.match(summary, /Runs start: Sun\w* (at )?04:00/);
  await reader.follow(3);
  assert.equal(reader.isTimerOn, true);

  const program = await reader.open();
  program.startedByTimer = true;
  program.nextStartMs = Math.round(program.clock.now()) + 3_600_000;
  await reader.type('proxroll notify plan');
  reader.world.node('pve2').nextBoot = { kernelError: 'ata3.00: failed command: READ FPDMA QUEUED' };
  assert.equal(await program.runs(), 4);
  reader.world.node('pve2').kernelErrors = [];
  program.startedByTimer = false;
  await reader.type('proxroll resume');
  assert.equal(reader.world.node('pve2').runningKernel, newKernel);
  const messages = program.http.sent
    .filter(({ request }) => request.method === 'POST')
    .map(({ request }) => JSON.parse(request.body ?? '') as { topic: string; title: string });
  assert.deepEqual([...new Set(messages.map((message) => message.topic))], [topic]);
  assert.deepEqual(
    messages.map(({ title }) => title),
    [
      'test message (pve1)',
      'planned for Sun 05:00: 1 node (prod)',
      'started: 1 node (prod)',
      'pve2 is about to reboot (prod)',
      'paused: pve2 is back, but its kernel has logged new errors (prod)',
      '1 node patched (prod)',
    ],
  );
});

testTask('Patch all containers, with snapshots', async (start) => {
  const reader = start({
    world: `guests:
  110: { kind: lxc, name: wiki, on: pve2, memory: 1GiB, inside: { ${curl} } }
  111: { kind: lxc, name: shop, on: pve3, memory: 1GiB, inside: { ${libc}, services: [nginx.service], loses-services: [nginx.service] } }
  112: { kind: lxc, name: legacy, on: pve3, memory: 1GiB, tags: [frozen], inside: { ${curl} } }
  113: { kind: qemu, name: desktop, on: pve3, memory: 1GiB, config: { agent: '1' }, inside: { ${curl} } }`,
  });
  await reader.follow(1);
  const [plan = ''] = await reader.follow(2, [0, 6]);
  assert.match(plan, /wiki.*snapshot first.*shop.*snapshot first/);
  const { world } = reader;
  assert.deepEqual(countPendingIn(world, 110, 111, 112, 113), [0, 1, 1, 1]);
  assert.deepEqual(
    [110, 111, 112, 113].map((vmid) => world.guest(vmid).snapshotTakenAtMs.size),
    [1, 1, 0, 0],
  );
  assert.ok(world.guest(111).inside?.services.includes('nginx.service'), 'the broken container must be rolled back');
  assert.deepEqual(listKernels(world), [oldKernel, oldKernel, oldKernel]);
});

testTask('Update Pi-hole and Docker Compose', async (start) => {
  const reader = start({
    world: `guests:
  110: { kind: lxc, name: pihole, on: pve2, memory: 1GiB, inside: { ${curl}, services: [pihole-FTL.service] } }
  120: { kind: lxc, name: apps, on: pve3, memory: 1GiB, inside: { containers: [immich] } }`,
  });
  await reader.follow(1);
  await reader.follow(2);
  const [first = ''] = await reader.follow(3);
  const { world } = reader;
  assert.doesNotMatch(first, /ct 120/);
  assert.deepEqual(listUpdateCommands(world), ['ct 110 (pihole): update-app', 'ct 120 (apps): update-app /opt/immich /opt/paperless']);
  assert.match(world.guest(110).inside?.files.get('/usr/local/sbin/update-app') ?? '', /pihole -up/);
  assert.match(world.guest(120).inside?.files.get('/usr/local/sbin/update-app') ?? '', /docker compose pull/);
  assert.deepEqual(
    [110, 120].map((vmid) => world.guest(vmid).snapshotTakenAtMs.size),
    [1, 1],
  );
  assert.deepEqual(listKernels(world), [oldKernel, oldKernel, oldKernel]);
});

testTask('Check that a CVE is fixed everywhere', async (start) => {
  // A fix in a Perl package counts as running only after a restart.
  const fix = '{ name: libnet-ssh-perl, from: 1.0-1, to: 1.0-2, changelog: [CVE-2024-6387] }';
  const reader = start({
    world: `due: []
nodes: { pve2: { pending: [${fix}] } }
guests: { 110: { kind: lxc, name: wiki, on: pve3, memory: 1GiB, inside: { pending: [${fix}] } } }`,
    config: 'guests: { patch: { 110: wiki } }',
  });
  const [, before = ''] = await reader.follow(1);
  assert.match(before, /pve2 pending/);
  assert.match(before, /wiki\)? pending/);
  const [, between = ''] = await reader.follow(2);
  assert.match(between, /pve2 installed/);
  assert.match(between, /wiki\)? running/);
  assert.deepEqual([countPending(reader.world), countPendingIn(reader.world, 110)], [[0, 0, 0], [0]]);
  await reader.follow(3);
  assert.deepEqual(
    reader.world.nodes.map(({ boots }) => boots),
    [0, 1, 0],
  );
  assert.match(await reader.type('proxroll updates --cve CVE-2024-6387'), /pve2 running/);
});

testTask('Get past a blocker', async (start) => {
  const reader = start({ world: 'due: [pve2]\nguests: { 102: { backup: { deleted: true } } }', config: 'backups: { newest: 2d }' });
  const [findings = ''] = await reader.follow(1, [3]);
  assert.match(findings, /--accept pve2\/backup\/102/);
  await reader.follow(2);
  assert.equal(reader.world.node('pve2').runningKernel, newKernel);
});

testTask('Swap a disk', async (start) => {
  const reader = start({ world: 'due: []' });
  const [drained = ''] = await reader.follow(1);
  assert.match(drained, /safe to/);
  const { world } = reader;
  assert.match(locate(world, 102), /^running on pve[13]$/);
  world.boot.cutPower(world.node('pve2'), 'power', true);
  await reader.follow(2);
  assert.deepEqual([world.node('pve2').boots, locate(world, 102), world.guest(102).interruptions], [1, 'running on pve2', []]);
});

testTask('Recover a paused run', async (start) => {
  const pauseRun = async (): Promise<TaskReader> => {
    const reader = start({ world: 'due: [pve2]' });
    (await reader.open()).world.node('pve2').apt.failing.add('qemu-server');
    await reader.type('proxroll run', 4);
    const [status = '', changes = ''] = await reader.follow(1, [4, 0]);
    assert.match(status, /dpkg --configure -a/);
    assert.match(changes, /vm 102/);
    reader.world.node('pve2').apt.failing.clear();
    await reader.runOnNode('pve2', ['dpkg', '--configure', '-a']);
    return reader;
  };
  const resumed = await pauseRun();
  await resumed.follow(2);
  assert.deepEqual([resumed.world.node('pve2').runningKernel, locate(resumed.world, 102)], [newKernel, 'running on pve2']);
  const cancelled = await pauseRun();
  await cancelled.follow(3);
  assert.deepEqual([cancelled.world.node('pve2').boots, locate(cancelled.world, 102)], [0, 'running on pve2']);
});

testTask('Keep a VM in place', async (start) => {
  const reader = start({ world: 'due: [pve2, pve3]\nguests: { 140: { kind: qemu, name: gpu, on: pve2, on-boot: false, memory: 2GiB } }' });
  await reader.follow(1);
  const [result = ''] = await reader.follow(2);
  const { world } = reader;
  assert.match(result, /proxroll run --reboot-only (--node )?pve2/);
  assert.deepEqual(countPending(world), [0, 0, 0]);
  assert.deepEqual(listKernels(world), [oldKernel, oldKernel, newKernel]);
  assert.deepEqual([locate(world, 140), world.guest(140).interruptions], ['running on pve2', []]);
  await reader.follow(3);
  assert.deepEqual([world.node('pve2').runningKernel, locate(world, 140)], [newKernel, 'running on pve2']);
  assert.ok(!world.log.entries.some(({ event }) => event.type === 'migration.started' && event.vmid === 140));
});

testTask('Log in as a user other than root', async (start) => {
  const reader = start({ world: 'due: [pve2]\nnodes: { pve2: { login: refused }, pve3: { login: refused } }' });
  await reader.follow(1);
  await reader.follow(2);
  const [unfinished = ''] = await reader.follow(3, [3]);
  assert.match(unfinished, /pve3 refuses the SSH login for proxroll/);
  assert.doesNotMatch(unfinished, /pve2 (refuses|lacks)/);
  await reader.repeatFor('pve3', 2);
  await reader.follow(3);
  await reader.type('proxroll run');
  assert.equal(reader.world.node('pve2').runningKernel, newKernel);
});

testTask(
  'Use the result in a script',
  async (start) => {
    const good = start({ world: 'due: [pve2]' });
    assert.equal((await good.follow(1))[1], 'finished pve2: done pve1: up-to-date pve3: up-to-date');
    assert.equal(good.world.node('pve2').runningKernel, newKernel);
    assert.deepEqual(await good.follow(2), ['finished']);
    const bad = start({
      world: `due: []\nguests: { 110: { kind: lxc, name: wiki, on: pve3, memory: 1GiB, inside: { ${curl}, failing: [curl] } } }`,
      config: 'guests: { patch: { 110: wiki } }',
    });
    assert.match((await bad.follow(1, [6]))[1] ?? '', /^incomplete .*ct 110 \(wiki\): failed/);
    const blocked = start({ world: 'nodes: { pve3: { login: refused } }' });
    assert.equal((await blocked.follow(1, [3]))[1], 'blocked');
  },
  skipUnlessInstalled('jq'),
);

testTask('Take back a bad kernel', async (start) => {
  const reader = start({ world: 'due: [pve2, pve3]' });
  await reader.type('proxroll run pve2');
  assert.deepEqual(listKernels(reader.world), [oldKernel, newKernel, oldKernel]);
  const [, rejections = ''] = await reader.follow(1);
  assert.match(rejections, /proxmox-kernel-6\.17 6\.17\.4-2/);
  assert.deepEqual([reader.world.node('pve2').runningKernel, locate(reader.world, 102)], [oldKernel, 'running on pve2']);
  await reader.type('proxroll run');
  assert.deepEqual(listKernels(reader.world), [oldKernel, oldKernel, oldKernel]);
  assert.deepEqual([...reader.world.node('pve3').kernels].includes(newKernel), false);
});

test('every task of the page has a test', () => assert.deepEqual([...tasks.keys()], testedTitles));
