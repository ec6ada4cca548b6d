import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { Rollback } from '../../../../src/model/run/rollback.ts';
import { describeGuestsNeedingRestart, planRollbackSteps, planUnpinSteps } from '../../../../src/stages/pve/plan/rollback-steps.ts';
import { clusterState, config, guest, node, packageSet } from '../../../builders/cluster.ts';
import { forRollback } from '../../../builders/run-spec.ts';

const [good, bad] = ['6.14.11-4-pve', '6.17.4-2-pve'];
const rejects = [{ package: 'proxmox-kernel-6.17', version: '6.17.4-2' }];
const ofKernel: Rollback = { kind: 'kernel', node: 'pve2', from: bad, to: good, rejects };
const listIds = (rollback: Rollback) => planRollbackSteps('pve2', { ...config(), ...forRollback(rollback) }).map(({ id }) => id);

test('rejects the bad kernel before it pins the previous one', () => {
  const reason = 'pve2 was rolled back to kernel 6.14.11-4-pve';
  assert.deepEqual(planRollbackSteps('pve2', { ...config(), ...forRollback(ofKernel) }), [
    { id: 'pve/pve2/reject', kind: 'reject', machine: 'pve2', why: 'proxmox-kernel-6.17 6.17.4-2', versions: rejects, reason },
    {
      id: 'pve/pve2/pin-kernel',
      kind: 'pin-kernel',
      machine: 'pve2',
      why: '6.14.11-4-pve instead of 6.17.4-2-pve',
      kernel: good,
      badKernel: bad,
    },
  ]);
});

test("pins nothing for a package, or if an administrator's pin already names the kernel", () => {
  assert.deepEqual(listIds({ kind: 'package', node: 'pve2', name: 'a', from: '2', to: '1', chosen: ['a=1'], rejects }), [
    'pve/pve2/reject',
  ]);
  assert.deepEqual(listIds({ ...ofKernel, keepsPin: true }), ['pve/pve2/reject']);
});

test('plans nothing for another node or another kind of run', () => {
  assert.deepEqual([listIds({ ...ofKernel, node: 'pve3' }), planRollbackSteps('pve2', config())], [[], []]);
});

function planUnpinning(...pendingPackages: readonly string[]) {
  const rollbackPin = { kernel: good, badKernel: bad, atMs: 0 };
  const kernel = knownValue({ running: good, expected: good, pinned: true, installed: [bad, good], rollbackPin });
  const nodes = [node('pve2', { facts: { kernel, pending: knownValue(packageSet(...pendingPackages)) } })];
  return planUnpinSteps('pve2', clusterState({ nodes }), config());
}

test('lifts or moves the pin only if a later kernel arrives', () => {
  const step = { id: 'pve/pve2/unpin-kernel', kind: 'unpin-kernel', machine: 'pve2' };
  assert.deepEqual(planUnpinning('bash'), []);
  assert.deepEqual(planUnpinning('proxmox-kernel-6.17.4-3-pve-signed'), [
    { ...step, why: '6.17.4-3-pve replaces the kernel that was rolled back' },
  ]);
  assert.deepEqual(planUnpinning('proxmox-kernel-6.14.11-5-pve-signed'), [{ ...step, why: 'the update 6.14.11-5-pve is pinned instead' }]);
});

const cluster = clusterState({ guests: [guest(101), guest(102, { kind: 'lxc' }), guest(103, { node: 'pve2' })] });
const describeDowngrade = (...names: readonly string[]) =>
  describeGuestsNeedingRestart('pve1', { ...packageSet(...names), isDowngrade: true }, cluster);

for (const name of ['pve-edk2-firmware', 'pve-edk2-firmware-ovmf', 'swtpm', 'swtpm-libs', 'libtpms0:amd64', 'virtiofsd'])
  test(`a VM keeps the bad ${name} until it restarts`, () =>
    assert.equal(describeDowngrade('bash', name), 'still on the bad version until you shut down and start it: vm 101'));

test('names the containers too, and warns that VMs may not return to an older QEMU', () => {
  assert.match(
    describeDowngrade('lxc-pve', 'pve-qemu-kvm') ?? '',
    /start them: vm 101 and ct 102; a VM that was started on the newer QEMU/,
  );
});

test('names no guest for other packages, or for an upgrade', () => {
  assert.equal(describeDowngrade('pve-qemu-kvm-dbgsym', 'python3-swtpm', 'lxc-pve-dev', 'python3-lxc-pve'), undefined);
  assert.equal(describeGuestsNeedingRestart('pve1', packageSet('pve-qemu-kvm'), cluster), undefined);
});
