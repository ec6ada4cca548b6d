import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listRuns, listUnfinishedRuns } from '../../../src/engine/stored-runs/stored-runs.ts';
import { beginJournal } from '../../../src/engine/start-and-resume/begin-journal.ts';
import { EngineHarness } from '../harness.ts';

const beginning = { run: '20260302-0300-00', node: 'pve1', bootId: 'b1', cluster: 'prod', only: [] };

test('waiting runs are still found, in their order, after 25 others have passed them', async () => {
  const harness = await EngineHarness.create();
  const { store } = harness.runtime.ports;
  for (let index = 0; index <= 25; index++) {
    const journal = await harness.drive(
      beginJournal(harness.runtime, { ...beginning, run: `20260302-0300-${50 - index}` }, () => undefined),
    );
    if (index > 0) await harness.drive(journal.record({ type: 'run.finished', patched: [], left: [] }));
  }
  assert.deepEqual(
    (await listUnfinishedRuns(store)).map(({ run }) => run),
    ['20260302-0300-50', '20260301-0400-0a84'],
  );
  assert.equal((await listRuns(store)).at(-1), '20260302-0300-25');
});

for (const [patch, expected] of [
  [{}, false],
  [{ db: 'never' }, true],
] as const)
  test(`announces a run ${expected ? 'with' : 'without'} protected guests, and marks it for resuming`, async () => {
    const harness = await EngineHarness.create({ config: { guests: { patch } } });
    const seen: unknown[] = [];
    const journal = await harness.drive(
      beginJournal(harness.runtime, beginning, ({ event }) => void seen.push(event.type, 'protectedGuests' in event)),
    );
    assert.match(harness.disk.files.get('unfinished') ?? '', /20260302-0300-00/);
    await harness.drive(journal.record({ type: 'run.finished', patched: [], left: [] }));
    assert.deepEqual(seen, ['run.began', expected, 'run.finished', false]);
  });

test('orders a run after a plan that was saved while the clock was ahead', async () => {
  const harness = await EngineHarness.create();
  harness.disk.files.set('plans/9000000000000-abc.json', '{}');
  assert.equal((await harness.drive(beginJournal(harness.runtime, beginning, () => undefined))).state.counter, 9000000000001);
});

test('names the runs that were unfinished when it began', async () => {
  const harness = await EngineHarness.create();
  const second = await harness.drive(beginJournal(harness.runtime, beginning, () => undefined));
  for (const run of [second, harness.context]) await harness.drive(run.record({ type: 'run.finished', patched: [], left: [] }));
  const third = await harness.drive(beginJournal(harness.runtime, { ...beginning, run: '20260302-0300-01' }, () => undefined));
  assert.deepEqual([second.state.pausedRuns, third.state.pausedRuns], [['20260301-0400-0a84'], undefined]);
});
