import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSimulatedCommand } from '../../../sim/commands/index.ts';
import { parseWorldFile } from '../../../sim/scenario/yaml/parse-world.ts';
import { createTestWorld } from '../test-world.ts';

interface Move {
  readonly from: string;
  readonly to: string;
  /** The memory of a VM in units of 1,000,000,000 bytes, which a gigabit link carries in 8 s. */
  readonly gigabytes: number;
}

/** Starts all migrations at once. Returns the seconds that each has spent on its transfer, without the 7 s to begin and end it. */
async function timeTransfers(link: string, moves: readonly Move[], lostNode?: string): Promise<readonly (number | undefined)[]> {
  const guests = moves.map(({ from, gigabytes }, index) => `${101 + index}: { on: ${from}, memory: ${gigabytes * 1e9} }`);
  const text = `${link}\nnodes: { pve1: {}, pve2: {}, pve3: {}, pve4: {} }\nguests: { ${guests.join(', ')} }`;
  const { world, clock } = createTestWorld(parseWorldFile(text, 'world.yaml'));
  for (const [index, { from, to }] of moves.entries())
    void runSimulatedCommand(world, from, ['qm', 'migrate', `${101 + index}`, to, '--online']);
  if (lostNode !== undefined) {
    await clock.pass(world.latencies.qmMs + 14_000);
    world.boot.cutPower(world.node(lostNode), 'power', false);
  }
  await clock.pass(300_000);
  const findTimeMs = (type: string, vmid: number): number | undefined =>
    world.log.entries.find(({ event }) => event.type === type && 'vmid' in event && event.vmid === vmid)?.atMs;
  return moves.map((_move, index) => {
    const [startMs = 0, endMs] = [findTimeMs('migration.started', 101 + index), findTimeMs('guest.runs', 101 + index)];
    return endMs === undefined ? undefined : Math.round((endMs - startMs) / 1000) - 7;
  });
}

const gigabit = 'link-mbit: 1000';
const move = (from: number, to: number, gigabytes: number): Move => ({ from: `pve${from}`, to: `pve${to}`, gigabytes });

const cases: readonly (readonly [title: string, link: string, moves: readonly Move[], seconds: readonly number[]])[] = [
  ['one migration is as fast as its link', gigabit, [move(1, 2, 3)], [24]],
  ['two migrations share the link of their source', gigabit, [move(1, 2, 3), move(1, 3, 3)], [48, 48]],
  ['two migrations share the link of their target', gigabit, [move(1, 3, 3), move(2, 3, 3)], [48, 48]],
  ['a migration gets the whole link once the other has ended', gigabit, [move(1, 2, 1), move(1, 3, 3)], [16, 32]],
  ['a node sends and receives at full speed', gigabit, [move(1, 2, 3), move(2, 3, 3)], [24, 24]],
  [
    'a migration gets what another cannot use of its share',
    gigabit,
    [move(1, 2, 2), move(1, 4, 1), move(2, 4, 1), move(3, 4, 1)],
    [24, 24, 24, 24],
  ],
  ['the default link carries two migrations at their full speed', '', [move(1, 2, 6), move(1, 3, 6)], [10, 10]],
  ['the default link slows three migrations down', '', [move(1, 2, 5), move(1, 3, 5), move(1, 4, 5)], [12, 12, 12]],
];
for (const [title, link, moves, seconds] of cases) test(title, async () => assert.deepEqual(await timeTransfers(link, moves), seconds));

test('a migration whose target has lost power no longer uses the link', async () => {
  assert.deepEqual(await timeTransfers(gigabit, [move(1, 2, 3), move(1, 3, 3)], 'pve3'), [29, undefined]);
});

test('copied disks use the link too', async () => {
  const text =
    'link-mbit: 100\nnodes: { pve1: {}, pve2: {} }\nguests: { 101: { kind: lxc, on: pve1, storage: local, disk: 1GiB, status: stopped } }';
  const { clock, run } = createTestWorld(parseWorldFile(text, 'world.yaml'));
  assert.equal((await run('pve1', 'pct migrate 101 pve2')).exitCode, 0);
  assert.equal(Math.round(clock.elapsed() / 1000), 86);
});
