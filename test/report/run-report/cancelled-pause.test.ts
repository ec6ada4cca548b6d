import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayJournalEntries } from '../../../src/engine/journal/run-state-reducer.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { buildRunTimeSpans } from '../../../src/report/run-report/time-spans.ts';

const step = { id: 'put-back/pve2/return', kind: 'return', machine: 'pve2', why: '' } as const;
const revertAt = (atMs: number): readonly (readonly [number, RunEvent])[] => [
  [atMs, { type: 'steps.planned', wave: 'put-back', steps: [step] }],
  [atMs, { type: 'step.started', step: step.id, why: '', remembered: {} }],
  [atMs + 5000, { type: 'step.done', step: step.id, how: 'ran', tookMs: 5000 }],
];

for (const [when, work, endedAtMs] of [
  ['when the cancellation begins to revert changes', revertAt(24_000), 24_000],
  ['with the run if the cancellation has nothing to revert', [], 160_000],
] as const)
  test(`a pause ends ${when}`, () => {
    const events: readonly (readonly [number, RunEvent])[] = [
      [0, { type: 'run.began', run: '20260301-0400-0a84', node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [] }],
      ...revertAt(10_000),
      [20_000, { type: 'run.paused', code: 'asked', headline: '', evidence: '', advice: '' }],
      ...work,
      [160_000, { type: 'run.abandoned', outstanding: [] }],
    ];
    const entries = events.map(([at, event], seq) => ({ v: 1, seq, at, before: '', event }) as const);
    assert.deepEqual(replayJournalEntries(entries)?.pauses, [{ startedAtMs: 20_000, endedAtMs }]);
    assert.equal(buildRunTimeSpans(entries).pauses[0]?.endedAtMs, endedAtMs);
  });
