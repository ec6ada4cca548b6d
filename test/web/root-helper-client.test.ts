/** A look at the cluster takes up to a minute: nobody waits for it, nobody starts it twice, and everybody hears how it ended. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRootHelperClient } from '../../src/web/root-helper-client.ts';
import type { WebUiActionResult } from '../../src/web/page-actions.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';

const look = { ticket: 'T', from: '192.0.2.7', wish: { wish: 'look' } } as const;
const permissions = { nodes: new Map(), guests: new Map(), everyNode: ['Sys.Audit'], everyGuest: ['VM.Audit'] };
const anna = { name: 'anna@pam', permissions };
const bob = { name: 'bob@pam', permissions };

test('a second person must hear of the look that goes on, and both of its end', async () => {
  const clock = new VirtualClock();
  const ends: ((answer: WebUiActionResult) => void)[] = [];
  const root = createRootHelperClient({ clock, sendAction: () => new Promise((resolve) => ends.push(resolve)) });
  const first = root.perform(look, anna);
  await clock.pass(5000);
  assert.match(JSON.stringify(await first), /Checking for updates/);
  assert.equal(root.planRequest?.by, 'anna@pam');
  assert.match(JSON.stringify(await root.perform(look, bob)), /already running \(started by anna@pam\)/);
  const failed = { refused: 'pve2 does not answer', next: 'look at its console' };
  ends[0]?.(failed);
  await clock.pass(1);
  assert.deepEqual(root.planRequest?.failed, failed);
  const again = root.perform(look, bob);
  ends.at(-1)?.({ said: 'The plan is new' });
  assert.deepEqual(await again, { said: 'The plan is new' });
  assert.equal(root.planRequest, undefined);
});
