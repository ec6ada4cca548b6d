import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getMachinePatchConcurrency } from '../../../src/engine/machines/turn-pace.ts';

test('patches one machine first, then two, then four at once', () => {
  assert.deepEqual(
    [0, 1, 2, 3, 40].map((over) => getMachinePatchConcurrency({ over, failed: 0 }, 4)),
    [1, 2, 2, 4, 4],
  );
});

test('continues after one failure, and stops early if machines keep failing', () => {
  assert.equal(getMachinePatchConcurrency({ over: 1, failed: 1 }, 4), 1);
  assert.equal(getMachinePatchConcurrency({ over: 2, failed: 2 }, 4), 0);
  assert.equal(getMachinePatchConcurrency({ over: 9, failed: 3 }, 4), 1);
  assert.equal(getMachinePatchConcurrency({ over: 9, failed: 4 }, 4), 0);
  assert.equal(getMachinePatchConcurrency({ over: 9, failed: 5 }, 4), 0);
});

test('respects a limit of one machine at a time, and still continues after one failure', () => {
  assert.deepEqual(
    [0, 1, 9].map((over) => getMachinePatchConcurrency({ over, failed: 0 }, 1)),
    [1, 1, 1],
  );
  assert.equal(getMachinePatchConcurrency({ over: 1, failed: 1 }, 1), 1);
  assert.equal(getMachinePatchConcurrency({ over: 2, failed: 2 }, 1), 0);
  assert.equal(getMachinePatchConcurrency({ over: 40, failed: 0 }, 16), 16);
});
