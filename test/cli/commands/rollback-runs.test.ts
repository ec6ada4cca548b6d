/** Tests `proxroll rollback` through the real command line and service, on a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { SimulatedProgram, type InteractiveTerminal } from '../simulated-program.ts';

const [good, bad, fixed] = ['6.14.11-4-pve', '6.17.4-2-pve', '6.17.4-3-pve'];
const onBadKernel = { due: [], nodes: { pve2: { kernel: bad, kernels: [good] } } };

function createProgram(keys: object = {}, config = '{}'): Promise<SimulatedProgram> {
  const scenario = { intent: 'It must run', world: 'three-nodes', due: ['pve2'], ...keys, expect: { run: 'finished' } };
  return SimulatedProgram.make({ world: parseScenario(JSON.stringify(scenario), 'scenario.yaml').world, ownNode: 'pve1', config });
}

async function assertCommand(
  program: SimulatedProgram,
  command: string,
  expectedExit: number,
  pattern: RegExp,
  terminal?: InteractiveTerminal,
): Promise<void> {
  const { exit, out, err } = await program.calls(command.split(' '), terminal);
  await program.ends();
  const text = `${out} ${err} ${terminal?.out instanceof FakeTerminal ? terminal.out.written : ''}`.replaceAll(/\s+/g, ' ');
  assert.match(text, pattern);
  assert.equal(exit, expectedExit, text);
}

function answer(text: string, meanwhile: () => void = () => undefined): InteractiveTerminal {
  const out = new FakeTerminal({ columns: 100, isTerminal: false });
  const prompt = () => {
    meanwhile();
    return Promise.resolve(text);
  };
  return { out, err: out, prompt, onInterrupt: () => () => undefined };
}

function publishFixedKernel(program: SimulatedProgram): void {
  publishPackages(program.world.node('pve2'), [{ name: `proxmox-kernel-${fixed}-signed`, to: '6.17.4-3' }]);
}

test('returns to the previous kernel after a confirmation, and does not go back further when it is repeated', async () => {
  const program = await createProgram(onBadKernel);
  await assertCommand(
    program,
    'rollback pve2',
    0,
    /rollback\s+pve2\s+goes back to kernel 6.14.11-4-pve.*rejects proxmox-kernel-6.17 6.17.4-2 for all machines.*pve2 was rolled back to kernel 6.14.11-4-pve/,
    answer('y'),
  );
  assert.equal(program.world.node('pve2').runningKernel, good);
  assert.equal(program.disk.files.has('request.env'), false);
  await assertCommand(program, 'rollback pve2 --yes', 3, /pve2 is already rolled back/);
  await assertCommand(program, 'updates --refresh', 0, /pve2 kernel pinned/);
  await assertCommand(program, 'history', 0, /rollback of pve2 to kernel 6.14.11-4-pve/);
  await assertCommand(program, 'history --machines', 0, /rolled back on request.*rollback to: kernel 6.14.11-4-pve/);
});

test('changes nothing in a dry run, without a confirmation, or without a terminal', async () => {
  const program = await createProgram(onBadKernel);
  await assertCommand(program, 'rollback pve2 --dry-run', 0, /Dry run: nothing was changed/);
  await assertCommand(program, 'rollback pve2', 0, /Nothing was started/, answer('n'));
  await assertCommand(program, 'rollback pve2', 2, /proxroll rollback pve2 --yes/);
  assert.ok(program.commands.every(({ command }) => command.effect !== 'changes'));
});

test('does not pin another kernel than the one that was confirmed', async () => {
  const program = await createProgram(onBadKernel);
  const node = program.world.node('pve2');
  await assertCommand(
    program,
    'rollback pve2',
    4,
    /has changed since plan/,
    answer('y', () => node.kernels.push('6.17.2-1-pve')),
  );
  assert.equal(node.pinnedKernel, undefined);
  await assertCommand(program, 'rollback pve2 --yes', 0, /rolled back to kernel 6.17.2-1-pve/);
});

test('refuses bad input with the way forward', async () => {
  const program = await createProgram();
  await assertCommand(program, 'rollback pve9 --yes', 3, /no node, guest or machine matches pve9/);
  await assertCommand(program, 'rollback pve2 --yes', 3, /pve2 has no earlier kernel/);
  await assertCommand(program, 'rollback pve2 --yes --package a=1', 2, /a=1 is not the name of a package/);
  await assertCommand(program, 'rollback pve2 --yes --package nano', 3, /nano is not installed on pve2/);
  await assertCommand(program, 'rollback pve2 --yes --package qemu-server', 3, /no run on this node has upgraded qemu-server on pve2/);
  await assertCommand(program, 'run --yes --package qemu-server', 2, /proxroll rollback NODE --package NAME/);
  program.world.boot.cutPower(program.world.node('pve2'), 'power', false);
  await assertCommand(program, 'rollback pve2 --yes', 3, /pve2 does not answer.*Advanced options/);
});

test('ends a paused run, and keeps the guests away until the node runs the previous kernel', async () => {
  const program = await createProgram();
  const node = program.world.node('pve2');
  const arrivals: string[] = [];
  program.world.log.listen(({ event }) => {
    if (event.type === 'node.up' && event.kernel === bad)
      program.world.timers.after(1000, () => void node.kernelErrors.push('e1000e: Unit Hang'));
    if (event.type === 'guest.runs' && event.node === 'pve2') arrivals.push(node.runningKernel);
  });
  await assertCommand(program, 'run --yes', 4, /kernel has logged new errors/);
  await assertCommand(program, 'rollback pve2 --yes --package libc6', 3, /does not downgrade libc6/);
  await assertCommand(
    program,
    'rollback pve2',
    0,
    /first, the unfinished run \S+ ends.*pve2 was rolled back to kernel 6.14.11-4-pve/,
    answer('y'),
  );
  assert.deepEqual(arrivals, [good]);
  await assertCommand(program, 'changes', 0, /no temporary changes/i);
});

test('lifts its own pin for a later kernel, and keeps the last good kernel when it cleans up', async () => {
  const program = await createProgram(onBadKernel);
  const node = program.world.node('pve2');
  await assertCommand(program, 'rollback pve2 --yes', 0, /rolled back/);
  publishFixedKernel(program);
  await assertCommand(program, 'run --yes', 0, /lifts its kernel pin/);
  assert.deepEqual([node.runningKernel, node.pinnedKernel, node.files.has('/etc/kernel/proxroll-pin')], [fixed, undefined, false]);
  node.apt.unused = [good, bad].map((kernel) => `proxmox-kernel-${kernel}-signed`);
  publishPackages(node, [{ name: 'bash', to: '5.3-1' }]);
  program.config = '{ clean_up: kernels }';
  await assertCommand(program, 'run --yes', 0, /pve2 was patched/);
  assert.deepEqual([...node.kernels].sort(), [good, fixed]);
});

function publishOldSeriesKernel(program: SimulatedProgram, version: string): void {
  publishPackages(program.world.node('pve2'), [{ name: `proxmox-kernel-${version}-pve-signed`, to: version }]);
}

test('moves its pin to the updates of the old series, takes one of them back, and lifts the pin for the fixed kernel', async () => {
  const program = await createProgram(onBadKernel);
  const node = program.world.node('pve2');
  await assertCommand(program, 'rollback pve2 --yes', 0, /rolled back/);
  publishOldSeriesKernel(program, '6.14.11-5');
  await assertCommand(program, 'run --yes', 0, /the update 6.14.11-5-pve is pinned instead/);
  assert.deepEqual([node.runningKernel, node.pinnedKernel], ['6.14.11-5-pve', '6.14.11-5-pve']);
  await assertCommand(program, 'rollback pve2 --yes', 0, /rejects proxmox-kernel-6.14 6.14.11-5 .*rolled back to kernel 6.14.11-4-pve/);
  await assertCommand(program, 'run --yes', 0, /Nothing was patched/);
  publishOldSeriesKernel(program, '6.14.11-6');
  await assertCommand(program, 'run --yes', 0, /the update 6.14.11-6-pve is pinned instead/);
  publishFixedKernel(program);
  await assertCommand(program, 'run --yes', 0, /lifts its kernel pin/);
  assert.deepEqual([node.runningKernel, node.pinnedKernel], [fixed, undefined]);
});

test('does not move its pin if new kernels are to get a trial boot', async () => {
  const program = await createProgram(onBadKernel, '{ new_kernel: try }');
  await assertCommand(program, 'rollback pve2 --yes', 0, /rolled back/);
  publishOldSeriesKernel(program, '6.14.11-5');
  await assertCommand(program, 'run --yes', 0, /pinned to kernel 6.14.11-4-pve/);
  assert.equal(program.world.node('pve2').runningKernel, good);
});

test('says how to return to a kernel whose rejection was lifted', async () => {
  const program = await createProgram(onBadKernel);
  await assertCommand(program, 'rollback pve2 --yes', 0, /rolled back/);
  await assertCommand(program, 'reject --lift proxmox-kernel-6.17', 0, /Lifted 1 rejection/);
  await assertCommand(program, 'check', 0, /a kernel after 6.17.4-2-pve lifts it.*on pve2: proxmox-boot-tool kernel unpin/);
});

test('is not advised for a package that it refuses, and a rejection without a reason is named as such', async () => {
  const program = await createProgram({ due: [], nodes: { pve2: { kernels: [bad] } } });
  await assertCommand(program, 'reject libc6 *', 0, /run them yourself\. To lift it/);
  await assertCommand(program, 'reject proxmox-kernel-6.17 6.17.4-2', 0, /proxroll rollback pve2/);
  await assertCommand(program, 'check', 3, /it is already installed; rejected fix:/);
});

test('never lifts a pin that a person has set again on the same kernel', async () => {
  const program = await createProgram(onBadKernel);
  const node = program.world.node('pve2');
  await assertCommand(program, 'rollback pve2 --yes', 0, /rolled back/);
  node.pinnedAtMs = program.world.timers.now();
  publishFixedKernel(program);
  await program.calls(['run', '--yes']);
  await program.ends();
  assert.deepEqual([node.kernels.includes(fixed), node.runningKernel, node.pinnedKernel], [true, good, good]);
});

test('names the VMs that keep the bad QEMU, and says beforehand if the old version is gone', async () => {
  const program = await createProgram();
  const { apt } = program.world.node('pve2');
  await assertCommand(program, 'run --yes', 0, /pve2 was patched/);
  await assertCommand(
    program,
    'rollback pve2 --yes --package openssh-server',
    3,
    /openssh-server 1:10.0p1-7 is no longer available to pve2/,
  );
  await assertCommand(
    program,
    'rollback pve2 --yes --package pve-qemu-kvm',
    0,
    /pve-qemu-kvm from 10.1.2-4 back to 10.0.2-4.*until you shut down and start it: vm 102 \(db\)/,
  );
  assert.equal(apt.installed.get('pve-qemu-kvm'), '10.0.2-4');
  await assertCommand(
    program,
    'rollback pve2 --yes --package pve-qemu-kvm',
    3,
    /pve2 already has pve-qemu-kvm 10.0.2-4.*proxroll reject pve-qemu-kvm 10.1.2-4/,
  );
});
