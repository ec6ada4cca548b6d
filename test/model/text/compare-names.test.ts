import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareNamesIgnoringCase, compareNamesNaturally } from '../../../src/model/text/compare-names.ts';

test('sorts names case-insensitively', () => {
  assert.deepEqual(['pve2', 'PVE3', 'pve10', 'alpha', 'pve-1'].sort(compareNamesIgnoringCase), ['alpha', 'pve-1', 'pve10', 'pve2', 'PVE3']);
});

test('sorts numbers in names by value', () => {
  const names = ['pve10', 'rack2-pve1', 'pve2', 'pve', 'rack1-pve10', 'pve-1', 'rack1-pve9', 'Pve3'];
  const sorted = ['pve', 'pve-1', 'pve2', 'Pve3', 'pve10', 'rack1-pve9', 'rack1-pve10', 'rack2-pve1'];
  assert.deepEqual([...names].sort(compareNamesNaturally), sorted);
  assert.deepEqual(
    [...names].sort((a, b) => a.localeCompare(b, 'en', { numeric: true })),
    sorted,
  );
});
