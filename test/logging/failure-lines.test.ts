/** The lines about a failure say what has happened, and name the machine once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../engine/harness.ts';

test('an upgrade that runs out of attempts is not reported as a timeout', async () => {
  const { events } = await runInlineScenario(`intent: The run must pause
world: three-nodes
due: [pve2]
do: [{ when: pve/pve2/drain started, apt: locked, on: pve2 }]
expect: { run: paused, pause: upgrade.deadline }`);
  const pauses = events.flatMap((event) => (event.type === 'run.paused' ? [event.headline] : []));
  assert.deepEqual(pauses, ['the upgrade of pve2 did not finish']);
});

test("a failed guest's lines do not repeat its name", async () => {
  const { printed } = (
    await runInlineScenario(`intent: The guest must fail
world: three-nodes
due: []
guests: { 112: { kind: lxc, name: wiki, on: pve2, inside: { pending: [{ name: libc6, from: 2.41-12, to: 2.41-13 }] } } }
config: { guests: { patch: { 112: { name: wiki, snapshot: false, reboot: always } } } }
do: [{ when: start, guest: 112, restarts-without: service }]
expect: { run: finished }`)
  ).history;
  assert.match(printed, /ct 112 \(wiki\): failed[^:]*: it was patched, but is not working/);
  assert.match(printed, /run incomplete: .*remaining: ct 112 \(wiki\) was patched, but is not working/);
});
