import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { watchRemoteJob } from '../../../src/engine/context/remote-jobs.ts';
import {
  createWaitContext,
  waitForDuration,
  waitUntil,
  type PendingPoll,
  type PollResult,
  type Wait,
  type WaitContext,
} from '../../../src/engine/waiting/wait.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { PauseError } from '../../../src/model/run/pause.ts';

type Request = Awaited<ReturnType<WaitContext['readControlRequest']>>;

const pending: PendingPoll<string> = { waitingFor: 'the kettle', onTimeout: () => 'timeout' };
const boilsAt =
  (ms: number) =>
  (waitedMs: number): PollResult<string> =>
    waitedMs >= ms ? { value: 'done' } : pending;

class Waiter {
  readonly clock = new VirtualClock();
  readonly stop = new AbortController();
  readonly pollTimesMs: number[] = [];
  readonly journal: (readonly [atMs: number, event: RunEvent])[] = [];
  request: Request = 'nothing';
  readonly context = createWaitContext(this.clock, {
    stop: this.stop.signal,
    readControlRequest: () => Promise.resolve(this.request),
    record: async (event) => void this.journal.push([this.clock.elapsed(), event]),
  });

  /** Returns the result, the pause code or the name of the error, and the time at which the wait ended. */
  async wait(options: Partial<Wait<string>>, answer = boilsAt(Infinity)): Promise<readonly [outcome: string, atMs: number]> {
    const poll = async (waitedMs: number) => (this.pollTimesMs.push(waitedMs), answer(waitedMs));
    const waiting = waitUntil({ purpose: 'precondition', timeoutMs: 60_000, pollMs: 20_000, poll, ...options }, this.context);
    const outcome = await this.clock
      .drive(waiting, 3_600_000)
      .catch((error: Error) => (error instanceof PauseError ? error.code : error.name));
    return [outcome, this.clock.elapsed()];
  }
}

test('does not sleep if the condition already holds', async () => {
  assert.deepEqual(await new Waiter().wait({}, boilsAt(0)), ['done', 0]);
});

test('counts from its own beginning, and polls a last time at the timeout', async () => {
  const waiter = new Waiter();
  await waiter.clock.pass(100_000);
  assert.deepEqual(await waiter.wait({ timeoutMs: 47_000 }), ['timeout', 147_000]);
  assert.deepEqual(waiter.pollTimesMs, [0, 20_000, 40_000, 47_000]);
});

test('succeeds if the condition holds at the timeout', async () => {
  assert.deepEqual(await new Waiter().wait({}, boilsAt(60_000)), ['done', 60_000]);
});

test('lets a poll replace the timeout and the interval', async () => {
  const waiter = new Waiter();
  await waiter.wait({}, () => ({ ...pending, timeoutMs: 90_000, afterMs: 35_000 }));
  assert.deepEqual(waiter.pollTimesMs, [0, 35_000, 70_000, 90_000]);
});

test('backs off to a thirtieth of the time waited, but only up to the maximum', async () => {
  const listPollsAfter = async (firstMs: number, options: Partial<Wait<string>>): Promise<readonly number[]> => {
    const waiter = new Waiter();
    const answer = (waitedMs: number) => (waitedMs === 0 ? { ...pending, afterMs: firstMs } : boilsAt(firstMs + 1)(waitedMs));
    await waiter.wait({ timeoutMs: 600_000, pollMs: 1000, ...options }, answer);
    return waiter.pollTimesMs.slice(1);
  };
  assert.deepEqual(await listPollsAfter(90_000, {}), [90_000, 91_000]);
  assert.deepEqual(await listPollsAfter(90_000, { maxPollMs: 8000 }), [90_000, 93_000]);
  assert.deepEqual(await listPollsAfter(300_000, { maxPollMs: 8000 }), [300_000, 308_000]);
});

// The interruption comes after 7 s, in the first sleep. The condition would hold at the poll after 40 s.
for (const [purpose, interruption, expected] of [
  ['precondition', 'pause', ['asked', 10_000]],
  ['precondition', 'stop', ['CancelRequestedError', 10_000]],
  ['precondition', 'pause-between', ['done', 40_000]],
  ['precondition', 'SIGTERM', ['asked', 7000]],
  ['completion', 'pause', ['done', 40_000]],
  ['completion', 'stop', ['done', 40_000]],
  ['completion', 'SIGTERM', ['asked', 7000]],
  ['report', 'pause', ['done', 40_000]],
  ['report', 'stop', ['done', 40_000]],
  ['report', 'SIGTERM', ['timeout', 7000]],
  ['optional', 'pause', ['timeout', 10_000]],
  ['optional', 'stop', ['timeout', 10_000]],
  ['optional', 'pause-between', ['done', 40_000]],
  ['optional', 'SIGTERM', ['timeout', 7000]],
] as const)
  test(`ends a wait with the purpose ${purpose} as ${expected[0]} after ${interruption}`, async () => {
    const waiter = new Waiter();
    waiter.clock.after(7000, () => (interruption === 'SIGTERM' ? waiter.stop.abort() : void (waiter.request = interruption)));
    assert.deepEqual(await waiter.wait({ purpose }, boilsAt(40_000)), expected);
  });

test('does not poll again after a request, because the poll could let a disruption begin', async () => {
  for (const purpose of ['precondition', 'optional'] as const) {
    const waiter = new Waiter();
    waiter.clock.after(19_999, () => (waiter.request = 'stop'));
    await waiter.wait({ purpose }, boilsAt(20_000));
    assert.deepEqual(waiter.pollTimesMs, [0]);
  }
});

