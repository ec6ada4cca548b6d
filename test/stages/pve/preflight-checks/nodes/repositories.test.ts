import type { HostFacts, RepositoryFacts } from '../../../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { clusterState, config, node } from '../../../../builders/cluster.ts';
import { runCheck, type CheckInput } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';
import { groupSimilarFindings } from '../../../../../src/report/plan/findings.ts';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProxmoxVeRepository, isThirdPartyRepository } from '../../../../../src/model/packages/repository-origin.ts';

const debian = (suite: string): RepositoryFacts => ({ uri: 'http://deb.debian.org/debian', suite, component: 'main' });
const pve: RepositoryFacts = { uri: 'http://download.proxmox.com/debian/pve', suite: 'trixie', component: 'pve-no-subscription' };
const vendor: RepositoryFacts = { uri: 'https://vendor.example/apt', suite: 'trixie', component: 'tools' };
const having = (...rows: readonly RepositoryFacts[]): Partial<HostFacts> => ({ repositories: knownValue(rows) });
const nodes = (...facts: readonly Partial<HostFacts>[]): CheckInput => ({
  cluster: clusterState({ nodes: facts.map((one, at) => node(`pve${at + 1}`, { facts: one })) }),
});
const adding = (...rows: readonly RepositoryFacts[]) => nodes(having(pve, ...rows));
const otherRelease = /^blocker pve1: pve1 would get packages from another Debian release \|.*; proxroll does not do release upgrades$/;

testFindings('repositories', [
  ...['buster', 'bullseye', 'duke', 'sid', 'oldstable', 'testing', 'unstable'].map(
    (suite) => [`blocks Debian's ${suite}`, adding(debian(suite)), otherRelease] as const,
  ),
  ['accepts a suite of Debian that is no release', adding(debian('experimental'))],
  [
    'names the release check on the old release',
    nodes({ ...having(pve), codename: knownValue('bookworm') }),
    /^blocker pve1: .* instead: proxroll check --release 9$/,
  ],
  ['takes ftp.example for a mirror', adding({ ...debian('bookworm'), uri: 'http://ftp.example/debian' }), otherRelease],
  ['takes ftp2.example for a mirror', adding({ ...debian('bookworm'), uri: 'http://ftp2.example/debian' }), otherRelease],
  [
    'only mentions a vendor of another release',
    adding({ ...vendor, suite: 'bookworm' }),
    /^info pve1: .* \| pve1 runs trixie; configured: https:\/\/vendor\.example\/apt bookworm \|$/,
  ],
  ['judges no vendor if the release is unknown', nodes({ ...having(pve, vendor), codename: unknownValue('no answer') }), /^unknown pve1: /],
  [
    'blocks a repository without a valid signature',
    adding({ ...vendor, trusted: false }, { ...vendor, component: 'more', trusted: false }),
    /^blocker pve1: pve1 accepts packages without a valid signature \| no valid signature: https:\/\/vendor\.example\/apt trixie \|/,
  ],
  [
    'says that there is no repository',
    nodes(having()),
    /^warning pve1: pve1 has no Proxmox VE repository \| no repository is configured \|/,
  ],
  [
    'names the others by component or address',
    nodes(having(debian('trixie'), { ...vendor, component: '' })),
    /\| it only has main and https:\/\/vendor\.example\/apt \|/,
  ],
]);

const [plain, updated] = [having(pve), having(pve, debian('trixie-updates'))];

