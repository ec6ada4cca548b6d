/** Times of guests in a run: only what is their own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildMachineStatusRows } from '../../../src/report/status/machine-rows.ts';
import { buildRunTimeSpans } from '../../../src/report/run-report/time-spans.ts';
import { findRunDelays } from '../../../src/report/run-report/time-breakdown.ts';
import { formatTable } from '../../../src/report/terminal/table.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import { applyJournalEntry } from '../../../src/engine/journal/run-state-reducer.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';
import { simulateRunForReport } from '../simulated-run.ts';

const three = presetWorlds['three-nodes'] ?? { nodes: {} };
const inside = (name: string) => ({ pending: [{ name, from: '1', to: '2', component: 'main' }] });
const entries = await simulateRunForReport({
  ownNode: 'pve1',
  config: { guests: { patch: { 110: { name: 'dns1', snapshot: false }, 111: { name: 'slow', snapshot: false } } } },
  world: {
    ...three,
    guests: {
      ...three.guests,
      110: { kind: 'lxc', name: 'dns1', on: 'pve3', inside: inside('dbus') },
      111: { kind: 'lxc', name: 'slow', on: 'pve3', inside: inside('nginx') },
    },
  },
});
const state = entries.reduce<RunState | undefined>((before, entry) => applyJournalEntry(before, entry), undefined);
assert.ok(state);

test('does not count waiting for its node in the duration of a guest', () => {
  const row = buildMachineStatusRows(state).find(({ machine }) => machine === 'ct 110 (dns1)');
  assert.equal(state.plan?.machines?.find(({ machine }) => machine === 'ct 110 (dns1)')?.beforeNodes, true);
  assert.ok((row?.done?.atMs ?? 0) - (row?.beganAtMs ?? 0) > 5 * 60_000);
  assert.ok((row?.tookMs ?? Infinity) < 2 * 60_000, `${row?.tookMs}`);
});

test('judges a machine as slow only against its own earlier runs', () => {
  const spans = buildRunTimeSpans(entries);
  const slow = spans.steps.map((span) => (span.id === 'guests/ct 111 (slow)/upgrade' ? { ...span, tookMs: 20 * 60_000 } : span));
  const lost = (earlier: readonly RunState[]) => findRunDelays(state, { ...spans, steps: slow }, [], earlier).map(({ what }) => what);
  assert.deepEqual(lost([]), []);
  assert.deepEqual(lost([state]), ['guests/ct 111 (slow)/upgrade was slow']);
});

test('keeps a gap after a word that overflows its column', () => {
  const lines = formatTable(
    [{ title: 'package', maxWidth: 10 }, { title: 'to' }],
    [{ cells: ['linux-image-6.12.57+deb13-amd64', '6.12'] }],
    40,
  );
  assert.equal(lines[1], 'linux-image-6.12.57+deb13-amd64  6.12');
});
