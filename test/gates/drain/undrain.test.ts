import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RecoveryProblem } from '../../../src/gates/admission/acceptable-findings.ts';
import { findUnfinishedMaintenance, protectReturningGuests, type MaintainedNodeFacts } from '../../../src/gates/drain/undrain.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { PauseReason } from '../../../src/model/run/pause.ts';
import { withPlainText } from '../../support/plain-text.ts';

const unchanged: MaintainedNodeFacts = {
  unfinishedPackages: knownValue('none'),
  versionBefore: 'pve-manager/8.4.14',
  version: knownValue('pve-manager/8.4.14'),
  hasRebooted: false,
  rebootReasons: [],
};
const version = knownValue('pve-manager/9.1.2');
const notRebooted = {
  headline: 'pve2 has not rebooted into its new release, so it stays drained',
  advice: 'reboot pve2; then: proxroll undrain pve2',
};

const cases: readonly (readonly [title: string, facts: Partial<MaintainedNodeFacts>, expected: PauseReason | undefined])[] = [
  ['allows a node that has not changed', {}, undefined],
  ['allows a minor upgrade without a reboot', { version: knownValue('pve-manager/8.4.21'), rebootReasons: ['a new kernel'] }, undefined],
  ['allows a new release after a reboot', { version, hasRebooted: true }, undefined],
  ['allows any release if the earlier one is unknown', { version, versionBefore: undefined }, undefined],
  ['refuses a new release without a reboot', { version }, { ...notRebooted, evidence: 'Proxmox VE was upgraded from 8.4.14 to 9.1.2' }],
  [
    'refuses a new release that was installed after the last reboot',
    { version, hasRebooted: true, rebootReasons: ['a new kernel'] },
    { ...notRebooted, evidence: 'Proxmox VE was upgraded from 8.4.14 to 9.1.2; a new kernel' },
  ],
  [
    'refuses half-installed packages',
    { unfinishedPackages: knownValue({ names: ['libc6', 'perl'], isDpkgRunning: false, repair: 'dpkg --configure -a' }) },
    {
      headline: 'pve2 has half-installed packages, so it stays drained',
      evidence: 'not fully installed: libc6, perl',
      advice: 'on pve2: dpkg --configure -a; then: proxroll undrain pve2',
    },
  ],
  [
    'refuses a node on which dpkg is still running',
    { unfinishedPackages: knownValue({ names: [], isDpkgRunning: true, repair: 'dpkg --configure -a' }) },
    {
      headline: 'pve2 is still installing packages, so it stays drained',
      evidence: 'not fully installed: unnamed packages',
      advice: 'wait until the installation has finished; then: proxroll undrain pve2',
    },
  ],
  [
    'refuses a node whose packages cannot be read',
    { unfinishedPackages: unknownValue('timeout') },
    {
      headline: 'the state of the packages on pve2 is unknown, so it stays drained',
      evidence: 'timeout',
      advice: 'on pve2: dpkg --audit; then: proxroll undrain pve2',
    },
  ],
  [
    'refuses a node whose version cannot be read',
    { version: unknownValue('timeout') },
    {
      headline: 'the version of Proxmox VE on pve2 is unknown, so it stays drained',
      evidence: 'timeout',
      advice: 'on pve2: pveversion; then: proxroll undrain pve2',
    },
  ],
];

for (const [title, facts, expected] of cases)
  test(title, () => assert.deepEqual(withPlainText(findUnfinishedMaintenance('pve2', { ...unchanged, ...facts })), expected));

const problems: readonly RecoveryProblem[] = [
  { headline: 'no tank', key: { kind: 'storage', names: ['tank'] } },
  { headline: 'no vmbr1', key: { kind: 'interface', names: ['vmbr1'] } },
  { headline: 'no pool', key: { kind: 'zfs-pool', names: ['tank'] } },
  { headline: 'no quorum' },
];

test('keeps differences acceptable that no returning guest depends on', () => {
  const guests = [{ title: 'vm 101', needs: { storage: ['vmbr1'], interface: ['tank', 'vmbr0'] } }];
  assert.deepEqual(protectReturningGuests(problems, guests), problems);
});

test('makes a storage or bridge unacceptable if a returning guest needs it or may need it', () => {
  const guests = [
    { title: 'vm 101', needs: { storage: ['local', 'tank'], interface: [] } },
    { title: 'vm 102', needs: { storage: [], interface: ['vmbr1'] } },
    { title: 'vm 103', needs: 'unknown' as const },
  ];
  assert.deepEqual(protectReturningGuests(problems, guests), [
    { headline: 'no tank (needed by vm 101, vm 103)' },
    { headline: 'no vmbr1 (needed by vm 102, vm 103)' },
    { headline: 'no pool', key: { kind: 'zfs-pool', names: ['tank'] } },
    { headline: 'no quorum' },
  ]);
});
