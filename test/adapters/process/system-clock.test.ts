import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSystemClock, createSystemRandom } from '../../../src/adapters/process/system-clock.ts';

const clock = createSystemClock();

test('sleeps for the given time, and elapsed time is monotonic', async () => {
  const before = clock.elapsed();
  await clock.sleep(30);
  assert.ok(clock.elapsed() - before >= 29);
  assert.ok(Math.abs(clock.now() - Date.now()) < 1000);
});

test('ends an aborted sleep immediately without an error', async () => {
  const before = clock.elapsed();
  const stop = new AbortController();
  const asleep = clock.sleep(60_000, stop.signal);
  stop.abort();
  await asleep;
  await clock.sleep(60_000, stop.signal);
  assert.ok(clock.elapsed() - before < 5_000);
});

test('does not return early from a sleep longer than the maximum timer delay', async () => {
  const stop = new AbortController();
  let over = false;
  const asleep = clock.sleep(2 ** 33, stop.signal).then(() => (over = true));
  await clock.sleep(20);
  assert.equal(over, false);
  stop.abort();
  await asleep;
});

test('random names have the length asked for and differ', () => {
  const random = createSystemRandom();
  assert.match(random.hex(8), /^[0-9a-f]{16}$/);
  assert.notEqual(random.hex(8), random.hex(8));
});

test("reads the kernel's boot id and an uptime that advances", { skip: process.platform !== 'linux' }, async () => {
  const system = createSystemClock();
  const before = system.uptime?.();
  await system.sleep(50);
  const after = system.uptime?.();
  assert.ok(before !== undefined && after !== undefined);
  assert.match(before.bootId, /^[0-9a-f-]{36}$/);
  assert.equal(after.bootId, before.bootId);
  assert.ok(after.uptimeMs > before.uptimeMs);
});
