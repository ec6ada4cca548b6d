import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { repeatInBackground, startTimer } from '../../../src/engine/waiting/background.ts';

function abortAfter(ms: number, clock: VirtualClock): AbortSignal {
  const controller = new AbortController();
  clock.after(ms, () => controller.abort());
  return controller.signal;
}

test('tells a timer that is due from one that was cancelled', async () => {
  const clock = new VirtualClock();
  const cancel = abortAfter(8000, clock);
  assert.deepEqual([await clock.drive(startTimer(clock, 5000, cancel)), clock.elapsed()], [true, 5000]);
  assert.deepEqual([await clock.drive(startTimer(clock, 5000, cancel)), clock.elapsed()], [false, 8000]);
});

for (const [title, doneAtMs, expected, endMs] of [
  ['repeats work after the delays that it returns, until it returns none', 60_000, [1000, 3000, 8000], 8000],
  ['does no more work once it is told to end', 7000, [1000, 3000], 7000],
] as const)
  test(title, async () => {
    const clock = new VirtualClock();
    const delaysMs = [2000, 5000];
    const timesMs: number[] = [];
    const work = async (): Promise<number | undefined> => (timesMs.push(clock.elapsed()), delaysMs.shift());
    await clock.drive(repeatInBackground(clock, 1000, abortAfter(doneAtMs, clock), work));
    assert.deepEqual([timesMs, clock.elapsed()], [expected, endMs]);
  });
