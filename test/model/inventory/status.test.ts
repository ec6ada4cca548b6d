import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InventoryRow, UpdateReading } from '../../../src/model/inventory/inventory.ts';
import { assessInventory, assessInventoryRow, hasSupportEnded } from '../../../src/model/inventory/status.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { buildGuestRow, buildNodeRow, buildReading, buildUpdate, inventoryNowMs as nowMs } from './rows.ts';

const hourMs = 3_600_000;
const withReading = (changes: Partial<UpdateReading>, name = 'pve1') => buildNodeRow(name, { reading: buildReading(changes) });
const { reading: _, ...neverRead } = buildNodeRow('pve1');
const ended = { name: 'Debian 10', supportEndsOn: '2024-06-30' };
const security = [buildUpdate()];
const other = [buildUpdate({ class: 'other' })];
const restart = knownValue(['new kernel']);

const cases: readonly (readonly [string, InventoryRow, status: string, pending: number | undefined, whyUnknown?: string])[] = [
  ['nothing pending', withReading({}), 'up-to-date', 0],
  ['a hold without an update', withReading({ heldPackages: ['bash'] }), 'up-to-date', 0],
  ['a reading of exactly two days', withReading({ readAtMs: nowMs - 48 * hourMs }), 'up-to-date', 0],
  ['a clock that is an hour ahead', withReading({ listsFetchedAtMs: knownValue(nowMs + hourMs) }), 'up-to-date', 0],
  ['a security update and a restart', withReading({ updates: security, restartReasons: restart }), 'security-updates', 1],
  ['a restart and another update', withReading({ updates: other, restartReasons: restart }), 'restart-needed', 1],
  ['another update', withReading({ updates: other }), 'updates', 1],
  ['updates without details', withReading({ keptBack: ['bash'], unnamedUpdates: 2 }), 'updates', 3],
  ['a skip reason', buildNodeRow('pve1', { skipReason: { why: 'held' } }), 'skipped', 0],
  ['ended support', buildNodeRow('pve1', { release: ended }), 'out-of-support', 0],
  ['no enrollment but a reading', buildGuestRow(100, 'web', { enrolled: false }), 'not-enrolled', 0],
  ['no enrollment', { ...neverRead, enrolled: false, readError: 'not enrolled' }, 'not-enrolled', undefined, 'not enrolled'],
  ['no reading', neverRead, 'unknown', undefined, 'it has not been inspected yet'],
  ['a read error', { ...withReading({ updates: security }), readError: 'down' }, 'unknown', undefined, 'down'],
  ['an unknown restart', withReading({ restartReasons: unknownValue('x') }), 'unknown', 0, 'cannot tell whether it needs a restart: x'],
  [
    'an old reading',
    withReading({ readAtMs: nowMs - 48 * hourMs - 1 }),
    'stale',
    undefined,
    'it has not been inspected in the last two days',
  ],
  [
    'lists from the future',
    withReading({ listsFetchedAtMs: knownValue(nowMs + hourMs + 1) }),
    'stale',
    undefined,
    'its package lists have not been refreshed in the last two days',
  ],
  ['unknown lists', withReading({ listsFetchedAtMs: unknownValue('never') }), 'stale', undefined, 'never'],
  [
    'a security update in unknown lists',
    withReading({ listsFetchedAtMs: unknownValue('never'), updates: security }),
    'security-updates',
    undefined,
    'never',
  ],
];

for (const [title, row, status, pending, whyUnknown] of cases)
  test(`a machine with ${title} has the status ${status}`, () => {
    const assessed = assessInventoryRow(row, nowMs);
    assert.deepEqual([assessed.status, assessed.counts?.pending, assessed.whyUnknown], [status, pending, whyUnknown]);
  });

test('the age of the data is that of the reading or of the lists, whichever is older', () => {
  assert.equal(assessInventoryRow(withReading({ readAtMs: 2000, listsFetchedAtMs: knownValue(1000) }), nowMs).dataAsOfMs, 1000);
  assert.equal(assessInventoryRow(withReading({ readAtMs: 500, listsFetchedAtMs: knownValue(1000) }), nowMs).dataAsOfMs, 500);
});

test('support lasts through its last day', () => {
  assert.equal(hasSupportEnded('2026-08-31', Date.parse('2026-08-31T23:59:59Z')), false);
  assert.equal(hasSupportEnded('2026-08-31', Date.parse('2026-09-01T00:00:00Z')), true);
  assert.equal(hasSupportEnded(undefined, nowMs), false);
});

test('sorts the worst machines first, and totals only the enrolled ones', () => {
  const rows = [
    buildGuestRow(90, 'tenant', { enrolled: false, release: ended, reading: buildReading({ updates: security }) }),
    buildGuestRow(102, 'a'),
    buildGuestRow(101, 'b'),
    buildNodeRow('nas', { kind: 'machine' }),
    buildNodeRow('pve10'),
    buildNodeRow('pve9'),
    buildNodeRow('held', { skipReason: { why: 'held' } }),
    withReading({ restartReasons: restart, updates: [buildUpdate({ class: 'unclassified' })], keptBack: ['bash'] }, 'restart'),
    buildNodeRow('down', { readError: 'down' }),
    withReading({ updates: security }, 'one'),
    withReading({ updates: [buildUpdate({ firstSeenAtMs: 7 }), buildUpdate({ firstSeenAtMs: 9 }), ...other] }, 'two'),
    buildNodeRow('old', { release: ended }),
  ];
  const assessment = assessInventory({ rows }, nowMs);
  assert.equal(assessment.rows.map(({ row }) => row.name).join(' '), 'old two one down restart held pve9 pve10 nas b a tenant');
  assert.equal(assessment.status, 'out-of-support');
  assert.deepEqual(assessment.totals, {
    enrolled: 11,
    notEnrolled: 1,
    updates: { pending: 6, security: 3, unclassified: 2, securitySinceMs: 7 },
    unknown: 1,
    outOfSupport: 1,
    needRestart: 1,
    skipped: 1,
  });
});

test('an inventory that is empty or may lack guests is at best unknown', () => {
  assert.equal(assessInventory({ rows: [] }, nowMs).status, 'unknown');
  assert.equal(assessInventory({ rows: [withReading({})] }, nowMs).status, 'up-to-date');
  assert.equal(assessInventory({ rows: [withReading({})], guestListError: 'x' }, nowMs).status, 'unknown');
  assert.equal(assessInventory({ rows: [withReading({ updates: security })], guestListError: 'x' }, nowMs).status, 'security-updates');
});
