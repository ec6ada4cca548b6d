import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canNodeDoWithout } from '../../../src/engine/package-lists/node-repositories.ts';
import type { RepositoryFacts } from '../../../src/model/cluster/node.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { clusterState, node } from '../../builders/cluster.ts';
import { createAnsweringHost } from '../../support/answering-host.ts';

const withoutLists = { uri: 'https://apt.example.org', suite: 'stable', component: 'main', origin: 'Example' };
const vendor = { ...withoutLists, trusted: true };
const debian = { uri: 'http://deb.debian.org/debian', suite: 'trixie', component: 'main', origin: 'Debian', trusted: true };
const ownersCommand = '--search /lib/modules /usr/lib/modules /usr/src/*/dkms.conf /usr/share/perl5/PVE/Storage/Custom';

interface Situation {
  readonly broken?: readonly RepositoryFacts[];
  readonly areOthersRefreshed?: boolean;
  /** The packages with kernel modules, or an exit code. */
  readonly owners?: string | number;
  readonly offers?: string | number;
  readonly on?: string;
}

function offer(name: string, { uri, suite }: RepositoryFacts): string {
  return ` ${name} | 1.0 | ${uri} ${suite}/main amd64 Packages\n`;
}

const cases: readonly (readonly [string, Situation, boolean])[] = [
  ["a vendor's repository", {}, true],
  ['a repository that has stopped the whole refresh', { areOthersRefreshed: false }, false],
  ["Debian's repository", { broken: [vendor, { ...debian, suite: 'trixie-updates' }] }, false],
  ['a mirror of Proxmox VE', { broken: [vendor, { ...vendor, component: 'pve-no-subscription' }] }, false],
  ["Ceph's repository", { broken: [{ ...vendor, uri: 'https://download.ceph.com' }] }, false],
  ['a mirror of security fixes', { broken: [{ ...vendor, suite: 'trixie-security' }] }, false],
  ['a repository that is not in its sources', { on: 'pve1', offers: offer('nic-dkms', debian) }, false],
  ['a repository while its sources are unknown', { on: 'pve9' }, false],
  ['a repository while dpkg fails', { owners: 2 }, false],
  ['a repository while apt-cache fails', { offers: 100 }, false],
  ["a driver's repository", { offers: offer('libc6', debian) + offer('nic-dkms', vendor) }, false],
  [
    'a repository without lists, beside a driver of unknown origin',
    { broken: [vendor, { ...withoutLists, suite: 'beta' }], owners: 'pve-firmware, nic-pve-dkms' },
    false,
  ],
  [
    'a repository without lists, beside a driver from Debian',
    { broken: [withoutLists], offers: offer('libc6', debian) + offer('nic-dkms', debian) },
    true,
  ],
  ['a repository with some of its lists', { broken: [vendor, withoutLists] }, true],
];
for (const [what, situation, expected] of cases)
  test(`a node ${expected ? 'can' : 'cannot'} do without ${what}`, async () => {
    const {
      broken = [vendor],
      areOthersRefreshed = true,
      owners = 'proxmox-kernel-6.17, nic-dkms',
      offers = offer('libc6', debian),
      on = 'pve2',
    } = situation;
    const cluster = clusterState({ nodes: [node('pve1'), node('pve2', { facts: { repositories: knownValue([debian, ...broken]) } })] });
    const host = createAnsweringHost(on, {
      [ownersCommand]: typeof owners === 'number' ? owners : `${owners}: /lib/modules\n`,
      'madison libc6 pve-manager ceph-common nic-': offers,
    });
    const names = broken.map(({ uri, suite }) => `${uri} ${suite}`);
    assert.equal(await canNodeDoWithout({ names, areOthersRefreshed }, host, cluster), expected);
  });
