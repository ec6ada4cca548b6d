/** Whole runs that patch a guest under HA. `ha-steps.test.ts` tests each step on its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { patchShop } from '../shop-run.ts';
import type { VirtualClock } from '../../../../sim/runtime/virtual-clock.ts';

test('stops an HA guest once for its rollback, and hands it back running where it was', async () => {
  const { world, guest, rollbacks } = await patchShop({ kind: 'qemu', isUnderHa: true, isBadUpdate: true });
  assert.deepEqual(
    guest.interruptions.map(({ cause }) => cause),
    ['restart', 'shutdown'],
  );
  assert.deepEqual([rollbacks, guest.up, guest.node, world.ha.services.find('vm:120')?.requested], [1, true, 'pve2', 'started']);
  assert.ok(guest.inside?.services.includes('nginx.service'));
});

const outcomes: readonly (readonly [title: string, fault: string, requested: string, runsOn: string | undefined, report: RegExp])[] = [
  ['a cancellation', 'when: @shut-down done, person: stops', 'started', 'pve2', /works again/],
  ['a crash that outlasts its snapshot', 'when: @shut-down done, kill: agent, restart-after: 2h', 'started', 'pve2', /too old/],
  ['a rollback that fails halfway', 'when: start, guest: 120, fails-next: rollback, times: 2', 'ignored', undefined, /stays locked/],
  ['the loss of its node', 'when: @ha-off done, node: pve2, does: down', 'started', 'pve1', /HA manager has taken the guest over/],
  ['the loss of its node once it is stopped', 'when: @shut-down done, node: pve2, does: down', 'started', 'pve1', /snapshot \S+ was kept/],
  ['the loss of its node once it is rolled back', 'when: @roll-back done, node: pve2, does: down', 'started', 'pve1', /works again/],
];
for (const [title, fault, requested, runsOn, expected] of outcomes)
  test(`leaves an HA guest as ${requested} after ${title}`, async () => {
    const { world, guest, report } = await patchShop({ kind: 'qemu', isUnderHa: true, isBadUpdate: true, faults: [fault] });
    assert.match(report, expected);
    // The run may end before the HA manager has fenced the node and recovered the guest.
    await (world.timers as VirtualClock).pass(5 * 60_000);
    assert.deepEqual([world.ha.services.find('vm:120')?.requested, guest.up ? guest.node : undefined], [requested, runsOn]);
  });

test('says that HA has given up on a VM that does not start, and how to clear that', async () => {
  const faults = ['when: @upgrade done, guest: 120, does: fails-to-start'];
  const { report, rollbacks, events } = await patchShop({ kind: 'qemu', isUnderHa: true, faults });
  assert.match(report, /its HA state is error.*ha-manager set vm:120 --state disabled/);
  assert.doesNotMatch(JSON.stringify(events), /too old|left maintenance/);
  assert.equal(rollbacks, 0);
});
