import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combineQueryResults, knownValue, unknownValue } from '../../src/model/query-result.ts';

test('several readings must be known together, or say why the first of them is not', () => {
  assert.deepEqual(combineQueryResults({ one: knownValue(1), none: knownValue(undefined) }), knownValue({ one: 1, none: undefined }));
  assert.deepEqual(
    combineQueryResults({ one: knownValue(1), two: unknownValue('silent'), three: unknownValue('cut') }),
    unknownValue('silent'),
  );
});

test('a reason that quotes a machine is one line that can be read', () => {
  const { why } = unknownValue(`pve2: it says\n${'x'.repeat(5_000_000)}`);
  assert.match(why, /^pve2: it says x+…$/);
  assert.ok(why.length <= 2000);
});
