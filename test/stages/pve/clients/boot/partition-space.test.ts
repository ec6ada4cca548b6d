import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { NodeSpec } from '../../../../../sim/world/spec.ts';
import { bootPartitionSpaceQuery } from '../../../../../src/stages/pve/clients/boot/partition-space.ts';
import { SimulatedProgram } from '../../../../cli/simulated-program.ts';
import { parsed } from '../../../../clients/command-results.ts';

const formatPartition = (clusters: string): string =>
  `      4096 bytes per cluster\n/dev/disk/by-uuid/1A2B-3C4D: 1 files, ${clusters} clusters\n`;

test('reads the size of the kernel and the free space, and leaves out a partition without a summary', () => {
  const text = `kernel file 14\nkernel file 80\n       512 bytes per cluster\n${formatPartition('25601/130811')}end\n`;
  assert.deepEqual(parsed(bootPartitionSpaceQuery, text), { kernelBytes: 94, partitions: [{ uuid: '1A2B-3C4D', freeBytes: 430_940_160 }] });
});

test('counts the unused clusters', () => {
  const holds = (used: number, free: number): boolean =>
    parsed(bootPartitionSpaceQuery, `${formatPartition(`${used}/${used + free}`)}end\n`).partitions[0]?.freeBytes === free * 4096;
  fc.assert(fc.property(fc.nat(), fc.nat(), holds), { seed: 1 });
});

const newKernel = '6.14.11-5-pve';
const situations: readonly (readonly [what: string, node: NodeSpec, config: string, isBlocked: boolean])[] = [
  ['a kernel that does not fit', { newKernel, espFreeMib: 109 }, '', true],
  ['a kernel that fits below the limit for /boot', { newKernel, espFreeMib: 110 }, '', false],
  ['a lowered limit', { newKernel, espFreeMib: 109 }, 'limits.boot_free_mib: 100', false],
  ['a full partition without a pending kernel', { espFreeMib: 1 }, '', false],
];
for (const [what, node, config, isBlocked] of situations)
  test(`${what} ${isBlocked ? 'blocks' : 'passes'} the check`, async () => {
    const world = { nodes: { pve1: { esps: ['1A2B-3C4D'], pending: [{ name: 'tzdata', from: '1', to: '2' }], ...node } }, guests: {} };
    const { exit, out } = await (await SimulatedProgram.make({ world, ownNode: 'pve1', config })).calls(['check']);
    assert.equal(exit !== 0, isBlocked, out);
    assert.equal(/boot partition 1A2B-3C4D of pve1 has too little space/.test(out), isBlocked || node.newKernel === undefined, out);
  });

test('a rehearsal meets the full partition too', async () => {
  const world = { nodes: { pve1: { esps: ['1A2B-3C4D'], newKernel, espFreeMib: 120, kernelMib: 130 } }, guests: {} };
  const { out } = await (await SimulatedProgram.make({ world, ownNode: 'pve1', config: '' })).calls(['rehearse']);
  assert.match(out.replaceAll(/\s+/g, ' '), /120 MiB free; 143 MiB required/);
});
