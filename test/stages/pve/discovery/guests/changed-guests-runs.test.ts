/** Whole runs on a cluster that is large enough for polls to read only the changed guests. No golden log has that many. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

const stoppedGuests = Array.from({ length: 32 }, (_, index) => `${200 + index}: { on: pve3, status: stopped }`).join(', ');
const cluster = `
world: three-nodes
due: [pve2]
guests: { ${stoppedGuests}, 104: { on: pve2, memory: 1GiB } }
config: { limits: { moves_at_once: 1 } }
`;

test('waits for a guest that is locked during the drain, and moves one that appears', async () => {
  const { events } = await runInlineScenario(`
intent: A drain must see the changes of guests that it has already read
${cluster}
do:
  - { when: guest 102 half migrated, guest: 104, is-locked: backup, only: 1st }
  - { when: guest 102 half migrated, guest: 130, appears-on: pve2, memory: 2GiB, only: 1st }
  - { when: +3m after pve/pve2/drain started, guest: 104, does: is-unlocked }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
`);
  // An attempt to migrate the locked guest would be one more departure.
  const departures = events.flatMap((event) => (event.type === 'guest.leaving' && event.from === 'pve2' ? [event.vmid] : []));
  assert.deepEqual(departures, [102, 130, 104]);
});
