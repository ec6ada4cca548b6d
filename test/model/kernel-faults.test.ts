import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import fc from 'fast-check';
import { classifyKernelMessage, isKernelFault, type KernelMessageClass } from '../../src/model/kernels/kernel-faults.ts';
import { listNewKernelErrors } from '../../src/model/kernels/kernel-messages.ts';

function readLines(file: string, isHarmless: boolean): readonly string[] {
  const rows = readFileSync(new URL(`kernel-lines/${file}.tsv`, import.meta.url), 'utf8')
    .trim()
    .split('\n');
  return rows.map((row) => row.split('\t')).flatMap(([label, , , line = '']) => ((label === 'harmless') === isHarmless ? [line] : []));
}

for (const [file, harmlessCount, heldCount] of [
  ['development', 103, 31],
  ['held-out-1', 24, 11],
  ['held-out-2', 46, 8],
  ['held-out-3', 19, 19],
] as const) {
  test(`holds no kernel back for a harmless line of the ${file} set`, () => {
    const lines = readLines(file, true);
    assert.deepEqual([lines.length, lines.filter(isKernelFault)], [harmlessCount, []]);
  });

  test(`holds a kernel back for ${heldCount} faulty lines of the ${file} set, and warns of the others`, () => {
    const classes = readLines(file, false).map(classifyKernelMessage);
    assert.deepEqual([classes.filter((one) => one === 'fault').length, classes.includes('external')], [heldCount, false]);
  });
}

const examples: readonly (readonly [line: string, expected: KernelMessageClass])[] = [
  ['Memory cgroup out of memory: Killed process 7 (soft lockup) total-vm:4212340kB', 'external'],
  ['Out of memory: Killed process 7 (kvm) total-vm:4212340kB', 'unclear'],
  ['EXT4-fs (dm-7): write access unavailable, skipping orphan cleanup', 'external'],
  ['I/O error, dev nbd0, sector 0 op 0x0:(READ)', 'external'],
  ['I/O error, dev fd0, sector 0 op 0x0:(READ)', 'unclear'],
  ['Buffer I/O error on dev dm-9, logical block 5, lost async page write', 'unclear'],
  ['I/O error, dev nvme0n1, sector 2048 op 0x1:(WRITE)', 'fault'],
  ['EXT4-fs error (device loop2): ext4_lookup:1855: inode #2: comm tar: deleted inode referenced', 'external'],
  ['EXT4-fs error (device dm-1): ext4_lookup:1855: inode #2: comm tar: deleted inode referenced', 'fault'],
  ['DMAR: [DMA Read NO_PASID] Request device [03:00.0] fault addr 0x791dc000', 'fault'],
  ['i40e 0000:41:00.0: Error I40E_AQ_RC_ENOSPC adding RX filters on PF, promiscuous mode forced on', 'unclear'],
  ['nvme nvme0: failed to allocate host memory buffer.', 'unclear'],
  ['# #:#:#.# eno1: Detected Hardware Unit Hang:', 'fault'],
];
for (const [line, expected] of examples) test(`calls "${line}" ${expected}`, () => assert.equal(classifyKernelMessage(line), expected));

test('finds a message in a baseline of 0.6.0, whatever its numbers and its disk', () => {
  const stored = ['I/O error, dev sda1, sector # op #:(READ) size 512kB vcpu0'];
  const isKnown = (number: number, disk: string): boolean =>
    listNewKernelErrors(stored, [
      `I/O error, dev ${disk}, sector ${number} op 0x${number.toString(16)}:(READ) size ${number}kB vcpu${number}`,
    ]).length === 0;
  fc.assert(fc.property(fc.nat(), fc.stringMatching(/^sd[a-z]{1,2}\d?$/), isKnown), { seed: 1 });
});
