import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getAllowedConcurrency } from '../../../src/engine/machines/machine-turns.ts';

test('one machine must go first, then two, then four at once', () => {
  assert.deepEqual(
    [0, 1, 2, 3, 40].map((over) => getAllowedConcurrency({ over, failed: 0 }, 4)),
    [1, 2, 2, 4, 4],
  );
});

test('one that fails must stop nobody, and what fails everywhere must end soon', () => {
  assert.equal(getAllowedConcurrency({ over: 1, failed: 1 }, 4), 1);
  assert.equal(getAllowedConcurrency({ over: 2, failed: 2 }, 4), 0);
  assert.equal(getAllowedConcurrency({ over: 9, failed: 3 }, 4), 1);
  assert.equal(getAllowedConcurrency({ over: 9, failed: 4 }, 4), 0);
  assert.equal(getAllowedConcurrency({ over: 9, failed: 5 }, 4), 0);
});

test('who wants one at a time must get that, and one that fails must stop nobody there either', () => {
  assert.deepEqual(
    [0, 1, 9].map((over) => getAllowedConcurrency({ over, failed: 0 }, 1)),
    [1, 1, 1],
  );
  assert.equal(getAllowedConcurrency({ over: 1, failed: 1 }, 1), 1);
  assert.equal(getAllowedConcurrency({ over: 2, failed: 2 }, 1), 0);
  assert.equal(getAllowedConcurrency({ over: 40, failed: 0 }, 16), 16);
});
