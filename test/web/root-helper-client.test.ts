/** Reading the cluster takes up to a minute, so it runs once in the background and every viewer receives the result. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRootHelperClient } from '../../src/web/root-helper-client.ts';
import type { WebUiActionResult } from '../../src/web/page-actions.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';

const checkRequest = { ticket: 'T', from: '192.0.2.7', wish: { wish: 'look' } } as const;
const permissions = { nodes: new Map(), guests: new Map(), everyNode: ['Sys.Audit'], everyGuest: ['VM.Audit'] };
const anna = { name: 'anna@pam', permissions };
const bob = { name: 'bob@pam', permissions };

test('asks again soon after the root helper has failed, and never returns the facts of an earlier version', async () => {
  const clock = new VirtualClock();
  const answers: WebUiActionResult[] = [{ refused: 'busy', advice: '' }, { facts: { holds: [], nextRunAtMs: 1 } }];
  const sendAction = () => new Promise<WebUiActionResult>((resolve) => answers.splice(0, 1).map(resolve));
  const root = createRootHelperClient({ clock, sendAction });
  const read = async (version: string) => (await clock.drive(root.getFacts('T', '', version, false)))?.nextRunAtMs;
  assert.deepEqual([await read('1'), root.hasFailed], [undefined, true]);
  await clock.pass(15_000);
  assert.deepEqual([await read('1'), root.hasFailed], [1, false]);
  assert.equal(await read('2'), undefined);
});

test('waits for a root helper that gives a silent node five seconds', async () => {
  const clock = new VirtualClock();
  const root = createRootHelperClient({ clock, sendAction: () => clock.sleep(6000).then(() => ({ facts: { holds: [] } })) });
  assert.deepEqual(await clock.drive(root.getFacts('T', '', '1', false)), { holds: [] });
});

test('shows a running check to a second user, and its result to both', async () => {
  const clock = new VirtualClock();
  const ends: ((answer: WebUiActionResult) => void)[] = [];
  const root = createRootHelperClient({ clock, sendAction: () => new Promise((resolve) => ends.push(resolve)) });
  const first = root.perform(checkRequest, anna);
  await clock.pass(5000);
  assert.match(JSON.stringify(await first), /Checking for updates/);
  assert.equal(root.request?.by, 'anna@pam');
  assert.match(JSON.stringify(await root.perform(checkRequest, bob)), /already running \(requested by anna@pam\)/);
  const failed = { refused: 'pve2 does not answer', advice: 'look at its console' };
  ends[0]?.(failed);
  await clock.pass(1);
  assert.deepEqual(root.request?.refusal, failed);
  const again = root.perform(checkRequest, bob);
  ends.at(-1)?.({ said: 'The plan is new' });
  assert.deepEqual(await again, { said: 'The plan is new' });
  assert.equal(root.request?.refusal, undefined);
});
