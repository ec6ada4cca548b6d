import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../../sim/runtime/random.ts';
import { blockDevicesQuery } from '../../../../../src/stages/pve/clients/boot/soft-reboot.ts';
import { parsed } from '../../../../clients/command-results.ts';

const rows = [
  ['sda disk ', { name: 'sda', type: 'disk', holdsRoot: false }],
  ['md0 raid1 /mnt/my\\x20data', { name: 'md0', type: 'raid1', holdsRoot: false }],
  ['pve-swap lvm [SWAP]', { name: 'pve-swap', type: 'lvm', holdsRoot: false }],
  ['pve-root lvm /var\\x0a/etc\\x0a/', { name: 'pve-root', type: 'lvm', holdsRoot: true }],
  ['vda disk /', { name: 'vda', type: 'disk', holdsRoot: true }],
] as const;

test('reads any sequence of lsblk rows, and finds the root file system among several mount points', () => {
  const random = new SeededRandom(1).stream('rows');
  for (let round = 0; round < 100; round++) {
    const chosen = Array.from({ length: 1 + random.int(6) }, () => random.pick(rows));
    assert.deepEqual(
      parsed(blockDevicesQuery, chosen.map(([row]) => `${row}\n`).join('')),
      chosen.map(([, device]) => device),
    );
  }
});
