import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  watchRemoteJob,
  checkAndClearRemoteJobFinished,
  stopWatchingRemoteJob,
  type RemoteJobWaitResult,
} from '../../../src/engine/context/remote-jobs.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { createWaitContext, waitUntil, type PollResult, type WaitContext } from '../../../src/engine/waiting/wait.ts';
import { omitUndefined } from '../../../src/model/omit-undefined.ts';

function waiter(): { readonly clock: VirtualClock; readonly who: WaitContext; readonly stop: () => void } {
  const clock = new VirtualClock();
  const stop = new AbortController();
  return { clock, who: createWaitContext(clock, { stop: stop.signal }), stop: () => stop.abort() };
}

/** Sleeps once between two polls. */
function sleepUntilRemoteJobEnds(ms: number, context: WaitContext, host?: string): Promise<void> {
  const results: PollResult<void>[] = [{ waitingFor: 'the job', onTimeout: () => undefined }];
  const poll = () => Promise.resolve(results.pop() ?? { value: undefined });
  return waitUntil({ purpose: 'report', timeoutMs: 60_000, pollMs: ms, wakesOnRemoteJob: omitUndefined({ host }), poll }, context);
}

/** Measures a ten-second sleep during which a unit on pve2 reports the given result after three seconds. */
async function sleptMs(result: RemoteJobWaitResult, host?: string): Promise<readonly number[]> {
  const { clock, who } = waiter();
  let asked = 0;
  const wait = () => clock.sleep(3000).then((): RemoteJobWaitResult => (++asked, result));
  const lasted: number[] = [];
  const sleeps = async (): Promise<void> => {
    for (let time = 0; time < 2; time++) {
      const began = clock.elapsed();
      if (result !== 'ended' || time === 0) watchRemoteJob('pve2', 'upgrade', wait, who);
      await sleepUntilRemoteJobEnds(10_000, who, host);
      lasted.push(clock.elapsed() - began);
    }
  };
  await clock.drive(sleeps());
  return [...lasted, asked];
}

test('wakes a sleeper once, as soon as the work completes', async () => assert.deepEqual(await sleptMs('ended'), [3000, 10_000, 1]));

test('does not wake a sleeper for work on another host', async () => assert.deepEqual(await sleptMs('ended', 'pve3'), [10_000, 10_000, 1]));

test('restarts a watch that timed out, but not one that the host cannot serve', async () => {
  assert.deepEqual(await sleptMs('not-yet'), [10_000, 10_000, 2]);
  assert.deepEqual(await sleptMs('cannot'), [10_000, 10_000, 1]);
});

test('watches at most four jobs per host', () => {
  const { who } = waiter();
  const asked: string[] = [];
  const wait = (what: string) => watchRemoteJob(what.slice(0, 4), what, () => (asked.push(what), new Promise(() => undefined)), who);
  for (const what of ['pve2 a', 'pve2 b', 'pve2 c', 'pve2 d', 'pve2 e', 'pve3 a']) wait(what);
  assert.deepEqual(asked, ['pve2 a', 'pve2 b', 'pve2 c', 'pve2 d', 'pve3 a']);
});

test('does not wake a sleeper for a completion that was already handled', async () => {
  const { clock, who } = waiter();
  watchRemoteJob('pve2', 'upgrade', () => Promise.resolve('ended'), who);
  stopWatchingRemoteJob('pve2', 'upgrade', who);
  await clock.drive(sleepUntilRemoteJobEnds(10_000, who));
  assert.equal(clock.elapsed(), 10_000);
});

test('wakes a sleeper immediately when the process is stopped', async () => {
  const { clock, who, stop } = waiter();
  watchRemoteJob('pve2', 'upgrade', () => new Promise(() => undefined), who);
  const sleeping = sleepUntilRemoteJobEnds(10_000, who);
  void clock.sleep(2000).then(stop);
  await clock.drive(sleeping);
  assert.equal(clock.elapsed(), 2000);
});

test('reports a completion only to the first caller that asks', async () => {
  const { clock, who } = waiter();
  watchRemoteJob('pve2', 'upgrade', () => clock.sleep(3000).then(() => 'ended'), who);
  const known = [checkAndClearRemoteJobFinished('pve2', 'upgrade', who)];
  await clock.drive(sleepUntilRemoteJobEnds(10_000, who));
  known.push(checkAndClearRemoteJobFinished('pve2', 'upgrade', who), checkAndClearRemoteJobFinished('pve3', 'upgrade', who));
  assert.deepEqual([...known, checkAndClearRemoteJobFinished('pve2', 'upgrade', who)], [false, true, false, false]);
});

test('watches a job only once, and again after its end was reported', async () => {
  const { clock, who } = waiter();
  const startTimesMs: number[] = [];
  const wait = (): Promise<RemoteJobWaitResult> => (startTimesMs.push(clock.elapsed()), clock.sleep(3000).then(() => 'ended'));
  const watch = () => watchRemoteJob('pve2', 'upgrade', wait, who);
  watch();
  watch();
  await clock.pass(4000);
  watch();
  await clock.drive(sleepUntilRemoteJobEnds(10_000, who));
  watch();
  assert.deepEqual(startTimesMs, [0, 4000]);
});

test('frees the SSH session of a job whose end was reported', async () => {
  const { clock, who } = waiter();
  const watched: string[] = [];
  const watch = (job: string) => watchRemoteJob('pve2', job, async () => (watched.push(job), 'ended'), who);
  for (const job of ['a', 'b', 'c', 'd']) watch(job);
  await clock.drive(sleepUntilRemoteJobEnds(10_000, who));
  watch('e');
  assert.deepEqual(watched, ['a', 'b', 'c', 'd', 'e']);
});

test('knows of a completion that woke no sleeper', async () => {
  const { clock, who } = waiter();
  watchRemoteJob('pve2', 'upgrade', () => Promise.resolve('ended'), who);
  await clock.pass(1);
  assert.equal(checkAndClearRemoteJobFinished('pve2', 'upgrade', who), true);
});
