/** An approval lasts as long as the run would interrupt nothing further. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import type { SimulatedProgram } from '../simulated-program.ts';
import { approvePlan, publish, readReport, readVersions, runTimer, sendNotice } from './program.ts';

const world = `
nodes: { pve1: {}, pve2: { pending: [{ name: nano, from: '1', to: '2' }], new-kernel: 6.14.11-9-pve }, pve3: {} }
guests:
  201: { kind: qemu, name: mail, on: pve2, memory: 1GiB }
  202: { kind: lxc, name: web, on: pve3, inside: { pending: [{ name: nano, from: '1', to: '2' }] } }`;

function addGuest(program: SimulatedProgram, kind: 'qemu' | 'lxc'): void {
  program.world.addGuest(210, { kind, name: 'scratch', on: 'pve2', memoryBytes: 2 ** 30 });
}

for (const setting of ['pause', 'continue'])
  test(`a new VM that migrates live does not void the approval, with on_repository_change: ${setting}`, async () => {
    const program = await approvePlan(world, `on_repository_change: ${setting}`);
    addGuest(program, 'qemu');
    assert.match((await sendNotice(program)).outcome, /^approved for /);
    assert.equal(await runTimer(program), Exit.ok, program.log);
    assert.equal(program.world.node('pve2').runningKernel, '6.14.11-9-pve');
  });

test('a deleted guest does not void the approval', async () => {
  const program = await approvePlan(world, 'guests.patch: { all: {} }');
  for (const vmid of [201, 202]) program.world.guests.delete(program.world.guest(vmid));
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.equal(program.world.node('pve2').runningKernel, '6.14.11-9-pve');
});

const furtherGuests: readonly (readonly [string, (program: SimulatedProgram) => void])[] = [
  ['ct 210 (scratch)', (program) => addGuest(program, 'lxc')],
  ['vm 201 (mail)', (program) => (program.config += 'guests.policy: { 201: shutdown }')],
];

for (const [guest, change] of furtherGuests)
  test(`leaves out the reboot that would interrupt a further guest: ${guest}`, async () => {
    const program = await approvePlan(world);
    change(program);
    const { severity, facts } = await sendNotice(program);
    assert.deepEqual(
      [
        severity,
        facts
          .find(({ name }) => name === 'left out')
          ?.value.toString()
          .includes(guest),
      ],
      ['warning', true],
    );
    await runTimer(program);
    assert.deepEqual(readVersions(program, 'pve2', 'nano'), ['2']);
    assert.equal(program.world.log.entries.filter(({ event }) => ['guest.stopped', 'node.down'].includes(event.type)).length, 0);
  });

const furtherWork: readonly (readonly [string, string, (program: SimulatedProgram) => void])[] = [
  ['pve2: restarts ct 210 (scratch)', 'drain: always', (program) => addGuest(program, 'lxc')],
  ['pve3: is patched too', 'on_repository_change: continue', (program) => publish(program, 'pve3', [{ name: 'bash', to: '9' }])],
];

for (const [work, config, change] of furtherWork)
  test(`the notice and the timer's refusal name further work: ${work}`, async () => {
    const program = await approvePlan(world, config);
    change(program);
    const { outcome, text } = await sendNotice(program);
    assert.match(outcome, /new approval needed/);
    assert.ok(String(text).includes(work), String(text));
    assert.equal(await runTimer(program), Exit.blocked, program.log);
    assert.ok(program.log.includes(work), program.log);
    assert.equal(program.world.node('pve2').apt.pending.length, 2);
  });

const web = 'ct 202 (web)';

async function assertOnlyGuestIsLeftOut(program: SimulatedProgram, reason: string, version = '1'): Promise<void> {
  const { outcome, facts } = await sendNotice(program);
  assert.match(outcome, /^approved for /);
  assert.equal(facts.find(({ name }) => name === 'needs a new approval')?.value, 'the update or restart of ct 202 (web)');
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.equal(program.world.node('pve2').runningKernel, '6.14.11-9-pve');
  assert.deepEqual(readVersions(program, web, 'nano'), [version]);
  assert.equal(program.world.log.entries.filter(({ event }) => event.type === 'guest.stopped').length, 0);
  const report = await readReport(program);
  assert.ok(report.includes(reason), report);
}

test('leaves out a guest that was added to the configuration', async () => {
  const program = await approvePlan(world);
  program.config += 'guests.patch: { 202: web }';
  await assertOnlyGuestIsLeftOut(program, 'the approved plan does not patch it');
  assert.doesNotMatch((await program.calls(['status', '--verbose'])).out, /problem of ct 202/);
});

test('leaves out a guest that has lost its snapshot, and opens a problem', async () => {
  const program = await approvePlan(world, 'guests.patch: { 202: { name: web, snapshot: true } }');
  program.config = program.config.replace('snapshot: true', 'snapshot: false');
  await assertOnlyGuestIsLeftOut(program, 'no longer gets a snapshot');
  assert.match((await program.calls(['status', '--verbose'])).out, /problem of ct 202/);
});

test('leaves out a guest that the approved plan had to skip', async () => {
  const program = await approvePlan(
    world.replace('inside: {', 'inside: { files: { /etc/proxroll/hold: busy },'),
    'guests.patch: { 202: web }',
  );
  program.world.node(web).files.delete('/etc/proxroll/hold');
  await assertOnlyGuestIsLeftOut(program, 'the approved plan does not patch it');
});

for (const [state, upgrade, version] of [
  ['approved updates', 'full', '2'],
  ['nothing to install', 'security', '1'],
])
  test(`leaves out the further restart of a guest with ${state}`, async () => {
    const program = await approvePlan(world, `guests.patch: { 202: { name: web, snapshot: false, upgrade: ${upgrade} } }`);
    program.world.node(web).files.set('/run/reboot-required', '');
    await assertOnlyGuestIsLeftOut(program, 'restart', version);
  });

test('a plan whose blocker the timer skips can be approved', async () => {
  const program = await approvePlan(world, 'guests.patch: { 202: web }');
  program.world.guest(201).lock = 'backup';
  const { exit, out } = await program.calls(['plan']);
  assert.equal(exit, Exit.blocked);
  assert.match(out, /While this lasts, the timer skips the drain and reboot of pve2/);
  const [, digest = ''] = /To approve this plan: proxroll approve (\w{12})\n$/.exec(out) ?? [];
  assert.equal((await program.calls(['approve', digest])).exit, Exit.ok, out);
  program.world.guest(201).lock = undefined;
  assert.equal(await runTimer(program), Exit.ok, program.log);
  assert.equal(program.world.node('pve2').runningKernel, '6.14.11-9-pve');
});
