import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { CancelRequestedError } from '../../../src/engine/requests/control-requests.ts';
import { retryTransientErrors, type RetryOptions } from '../../../src/engine/errors/retry.ts';
import { UnreadableStateError } from '../../../src/engine/errors/transient-errors.ts';
import { createWaitContext } from '../../../src/engine/waiting/wait.ts';

/** Each attempt takes `attemptMs`, and fails until `readyAtMs`. All times count from the first attempt. */
async function startRetries({ readyAtMs = Infinity, cancelAtMs = Infinity, attemptMs = 0 }, options: Partial<RetryOptions> = {}) {
  const clock = new VirtualClock();
  await clock.pass(100_000);
  const getMs = (): number => clock.elapsed() - 100_000;
  const attemptTimesMs: number[] = [];
  const attempt = async (): Promise<string> => {
    attemptTimesMs.push(getMs());
    await clock.sleep(attemptMs);
    if (getMs() < readyAtMs) throw new UnreadableStateError('no quorum');
    return 'locked';
  };
  const context = createWaitContext(clock, { readControlRequest: async () => (getMs() >= cancelAtMs ? 'stop' : 'nothing') });
  const result = clock.drive(
    retryTransientErrors({ timeoutMs: 60_000, headline: 'cannot lock', advice: 'check it', ...options }, attempt, context),
    3_600_000,
  );
  return { result, attemptTimesMs, getMs };
}

test('retries every two seconds until the operation succeeds', async () => {
  const { result, attemptTimesMs } = await startRetries({ readyAtMs: 3000 });
  assert.equal(await result, 'locked');
  assert.deepEqual(attemptTimesMs, [0, 2000, 4000]);
});

test('pauses at the timeout, with the last error and how long it lasted', async () => {
  const { result } = await startRetries({});
  await assert.rejects(result, {
    code: 'cluster.unready',
    reason: { headline: 'cannot lock', evidence: 'no quorum, for 1 min', advice: 'check it' },
  });
});

test('does not retry an error that is not transient', async () => {
  const clock = new VirtualClock();
  const options = { timeoutMs: 60_000, headline: 'cannot lock', advice: 'check it' };
  const retrying = retryTransientErrors(options, () => Promise.reject(new RangeError()), createWaitContext(clock));
  await assert.rejects(clock.drive(retrying), RangeError);
  assert.equal(clock.elapsed(), 0);
});

test('makes no further attempt after a cancel', async () => {
  const { result, attemptTimesMs } = await startRetries({ readyAtMs: 3000, cancelAtMs: 3000 });
  await assert.rejects(result, CancelRequestedError);
  assert.deepEqual(attemptTimesMs, [0, 2000]);
});

test('reports a long wait once, after 15 s', async () => {
  const reports: unknown[] = [];
  const onLongWait = async (reason: unknown): Promise<void> => void reports.push([retries.getMs(), reason]);
  const retries = await startRetries({ readyAtMs: 30_000, attemptMs: 1400 }, { onLongWait });
  await retries.result;
  assert.deepEqual(reports, [[15_000, { headline: 'cannot lock', evidence: 'no quorum; retrying for up to 1 min', advice: 'check it' }]]);
});

for (const [title, diagnose, expected] of [
  ['prefers the diagnosis to the error', async () => 'pve2 is off', /cannot lock: pve2 is off, for/],
  ['reports the error if there is no diagnosis', async () => undefined, /cannot lock: no quorum, for/],
  ['reports the error if the diagnosis fails too', () => Promise.reject(new UnreadableStateError('no route')), /: no quorum, for/],
  ['does not hide a bug in the diagnosis', () => Promise.reject(new RangeError()), RangeError],
] as const)
  test(title, async () => assert.rejects((await startRetries({}, { timeoutMs: 2000, diagnose })).result, expected));