test('does not sleep if a request is already pending, and prefers it to the timeout', async () => {
  const waiter = new Waiter();
  waiter.request = 'stop';
  assert.deepEqual(await waiter.wait({ purpose: 'optional' }), ['timeout', 0]);
  assert.deepEqual(await waiter.wait({ timeoutMs: 0 }), ['CancelRequestedError', 0]);
});

test('polls once more when the process is stopped, so that a finished change is journaled', async () => {
  const waiter = new Waiter();
  waiter.clock.after(7000, () => waiter.stop.abort());
  assert.deepEqual(await waiter.wait({ purpose: 'completion' }, boilsAt(5000)), ['done', 7000]);
});

test('says what a stopped process was waiting for, unless the caller has its own error', async () => {
  const waiter = new Waiter();
  waiter.stop.abort();
  const waiting = waitUntil({ purpose: 'completion', timeoutMs: 1000, pollMs: 1000, poll: async () => pending }, waiter.context);
  await assert.rejects(waiting, /asked to stop: the run was waiting for the kettle/);
  assert.deepEqual(await waiter.wait({ createStopError: () => new RangeError() }), ['RangeError', 0]);
});

test('does not sleep if the process was stopped while the warning was written', async () => {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const context = createWaitContext(clock, { stop: stop.signal, record: async () => stop.abort() });
  const notice = { subject: 'pve2', afterMs: 0 };
  await clock.drive(waitUntil({ purpose: 'report', timeoutMs: 60_000, pollMs: 20_000, notice, poll: async () => pending }, context));
  assert.equal(clock.elapsed(), 0);
});

test('marks the notice of a wait for a report as passing, because the report has the result', async () => {
  const clock = new VirtualClock();
  const flags: unknown[] = [];
  const context = createWaitContext(clock, { record: async (event) => void flags.push('isWait' in event) });
  const wait = { timeoutMs: 60_000, pollMs: 20_000, notice: { subject: 'pve2', afterMs: 0 }, poll: async () => pending };
  for (const purpose of ['report', 'optional'] as const) await clock.drive(waitUntil({ ...wait, purpose }, context));
  assert.deepEqual(flags, [true, false]);
});

test('leaves no listener on the stop signal', async () => {
  const waiter = new Waiter();
  await waiter.wait({});
  assert.deepEqual(getEventListeners(waiter.stop.signal, 'abort'), []);
});

test('warns once when the wait has become long, and withdraws the warning when it succeeds', async () => {
  const waiter = new Waiter();
  await waiter.wait({ notice: { subject: 'pve2', afterMs: 20_000, cleared: 'it boils' } }, boilsAt(60_000));
  assert.deepEqual(waiter.journal, [
    [20_000, { type: 'warned', subject: 'pve2', headline: 'waiting up to 1 min for the kettle', advice: '', isWait: true }],
    [60_000, { type: 'warned', subject: 'pve2', headline: 'it boils', advice: '', takesBack: 'waiting up to 1 min for the kettle' }],
  ]);
});

test('keeps the warning after a timeout, or if there is no text to withdraw it with', async () => {
  const [timedOut, succeeded] = [new Waiter(), new Waiter()];
  await timedOut.wait({ notice: { subject: 'pve2', afterMs: 0, cleared: 'it boils' } });
  await succeeded.wait({ notice: { subject: 'pve2', afterMs: 0 } }, boilsAt(20_000));
  assert.deepEqual([timedOut.journal.length, succeeded.journal.length], [1, 1]);
});

test('warns again when the reason changes, with its advice and its limit', async () => {
  const waiter = new Waiter();
  const second = { ...pending, waitingFor: 'the oven', noticeKey: 'oven', advice: 'close it', limitMs: 120_000 };
  await waiter.wait({ notice: { subject: 'pve2', afterMs: 0 } }, (waitedMs) => (waitedMs === 20_000 ? second : pending));
  assert.deepEqual(waiter.journal.slice(1), [
    [20_000, { type: 'warned', subject: 'pve2', headline: 'waiting up to 2 min for the oven', advice: 'close it', isWait: true }],
  ]);
});

test('polls as soon as a remote job ends, but only if the wait asks for that', async () => {
  for (const [options, expectedMs] of [
    [{ wakesOnRemoteJob: {} }, 3000],
    [{ wakesOnRemoteJob: { host: 'pve3' } }, 20_000],
    [{}, 20_000],
  ] as const) {
    const waiter = new Waiter();
    watchRemoteJob('pve2', 'upgrade', () => waiter.clock.sleep(3000).then(() => 'ended'), waiter.context);
    assert.deepEqual(await waiter.wait(options, boilsAt(3000)), ['done', expectedMs]);
  }
});

test('ends a fixed wait early when the process is stopped, but not for a request', async () => {
  const { clock, context, stop } = Object.assign(new Waiter(), { request: 'stop' });
  await clock.drive(waitForDuration(12_000, context));
  assert.equal(clock.elapsed(), 12_000);
  clock.after(1000, () => stop.abort());
  await clock.drive(waitForDuration(12_000, context));
  assert.equal(clock.elapsed(), 13_000);
});

test('has no requests and no journal outside a run', async () => {
  const context = createWaitContext(new VirtualClock());
  assert.equal(await context.readControlRequest(), 'nothing');
  await assert.rejects(context.record({ type: 'warned', subject: 'pve2', headline: '', advice: '' }), /has no journal/);
});
