import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../src/model/query-result.ts';
import type { MachineProblem } from '../../src/model/records/open-problems.ts';
import { emptyHtml } from '../../src/report/html/markup.ts';
import { readWebUiStoredData } from '../../src/web/page-data.ts';
import { renderHomeSections } from '../../src/web/views/home.ts';
import { renderInventoryHeading, toDisplayedInventory } from '../../src/web/views/inventory/inventory-summary.ts';
import { renderProblemCards } from '../../src/web/views/inventory/open-problems.ts';
import { toJournalEntries, untilReboot } from '../report/run-fixtures.ts';
import { answering } from './page-fixture.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';

const problem: MachineProblem = { machine: 'nas', kind: 'damage', summary: '<db> is down', steps: [{ text: 'mend it' }], sinceMs: 0 };
const empty = await readWebUiStoredData(new SimDisk(new VirtualClock()).open());
const inventory = toDisplayedInventory({
  stored: { ...empty, inventory: knownValue({ refreshedAtMs: 0, rows: [], history: [] }), problems: knownValue([problem]) },
  nowMs: 0,
  serverStartedAtMs: 0,
  isServiceActive: false,
});

test('a card shows the age, the cause and the first step, and folds the rest away', () => {
  assert.match(
    renderProblemCards([problem], 3 * 86_400_000).source,
    /nas needs repair[^]*&lt;db&gt; is down[^]*Mend it[^]*nas, since [^]*<details/,
  );
});

test('the card of a guest links to its how-to', () => {
  assert.match(renderProblemCards([{ ...problem, vmid: 101 }], 0).source, /<a href="\/manual#docs\/how-to\/guest-is-down"[^>]*>What to do/);
});

test('the card of an excluded machine says that it is not watched, and does not advise a refresh', () => {
  const { source } = renderProblemCards([{ ...problem, isUnwatched: true }], 0);
  assert.match(source, /nas needs repair \(no longer watched\)/);
  assert.doesNotMatch(source, /--refresh/);
});

test('the headline counts a problem that has no row', () => {
  assert.match(renderInventoryHeading(inventory, 0, emptyHtml).source, /Action needed[^]*1 machine needs attention/);
});

test('open problems stand below the map of a working run', async (context) => {
  const page = await answering(toJournalEntries(untilReboot));
  context.after(() => page.close());
  const stored = { ...(await readWebUiStoredData(page.store)), problems: knownValue([problem]) };
  const viewer = { name: 'root@pam', token: '', findMissing: () => [] } as unknown as Parameters<typeof renderHomeSections>[1];
  const { cluster } = renderHomeSections({ stored, nowMs: page.now(), serverStartedAtMs: 0, isServiceActive: true }, viewer, inventory);
  assert.match(cluster.source, /nas needs repair/);
});
