import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { SimulatedNode } from '../../../src/demo/simulated-node.ts';
import { findCounterAheadOfClock } from '../../../src/engine/stored-runs/counter.ts';
import { getJournalPath } from '../../../src/engine/journal/journal.ts';
import { listRuns } from '../../../src/engine/stored-runs/stored-runs.ts';
import { readWebUiStoredData } from '../../../src/web/page-data.ts';

const nowMs = Date.UTC(2027, 2, 7, 5);

function createNode(startMs: number, seed: number): SimulatedNode {
  return new SimulatedNode({
    world: { name: 'prod', nodes: { pve1: {}, pve2: { pending: [{ name: 'tzdata', from: '1', to: '2' }] }, pve3: {} } },
    node: 'pve1',
    config: configSchema.parse({}),
    seed,
    startMs,
    version: '1.2.3',
    getNextTimerStartMs: (ms) => ms + 1e8,
    onError: (error) => assert.fail(String(error)),
  });
}

async function drive<T>({ clock }: SimulatedNode, work: Promise<T>): Promise<T> {
  let isDone = false;
  const done = work.finally(() => (isDone = true));
  while (!isDone) {
    await clock.drive(Promise.race([done, clock.sleep(1000)]));
    // Commands load modules on demand, which takes real time.
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
  return done;
}

test('a plan and a run from a clock that was a month ahead hide no later plan or run', async () => {
  const ahead = createNode(nowMs + 30 * 86_400_000, 2);
  await drive(ahead, ahead.runCommand(['plan']));
  await drive(ahead, ahead.startService());
  await drive(ahead, ahead.runCommand(['metrics']));
  const node = createNode(nowMs, 1);
  for (const [path, text] of ahead.disk.files) node.disk.files.set(path, text);
  const store = node.disk.open();
  const run = (...argv: readonly string[]) => drive(node, node.runCommand(argv));
  assert.equal((await readWebUiStoredData(store)).planned, undefined);

  await run('plan');
  assert.notEqual((await readWebUiStoredData(store)).planned, undefined);

  await drive(node, node.startService());
  assert.equal((await readWebUiStoredData(store)).planned, undefined);
  assert.match(await run('metrics'), /^proxroll_last_success\w*(\{.*\})? 180439\d{4}\b/m);
  assert.match(await run('updates'), /^pve2 .* 2027-03-07/m);
  assert.match(await run('history', 'node', 'pve2'), /2027-03-07[^]*2027-04-06/);

  await run('drain', 'pve2', '--yes');
  const drained = await readWebUiStoredData(store);
  assert.equal(drained.run?.state.phase, 'paused');
  assert.match(await run('metrics'), /^proxroll_node_drained\{.*pve2.* 1$/m);

  await run('undrain', 'pve2');
  assert.equal((await readWebUiStoredData(store, drained)).run?.state.phase, 'finished');
});

function storeJournals(journals: Readonly<Record<string, string>>) {
  const disk = new SimDisk(new VirtualClock());
  for (const [run, text] of Object.entries(journals)) disk.files.set(getJournalPath(run), text);
  return disk.open();
}

const formatFirstLine = (atMs: number, counter = '') =>
  `{"v":1,"seq":0,"at":${atMs},"before":"","event":{"type":"run.began",${counter}"run":"x"}}\n`;

test('the counter follows the clock, unless a run or a plan is ahead of it', async () => {
  const store = storeJournals({ '20270307-0500-aaaa': formatFirstLine(500.5) });
  assert.equal(await findCounterAheadOfClock(store, ['00000000000400-a.json'], 501), undefined);
  assert.equal(await findCounterAheadOfClock(store, ['00000000000400-a.json'], 100), 501);
  assert.equal(await findCounterAheadOfClock(store, ['00000000000700-a.json'], 600), 701);
});

test('a run follows more runs with future dates than are otherwise inspected, and a damaged one is not overlooked', async () => {
  const future = Array.from({ length: 25 }, (_, index) => [`20300101-04${10 + index}-aaaa`, formatFirstLine(9000 + index)] as const);
  const store = storeJournals({
    ...Object.fromEntries(future),
    '20270307-0500-aaaa': formatFirstLine(1, '"counter":9025,'),
    '20270308-0500-aaaa': 'damaged\n',
  });
  assert.deepEqual((await listRuns(store)).slice(-3), ['20300101-0434-aaaa', '20270307-0500-aaaa', '20270308-0500-aaaa']);
});
