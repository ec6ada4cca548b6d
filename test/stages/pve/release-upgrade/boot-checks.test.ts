import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { checkBeforeReboot } from '../../../../src/stages/pve/release-upgrade/boot-checks.ts';
import type { FactsBeforeReboot, InterfaceAtNextBoot } from '../../../../src/stages/pve/release-upgrade/inspect-node.ts';

const node = {
  kernel: { running: '6.8.12-15-pve', expected: '6.14.11-4-pve', pinned: false, installed: ['6.14.11-4-pve', '6.8.12-15-pve'] },
  installed: { 'proxmox-kernel-6.14.11-4-pve-signed': '6.14.11-4' },
};
const healthy: FactsBeforeReboot = { renamedSysctlKeys: knownValue([]), unmergedConffiles: knownValue([]), interfaces: knownValue([]) };

const listSeverities = (facts: Partial<FactsBeforeReboot>) =>
  checkBeforeReboot(node, { ...healthy, ...facts }).map(({ severity }) => severity);

const interfaces: readonly (readonly [title: string, Partial<InterfaceAtNextBoot>, expected: readonly string[]])[] = [
  ['accepts an interface that keeps its name', {}, []],
  ['blocks if udev chooses another name', { nextName: 'eno1np0' }, ['blocker']],
  ['blocks if udev chooses another name despite a .link file', { nextName: 'eno1np0', isPinned: true }, ['blocker']],
  ['blocks if udev no longer derives the name from the hardware', { candidateNames: ['eno1np0'] }, ['blocker']],
  ['accepts a pinned name that udev would not derive', { candidateNames: ['eno1np0'], isPinned: true }, []],
  ["accepts the kernel's own name", { name: 'eth0', nextName: undefined }, []],
];

for (const [title, changes, expected] of interfaces)
  test(title, () => {
    const nic = { name: 'eno1', isPinned: false, nextName: 'eno1', candidateNames: ['eno1', 'enp3s0'], ...changes };
    assert.deepEqual(listSeverities({ interfaces: knownValue([nic]) }), expected);
  });

test('blocks if the interface names or the kernel settings are unknown', () => {
  const unknown = unknownValue('no answer');
  assert.deepEqual(listSeverities({ interfaces: unknown, renamedSysctlKeys: unknown, unmergedConffiles: unknown }), [
    'unknown',
    'unknown',
    'warning',
  ]);
});
