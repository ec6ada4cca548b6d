/** Whenever an enrolled machine is unknown, stale, skipped, out of support or has anything pending, no output may say that all is well. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { configSchema } from '../../src/config/schema.ts';
import { writeInventory } from '../../src/engine/inventory/inventory-file.ts';
import { addInventoryToMetrics } from '../../src/metrics/inventory-metrics.ts';
import { formatPrometheusMetrics } from '../../src/metrics/prometheus-format.ts';
import { getInventoryRowId, type Inventory, type InventoryRow, type UpdateReading } from '../../src/model/inventory/inventory.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { runFakeCli } from '../cli/fake-environment.ts';
import { buildGuestRow, buildInventory, buildNodeRow, buildUpdate, inventoryNowMs } from '../model/inventory/rows.ts';
import { answering } from '../web/page-fixture.ts';
import { getPageText } from '../web/page-text.ts';
import { summarizeSchedules, writeScheduleSummary } from '../../src/web/status-api/schedule-summary.ts';

const dayMs = 86_400_000;
type Problem = (row: InventoryRow) => InventoryRow;
const withReading =
  (changes: Partial<UpdateReading>): Problem =>
  (row) =>
    row.reading === undefined ? row : { ...row, reading: { ...row.reading, ...changes } };

/** With these problems, nothing can be known about the number of pending updates. */
const missingData: readonly Problem[] = [
  ({ reading: _, ...row }) => row,
  (row) => ({ ...row, readError: 'it does not answer' }),
  withReading({ readAtMs: inventoryNowMs - 3 * dayMs }),
  withReading({ readAtMs: inventoryNowMs + dayMs }),
  withReading({ listsFetchedAtMs: knownValue(inventoryNowMs - 3 * dayMs) }),
  withReading({ listsFetchedAtMs: unknownValue('its package lists have never been fetched') }),
];
const otherProblems: readonly Problem[] = [
  ...(['security', 'unclassified', 'other'] as const).map((kind) => withReading({ updates: [buildUpdate({ class: kind })] })),
  withReading({ updates: [buildUpdate({ class: 'other', skippedByConfig: true })] }),
  withReading({ keptBack: ['libc6'] }),
  withReading({ unnamedUpdates: 3 }),
  withReading({ restartReasons: knownValue(['a new kernel is installed']) }),
  withReading({ restartReasons: unknownValue('no answer') }),
  (row) => ({ ...row, skipReason: { why: 'it is on hold' } }),
  (row) => ({ ...row, drainedSinceMs: inventoryNowMs - dayMs }),
  (row) => ({ ...row, release: { name: 'Proxmox VE 7.4', supportEndsOn: '2024-07-31' } }),
];

const config = configSchema.parse({});

async function printCommand(inventory: Inventory, ...argv: readonly string[]): Promise<string> {
  const { out, exit } = await runFakeCli(argv, {
    columns: 200,
    environment: { clock: { now: () => inventoryNowMs, elapsed: () => 0, sleep: () => Promise.resolve() } },
    actions: {
      readInventory: () => Promise.resolve(knownValue(inventory)),
      isServiceActive: () => Promise.resolve(false),
      readRuns: () => Promise.resolve([]),
      explainPatching: () => Promise.resolve({ known: false, why: 'the cluster cannot be read' }),
      holds: () => Promise.resolve([]),
      readLastStart: () => Promise.resolve(undefined),
      readSchedules: () => Promise.resolve(undefined),
      getNextTimerStart: () => Promise.resolve(undefined),
    },
  });
  assert.ok(exit === 0 || (exit === 6 && argv[0] === 'status'), `${argv.join(' ')} exits with ${exit}`);
  return out;
}

async function openWebPages(inventory: Inventory, ...paths: readonly string[]): Promise<readonly string[]> {
  const page = await answering([], { sinceMs: inventoryNowMs - Date.now() });
  try {
    await writeInventory(page.store, inventory);
    await writeScheduleSummary(page.store, summarizeSchedules([], [], false, inventoryNowMs));
    return await Promise.all(paths.map(async (path) => (await page.get(path)).body));
  } finally {
    page.close();
  }
}

