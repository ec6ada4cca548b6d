import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decideGuestActions } from '../../../../src/stages/pve/guest-decisions/decide.ts';
import { buildDrainSituation, drainStep, failed, on, operation, stopped } from './drain/drain-table.ts';

for (const request of ['nothing', 'pause'] as const)
  test(`a drain stops starting a guest after 20 failures, and names it (request: ${request})`, () => {
    const decide = (count: number) =>
      decideGuestActions(
        { goal: 'off-node', step: drainStep },
        buildDrainSituation({
          guests: [on('pve1', 101, stopped)],
          journal: [operation('halt 101 pve1', 'arrived'), operation('start 101 pve1', 'failed')],
          attempts: { 101: failed(...Array.from({ length: count }, () => 'start pve1 broken')) },
          facts: { request: () => request },
        }),
      ).actions;
    assert.ok(decide(19).some(({ kind }) => kind === 'start-operation'));
    const actions = decide(20);
    assert.ok(actions.every(({ kind }) => kind !== 'start-operation'));
    const [pause] = actions.flatMap((action) => (action.kind === 'remember' ? (action.update.pause ?? []) : []));
    assert.match(pause?.message ?? '', /^vm 101 .*may be down on pve1, because 20 attempts .*: pve1: broken\. .*on pve1: qm start 101/);
  });

test('names the last three different failures when it gives up', () => {
  const reasons = [...Array.from({ length: 17 }, () => 'busy'), 'locked', 'full', 'broken'];
  const { actions } = decideGuestActions(
    { goal: 'off-node', step: drainStep },
    buildDrainSituation({
      guests: [on('pve1', 101, stopped)],
      journal: [operation('halt 101 pve1', 'arrived'), operation('start 101 pve1', 'failed')],
      attempts: { 101: failed(...reasons.map((why) => `start pve1 ${why}`)) },
    }),
  );
  const [pause] = actions.flatMap((action) => (action.kind === 'remember' ? (action.update.pause ?? []) : []));
  assert.equal(pause?.reason.evidence, 'pve1: locked; pve1: full; pve1: broken');
});
