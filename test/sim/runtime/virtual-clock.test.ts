import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { SimulationStuckError, VirtualClock } from '../../../sim/runtime/virtual-clock.ts';

test('advances an hour instantly', async () => {
  const clock = new VirtualClock();
  await clock.drive(clock.sleep(3_600_000));
  assert.equal(clock.elapsed(), 3_600_000);
});

test('runs timers that are due together in the order they were set', async () => {
  const clock = new VirtualClock();
  const order: number[] = [];
  for (const at of [3, 1, 2, 1]) clock.after(at, () => order.push(at * 10 + order.length));
  await clock.pass(5);
  assert.deepEqual(order, [10, 11, 22, 33]);
});

test('reports a promise that can never settle instead of waiting', async () => {
  const clock = new VirtualClock();
  await assert.rejects(clock.drive(new Promise(() => undefined)), SimulationStuckError);
});

test('reports a promise that exceeds its time limit', async () => {
  const clock = new VirtualClock();
  await assert.rejects(clock.drive(clock.sleep(10_000), 5_000), SimulationStuckError);
});

test('neither runs nor counts a cancelled timer', async () => {
  const clock = new VirtualClock();
  const cancel = clock.after(5, () => assert.fail('it happened'));
  cancel();
  assert.equal(clock.waiting, 0);
  await clock.pass(10);
});

test('ends an aborted sleep immediately and removes its timer', async () => {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const slept = clock.sleep(60_000, stop.signal);
  stop.abort();
  await slept;
  assert.deepEqual([clock.elapsed(), clock.waiting], [0, 0]);
});

test('calls the hook with a settled world after every event', async () => {
  const clock = new VirtualClock();
  const seen: number[] = [];
  clock.onIdle = () => seen.push(clock.elapsed());
  clock.after(1, () => undefined);
  await clock.pass(2);
  assert.deepEqual(seen, [0, 1, 2]);
});

test('gives the same random values for a seed every time, with independent streams', () => {
  const drawn = (extra: boolean): number[] => {
    const random = new SeededRandom(7);
    if (extra) random.stream('latencies').next();
    return [random.stream('faults').next(), random.stream('faults').next()];
  };
  assert.deepEqual(drawn(false), drawn(true));
  assert.notDeepEqual(drawn(false), [new SeededRandom(8).stream('faults').next(), 0]);
});

test('seed 0 keeps every duration nominal and every list in order', () => {
  const stream = new SeededRandom(0).stream('calls');
  assert.equal(stream.around(60), 60);
  assert.deepEqual(stream.shuffled([1, 2, 3]), [1, 2, 3]);
});

test('a process killed while appending leaves a partial line and releases the lock', async () => {
  const clock = new VirtualClock();
  const disk = new SimDisk(clock);
  const first = disk.open();
  await clock.drive(first.append('runs/a/journal.jsonl', 'one\n'));
  assert.notEqual(await first.lock('run'), 'busy');
  void first.append('runs/a/journal.jsonl', 'two is never whole\n');
  first.kill();
  const second = disk.open();
  assert.equal(await second.read('runs/a/journal.jsonl'), 'one\ntwo is ne');
  assert.notEqual(await second.lock('run'), 'busy');
  assert.deepEqual(await second.list('runs'), ['a']);
});

test('reports a held lock as busy to other processes', async () => {
  const disk = new SimDisk(new VirtualClock());
  const lock = await disk.open().lock('run');
  assert.equal(await disk.open().lock('run'), 'busy');
  if (lock !== 'busy') await lock.release();
  assert.notEqual(await disk.open().lock('run'), 'busy');
});

test('a full disk rejects the write and keeps the existing content', async () => {
  const clock = new VirtualClock();
  const disk = new SimDisk(clock);
  const store = disk.open();
  await clock.drive(store.write('a', 'old'));
  disk.freeBytes = 0;
  await assert.rejects(store.write('a', 'new'), { name: 'DiskFullError' });
  assert.equal(await store.read('a'), 'old');
});
