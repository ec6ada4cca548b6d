import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { withUpgradedState } from '../../../src/upgrade/state-files.ts';
import { createFileStateStore } from '../../../src/adapters/files/file-store.ts';
import { inventoryPath, readInventory } from '../../../src/engine/inventory/inventory-file.ts';
import { serializeInventory } from '../../../src/engine/inventory/inventory-format.ts';
import { buildGuestRow, buildInventory, buildNodeRow, buildReading, buildUpdate } from '../../model/inventory/rows.ts';
import { cmd, rich } from '../../../src/model/text/rich-text.ts';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-inventory-'));
after(() => rmSync(folder, { recursive: true }));
const store = withUpgradedState(createFileStateStore(folder));

const reading = buildReading({ updates: [buildUpdate({ cves: { known: true, value: ['CVE-2026-1000'] } })] });
const cveFixes = [{ package: 'openssl', version: '3.5.1-2', cves: ['CVE-2026-1000'], state: 'pending', sinceMs: 1 }] as const;
const inventory = buildInventory([buildNodeRow('pve1', { reading, cveFixes }), buildGuestRow(100, 'web', { reading })], {
  cluster: 'prod',
  history: [{ day: '2026-03-10', securityUpdates: 2, unknownMachines: 0 }],
});
const text = serializeInventory(inventory);

async function readContent(content: string) {
  await store.write(inventoryPath, content, 'passing');
  return readInventory(store);
}

test('stores an update that several machines share only once, and reads the inventory back unchanged', async () => {
  assert.equal(text.match(/libssl3/g)?.length, 1);
  assert.deepEqual(await readContent(text), { known: true, value: inventory });
});

test('stores the updates and CVE ids of machines once, although each saw them at another time', async () => {
  const rows = [1, 2, 3].map((atMs) =>
    buildGuestRow(100 + atMs, 'web', {
      reading: buildReading({ updates: reading.updates.map((update) => ({ ...update, firstSeenAtMs: atMs })) }),
      cveFixes: [{ ...cveFixes[0], sinceMs: atMs }],
    }),
  );
  const content = serializeInventory(buildInventory(rows));
  assert.deepEqual([content.match(/libssl3/g)?.length, content.match(/openssl/g)?.length, content.match(/CVE-/g)?.length], [1, 1, 1]);
  assert.deepEqual(await readContent(content), { known: true, value: buildInventory(rows) });
});

test('reads the format of release 0.4.0', async () => {
  const rows = inventory.rows.map((row) => ({ ...row, reading: { ...reading, updates: [0] }, cveFixes: row.cveFixes.map(() => 0) }));
  const content = JSON.stringify({ ...inventory, version: 1, updates: reading.updates, cveFixes, rows });
  assert.deepEqual(await readContent(content), { known: true, value: inventory });
});

for (const name of ['state-folder.json', 'household-state.json'])
  test(`reads the inventories in ${name} of release 0.4.0, and stores them again without loss`, async () => {
    const contents: string[] = [];
    JSON.parse(readFileSync(new URL(`../../released/0.4.0/${name}`, import.meta.url), 'utf8'), (key, value: unknown) => {
      if (key === inventoryPath) contents.push(String(value));
      return value;
    });
    assert.notEqual(contents.length, 0);
    for (const content of contents) {
      const stored = await readContent(content);
      assert.ok(stored.known && stored.value.rows.length > 0);
      assert.deepEqual(await readContent(serializeInventory(stored.value)), stored);
    }
  });

for (const [damage, content, why] of [
  ['empty', '', 'it is not valid JSON'],
  ['truncated', text.slice(0, -20), 'it is not valid JSON'],
  ['not an object', '[]', 'its content is invalid'],
  ['of another version', text.replace('"version":2', '"version":3'), 'version is invalid'],
  ['dated beyond the calendar', text.replace(/"readAtMs":\d+/, '"readAtMs":1e99'), 'rows.0.reading.readAtMs is invalid'],
  ['missing an update', text.replace(',[0]]]', ',[1]]]'), 'the saved list of pending updates is incomplete'],
  ['missing a list of CVEs', text.replace('[["CVE-2026-1000"]]', '[]'), 'the saved list of pending updates is incomplete'],
  ['too large', text.padEnd(33 * 1024 ** 2), 'it is larger than 32 MiB'],
] as const)
  test(`a file that is ${damage} is unknown`, async () => {
    assert.deepEqual(await readContent(content), {
      known: false,
      why: `the update inventory is damaged (${why}); to rebuild it, run: proxroll updates --refresh`,
      explanation: rich`the update inventory is damaged (${why}); to rebuild it, run: ${cmd`proxroll updates --refresh`}`,
    });
  });

test('a file that cannot be read is unknown', async () => {
  mkdirSync(join(folder, 'other', inventoryPath), { recursive: true });
  const result = await readInventory(createFileStateStore(join(folder, 'other')));
  assert.match(result.known ? '' : result.why, /^the update inventory cannot be read \(EISDIR/);
});

test('removes terminal escape sequences from stored text', async () => {
  const result = await readContent(text.replace('Proxmox VE', '\\u001b[2J'));
  assert.equal(result.known && result.value.rows[0]?.release?.name, '[2J 9.1.2');
});

for (const [behaviour, stored, expected] of [
  ['sanitizes advice and keeps its command', rich`on\npve1: ${cmd`pct reboot 100`}`, rich`on pve1: ${cmd`pct reboot 100`}`],
  ['cuts long advice and offers no part of its command', cmd`rm ${'a'.repeat(3000)}`, `rm ${'a'.repeat(1996)}…`],
] as const)
  test(behaviour, async () => {
    const withAdvice = (fix: typeof stored) =>
      buildInventory([
        buildGuestRow(100, 'web', { skipReason: { why: 'it is locked', fix }, reading: buildReading({ manualRestartAdvice: fix }) }),
      ]);
    assert.deepEqual(await readContent(serializeInventory(withAdvice(stored))), { known: true, value: withAdvice(expected) });
  });
