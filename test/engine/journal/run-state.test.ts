import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { createJournalReducer, applyJournalEntry, replayJournalEntries } from '../../../src/engine/journal/run-state-reducer.ts';
import { readJournalFixtures } from '../../journal-fixtures.ts';

const journals = readJournalFixtures().map(({ run, text }) => parseJournal(run, text).entries);

test('computes the same state from a whole journal as from its entries one by one', () => {
  for (const entries of journals) {
    let state: RunState | undefined;
    for (const entry of entries) state = applyJournalEntry(state, entry);
    assert.deepEqual(replayJournalEntries(entries), state);
  }
});

test('does not modify an earlier state when more entries are read', () => {
  for (const entries of journals) {
    const middle = entries.length >> 1;
    const held = replayJournalEntries(entries.slice(0, middle));
    const before = structuredClone(held);
    const add = createJournalReducer(held);
    for (const entry of entries.slice(middle)) add(entry);
    assert.deepEqual(held, before);
  }
});