/** Collects what each output says about the whole inventory and about the machine named `subject`. */
async function collectClaims(inventory: Inventory) {
  const overview = await printCommand(inventory, 'updates');
  const { machines, ...summary } = JSON.parse(await printCommand(inventory, 'updates', '--json')) as { machines: { name: string }[] };
  const live = { packages: 0, security: 0 };
  const before = {
    version: '1.2.3',
    cluster: 'prod',
    nodes: inventory.rows.flatMap(({ kind, name }) => (kind === 'node' ? { node: name, ...live } : [])),
    machines: inventory.rows.flatMap(({ kind, title }) => (kind === 'guest' ? { machine: title, stage: 'guests', ...live } : [])),
  };
  const metrics = await formatPrometheusMetrics(addInventoryToMetrics(before, inventory, config, inventoryNowMs));
  const pickLines = (text: string) => text.split('\n').filter((line) => line.includes('subject'));
  const subjectId = inventory.rows.filter(({ name }) => name === 'subject').map(getInventoryRowId);
  const [webOverview = '', webDetails = ''] = await openWebPages(inventory, '/?q=subject', `/machines/${subjectId.join()}`);
  const [aboveRows = '', webRow = '', belowRows = ''] = webOverview.split(/<\/?tbody>/);
  return {
    webSummary: aboveRows + belowRows,
    webRow: getPageText(webRow),
    webDetails,
    headline: overview.split('\n\n')[0] ?? '',
    row: pickLines(overview).join('\n'),
    details: await printCommand(inventory, 'updates', 'subject'),
    json: JSON.stringify(summary),
    jsonRow: JSON.stringify(machines.find(({ name }) => name === 'subject')),
    status: await printCommand(inventory, 'status'),
    statusJson: JSON.stringify(JSON.parse(await printCommand(inventory, 'status', '--json')), (key, value: unknown) =>
      key === 'machines' ? (value as typeof machines).filter(({ name }) => name === 'subject') : value,
    ),
    metrics: pickLines(metrics).join('\n'),
  };
}

test('every output says up to date if all machines are', async () => {
  for (const [output, text] of Object.entries(await collectClaims(buildInventory([buildNodeRow('subject')]))))
    assert.match(text, /up.to.date/i, output);
});

test('no output says up to date if one enrolled machine has any problem, and missing data is never 0', async () => {
  const problems = fc.shuffledSubarray([...missingData, ...otherProblems], { minLength: 1, maxLength: 3 });
  const property = fc.asyncProperty(fc.boolean(), problems, fc.nat(3), async (isNode, chosen, healthy) => {
    const subject = chosen.reduce((row, add) => add(row), isNode ? buildNodeRow('subject') : buildGuestRow(100, 'subject'));
    const others = Array.from({ length: healthy }, (_, index) => buildNodeRow(`pve${index}`));
    const claims = await collectClaims(buildInventory([...others, subject]));
    for (const [output, text] of Object.entries(claims)) assert.doesNotMatch(text, /up.to.date/i, output);
    assert.doesNotMatch(claims.webSummary + claims.webDetails, /badge good/);
    if (!chosen.some((problem) => missingData.includes(problem))) return;
    assert.doesNotMatch(claims.metrics, / 0$/m);
    assert.doesNotMatch(claims.row, / 0 /);
    assert.doesNotMatch(claims.webRow, / 0 /);
    // A total may be 0 only for the other machines, and must name the one that is missing.
    const otherZero = new RegExp(`(updates|needed) 0 (?!on ${healthy} machines?, 1 unknown)`);
    assert.doesNotMatch(getPageText(claims.webSummary), otherZero);
    assert.doesNotMatch(claims.jsonRow, /"counts"/);
  });
  await fc.assert(property, { seed: 1, numRuns: 150 });
});
