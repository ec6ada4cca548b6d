import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseDrainTarget } from '../../../../src/stages/pve/guest-decisions/drain-target.ts';
import { buildDrainSituation, failed, on, onRelease8, type Given } from './drain-table.ts';

const guest = on('pve1', 101);

const cases: readonly (readonly [title: string, given: Given, target: string])[] = [
  ['prefers a node to which the guest has not failed to migrate', {}, 'pve3'],
  ['does so too if guests do not return', { config: { return_guests: false } }, 'pve3'],
  ['tries the same node again if the guest could not return from the other', { nodes: [onRelease8('pve1'), onRelease8('pve2')] }, 'pve2'],
];

for (const [title, given, target] of cases)
  test(title, () => {
    const situation = buildDrainSituation({ guests: [guest], attempts: { 101: failed('live-migration pve2 timeout') }, ...given });
    const choice = chooseDrainTarget(guest, situation.cachedCluster, situation);
    assert.equal('node' in choice && choice.node, target);
  });
