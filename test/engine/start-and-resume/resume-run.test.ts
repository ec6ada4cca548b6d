import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInlineScenario } from '../harness.ts';

test('refreshes and downloads again in a later window after a kill during the refresh of an Alpine guest', async () => {
  const { events } = await runInlineScenario(`intent: The refresh of any package manager must count as a preparation
world: three-nodes
due: [pve2, pve3]
guests: { 120: { name: shop, on: pve1, config: { agent: '1' }, inside: { system: alpine, pending: [{ name: nginx, from: 1.26.3-r0, to: 1.26.3-r1 }] } } }
config: { windows: ['sun 04:00-04:04', 'sun 05:00-09:00'], time_zone: UTC, guests: { policy: { all: shutdown }, patch: { 120: shop } } }
do:
  - { when: +1h after run paused, person: resumes }
  - { when: guests/vm 120 (shop)/apk-refresh started, only: 2nd, kill: agent, restart-after: 5m }
expect: { run: finished, nodes: { pve2: { reboots: 1, packages-pending: 0 } } }`);
  const waves = events.flatMap((event) => (event.type === 'steps.planned' && ['refresh', 'fetch'].includes(event.wave) ? event.wave : []));
  assert.deepEqual(waves, ['refresh', 'fetch', 'refresh', 'refresh', 'fetch']);
});
