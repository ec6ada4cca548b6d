import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import type { PackageSpec } from '../../sim/world/spec.ts';
import { configSchema } from '../../src/config/schema.ts';
import { SimulatedNode } from '../../src/demo/simulated-node.ts';
import { inventoryPath, readInventory } from '../../src/engine/inventory/inventory-file.ts';
import { saveRefreshedInventory } from '../../src/inventory/save.ts';
import type { Inventory, InventoryRow } from '../../src/model/inventory/inventory.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildGuestRow, buildInventory, buildReading, buildUpdate, inventoryNowMs } from '../model/inventory/rows.ts';

const origin = 'Debian-Security:13/stable-security';

async function refreshGuests(count: number, packages: number, cves: number) {
  const changelog = Array.from({ length: cves }, (_, index) => `CVE-2026-${20_000 + index}`);
  const pending = Array.from({ length: packages }, (_, index) => ({
    name: `part${index}`,
    source: 'big',
    from: '1-1',
    to: '1-2',
    origin,
    changelog,
  }));
  const guest = { kind: 'lxc', on: 'pve1', memoryBytes: 2 ** 28, inside: { pending } } as const;
  const guests = Object.fromEntries(Array.from({ length: count }, (_, index) => [1000 + index, { ...guest, name: `g${index}` }]));
  const world = { name: 'prod', nodes: { pve1: {}, pve2: {}, pve3: {} }, guests };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: 'guests.patch.all: true' });
  const { out } = await program.calls(['updates', '--refresh']);
  return { out: out.replaceAll(/\s+/g, ' '), bytes: program.disk.files.get(inventoryPath)?.length ?? Number.NaN };
}

test('a further guest with the same kernel-sized update adds less than 1 KB', async () => {
  const [few, more] = [await refreshGuests(2, 4, 500), await refreshGuests(6, 4, 500)];
  assert.ok(more.bytes - few.bytes < 4000, `four guests add ${more.bytes - few.bytes} bytes`);
});

test('a guest with too much data is unknown and says why, and the others stay visible', async () => {
  const { out } = await refreshGuests(1, 230, 9000);
  assert.match(out, /ct 1000 \(g0\) unknown 230 or more/);
  assert.match(out, /ct 1000 \(g0\): it reports more than the inventory stores for one machine/);
  assert.match(out, /pve2 up to date/);
});

test('a refresh that began before a run and ends after it keeps the result of the run', async () => {
  const slow = Array.from({ length: 100 }, (_, index): PackageSpec => ({
    name: `p${index}`,
    from: '1',
    to: '2',
    changelog: 'unreachable',
  }));
  const node = new SimulatedNode({
    world: {
      name: 'prod',
      nodes: { pve1: {}, pve2: { pending: [{ name: 'openssl', from: '1', to: '2', origin }] }, pve3: {} },
      guests: { 201: { kind: 'lxc', name: 'slow', on: 'pve1', inside: { pending: slow } } },
    },
    node: 'pve1',
    config: configSchema.parse({ guests: { patch: { 201: 'slow' } } }),
    seed: 1,
    startMs: Date.UTC(2027, 2, 7, 5),
    version: '1.2.3',
    getNextTimerStartMs: (nowMs) => nowMs + 1e8,
    onError: (error) => assert.fail(String(error)),
  });
  node.disk.files.set('request.env', 'PROXROLL_ARGS=--node pve2\n');
  const ended: string[] = [];
  const refresh = node.runCommand(['updates', '--refresh']).finally(() => ended.push('refresh'));
  const run = node.clock.sleep(20_000).then(() => node.startService().finally(() => ended.push('run')));
  while (ended.length < 2) {
    await node.clock.drive(node.clock.sleep(1000));
    // Commands load modules on demand, which takes real time.
    await new Promise((resolve) => setImmediate(resolve));
  }
  await run;
  assert.deepEqual(ended, ['run', 'refresh']);
  assert.match(await refresh, /^pve2 +up to date .* 2027-03-07/m);
});

