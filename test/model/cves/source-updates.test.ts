import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getKernelImageRelease, groupChangesBySource, hasNewChangelogEntries } from '../../../src/model/cves/source-updates.ts';

type Row = readonly [name: string, from: string | undefined, to: string, source: string, sourceVersion: string];

function group(rows: readonly Row[], installed: Readonly<Record<string, readonly [string, string]>>, runningKernel?: string) {
  return groupChangesBySource(
    rows.map(([name, from, to]) => ({ name, to, ...(from === undefined ? {} : { from }) })),
    {
      available: rows.map(([name, , version, source, sourceVersion]) => ({ name, version, source, sourceVersion, archiveBytes: 1 })),
      installed: new Map(Object.entries(installed).map(([name, [version, sourceVersion]]) => [name, { version, sourceVersion }])),
      runningKernel,
    },
  ).map((update) => [update.source, update.sinceVersion, update.version, update.packages.length, hasNewChangelogEntries(update)]);
}

const bsdutils: Row = ['bsdutils', '1:2.38.1-5+b1', '1:2.38.1-6', 'util-linux', '2.38.1-6'];

test('counts the packages of one source once, from the oldest installed source version', () =>
  assert.deepEqual(
    group(
      [
        ['dmsetup', '2:1.02.185-2', '2:1.02.205-1', 'lvm2', '2.03.31-1'],
        ['lvm2', '2.03.20-1', '2.03.31-1', 'lvm2', '2.03.31-1'],
      ],
      {
        dmsetup: ['2:1.02.185-2', '2.03.16-2'],
        lvm2: ['2.03.20-1', '2.03.20-1'],
      },
    ),
    [['lvm2', '2.03.16-2', '2.03.31-1', 2, true]],
  ));

test("derives the source version from another node's binary version", () =>
  assert.deepEqual(group([bsdutils], { bsdutils: ['1:2.38.1-6', '2.38.1-6'] }), [['util-linux', '2.38.1-5', '2.38.1-6', 1, true]]));

test('finds no new entries in a rebuild', () =>
  assert.deepEqual(group([['bash', '5.2-2+b8', '5.2-2+b13', 'bash', '5.2-2']], { bash: ['5.2-2+b8', '5.2-2'] }), [
    ['bash', '5.2-2', '5.2-2', 1, false],
  ]));

const proxmoxKernel: readonly Row[] = [
  ['proxmox-kernel-6.14.11-4-pve-signed', undefined, '6.14.11-4', 'proxmox-kernel-signed-6.14', '6.14.11+4'],
  ['proxmox-kernel-6.14', '6.14.11-3', '6.14.11-4', 'proxmox-kernel-6.14', '6.14.11-4'],
];

test('compares a signed kernel and its metapackage with the running kernel, not with the newest installed one', () => {
  assert.deepEqual(group(proxmoxKernel, {}, '6.14.8-2-pve'), [['proxmox-kernel-6.14', '6.14.8-2', '6.14.11-4', 2, true]]);
  assert.deepEqual(
    group(
      [['linux-image-6.1.0-59-amd64', undefined, '6.1.195-1', 'linux-signed-amd64', '6.1.195+1']],
      { 'linux-image-6.1.0-50-amd64': ['6.1.176-1', '6.1.176+1'], 'linux-image-6.1.0-52-amd64': ['6.1.180-1', '6.1.180+1'] },
      '6.1.0-50-amd64',
    ),
    [['linux', '6.1.176-1', '6.1.195-1', 1, true]],
  );
});

test('finds no new entries in a kernel that is older than the running one', () =>
  assert.deepEqual(group(proxmoxKernel, {}, '6.17.2-1-pve'), [['proxmox-kernel-6.14', '6.17.2-1', '6.14.11-4', 2, false]]));

test('compares with the installed metapackage if the running kernel is unknown', () =>
  assert.deepEqual(group(proxmoxKernel, {}), [['proxmox-kernel-6.14', '6.14.11-3', '6.14.11-4', 2, true]]));

test('recognises only packages that contain a kernel', () =>
  assert.deepEqual(
    [
      'pve-kernel-5.15.1-1-pve',
      'linux-image-6.1.0-5-amd64-unsigned',
      'linux-image-6.1.0-5-amd64-dbg',
      'linux-image-amd64',
      'proxmox-kernel-6.14',
      'proxmox-kernel-helper',
    ].map(getKernelImageRelease),
    ['5.15.1-1-pve', '6.1.0-5-amd64', undefined, undefined, undefined, undefined],
  ));
