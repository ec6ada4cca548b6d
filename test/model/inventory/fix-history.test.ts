import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findExposure } from '../../../src/model/inventory/exposure.ts';
import { advanceFixHistory, type FixObservation } from '../../../src/model/inventory/fix-history.ts';
import type { InventoryRow } from '../../../src/model/inventory/inventory.ts';
import { addUnreadableTime, findContinuedRow, mergeInventoryRow } from '../../../src/model/inventory/merge.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { buildGuestRow, buildReading, buildUpdate } from './rows.ts';

const dayMs = 86_400_000;
type Refresh = readonly [day: number, installed: string, offered?: string | undefined, more?: Partial<FixObservation>];

function refresh(previous: InventoryRow | undefined, [day, from, to, more]: Refresh): InventoryRow {
  const readAtMs = day * dayMs;
  const updates = to === undefined ? [] : [buildUpdate({ from, to, firstSeenAtMs: readAtMs })];
  const reading = buildReading({ readAtMs, listsFetchedAtMs: knownValue(readAtMs), updates });
  const installed = new Map([['libssl3', { version: from, sourceVersion: from }]]);
  const facts = { installed, changedSinceBoot: knownValue([]), outdatedInMemory: knownValue([]) };
  const observation = { reading, tracked: [], hasFreshLists: true, isContainer: true, ...more };
  return buildGuestRow(100, 'wiki', { reading, fixHistory: advanceFixHistory(previous, observation, facts) });
}

function follow(first: Refresh, ...later: readonly Refresh[]): InventoryRow {
  return later.reduce(refresh, refresh(undefined, first));
}

function findFirstDay(row: InventoryRow): number | undefined {
  const exposure = findExposure(row, row.reading?.readAtMs ?? 0);
  return exposure && exposure.sinceMs / dayMs;
}

test('the first sighting survives a newer version, old package lists and a rollback, but not a withdrawal', () => {
  assert.equal(findFirstDay(follow([10, '1', '2'], [11, '1', '3'])), 10);
  assert.equal(findFirstDay(follow([10, '1', '2'], [11, '1', undefined, { hasFreshLists: false }])), 10);
  assert.equal(findFirstDay(follow([10, '1', '2'], [11, '2'], [12, '1', '3'])), 10);
  assert.equal(findFirstDay(follow([10, '1', '2'], [11, '2', '3'])), 11);
  assert.equal(findFirstDay(follow([10, '1', '2'], [11, '1'])), undefined);
});

test('the first sighting survives a clock that was wrong in either direction', () => {
  assert.equal(findFirstDay(follow([100, '1', '2'], [1, '1', '2'], [102, '1', '2'])), 100);
  assert.equal(findFirstDay(follow([100, '1', '2'], [900, '1', '2'], [102, '1', '2'])), 100);
  assert.equal(findFirstDay(follow([900, '1', '2'], [101, '1', '2'], [102, '1', '2'])), 101);
});

test('the date that 0.8.0 has stored is taken over', () => {
  const { fixHistory: _, ...old } = follow([10, '1', '2']);
  assert.equal(findFirstDay(refresh(old, [20, '1', '3'])), 10);
});

test('a used fix is recorded once, and for 400 days', () => {
  const more = { tracked: [{ name: 'libssl3', version: '2' }] };
  const row = follow([1, '1', '2'], [2, '2', undefined, more], [3, '2', undefined, more]);
  assert.deepEqual(row.fixHistory?.used, [{ name: 'libssl3', version: '2', firstSeenAtMs: 86_400_000, inUseAtMs: 172_800_000 }]);
  const { fixHistory } = refresh(refresh(row, [402, '2', '3']), [403, '3', undefined, more]);
  assert.deepEqual([fixHistory?.sinceMs, fixHistory?.used.map(({ version }) => version)], [172_800_001, ['3']]);
});

test('the dates follow a renamed guest through a failed refresh, and end with the guest', () => {
  const stored: InventoryRow = { ...follow([10, '1', '2']), fingerprint: { kind: 'lxc', vmid: 100, macs: ['a'] } };
  const merge = (name: string, mac: string): InventoryRow => {
    const { reading: _, ...fresh } = buildGuestRow(100, name, { readError: 'down', fingerprint: { kind: 'lxc', vmid: 100, macs: [mac] } });
    return mergeInventoryRow(fresh, findContinuedRow(fresh, stored));
  };
  assert.equal(findFirstDay(merge('docs', 'a')), 10);
  assert.equal(merge('wiki', 'b').fixHistory, undefined);
});

test('a running machine is exposed once it has been unreadable for two days', () => {
  const { reading: _, ...unread } = buildGuestRow(100, 'wiki', { readError: 'down' });
  const row = addUnreadableTime(unread, addUnreadableTime(unread, undefined, dayMs), 2 * dayMs);
  assert.equal(findExposure(row, 2 * dayMs), undefined);
  assert.deepEqual(findExposure(row, 4 * dayMs), { kind: 'unreadable', why: 'down', sinceMs: 86_400_000 });
  assert.equal(findExposure(addUnreadableTime({ ...unread, isStopped: true }, row, 4 * dayMs), 4 * dayMs), undefined);
});

test('the time in which a machine was not read stays on record', () => {
  assert.deepEqual(follow([0, '1'], [1, '1'], [10, '1', '2'], [11, '2']).fixHistory?.gaps, [{ sinceMs: 86_400_000, untilMs: 864_000_000 }]);
});