const at = (minute: number) => inventoryNowMs + (minute - 60) * 60_000;
/** Builds the row of a guest that was checked in this minute of the past hour, and whose only update is named after that minute. */
const checked = (minute: number, overrides: Partial<InventoryRow> = {}, vmid = 100) =>
  buildGuestRow(vmid, 'web', {
    checkedAtMs: at(minute),
    reading: buildReading({ readAtMs: at(minute), updates: [buildUpdate({ name: `from-${minute}` })] }),
    ...overrides,
  });
const listed = (minute: number, ...rows: readonly InventoryRow[]) => buildInventory(rows, { listedAtMs: at(minute) });

function createDisk() {
  const clock = new VirtualClock({ startMs: inventoryNowMs });
  const disk = new SimDisk(clock);
  return { clock, disk, save: (inventory: Inventory) => saveRefreshedInventory({ store: disk.open(), clock }, inventory) };
}

const overlaps: readonly (readonly [title: string, first: Inventory, second: Inventory, expected: readonly string[]])[] = [
  [
    'each machine keeps its later check',
    listed(1, checked(2), checked(9, {}, 101)),
    listed(3, checked(4), checked(5, {}, 101)),
    ['100 from-4', '101 from-9'],
  ],
  ['the later listing decides which guests exist', listed(1, checked(9)), listed(3, checked(4, {}, 101)), ['101 from-4']],
  [
    'a later failure keeps the newest reading beside its error',
    listed(1, checked(2)),
    listed(3, checked(0, { checkedAtMs: at(4), readError: 'stopped' })),
    ['100 from-2 stopped'],
  ],
  [
    'a new guest inherits nothing from the one that had its VMID',
    listed(1, checked(2)),
    listed(3, {
      kind: 'guest',
      name: 'db',
      title: 'db',
      vmid: 100,
      enrolled: true,
      checkedAtMs: at(4),
      readError: 'stopped',
      cveFixes: [],
    }),
    ['100 stopped'],
  ],
  [
    'a failed refresh of the package lists is remembered',
    listed(1, checked(2, { lastListRefresh: { atMs: at(3), error: 'no-route' } })),
    listed(3, checked(4, { lastListRefresh: { atMs: at(0) } })),
    ['100 from-4 no-route'],
  ],
];
const describeRows = ({ rows }: Inventory) =>
  rows.map(({ vmid, reading, readError, lastListRefresh }) =>
    [vmid, reading?.updates[0]?.name, readError, lastListRefresh?.error].filter(Boolean).join(' '),
  );

for (const [title, first, second, expected] of overlaps)
  test(`when two refreshes save at once, in either order, ${title}`, async () => {
    for (const order of [
      [first, second],
      [second, first],
    ]) {
      const { clock, disk, save } = createDisk();
      await clock.drive(Promise.all(order.map(save)));
      const stored = await readInventory(disk.open());
      assert.deepEqual(stored.known && describeRows(stored.value), expected);
    }
  });

test('what was stored while the clock was ahead does not outrank a refresh', async () => {
  const { clock, save } = createDisk();
  await clock.drive(save(listed(5000, checked(5000, { lastPatchedAtMs: at(4999) }), checked(5000, {}, 101))));
  const saved = await clock.drive(save(listed(3, checked(4, { lastPatchedAtMs: at(2) }))));
  assert.deepEqual([describeRows(saved), saved.rows[0]?.lastPatchedAtMs], [['100 from-4'], at(2)]);
});

test('gives up after a minute if the lock is not released, and writes nothing', async () => {
  const { clock, disk, save } = createDisk();
  await disk.open().lock('inventory');
  await assert.rejects(clock.drive(save(listed(1))), { name: 'InventoryBusyError' });
  assert.deepEqual([clock.now() - inventoryNowMs, disk.files.size], [60_000, 0]);
});

test('releases the lock if the disk is full', async () => {
  const { clock, disk, save } = createDisk();
  disk.freeBytes = 0;
  await assert.rejects(clock.drive(save(listed(1))), { name: 'DiskFullError' });
  assert.notEqual(await disk.open().lock('inventory'), 'busy');
});
