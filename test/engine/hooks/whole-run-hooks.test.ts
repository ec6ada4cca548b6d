/** Tests which hooks a drain calls. Release 0.4.0 wrote the journal in `drained-by-0.4.0`, up to the moment at which pve2 was drained. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { playScenario } from '../../compatibility/journal-fixtures.ts';

const readFixture = (name: string): string => readFileSync(new URL(`drained-by-0.4.0/${name}`, import.meta.url), 'utf8');
const scenario = parseScenario(readFixture('scenario.yaml'), 'scenario.yaml');
const run = '20260301-0400-0a84';

function listHookCalls({ hooks }: RunState): readonly string[] {
  return hooks.map(({ hook, phase, outcome = '' }) => `${hook} ${phase} ${outcome}`.trim());
}

test('neither plans nor calls the hooks of the whole run for a drain', async () => {
  const { rehearsal, journals } = await playScenario(scenario);
  const { state } = parseJournal(run, journals.get(run) ?? '');
  assert.deepEqual(rehearsal.problems, []);
  assert.deepEqual(listHookCalls(state), ['balancer before', 'balancer after success']);
  assert.deepEqual(
    state.plan?.hooks?.map(({ name }) => name),
    ['balancer'],
  );
});

test('gives the final outcome to a hook that release 0.4.0 has told that its drain was paused', async () => {
  const { journals } = await playScenario(scenario, { life: 2, run, text: readFixture('journal.jsonl') });
  const { state } = parseJournal(run, journals.get(run) ?? '');
  assert.deepEqual([state.phase, state.temporaryChanges], ['abandoned', []]);
  assert.deepEqual(listHookCalls(state), [
    'ping before',
    'balancer before',
    'ping after paused',
    'balancer after cancelled',
    'ping after cancelled',
  ]);
});
