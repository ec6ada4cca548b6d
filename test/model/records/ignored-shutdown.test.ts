import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { ignoredShutdownSchema, reviewIgnoredShutdown } from '../../../src/model/records/ignored-shutdown.ts';
import { guest } from '../../builders/cluster.ts';

const asked = { atMs: 1000 };
const stopped = guest(101, { status: knownValue({ kind: 'stopped' }) });
const down = {
  atMs: 1000,
  outage: {
    cause: 'it is stopped: a run asked it to shut down, and it did so only after that run had stopped waiting',
    advice: [
      { text: 'start it, on pve1', command: 'qm start 101' },
      { text: 'if it is meant to stay off', command: 'proxroll updates 101 --accept' },
    ],
    sinceMs: 2000,
  },
};

test('watches a running guest for a day', () => {
  assert.deepEqual(
    [86_400_999, 86_401_000].map((nowMs) => reviewIgnoredShutdown(asked, guest(101), nowMs)),
    [asked, undefined],
  );
});

test('a late shutdown is an outage until the guest runs again', () => {
  assert.deepEqual(ignoredShutdownSchema.parse(reviewIgnoredShutdown(asked, stopped, 2000)), down);
  assert.deepEqual([reviewIgnoredShutdown(down, stopped, 3000), reviewIgnoredShutdown(down, guest(101), 3000)], [down, undefined]);
});

test('concludes nothing from a paused guest or an unknown status', () => {
  for (const unclear of [guest(101, { status: knownValue({ kind: 'paused' }) }), guest(101, { status: unknownValue('offline') })])
    assert.deepEqual(reviewIgnoredShutdown(asked, unclear, 99_000_000), asked);
});
