import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../engine/harness.ts';

test('does not hand a drained node over while a guest that was restarted elsewhere is silent', async () => {
  const { events } = await runInlineScenario(`
    intent: The drain must wait for a guest that it has restarted
    world: three-nodes
    drain: pve2
    guests: { 102: { config: { agent: '1' }, inside: { answers-after: 9h } } }
    config: { guests: { policy: { 102: restart } } }
    expect: { run: paused, pause: guest.unresponsive }`);
  assert.deepEqual(
    events.flatMap((event) => (event.type === 'run.paused' ? [event.guestsDown] : [])),
    [[102]],
  );
});