testFindings('repositories', [
  [
    'compares with the local node',
    { cluster: { ...nodes(plain, updated, updated).cluster, ownNode: 'pve3' } },
    /^blocker pve1: the apt suites of pve1 differ from those of pve3 \| only on pve3: trixie-updates \|/,
  ],
  [
    'compares with the next node if the local one is excluded',
    { ...nodes(updated, plain, updated), config: config({ nodes: { pve1: { patch: false } } }) },
    /^blocker pve3: .* those of pve2 \| only on pve3: trixie-updates \|/,
  ],
  [
    'or if its repositories are unknown',
    nodes({ repositories: unknownValue('no answer') }, plain, updated),
    /^unknown pve1: /,
    /^blocker pve3: .* those of pve2 \|/,
  ],
  [
    'lists the differences of both sides in order',
    nodes(having(pve, debian('trixie-d'), debian('trixie-c')), having(pve, debian('trixie-b'), debian('trixie-a'))),
    /\| only on pve2: trixie-a and trixie-b; only on pve1: trixie-c and trixie-d \|/,
  ],
  ['only warns of a suite that is no release', nodes(plain, having(pve, debian('experimental'))), /^warning pve2: /],
  ["only warns of a vendor's suite", nodes(plain, having(pve, { ...vendor, suite: 'trixie-extra', origin: 'Vendor' })), /^warning pve2: /],
  [
    'blocks a suite of the own release that may be on a mirror',
    nodes(plain, having(pve, { ...vendor, suite: 'trixie-updates' })),
    /^blocker pve2: /,
  ],
  [
    'does not take a suite of another release for one',
    nodes(plain, having(pve, { ...vendor, suite: 'bookworm' })),
    /^info pve2: /,
    /^warning pve2: /,
  ],
]);

testFindings('subscription', [
  ['recognises the enterprise repository on a mirror', adding({ ...vendor, component: 'pve-enterprise' }), /^blocker pve1: /],
  ['recognises it without TLS', adding({ ...vendor, uri: 'http://enterprise.proxmox.com/debian/ceph-squid' }), /^blocker pve1: /],
  [
    'accepts a cache whose address contains it',
    adding({ ...vendor, uri: 'http://cache.example/https://enterprise.proxmox.com/debian/pve' }),
  ],
  ['leaves unknown repositories to their own check', nodes({ repositories: unknownValue('no answer') })],
]);

for (const [path, component, kind] of [
  ['apt', 'pvetest', 'Proxmox VE'],
  ['apt', 'pve-test', 'Proxmox VE'],
  ['debian/pve', 'tools', 'Proxmox VE'],
  ['debian/pve/', 'tools', 'Proxmox VE'],
  ['apt', 'pve-testing', 'a mirror'],
  ['proxmox', 'tools', 'a mirror'],
  ['debian/ceph-squid', 'tools', 'a mirror'],
  ['debian', 'non-free', 'a mirror'],
  ['debian-security/', 'non-free-firmware', 'a mirror'],
  ['apt', 'not-pve-test', 'a third party'],
  ['apt', 'pvetesting', 'a third party'],
  ['debian/pve/tools', 'tools', 'a third party'],
  ['debian/tools', 'main', 'a third party'],
  ['debian', 'domain', 'a third party'],
  ['debian', 'mainline', 'a third party'],
] as const)
  test(`an unfetched repository at /${path} with the component ${component} is ${kind}`, () => {
    const row = { uri: `http://host.example/${path}`, suite: 'trixie', component };
    assert.deepEqual([isProxmoxVeRepository(row), isThirdPartyRepository(row)], [kind === 'Proxmox VE', kind === 'a third party']);
  });

test('an official address, or an origin that begins with Debian, is no third party', () => {
  const rows = [
    { ...vendor, uri: 'http://snapshot.debian.org/archive' },
    { ...vendor, origin: 'Debian Backports' },
    { ...vendor, origin: 'Tools for Debian' },
  ];
  assert.deepEqual(rows.map(isThirdPartyRepository), [false, false, true]);
});

test('new nodes without a subscription are shown as one finding', () => {
  const enterprise = { uri: 'https://enterprise.proxmox.com/debian/pve', suite: 'trixie', component: 'pve-enterprise' };
  const facts = { ...having(enterprise), subscribed: knownValue(false) };
  assert.deepEqual(
    groupSimilarFindings(runCheck('subscription', nodes(facts, facts, facts))).map((group) => group.map(({ subject }) => subject)),
    [['pve1', 'pve2', 'pve3']],
  );
});
