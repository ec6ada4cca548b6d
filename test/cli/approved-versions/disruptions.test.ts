/** An approval lasts as long as the run would interrupt nothing further. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/exit-codes.ts';
import type { SimulatedProgram } from '../simulated-program.ts';
import { approvePlan, publish, runTimer, sendNotice } from './program.ts';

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

const furtherWork: readonly (readonly [string, string, (program: SimulatedProgram) => void])[] = [
  ['pve2: restarts ct 210 (scratch)', '', (program) => addGuest(program, 'lxc')],
  ['pve2: shuts down vm 201 (mail)', '', (program) => (program.config += 'guests.policy: { 201: shutdown }')],
  ['ct 202 (web): is patched too', '', (program) => (program.config += 'guests.patch: { 202: web }')],
  [
    'ct 202 (web): no longer gets a snapshot',
    'guests.patch: { 202: { name: web, snapshot: true } }',
    (program) => (program.config = 'timer: approved-plans\nguests.patch: { 202: { name: web, snapshot: false } }'),
  ],
  ['pve3: is patched too', 'on_repository_change: continue', (program) => publish(program, 'pve3', [{ name: 'bash', to: '9' }])],
];

for (const [work, config, change] of furtherWork)
  test(`the notice and the timer's refusal name further work: ${work}`, async () => {
    const program = await approvePlan(world, config);
    change(program);
    const { outcome, text } = await sendNotice(program);
    assert.match(outcome, /new approval needed/);
    assert.ok(text.includes(work), text);
    assert.equal(await runTimer(program), Exit.blocked, program.log);
    assert.ok(program.log.includes(work), program.log);
    assert.equal(program.world.node('pve2').apt.pending.length, 2);
  });

test('a guest that the plan had to skip voids the approval once it can be patched', async () => {
  const program = await approvePlan(
    world.replace('inside: {', 'inside: { files: { /etc/proxroll/hold: busy },'),
    'guests.patch: { 202: web }',
  );
  program.world.node('ct 202 (web)').files.delete('/etc/proxroll/hold');
  assert.equal(await runTimer(program), Exit.blocked, program.log);
  assert.ok(program.log.includes('ct 202 (web): is patched too'), program.log);
});
