import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJournal } from '../../../../src/engine/journal/journal.ts';
import { replayJournalEntries } from '../../../../src/engine/journal/run-state-reducer.ts';
import type { RunEvent } from '../../../../src/model/run/event.ts';
import { findJournaledGroupSteps } from '../../../../src/stages/pve/rollout/waves.ts';
import { readJournalFixtures } from '../../../compatibility/journal-fixtures.ts';

function listGroupNodes(...events: readonly RunEvent[]): readonly string[] | undefined {
  const [first] = readJournalFixtures()
    .slice(0, 1)
    .flatMap(({ run, text }) => parseJournal(run, text).entries);
  assert.ok(first !== undefined);
  const state = replayJournalEntries([first, ...events.map((event) => ({ ...first, event }))]);
  assert.ok(state !== undefined);
  return findJournaledGroupSteps(state, 'balancer-off')?.map(({ machine }) => machine);
}

const planned: RunEvent = {
  type: 'steps.planned',
  wave: 'balancer-off',
  steps: ['pve1', 'pve2'].map((node) => ({ id: `pve/${node}/balancer-off`, kind: 'balancer-off', machine: node, why: '' }) as const),
};

test('finds the steps of a group only once it has been planned', () => {
  assert.equal(listGroupNodes(), undefined);
  assert.deepEqual(listGroupNodes(planned), ['pve1', 'pve2']);
});

test('leaves out the unfinished step of a node whose turn has ended', () => {
  assert.deepEqual(listGroupNodes(planned, { type: 'node.done', machine: 'pve1', packages: 0, rebooted: false, left: [] }), ['pve2']);
});
