import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCopyPileUp, listSurplusCopies } from '../../../../src/stages/os-patching/copies/retention-policy.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import { buildUnverifiedTurn } from '../../../model/records/turn-fixtures.ts';

const build = (...fields: readonly Partial<GuestCopy>[]): readonly GuestCopy[] =>
  fields.map((more, index) => ({ run: `${index}`, atMs: index, state: 'kept', ...more }));

const retention = { reason: 'verified-update', untilMs: 99 } as const;

for (const [what, copies, surplus] of [
  ['the newest stays', build({}, { atMs: 9 }, {}), '0,2'],
  ["the current run's is the newest", build({}, { run: 'now', atMs: -1 }, {}), '0,2'],
  ["the current run's is the newest wherever it is listed", build({ run: 'now', atMs: -1 }, {}, {}), '1,2'],
  ['one that stays for a fixed time is left alone', build({ retention }, {}, {}), '1'],
  ['a free place goes to no other named one', build({ name: 'other' }, {}), '0'],
  ['an obsolete one goes', build({}, { isObsolete: true }), '1'],
  ['a restart takes a free place', build({}, { name: 'restart' }, {}), '0'],
  ['a failure comes before a restart', build({ name: 'restart' }, { name: 'damage' }, {}), '0'],
  ["the administrator's backup takes no place", build({ name: 'restart' }, { name: 'damage', state: 'foreign' }, {}), ''],
  ['only own ones count', build({}, { state: 'foreign' }, { state: 'unconfirmed' }, { state: 'unchecked' }), ''],
] as const)
  test(`of a guest's copies, ${what}`, () =>
    assert.equal(
      listSurplusCopies({ title: '', copies, copyBeforeRestart: 'restart', unverified: [buildUnverifiedTurn('broken', 'damage')] }, 'now')
        .map(({ run }) => run)
        .join(),
      surplus,
    ));

test('a copy that cannot be deleted prevents a third one in the same place', () => {
  const stuck = { state: 'undeletable', problem: { summary: 'it is busy', nextStep: 'wait' } } as const;
  assert.deepEqual(findCopyPileUp(build({}, stuck), undefined), {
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

test('snapshot: keep spares an obsolete snapshot, but neither an obsolete backup nor the snapshot of a good update', () => {
  const copies = build(
    { isObsolete: true, backup: undefined },
    { isObsolete: true, backup: { storage: 'usb', node: 'pve1', leftOut: [] } },
    { isObsolete: true, isReleased: true },
  );
  assert.deepEqual(listSurplusCopies({ title: '', copies }, '', true), copies.slice(1));
});
