import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Rollback } from '../../../../src/model/run/rollback.ts';
import { warnOfNodesWithBadVersion } from '../../../../src/stages/pve/rollback/other-nodes.ts';
import type { World } from '../../../../sim/world/world.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { bad, buildBadKernelWorld, good } from './bad-kernel.ts';
import { withPlainText } from '../../../support/plain-text.ts';

const kernel: Rollback = {
  kind: 'kernel',
  node: 'pve2',
  from: bad,
  to: good,
  rejects: [{ package: 'proxmox-kernel-6.17', version: '6.17.4-2' }],
};
const qemu: Rollback = {
  kind: 'package',
  node: 'pve2',
  name: 'pve-qemu-kvm',
  from: '10.1.2-4',
  to: '10.0.2-4',
  chosen: ['pve-qemu-kvm=10.0.2-4'],
  rejects: ['10.1.2-1', '10.1.2-4'].map((version) => ({ package: 'pve-qemu-kvm', version })),
};

/** The warnings are made twice, as a resumed run would. */
async function listWarnings(rollback: Rollback, change: (world: World) => void): Promise<readonly string[]> {
  const harness = await EngineHarness.create({ world: buildBadKernelWorld(), began: { rollback } });
  change(harness.world);
  await harness.drive(warnOfNodesWithBadVersion(harness.context));
  await harness.drive(warnOfNodesWithBadVersion(harness.context));
  return harness.context.state().warnings.map(({ subject, headline, advice }) => `${subject}: ${headline}; ${advice}`);
}

test('names the nodes that run the bad kernel or will boot it', async () => {
  const warnings = await listWarnings(kernel, (world) => {
    for (const name of ['pve1', 'pve3']) world.node(name).kernels.push(bad);
    world.node('pve3').runningKernel = bad;
  });
  assert.deepEqual(warnings, [
    'pve1: it will boot the rejected kernel 6.17.4-2-pve at its next reboot; proxroll rollback pve1 --package proxmox-kernel-6.17.4-2-pve',
    'pve3: it still runs the rejected kernel 6.17.4-2-pve; proxroll rollback pve3 --package proxmox-kernel-6.17.4-2-pve',
  ]);
});

test('does not name a node that is pinned to the good kernel', async () => {
  const warnings = await listWarnings(kernel, (world) => {
    world.node('pve1').kernels.push(bad);
    Object.assign(world.node('pve1'), { pinnedKernel: good, defaultKernel: good, pinnedAtMs: 1_000 });
  });
  assert.deepEqual(warnings, []);
});

test('names the nodes that have any rejected version of the package', async () => {
  const warnings = await listWarnings(qemu, (world) => {
    world.node('pve1').apt.installed.set('pve-qemu-kvm', '10.0.2-4');
    world.node('pve3').apt.installed.set('pve-qemu-kvm', '10.1.2-1');
  });
  assert.deepEqual(warnings, ['pve3: it still has the rejected pve-qemu-kvm 10.1.2-1; proxroll rollback pve3 --package pve-qemu-kvm']);
});

test('names a node that cannot be asked as unknown', async () => {
  const switchOff = (world: World): void => world.boot.cutPower(world.node('pve3'), 'power', false);
  assert.match(
    (await listWarnings(kernel, switchOff)).join('\n'),
    /^pve3: it is unknown whether it runs or will boot kernel 6.17.4-2-pve \(.+\); if it does, once it answers: proxroll rollback pve3 \S+ \S+$/,
  );
  assert.match(
    (await listWarnings(qemu, switchOff)).join('\n'),
    /^pve3: it is unknown whether it has pve-qemu-kvm 10.1.2-4 .*--package pve-qemu-kvm$/,
  );
});

test('names a node that has only another of the rejected packages', async () => {
  const rollback = { ...qemu, rejects: [...qemu.rejects, { package: 'qemu-server', version: '9.1.1' }] };
  assert.deepEqual(await listWarnings(rollback, (world) => world.node('pve3').apt.installed.set('qemu-server', '9.1.1')), [
    'pve3: it still has the rejected qemu-server 9.1.1; proxroll rollback pve3 --package qemu-server',
  ]);
});

test('names a node that the run has already warned of for another reason', async () => {
  const harness = await EngineHarness.create({ began: { rollback: qemu } });
  harness.world.node('pve3').apt.installed.set('pve-qemu-kvm', '10.1.2-4');
  await harness.record({ type: 'warned', subject: 'pve3', headline: 'its clock is slow', advice: 'check chrony' });
  await harness.drive(warnOfNodesWithBadVersion(harness.context));
  assert.deepEqual(withPlainText(harness.context.state().warnings.map(({ advice }) => advice)), [
    'check chrony',
    'proxroll rollback pve3 --package pve-qemu-kvm',
  ]);
});

test('asks no node in a run that is no rollback', async () => {
  const harness = await EngineHarness.create();
  await harness.drive(warnOfNodesWithBadVersion(harness.context));
  assert.deepEqual(harness.commands, []);
});
