import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PackageSet } from '../../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import type { FactsBeforeUpgrade } from '../../../../src/stages/pve/release-upgrade/inspect-node.ts';
import type { ReleaseProblem } from '../../../../src/stages/pve/release-upgrade/problems.ts';
import { checkSimulatedUpgrade, checkSources } from '../../../../src/stages/pve/release-upgrade/source-checks.ts';
import { translateSources } from '../../../../src/stages/pve/release-upgrade/source-translation.ts';

const change = (name: string, from: string, to: string) => ({ name, from, to, origin: '' });
const changes = [change('proxmox-ve', '8.4.0', '9.0.0'), change('pve-manager', '8.4.14', '9.0.10'), change('base-files', '12.4', '13.8')];
const installed = { 'proxmox-ve': '8.4.0', 'pve-manager': '8.4.14', 'base-files': '12.4' };
const node = { installed, kernel: { running: '6.8.12-15-pve' } };

function buildTrial(upgrade: Partial<PackageSet> = {}, legacyKeyUris: readonly string[] = []): FactsBeforeUpgrade['trial'] {
  return knownValue({ failures: [], legacyKeyUris, upgrade: knownValue({ changes, removals: [], keptBack: [], ...upgrade }) });
}

const summarize = (problems: readonly ReleaseProblem[]) => problems.map(({ severity, evidence }) => `${severity}: ${evidence}`);

const upgrades: readonly (readonly [title: string, Partial<PackageSet>, expected: readonly string[]])[] = [
  ['accepts an upgrade that replaces libraries', { removals: ['libnode108'] }, []],
  ['blocks if Debian stays behind', { changes: changes.slice(0, 2) }, ['blocker: base-files would be 12.4 instead of 13.x']],
  ['blocks if proxmox-ve stays behind', { changes: changes.slice(1) }, ['blocker: proxmox-ve would be 8.4.0 instead of 9.x']],
  [
    'blocks if the running kernel is removed',
    { removals: ['proxmox-kernel-6.8.12-15-pve-signed'] },
    ['blocker: proxmox-kernel-6.8.12-15-pve-signed'],
  ],
  [
    'blocks if Ceph changes its release',
    { changes: [...changes, change('ceph-osd', '19.2.3', '20.2.0')] },
    ['blocker: ceph-osd 19.2.3 to 20.2.0'],
  ],
  ['warns about packages that are kept back', { keptBack: ['vim'] }, ['warning: vim']],
];

for (const [title, upgrade, expected] of upgrades)
  test(title, () => assert.deepEqual(summarize(checkSimulatedUpgrade(node, buildTrial(upgrade), true)), expected));

test("blames Debian's kernel package if proxmox-ve would be removed", () => {
  const withDebianKernel = { ...node, installed: { ...installed, 'linux-image-amd64': '6.1' } };
  const [problem] = checkSimulatedUpgrade(withDebianKernel, buildTrial({ removals: ['proxmox-ve'] }), false);
  assert.match(String(problem?.advice ?? ''), /apt-get remove linux-image-amd64$/);
});

test('treats a failed simulation and a failed trial as unknown', () => {
  const trial = knownValue({ failures: [], legacyKeyUris: [], upgrade: unknownValue('unmet dependencies') });
  assert.deepEqual(summarize(checkSimulatedUpgrade(node, trial, false)), ['unknown: unmet dependencies']);
  const facts = { trial: unknownValue('no answer'), unavailable: [], keyrings: [] };
  assert.deepEqual(summarize(checkSources({ sources: [] }, facts)), ['unknown: no answer']);
});

test('warns about third parties that may stop working after the upgrade', () => {
  const sources = translateSources([{ path: 'a.list', lines: ['deb https://vendor.example/Debian_12/ /'] }], []);
  const keyrings = [
    { path: '/new.gpg', rejectedKeys: knownValue([]) },
    { path: '/old.gpg', rejectedKeys: knownValue(['92AD43B0A280E833 is a DSA key']) },
    { path: '/unread.gpg', rejectedKeys: unknownValue('gpg: not found') },
  ];
  const rejectedSignatures = knownValue([{ file: 'vendor.example_InRelease', weakness: 'a version 3 signature' }]);
  assert.deepEqual(
    summarize(checkSources({ sources }, { trial: buildTrial({}, ['http://legacy']), unavailable: [], rejectedSignatures, keyrings })),
    [
      'warning: a.list, line 1: https://vendor.example/Debian_12 /',
      'warning: the key of http://legacy is in /etc/apt/trusted.gpg, which apt 3 does not read',
      'warning: 92AD43B0A280E833 is a DSA key',
      'warning: gpg: not found',
      'warning: vendor.example_InRelease has a version 3 signature',
    ],
  );
});
