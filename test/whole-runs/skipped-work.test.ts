/** A run of the timer leaves out only what an obstacle blocks, and catches up once that has gone. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, NodeSpec } from '../../sim/world/spec.ts';
import { readRun } from '../../src/engine/stored-runs/stored-runs.ts';
import { leavesWorkDue } from '../../src/engine/outcome/work-due.ts';
import { readOpenProblems } from '../../src/engine/records/record-store.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { installUnattended } from '../engine/schedules/unattended-site.ts';

const dayMs = 24 * 60 * 60_000;
const fix = { name: 'libssl3t64', from: '3.5.1-1', to: '3.5.1-1+deb13u1' };
const due: NodeSpec = { pending: [fix], newKernel: '6.14.11-9-pve' };
const dongle: GuestSpec = { name: 'zigbee', on: 'pve2', config: { usb0: 'host=1-2' } };
const desktop: GuestSpec = { name: 'desktop', on: 'pve2', shutdownMs: 'never' };
const wiki: GuestSpec = { kind: 'lxc', name: 'wiki', on: 'pve2', inside: { pending: [fix] } };
const patchWiki = 'guests: { patch: { 110: { name: wiki } } }\n';

function makeSite(guests: Record<number, GuestSpec>, config = '', nodes: Record<string, NodeSpec> = {}): Promise<SimulatedProgram> {
  const world = { nodes: { pve1: {}, pve2: due, pve3: due, ...nodes }, guests };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config, mail: { send: async () => {}, probe: async () => {} } });
}

interface Night {
  readonly rebooted: readonly string[];
  readonly stopped: readonly number[];
  readonly problems: readonly string[];
  readonly staysDue: boolean;
}

async function fireTimer(program: SimulatedProgram, afterDays = 0): Promise<Night> {
  await program.clock.pass(afterDays * dayMs);
  const [rebooted, stopped, runs] = [new Set<string>(), new Set<number>(), new Array<string>()];
  program.world.log.listen(({ event }) => {
    if (event.type === 'node.down') rebooted.add(event.node);
    if (event.type === 'guest.stopped') stopped.add(event.vmid);
  });
  program.onRunEvent = (event) => void (event.type === 'run.began' && runs.push(event.run));
  program.startedByTimer = true;
  await program.runs();
  program.startedByTimer = false;
  const store = program.disk.open();
  assert.equal(runs.length, 1, program.log);
  const stored = await program.clock.drive(readRun(store, runs.join()));
  assert.ok(stored.readable && stored.state.phase === 'finished', program.log);
  assert.deepEqual(stored.state.temporaryChanges, []);
  const problems = (await program.clock.drive(readOpenProblems(store))).map(({ machine, kind }) => `${machine} ${kind}`).sort();
  return { rebooted: [...rebooted], stopped: [...stopped], problems, staysDue: leavesWorkDue(stored.state) };
}

function hasFix(program: SimulatedProgram, machine: string | number): boolean {
  const system = typeof machine === 'string' ? program.world.node(machine) : program.world.guest(machine).inside;
  return system?.apt.installed.get(fix.name) === fix.to;
}

const withoutPve2: Night = { rebooted: ['pve3'], stopped: [], problems: ['pve2 unpatched'], staysDue: true };
const caughtUp: Night = { rebooted: ['pve2'], stopped: [], problems: [], staysDue: false };

test('upgrades the node of a USB dongle in place without any configuration, but refuses a person', async () => {
  const program = await makeSite({ 101: dongle });
  assert.equal((await program.calls(['run', '--yes'])).exit, 3);
  assert.deepEqual(await fireTimer(program), { ...withoutPve2, staysDue: false });
  assert.equal(hasFix(program, 'pve2'), true);
  assert.deepEqual(await fireTimer(program, 7), { ...withoutPve2, rebooted: [], staysDue: false });
});

test('installs nothing on such a node if one package needs a drain', async () => {
  const program = await makeSite({ 101: dongle }, '', { pve2: { pending: [fix, { name: 'lxcfs', from: '6.0.4-1', to: '6.0.5-1' }] } });
  assert.deepEqual(await fireTimer(program), { ...withoutPve2, staysDue: false });
  assert.equal(hasFix(program, 'pve2'), false);
});

test('reboots a node once its stale lock has gone', async () => {
  const program = await makeSite({ 101: { name: 'db', on: 'pve2', lock: 'backup' } });
  assert.deepEqual(await fireTimer(program), withoutPve2);
  program.world.guest(101).lock = undefined;
  assert.deepEqual(await fireTimer(program, 7), caughtUp);
});

for (const [obstacle, guest] of [
  ['a local ISO image', { config: { ide2: 'local:iso/debian.iso,media=cdrom' } }],
  ['too little memory elsewhere', { memoryBytes: 900 * 2 ** 30 }],
] as const)
  test(`skips only one reboot for ${obstacle}`, async () => {
    const program = await makeSite({ 101: { name: 'db', on: 'pve2', ...guest } }, '', { pve2: { ...due, memoryBytes: 2 ** 40 } });
    assert.deepEqual(await fireTimer(program), withoutPve2);
    assert.equal(hasFix(program, 'pve2'), true);
  });

test('leaves a node with a full disk alone', async () => {
  const program = await makeSite({}, '', { pve2: { ...due, fileSystems: { '/': { totalBytes: 2 ** 36, freeBytes: 2 ** 20 } } } });
  assert.deepEqual(await fireTimer(program), withoutPve2);
  assert.equal(hasFix(program, 'pve2'), false);
});

for (const timer of ['any-plan', 'approved-plans'])
  test(`leaves a node alone whose repository answers 401, with ${timer}`, async () => {
    const program = await makeSite({}, `timer: ${timer}\n`);
    await program.calls(['approve', '--yes']);
    program.world.node('pve2').apt.brokenRepositories.set('http://download.proxmox.com/debian/pve', '401  Unauthorized');
    assert.deepEqual(await fireTimer(program), withoutPve2);
    assert.equal(hasFix(program, 'pve2'), false);
  });

test('patches the guests but no node while a node is down', async () => {
  const program = await makeSite({ 110: wiki }, patchWiki, { pve3: { off: true } });
  const { rebooted, staysDue } = await fireTimer(program);
  assert.deepEqual([rebooted, staysDue, hasFix(program, 'pve2'), hasFix(program, 110)], [[], true, false, true]);
});

async function refreshProblems(program: SimulatedProgram): Promise<string> {
  await program.clock.pass(dayMs);
  await program.calls(['updates', '--refresh']);
  const problems = await program.clock.drive(readOpenProblems(program.disk.open()));
  return problems.map(({ machine, summary, remedy }) => `${machine}: ${summary}; ${remedy}`).join('\n');
}

test('a refresh drops the advice to remove a node that has returned', async () => {
  const program = await makeSite({ 110: wiki }, patchWiki, { pve3: { off: true } });
  await fireTimer(program);
  assert.match(await refreshProblems(program), /^pve2: .*pvecm delnode pve3/m);
  program.world.nodeCameUp('pve3');
  assert.equal(
    await refreshProblems(program),
    'pve2: it was skipped for a blocker, but nothing is in the way any more; you need not act, because the next scheduled run catches up; to do that now: proxroll run --node pve2 --now',
  );
});

test('an obstacle has not ended just because its node is offline', async () => {
  const program = await makeSite({ 120: { name: 'web', on: 'pve2', config: { usb0: 'host=1234:5678' } } }, '');
  await fireTimer(program);
  program.world.nodeWentDown('pve2', 'power');
  assert.match(await refreshProblems(program), /^pve2: pve2 is offline/m);
});

test('a refresh does not advise ending the HA maintenance of a paused run', async () => {
  const program = await makeSite({ 110: wiki, 120: { name: 'web', on: 'pve2', ha: { state: 'started' } } }, patchWiki);
  const service = program.world.ha.services.find('vm:120');
  assert.ok(service !== undefined);
  service.state = 'error';
  await fireTimer(program);
  service.state = 'started';
  program.world.node('pve2').apt.failing.add(fix.name);
  await program.calls(['run', '--yes']);
  assert.match(await refreshProblems(program), /^pve2: .*a later run has not ended; to see that run: proxroll status$/m);
});

test('a refresh drops the error of a repository only once it answers again', async () => {
  const program = await makeSite({}, '', { pve3: { pending: [fix] } });
  const { brokenRepositories } = program.world.node('pve2').apt;
  brokenRepositories.set('http://download.proxmox.com/debian/pve', '401  Unauthorized');
  await fireTimer(program);
  assert.doesNotMatch(await refreshProblems(program), /has gone/);
  brokenRepositories.clear();
  assert.doesNotMatch(await refreshProblems(program), /Unauthorized/);
});

test('an approval of the full plan covers the run that skips a reboot', async () => {
  const program = await makeSite({ 101: dongle, 110: wiki }, `${patchWiki}timer: approved-plans\n`);
  const { out, err } = await program.calls(['approve', '--yes']);
  assert.match(out + err, /While this lasts, the timer skips the drain and reboot of pve2/);
  assert.deepEqual((await fireTimer(program)).rebooted, ['pve3']);
  assert.deepEqual([hasFix(program, 'pve2'), hasFix(program, 110)], [true, true]);
});

test('the plan, the rehearsal and the notice say what the timer skips', async () => {
  const program = await makeSite({ 101: dongle }, 'time_zone: UTC\nschedules: { weekly: { schedule: [mon 02:00] } }\n');
  const skipNotice = /the timer skips the drain and reboot of pve2: vm 101/;
  for (const [command, expected] of [
    ['plan', 3],
    ['rehearse', 0],
  ] as const) {
    const { exit, out } = await program.calls([command, '--schedule', 'weekly']);
    assert.match(out.replaceAll(/\s+/g, ' '), skipNotice);
    assert.equal(exit, expected, out);
  }
  const facts = new Map<string, string>();
  program.onTold = (_receiver, message) => message.facts.forEach(({ name, value }) => facts.set(name, String(value)));
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  program.nextStartMs = Date.UTC(2026, 2, 2, 2);
  await program.calls(['notify', 'plan']);
  assert.match(facts.get('left out') ?? '', skipNotice);
  assert.equal(facts.get('reboots'), 'pve3');
});

for (const policy of ['shutdown', 'migrate'])
  test(`asks a VM that has ignored its shutdown before a container with the policy ${policy}`, async () => {
    const config = `guests: { policy: { 101: shutdown, 110: ${policy} }, patch: { 110: { name: wiki, snapshot: false } } }\n`;
    const program = await makeSite({ 101: desktop, 110: wiki }, config, { pve3: {} });
    assert.deepEqual(await fireTimer(program), { ...withoutPve2, rebooted: [], stopped: [110] });
    assert.deepEqual([hasFix(program, 'pve2'), hasFix(program, 110)], [true, true]);
    // The container still runs the old library, and has no way back, so its restart waits for that of its node.
    const problems = ['ct 110 (wiki) unpatched', 'pve2 unpatched'];
    assert.deepEqual(await fireTimer(program, 7), { ...withoutPve2, rebooted: [], problems });
    program.world.guest(101).shutdownMs = undefined;
    assert.deepEqual(await fireTimer(program, 7), { ...caughtUp, stopped: [101, 110] });
  });

test('waits a week if the VM that has ignored its shutdown must stop last', async () => {
  const guests = { 101: { ...desktop, config: { startup: 'order=1' } }, 110: wiki };
  const program = await makeSite(guests, 'guests: { policy: shutdown }\n', { pve3: {} });
  assert.deepEqual(await fireTimer(program), { ...withoutPve2, rebooted: [], stopped: [110] });
  assert.deepEqual(await fireTimer(program, 6), { ...withoutPve2, rebooted: [] });
  program.world.guest(101).shutdownMs = undefined;
  assert.deepEqual(await fireTimer(program, 1), { ...caughtUp, stopped: [110, 101] });
});

test('the notice announces a reboot whose week of waiting is over by the start', async () => {
  const { until, messages, program } = await installUnattended({ nodes: { pve1: {}, pve2: due, pve3: {} }, guests: { 101: desktop } });
  program.config = 'time_zone: Europe/Berlin\nguests.policy: shutdown\nschedules: { monthly: { schedule: [sun 04:00] } }\n';
  await until(16);
  const notice = JSON.stringify(messages.filter(({ kind }) => kind === 'planned').at(-1));
  assert.match(notice, /vm 101/);
  assert.doesNotMatch(notice, /the timer skips/);
});

test('makes up for a skipped reboot in the next window, under the same approval', async () => {
  const { world, program, until, type } = await installUnattended({
    nodes: { pve1: {}, pve2: due, pve3: {} },
    guests: { 101: { name: 'db', on: 'pve2', lock: 'backup' } },
  });
  program.config += 'timer: approved-plans\n';
  await type('approve --yes --schedule monthly');
  await until(10);
  assert.deepEqual([hasFix(program, 'pve2'), world.node('pve2').runningKernel], [true, '6.14.11-4-pve']);
  world.guest(101).lock = undefined;
  await until(17);
  assert.equal(world.node('pve2').runningKernel, '6.14.11-9-pve');
});

test('makes up for the skipped turn of an approved guest in a later window', async () => {
  const { world, program, until, type } = await installUnattended({ nodes: { pve1: {}, pve2: { pending: [fix] } }, guests: { 110: wiki } });
  program.config += 'timer: approved-plans\n';
  await type('approve --yes --schedule monthly');
  const { fileSystems } = world.node('ct 110 (wiki)');
  fileSystems['/'] = { totalBytes: 2 ** 36, freeBytes: 0 };
  await until(10);
  assert.deepEqual([hasFix(program, 'pve2'), hasFix(program, 110)], [true, false]);
  fileSystems['/'] = { totalBytes: 2 ** 36, freeBytes: 2 ** 35 };
  await until(17);
  assert.equal(hasFix(program, 110), true);
});
