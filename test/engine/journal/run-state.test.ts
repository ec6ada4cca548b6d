import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { createJournalReducer, applyJournalEntry, replayJournalEntries } from '../../../src/engine/journal/run-state-reducer.ts';
import { readJournalFixtures } from '../../compatibility/journal-fixtures.ts';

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
    assert.deepEqual(structuredClone(held), before);
  }
});

test('drops an interrupted Ceph restart that the run has skipped', () => {
  const first = journals[0]?.[0];
  assert.ok(first !== undefined);
  const daemons = [{ type: 'mon', id: 'pve2', host: 'pve2' }] as const;
  const id = 'pve/pve2/restart-mon.pve2';
  const events: readonly (typeof first.event)[] = [
    { type: 'node.done', machine: 'pve2', packages: 0, rebooted: false, left: [], hasOutdatedCeph: true },
    { type: 'steps.planned', wave: 'restart-ceph', steps: [{ id, kind: 'restart-ceph', machine: 'pve2', why: 'old code', daemons }] },
    { type: 'step.started', step: id, why: 'old code', remembered: { outdated: ['pve2'] } },
    { type: 'ceph.done', node: 'pve2', restarted: 0, left: ['reboot is set to never'] },
  ];
  const state = replayJournalEntries([first, ...events.map((event) => ({ ...first, event }))]);
  assert.equal(state?.steps.size, 0);
});

test('drops an interrupted parallel step that the new plan of its group no longer contains', () => {
  const first = journals[0]?.[0];
  assert.ok(first !== undefined);
  const steps = ['pve1', 'pve2'].map((node) => ({ id: `pve/${node}/balancer-off`, kind: 'balancer-off', machine: node, why: '' }) as const);
  const events: readonly (typeof first.event)[] = [
    { type: 'steps.planned', wave: 'balancer-off', steps },
    { type: 'step.started', step: 'pve/pve1/balancer-off', why: '', remembered: {} },
    { type: 'step.done', step: 'pve/pve2/balancer-off', how: 'found-done', tookMs: 0 },
    { type: 'steps.planned', wave: 'balancer-off', steps: [] },
  ];
  const state = replayJournalEntries([first, ...events.map((event) => ({ ...first, event }))]);
  assert.deepEqual([...(state?.steps.keys() ?? [])], ['pve/pve2/balancer-off']);
});
