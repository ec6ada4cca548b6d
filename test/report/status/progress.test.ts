import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayJournalEntries } from '../../../src/engine/journal/run-state-reducer.ts';
import { buildMachineStatusRows } from '../../../src/report/status/machine-rows.ts';
import { computeRunProgress, formatRunProgress } from '../../../src/report/status/progress.ts';
import { runInlineScenario } from '../../engine/harness.ts';

test('guests are not counted as nodes before the run has a plan', async () => {
  const { events } = await runInlineScenario(`
intent: A guest must be patched
world: lone-node
due: []
guests: { 110: { kind: lxc, name: wiki, on: pve1, storage: local, inside: { pending: [{ name: tzdata, from: 2025a-1, to: 2025b-1 }] } } }
config: { guests: { patch: { 110: { name: wiki } } } }
expect: { run: finished }
`);
  const planIndex = events.findIndex(({ type }) => type === 'plan.made');
  const state = replayJournalEntries(events.slice(0, planIndex).map((event, index) => ({ v: 1, seq: index + 1, at: index, event })));
  assert.ok(state !== undefined);
  assert.match(formatRunProgress(computeRunProgress(state, buildMachineStatusRows(state), 0, [])), /^0 of 2 machines,/);
});
