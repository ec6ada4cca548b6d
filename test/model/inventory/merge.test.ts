import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PendingUpdate } from '../../../src/model/inventory/inventory.ts';
import { addTodayToHistory, classifyUpdate, mergeInventoryRow, resolvePackageListTime } from '../../../src/model/inventory/merge.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { buildNodeRow, buildReading, buildUpdate, inventoryNowMs } from './rows.ts';

test('classifies an update by its repository', () => {
  const classify = (origin: string, marks?: boolean) => classifyUpdate({ name: 'x', to: '1', origin }, marks);
  assert.equal(classify('Debian-Security:13/stable-security'), 'security');
  assert.equal(classify('Debian:13.2/stable'), 'other');
  assert.equal(classify('Ubuntu:24.04/noble-updates'), 'other');
  assert.equal(classify('Proxmox Debian:stable'), 'unclassified');
  assert.equal(classify('updates', true), 'other');
});

test('keeps the first sight of an update until it is installed, and its CVEs while the version is the same', () => {
  const cves = knownValue(['CVE-2026-1000']);
  const withUpdate = (update: Partial<PendingUpdate>) =>
    buildNodeRow('pve1', { reading: buildReading({ updates: [buildUpdate(update)] }) });
  const previous = withUpdate({ from: '1', to: '2', firstSeenAtMs: 10, cves });
  const merge = (from: string, to: string) =>
    mergeInventoryRow(withUpdate({ from, to, firstSeenAtMs: 20, class: 'unclassified' }), previous).reading?.updates;
  assert.deepEqual(merge('1', '2'), [{ name: 'libssl3', from: '1', to: '2', class: 'security', firstSeenAtMs: 10, cves }]);
  assert.deepEqual(merge('1', '3'), [{ name: 'libssl3', from: '1', to: '3', class: 'security', firstSeenAtMs: 10 }]);
  assert.deepEqual(merge('2', '3'), [{ name: 'libssl3', from: '2', to: '3', class: 'unclassified', firstSeenAtMs: 20 }]);
});

test('keeps the last known state of a machine that cannot be read, and drops the error once it can', () => {
  const previous = buildNodeRow('pve1', { lastPatchedAtMs: 5, lastListRefresh: { atMs: 3 } });
  const { reading: _reading, release: _release, ...unread } = buildNodeRow('pve1', { readError: 'down', lastPatchedAtMs: 4 });
  assert.deepEqual(mergeInventoryRow(unread, previous), { ...previous, readError: 'down' });
  assert.deepEqual(mergeInventoryRow(buildNodeRow('pve1'), unread), buildNodeRow('pve1', { lastPatchedAtMs: 4 }));
});

test('trusts the reported age of package lists unless their last refresh failed', () => {
  assert.deepEqual(resolvePackageListTime(knownValue(1), { atMs: 2 }), { known: true, value: 1 });
  assert.deepEqual(resolvePackageListTime(undefined, { atMs: 2 }), { known: true, value: 2 });
  assert.deepEqual(resolvePackageListTime(undefined, undefined), { known: false, why: 'the age of its package lists is unknown' });
  assert.deepEqual(resolvePackageListTime(knownValue(1), { atMs: 2, error: '401' }), {
    known: false,
    why: 'its package lists could not be refreshed: 401',
  });
});

test('keeps one history entry per day, for at most 180 days', () => {
  const rows = [buildNodeRow('pve1', { readError: 'down', reading: buildReading({ updates: [buildUpdate()] }) })];
  const entry = (day: string) => ({ day, securityUpdates: 9, unknownMachines: 0 });
  assert.deepEqual(addTodayToHistory([entry('2026-03-09'), entry('2026-03-10')], rows, inventoryNowMs), [
    entry('2026-03-09'),
    { day: '2026-03-10', securityUpdates: 1, unknownMachines: 1 },
  ]);
  const full = Array.from({ length: 180 }, () => entry('2025-01-01'));
  assert.equal(addTodayToHistory(full, rows, inventoryNowMs).length, 180);
});
