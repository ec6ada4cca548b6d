import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { withUpgradedState } from '../../src/upgrade/state-files.ts';
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import type { InventoryRow } from '../../src/model/inventory/inventory.ts';
import { findUnpatchedGuests } from '../../src/notifications/unpatched-guests.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildContainer } from '../engine/records/nightly-site.ts';

function buildRow(vmid: number, name: string, more: Partial<InventoryRow> = {}, mac = 'a'): InventoryRow {
  const fingerprint = { kind: 'qemu', vmid, name, macs: [mac] } as const;
  return { kind: 'guest', name, title: name, vmid, fingerprint, enrolled: true, cveFixes: [], ...more };
}

const bare = { enrolled: false, exclusion: 'not-enrolled' } as const;
const [wiki, docker] = [buildRow(100, 'wiki'), buildRow(101, 'docker')];

/** Returns what each refresh mentions. */
function listMentions(...refreshes: readonly (readonly InventoryRow[])[]): readonly string[] {
  let known: Parameters<typeof findUnpatchedGuests>[0];
  return refreshes.map((rows) => {
    const { added, dropped, knownGuests } = findUnpatchedGuests(known, rows);
    known = knownGuests;
    return [...added.map(({ name }) => `new ${name}`), ...dropped.map(({ name }) => `dropped ${name}`)].join();
  });
}

for (const [cause, row, expected] of [
  ['is rebuilt under its VMID', buildRow(101, 'cloud', bare, 'b'), 'new cloud'],
  ['is renamed', buildRow(101, 'cloud', bare), 'dropped cloud'],
  ['loses its entry', buildRow(101, 'docker', bare), 'dropped docker'],
  ['is excluded', buildRow(101, 'docker', { enrolled: false, exclusion: 'excluded' }), 'dropped docker'],
  ['gets a system that cannot be patched', buildRow(101, 'docker', { exclusion: 'unsupported' }), 'dropped docker'],
  ['leaves its last schedule', buildRow(101, 'docker', { schedules: [] }), 'dropped docker'],
] as const)
  test(`mentions the only patched guest once, when it runs, if it ${cause}`, () => {
    assert.deepEqual(listMentions([docker], [row], [row]), ['', expected, '']);
    const running = listMentions([wiki, docker], [wiki, { ...row, isStopped: true }], [wiki, row], [wiki, row]);
    assert.deepEqual(running, ['', '', expected, '']);
  });

test('mentions no guest of the first refresh, no new one that is excluded, and none on a site that patches no guests', () => {
  const [cloud, lab] = [buildRow(102, 'cloud', bare), buildRow(103, 'lab', { enrolled: false, exclusion: 'excluded' })];
  assert.deepEqual(listMentions([wiki, { ...cloud, isStopped: true }], [wiki, cloud, lab]), ['', '']);
  assert.deepEqual(listMentions([lab], [lab, cloud]), ['', '']);
});

test('mentions no guest that is deleted, stopped, nameless during a restore, or unreadable for a while', () => {
  const nameless: InventoryRow = { ...docker, ...bare, fingerprint: { kind: 'qemu', vmid: 101 } };
  assert.deepEqual(listMentions([docker], [{ ...docker, isStopped: true }], [nameless], [docker], []), ['', '', '', '', '']);
  const windows = buildRow(101, 'docker', { exclusion: 'unsupported' });
  assert.deepEqual(listMentions([windows], [{ ...docker, readError: 'no answer' }], [windows]), ['', '', '']);
});

test('knows the guests whose VMIDs an earlier release has stored', async () => {
  const rows = [wiki, buildRow(101, 'old', bare), buildRow(102, 'cloud', bare)];
  const clock = new VirtualClock();
  const store = new SimDisk(clock).open();
  await clock.drive(writeInventory(store, { refreshedAtMs: 1, rows, history: [] }));
  await clock.drive(store.write('exposure-alerts.json', '{"reported":[],"knownVmids":[100,101],"refreshedAtMs":1}'));
  const { knownGuests } = JSON.parse((await withUpgradedState(store).read('exposure-alerts.json')) ?? '') as ReturnType<
    typeof findUnpatchedGuests
  >;
  const { added } = findUnpatchedGuests(knownGuests, rows);
  assert.deepEqual(
    added.map(({ name }) => name),
    ['cloud'],
  );
});

test('sends one message when the entry of a guest gets lost', async () => {
  const texts: string[] = [];
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } },
      guests: { 110: buildContainer('wiki') },
    },
    ownNode: 'pve1',
    config: 'guests.patch: { wiki: true }\n',
    mail: { send: ({ text }) => Promise.resolve(void texts.push(text)), probe: () => Promise.resolve() },
  });
  await program.calls(['updates', '--refresh']);
  program.config = 'time_zone: UTC\n';
  await program.calls(['updates', '--refresh']);
  await program.calls(['updates', '--refresh']);
  assert.equal(texts.length, 1);
  assert.match(
    texts[0] ?? '',
    /^wiki is no longer patched \(pve1\)\s+No entry in guests\.patch covers it\.[^]*\n {4}proxroll updates \d+\n/,
  );
});
