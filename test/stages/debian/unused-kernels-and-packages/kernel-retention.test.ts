import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  planPackageCleanUp,
  removesOnlyGivenPackages,
  type KernelInventory,
  type AptRemovalSimulator,
  type KernelRetentionCriteria,
} from '../../../../src/stages/debian/unused-kernels-and-packages/kernel-retention.ts';

const removing = (...removals: readonly string[]) => ({ changes: [], removals, keptBack: [] });
const image = (kernel: string) => `proxmox-kernel-${kernel}-pve-signed`;
const headers = (kernel: string) => `proxmox-headers-${kernel}-pve`;

const inventory: KernelInventory = {
  running: '6.17.4-2-pve',
  expected: '6.17.4-2-pve',
  installed: ['6.14.8-2-pve', '6.17.9-1-pve', '6.17.4-2-pve', '6.17.2-1-pve', '6.14.11-4-pve', '6.8.12-9-pve'],
  selected: [],
};
const defaults: KernelRetentionCriteria = { scope: 'autoremove', kernels: inventory, kernelBefore: undefined, packagesInUse: [] };
const kernels = (more: Partial<KernelInventory>) => ({ kernels: { ...inventory, ...more } });

/** Simulates apt with packages in which each key of `depends` depends on its value. */
function apt(unused: readonly string[], depends: Readonly<Record<string, string>> = {}): AptRemovalSimulator {
  return {
    autoremove: (kept) => Promise.resolve(removing(...unused.filter((name) => !kept.some((one) => one === name || depends[one] === name)))),
    remove: (names) => Promise.resolve(removing(...names)),
  };
}

const debian = kernels({
  running: '6.1.0-18-cloud-amd64',
  expected: '6.1.0-18-cloud-amd64',
  installed: ['6.1.0-18-cloud-amd64', '6.1.0-17-amd64', '6.1.0-1-amd64'],
});

const cases: readonly (readonly [
  title: string,
  input: Partial<KernelRetentionCriteria>,
  removes: readonly string[],
  keeps: readonly string[],
])[] = [
  ['removes unused packages', {}, ['liblzo2-2', 'libfoo:i386'], []],
  [
    'keeps the running kernel and its headers',
    kernels({ expected: '6.17.9-1-pve' }),
    ['liblzo2-2'],
    [image('6.17.4-2'), headers('6.17.4-2')],
  ],
  ['keeps the kernel of the next boot', kernels({ expected: '6.8.12-9-pve' }), [image('6.17.9-1')], [image('6.8.12-9')]],
  ['keeps the newest older kernel as a fallback', {}, [image('6.14.8-2'), image('6.14.11-4')], [image('6.17.2-1'), headers('6.17.2-1')]],
  ['keeps the kernel from before the reboot', { kernelBefore: '6.14.8-2-pve' }, [image('6.14.11-4')], [image('6.14.8-2')]],
  ['keeps the kernel on which a damaged guest last worked', { waysBack: ['6.14.8-2-pve'] }, [image('6.14.11-4')], [image('6.14.8-2')]],
  [
    'keeps selected kernels',
    kernels({ selected: ['6.14.8-2-pve', '6.8.12-9-pve'] }),
    [image('6.14.11-4')],
    [image('6.14.8-2'), image('6.8.12-9')],
  ],
  ['keeps the headers of a kernel that apt keeps', {}, [], [headers('6.14.11-4')]],
  ['removes headers together with their kernel', {}, [image('6.14.8-2'), `${headers('6.14.8-2')}:amd64`], []],
  ['removes headers whose kernel is gone', {}, [headers('6.14.5-1'), 'pve-headers-5.15.158-2-pve', 'pve-kernel-5.15.158-2-pve'], []],
  ['keeps the meta packages of a series with a kernel', {}, [image('6.14.8-2')], ['proxmox-kernel-6.14', 'proxmox-headers-6.14']],
  [
    'removes the meta packages with the last kernel of a series',
    {},
    ['proxmox-kernel-6.8', 'proxmox-headers-6.8', 'pve-kernel-6.8.12-9-pve'],
    [],
  ],
  ['does not take 6.1 for the series of 6.14', {}, ['proxmox-kernel-6.1'], []],
  [
    'keeps the packages that flavours share',
    debian,
    ['linux-image-6.1.0-1-amd64-unsigned', 'linux-headers-6.1.0-1-common', 'linux-headers-6.1.0-180'],
    ['linux-headers-6.1.0-18-common', 'linux-headers-6.1.0-18', 'linux-modules-extra-6.1.0-17-amd64', 'linux-kbuild-6.1'],
  ],
  [
    'keeps all kernel packages if the kernels are unknown',
    { kernels: undefined },
    ['liblzo2-2', 'proxmox-kernel-helper', 'x-linux-image-6.1.0'],
    ['linux-image-6.1.0-17-amd64', 'linux-image-10.1.0'],
  ],
  ['keeps what a node cannot do without', {}, [], ['proxmox-ve', 'pve-manager', 'ceph-osd', 'corosync', 'proxroll']],
  ['keeps a package of which something runs', { packagesInUse: ['redis-server'] }, ['liblzo2-2'], ['redis-server:amd64']],
];
for (const [title, input, removes, keeps] of cases)
  test(title, async () => {
    const unused = [...keeps, ...removes];
    assert.deepEqual(await planPackageCleanUp(unused, { ...defaults, ...input }, apt(unused)), { removes, keeps });
  });

test('leaves other packages alone if only kernels are cleaned up', async () => {
  const unused = ['liblzo2-2', image('6.14.8-2')];
  assert.deepEqual(await planPackageCleanUp(unused, { ...defaults, scope: 'kernels' }, apt(unused)), {
    removes: ['proxmox-kernel-6.14.8-2-pve-signed'],
    keeps: [],
  });
});

test('keeps the kernel that a kept meta package needs, and then its headers', async () => {
  const unused = ['proxmox-kernel-6.14', image('6.14.11-4'), headers('6.14.11-4'), 'liblzo2-2'];
  assert.deepEqual(await planPackageCleanUp(unused, defaults, apt(unused, { 'proxmox-kernel-6.14': image('6.14.11-4') })), {
    removes: ['liblzo2-2'],
    keeps: ['proxmox-kernel-6.14', 'proxmox-kernel-6.14.11-4-pve-signed', 'proxmox-headers-6.14.11-4-pve'],
  });
});

test('removes nothing if apt would remove more than was chosen', async () => {
  const greedy = { ...apt(['a']), remove: () => Promise.resolve(removing('a', 'proxmox-ve')) };
  assert.deepEqual(await planPackageCleanUp(['a'], defaults, greedy), { removes: [], keeps: ['a'] });
});

test('runs no simulation if nothing is unused', async () => {
  const unreachable = { autoremove: () => assert.fail('autoremove'), remove: () => assert.fail('remove') };
  assert.deepEqual(await planPackageCleanUp([], defaults, unreachable), { removes: [], keeps: [] });
});

test('accepts only a removal of exactly the chosen packages', () => {
  assert.equal(removesOnlyGivenPackages(removing('a', 'b'), ['b', 'a']), true);
  assert.equal(removesOnlyGivenPackages(removing('a', 'b'), ['a']), false);
  assert.equal(removesOnlyGivenPackages(removing('a'), ['a', 'b']), false);
  assert.equal(removesOnlyGivenPackages(removing('a', 'c'), ['a', 'b']), false);
  assert.equal(removesOnlyGivenPackages({ ...removing('a'), changes: [{ name: 'c', to: '1', origin: '' }] }, ['a']), false);
});
