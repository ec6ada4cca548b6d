import type { BootPartition, HostFacts, KernelFacts } from '../../../../../src/model/cluster/node.ts';
import { knownValue, mapQueryResult, unknownValue } from '../../../../../src/model/query-result.ts';
import { gib, mib } from '../../../../../src/model/text/format.ts';
import { emptyPackageSet, packageSet } from '../../../../builders/cluster.ts';
import { beforeNodeScope, clusterWithNodeFacts } from '../check-table.ts';
import { testFindings } from '../finding-table.ts';

const root = { mountPoint: '/', totalBytes: 45 * gib, freeBytes: 30 * gib };
const withFree = (mountPoint: string, freeBytes: number, facts: Partial<HostFacts> = {}) =>
  clusterWithNodeFacts({ fileSystems: knownValue([root, { mountPoint, totalBytes: 10 * gib, freeBytes }]), ...facts });
const full = (pending: HostFacts['pending']) => clusterWithNodeFacts({ fileSystems: knownValue([{ ...root, freeBytes: 0 }]), pending });
const nothingPending = full(knownValue(emptyPackageSet));
const unknown = clusterWithNodeFacts({ fileSystems: unknownValue('df failed') });

for (const check of ['root-space', 'boot-space', 'archive-space'] as const)
  testFindings(check, [
    ['blocks at the start, because a refresh may find updates', nothingPending, /^blocker pve2: /],
    ['accepts a full disk once nothing is left to install', { ...nothingPending, scope: beforeNodeScope('pve2') }],
    [
      'blocks if the pending packages are unknown',
      { ...full(unknownValue('no answer')), scope: beforeNodeScope('pve2') },
      /^blocker pve2: /,
    ],
  ]);

testFindings('root-space', [
  [
    'does not trust a size of zero',
    clusterWithNodeFacts({ fileSystems: knownValue([{ ...root, totalBytes: 0, freeBytes: 0 }]) }),
    /^unknown pve2: /,
  ],
]);

const kernel = knownValue<KernelFacts>({
  running: '6.14.8-2-pve',
  expected: '6.14.8-2-pve',
  pinned: false,
  installed: [],
  loader: { kind: 'grub' },
});

testFindings('boot-space', [
  ['accepts exactly the limit', withFree('/boot', 200 * mib)],
  ['judges /boot with plain GRUB', withFree('/boot', 0, { kernel }), /^blocker pve2: \/boot on pve2 /],
  ['leaves unknown space to the check of the root', unknown],
]);

const fetchBytes = knownValue(100 * mib);

testFindings('archive-space', [
  ['accepts the download with 64 MiB to spare', withFree('/var', 164 * mib, { fetchBytes })],
  ['blocks with less', withFree('/var', 163 * mib, { fetchBytes }), /^blocker pve2: .*; 100 MiB to download \|/],
  ['assumes a large download if apt cannot tell', withFree('/var', gib - 1), /^blocker pve2: .*; 1 GiB required \|/],
  ['leaves unknown space to the check of the root', unknown],
]);

const newKernel = knownValue(packageSet('proxmox-kernel-6.17.4-2-pve-signed'));
const withPartition = (partition: BootPartition) =>
  clusterWithNodeFacts({
    kernel: mapQueryResult(kernel, (facts): KernelFacts => ({ ...facts, loader: { kind: 'managed', partitions: [partition] } })),
    pending: newKernel,
    bootSpace: knownValue({ partitions: [{ uuid: 'FULL', freeBytes: 0 }] }),
  });
testFindings('boot-space', [
  [
    'names the kernels on a full boot partition',
    withPartition({ uuid: 'FULL', versions: ['6.8', '6.14'] }),
    /^blocker pve2: .*it holds 6.8, 6.14 /,
  ],
  [
    'warns of a boot partition that cannot be read',
    withPartition({ uuid: 'OTHER', versions: [] }),
    /^warning pve2: .*OTHER of pve2 is unknown/,
  ],
  ['ignores a boot partition that has the kernel', withPartition({ uuid: 'OTHER', versions: ['6.17.4-2-pve'] })],
  ['ignores a boot partition that is gone', withPartition({ uuid: 'OTHER', versions: [], gone: true })],
]);
