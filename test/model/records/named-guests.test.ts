import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFingerprint } from '../../../src/model/records/guest-fingerprint.ts';
import {
  addFormerNames,
  namedGuestSchema,
  namesDeletedGuest,
  updateNamedGuests,
  type NamedGuest,
} from '../../../src/model/records/named-guests.ts';
import { guest } from '../../builders/cluster.ts';

const db = { kind: 'qemu', vmid: 101, name: 'db', uid: 'a' } as const;
const renamed = { ...db, name: 'old-db' };
const successor = { ...db, vmid: 102, uid: 'b' };
const known: readonly NamedGuest[] = [
  { selector: 'db', guest: db },
  { selector: '101', guest: db },
];
const gone = namedGuestSchema.parse({ selector: 'mail', guest: db, isGone: true });

const cases: readonly (readonly [string, readonly string[], readonly GuestFingerprint[], readonly string[]])[] = [
  ['an unchanged guest', ['db', '101'], [db], ['101: 101 db', 'db: 101 db']],
  ['a renamed guest', ['db', '101'], [renamed], ['101: 101 old-db', 'db: 101 old-db']],
  ['a guest whose name is unknown', ['db'], [{ kind: 'qemu', vmid: 101 }], ['db: 101 db']],
  ['a deleted guest', ['db'], [], ['db: gone']],
  ['a reused VMID', ['db'], [{ ...renamed, uid: 'b' }], ['db: gone']],
  ['a guest that may be renamed or replaced', ['db'], [{ ...renamed, uid: undefined }], []],
  ['the successor of a deleted guest', ['db'], [successor], ['db: 102 db']],
  ['the successor of a renamed guest', ['db'], [renamed, successor], ['db: 102 db', 'db: 101 old-db']],
  ['a renamed guest with its own entry', ['db', 'old-db'], [renamed, successor], ['old-db: 101 old-db', 'db: 102 db']],
];
for (const [what, selectors, guests, expected] of cases)
  test(`updates the entries for ${what}`, () => {
    const updated = updateNamedGuests(known, new Set(selectors), guests);
    assert.deepEqual(
      updated.map(({ selector, guest: { vmid, name }, isGone }) => `${selector}: ${isGone ? 'gone' : `${vmid} ${name}`}`),
      expected,
    );
  });

test('a guest keeps its former names, but not those of a deleted predecessor', () => {
  const guests = [guest(101, { name: 'pg' }), guest(101, { name: 'db' }), guest(101), guest(102, { name: 'web' })];
  assert.deepEqual(
    addFormerNames(guests, [...known, { selector: 'sql', guest: db }, gone]).map(({ formerNames }) => formerNames),
    [['db', 'sql'], ['sql'], undefined, undefined],
  );
  assert.deepEqual(addFormerNames(guests), guests);
});

test('distinguishes the name of a deleted guest from a typo', () => {
  assert.deepEqual(
    ['mail', 'db', 'typo'].map((name) => namesDeletedGuest({ kind: 'name', name }, [...known, gone])),
    [true, false, false],
  );
  assert.equal(namesDeletedGuest(undefined, [gone]), false);
});
