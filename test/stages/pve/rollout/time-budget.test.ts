import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JournalEntry } from '../../../../src/model/run/event.ts';
import type { RunState } from '../../../../src/engine/journal/run-state.ts';
import { replayJournalEntries } from '../../../../src/engine/journal/run-state-reducer.ts';
import { estimateNodePatchPhaseDurations } from '../../../../src/stages/pve/rollout/time-budget.ts';
import { presetWorlds } from '../../../../sim/world/presets.ts';
import { simulateRunForReport } from '../../../report/simulated-run.ts';

const entries = await simulateRunForReport({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1' });

/** Returns the run with the duration of one step of pve2 changed to the given minutes. */
function withStep(step: 'upgrade' | 'reboot' | 'drain', minutes: number): RunState {
  const changed = entries.map((entry): JournalEntry =>
    entry.event.type === 'step.done' && entry.event.step === `pve/pve2/${step}`
      ? { ...entry, event: { ...entry.event, tookMs: minutes * 60_000 } }
      : entry,
  );
  const state = replayJournalEntries(changed);
  assert.ok(state !== undefined);
  return state;
}

const begun = replayJournalEntries(
  entries.slice(
    0,
    entries.findIndex(({ event }) => event.type === 'step.started' && event.step.endsWith('/drain')),
  ),
);
const minutes = (what: RegExp, earlier: readonly RunState[]) => {
  assert.ok(begun !== undefined);
  const part = estimateNodePatchPhaseDurations(begun, 'pve2', earlier).find((one) => what.test(one.what));
  return part === undefined ? undefined : Math.round(part.ms / 60_000);
};

test('assumes half an hour for a node that was never patched', () => {
  assert.ok(begun !== undefined);
  assert.deepEqual(estimateNodePatchPhaseDurations(begun, 'pve2', []), [{ what: 'default estimate', ms: 30 * 60_000 }]);
});

test('uses the 95th percentile of the boot times of the node itself', () => {
  const slow = Array.from({ length: 20 }, (_, at) => withStep('reboot', at === 0 ? 90 : 30));
  const boot = minutes(/^boot$/, slow) ?? 0;
  assert.ok(boot >= 33 && boot < 60, `${boot} min`);
});

test('does not let one slow upgrade set the estimate', () => {
  assert.equal(minutes(/^apt$/, [withStep('upgrade', 10), withStep('upgrade', 10), withStep('upgrade', 10)]), 10);
});

test('estimates migration time from the memory to move', () => {
  const parts =
    begun === undefined
      ? []
      : estimateNodePatchPhaseDurations(begun, 'pve2', [withStep('drain', 8), withStep('drain', 8), withStep('drain', 8)]);
  const moving = parts.find(({ what }) => /^moving \d+ GiB of guests$/.test(what));
  assert.ok(moving !== undefined, parts.map(({ what }) => what).join());
  assert.ok(moving.ms >= 8 * 60_000, `${moving.ms}`);
});
