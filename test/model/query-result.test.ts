import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combineQueryResults, knownValue, unknownValue } from '../../src/model/query-result.ts';

test('combines known results, or returns the reason of the first unknown one', () => {
  assert.deepEqual(combineQueryResults({ one: knownValue(1), none: knownValue(undefined) }), knownValue({ one: 1, none: undefined }));
  assert.deepEqual(
    combineQueryResults({ one: knownValue(1), two: unknownValue('silent'), three: unknownValue('cut') }),
    unknownValue('silent'),
  );
});

test('turns quoted machine output into one readable line', () => {
  const { why } = unknownValue(`pve2: it says\n${'x'.repeat(5_000_000)}`);
  assert.match(why, /^pve2: it says x+…$/);
  assert.ok(why.length <= 2000);
});
