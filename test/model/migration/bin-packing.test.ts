import assert from 'node:assert/strict';
import { test } from 'node:test';
import { packIntoBins, type BinPackingItem } from '../../../src/model/migration/bin-packing.ts';

const bins = [
  { name: 'a', roomBytes: 18 },
  { name: 'b', roomBytes: 19 },
  { name: 'c', roomBytes: 13 },
];
const itemsOfSizes = (...sizes: readonly number[]): readonly BinPackingItem[] =>
  sizes.map((bytes, id) => ({ id, bytes, allowed: ['a', 'b', 'c'] }));

test('finds a packing by search when the greedy heuristics fail', () => {
  const { placed, unplaced } = packIntoBins(itemsOfSizes(10, 10, 9, 8, 7, 5), bins);
  assert.deepEqual(unplaced, []);
  assert.deepEqual([placed.get(0) === placed.get(3) || placed.get(1) === placed.get(3), placed.get(4), placed.get(5)], [true, 'c', 'c']);
});

test('places an item only in an allowed bin', () => {
  const { placed, unplaced } = packIntoBins(
    [
      { id: 1, bytes: 1, allowed: ['c'] },
      { id: 2, bytes: 13, allowed: ['c', 'a'] },
    ],
    bins,
  );
  assert.deepEqual([placed.get(1), placed.get(2), unplaced.length], ['c', 'a', 0]);
});

test('returns the unplaced items largest first, and places the rest', () => {
  const { placed, unplaced } = packIntoBins(itemsOfSizes(20, 30, 5), bins);
  assert.deepEqual(
    unplaced.map((parcel) => parcel.bytes),
    [30, 20],
  );
  assert.equal(placed.size, 1);
});

test('gives up a search that would take too long, and reports that', () => {
  // Even sizes cannot fill odd capacities exactly, but only an exhaustive search would prove that.
  const many = Array.from({ length: 40 }, (_, id) => ({ id, bytes: 1000 + 14 * id, allowed: ['a', 'b'] }));
  const half = many.reduce((sum, parcel) => sum + parcel.bytes, 0) / 2;
  const odd = half % 2 === 0 ? half + 1 : half;
  const { exhausted, unplaced } = packIntoBins(many, [
    { name: 'a', roomBytes: odd },
    { name: 'b', roomBytes: 2 * half - odd },
  ]);
  assert.equal(exhausted, false);
  assert.ok(unplaced.length > 0);
});

test('packs an empty list', () => assert.deepEqual(packIntoBins([], bins).unplaced, []));
