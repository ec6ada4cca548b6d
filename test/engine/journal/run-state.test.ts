import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import { createJournalReducer, applyJournalEntry, replayJournalEntries, type RunState } from '../../../src/engine/journal/run-state.ts';
import { readFixtures } from '../../journal-fixtures.ts';

const journals = readFixtures().map(({ run, text }) => parseJournal(run, text).entries);

test('a journal that is read at once must tell what its entries tell one by one', () => {
  for (const entries of journals) {
    let state: RunState | undefined;
    for (const entry of entries) state = applyJournalEntry(state, entry);
    assert.deepEqual(replayJournalEntries(entries), state);
  }
});

test('a state that somebody holds must stay as it is while more is read', () => {
  for (const entries of journals) {
    const middle = entries.length >> 1;
    const held = replayJournalEntries(entries.slice(0, middle));
    const before = structuredClone(held);
    const add = createJournalReducer(held);
    for (const entry of entries.slice(middle)) add(entry);
    assert.deepEqual(held, before);
  }
});
