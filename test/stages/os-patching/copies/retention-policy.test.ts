import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCopyPileUp } from '../../../../src/stages/os-patching/copies/retention-policy.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';

const build = (...fields: readonly Partial<GuestCopy>[]): readonly GuestCopy[] =>
  fields.map((more, index) => ({ run: `${index}`, atMs: index, state: 'kept', ...more }));

const retention = { reason: 'verified-update', untilMs: 99 } as const;

test('a copy that cannot be deleted prevents a third one in the same place', () => {
  const stuck = { state: 'undeletable', problem: { summary: 'it is busy', nextStep: 'wait' } } as const;
  assert.deepEqual(findCopyPileUp(build({}, stuck), undefined), {
    blocker: 'snapshot',
    why: 'further copies would pile up, because it is busy',
    remedy: 'wait',
  });
  for (const copies of [build(stuck), build({}, {}), build(stuck, { state: 'foreign' })])
    assert.equal(findCopyPileUp(copies, undefined), undefined);
  assert.equal(findCopyPileUp(build({}, stuck), 'usb'), undefined);
});

test('a copy that stays for a fixed time counts towards a pile only once it cannot be deleted', () => {
  const stuck = { state: 'undeletable', problem: { summary: 'it is busy', nextStep: 'wait' } } as const;
  assert.equal(findCopyPileUp(build({ retention }, stuck), undefined), undefined);
  assert.equal(findCopyPileUp(build({}, { ...stuck, retention }), undefined)?.remedy, 'wait');
});
