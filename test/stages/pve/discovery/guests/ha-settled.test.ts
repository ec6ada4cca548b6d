import assert from 'node:assert/strict';
import { test } from 'node:test';
import { updateHaSettleProgress, type UnsettledHaState } from '../../../../../src/stages/pve/discovery/guests/ha-settled.ts';

const open = (services: number): UnsettledHaState => ({
  progress: [],
  evidence: 'still moving',
  advice: 'look at ha-manager status',
  isPermanent: false,
  services,
});

test('extends the timeout for each guest that the HA manager moves back, but not for one that moves back and forth', () => {
  const begin = updateHaSettleProgress(open(3), { sinceMs: 0, services: Number.POSITIVE_INFINITY }, 1000);
  assert.equal(begin.sinceMs, 1000);
  const fewer = updateHaSettleProgress(open(2), begin, 2000);
  assert.equal(fewer.sinceMs, 2000);
  const more = updateHaSettleProgress(open(3), fewer, 3000);
  assert.equal(updateHaSettleProgress(open(2), more, 4000).sinceMs, 2000);
});
