import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  watchForCompletion,
  consumeCompletion,
  stopWatchingCompletion,
  sleepUntilCompletion,
  type CompletionWaitResult,
  type WaitContext,
} from '../../../src/engine/steps/waiting.ts';
import { finishedRun } from '../../../bench/simulated-run.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';

function waiter(): { readonly clock: VirtualClock; readonly who: WaitContext; readonly stop: () => void } {
  const clock = new VirtualClock();
  const stop = new AbortController();
  return { clock, who: { runtime: { ports: { clock } }, stop: stop.signal, watches: new Map() }, stop: () => stop.abort() };
}

/** How long a sleep of ten seconds lasts when a unit on pve2 tells `told` after three. */
async function sleptMs(told: CompletionWaitResult, host?: string): Promise<readonly number[]> {
  const { clock, who } = waiter();
  let asked = 0;
  const wait = () => clock.sleep(3000).then((): CompletionWaitResult => (++asked, told));
  const lasted: number[] = [];
  const sleeps = async (): Promise<void> => {
    for (let time = 0; time < 2; time++) {
      const began = clock.elapsed();
      if (told !== 'ended' || time === 0) watchForCompletion('pve2', 'upgrade', wait, who);
      await sleepUntilCompletion(10_000, who, host);
      lasted.push(clock.elapsed() - began);
    }
  };
  await clock.drive(sleeps());
  return [...lasted, asked];
}

test('who sleeps must wake as soon as something has ended, and once only', async () =>
  assert.deepEqual(await sleptMs('ended'), [3000, 10_000, 1]));

test('what ends on another host must wake nobody who waits for this one', async () =>
  assert.deepEqual(await sleptMs('ended', 'pve3'), [10_000, 10_000, 1]));

test('a wait that was over too soon must be begun again, and one that is refused must not', async () => {
  assert.deepEqual(await sleptMs('not-yet'), [10_000, 10_000, 2]);
  assert.deepEqual(await sleptMs('cannot'), [10_000, 10_000, 1]);
});

test('no more than four ends may be waited for on one host', () => {
  const { who } = waiter();
  const asked: string[] = [];
  const wait = (what: string) => watchForCompletion(what.slice(0, 4), what, () => (asked.push(what), new Promise(() => undefined)), who);
  for (const what of ['pve2 a', 'pve2 b', 'pve2 c', 'pve2 d', 'pve2 e', 'pve3 a']) wait(what);
  assert.deepEqual(asked, ['pve2 a', 'pve2 b', 'pve2 c', 'pve2 d', 'pve3 a']);
});

test('an end that was seen already must wake nobody later', async () => {
  const { clock, who } = waiter();
  watchForCompletion('pve2', 'upgrade', () => Promise.resolve('ended'), who);
  stopWatchingCompletion('pve2', 'upgrade', who);
  await clock.drive(sleepUntilCompletion(10_000, who));
  assert.equal(clock.elapsed(), 10_000);
});

test('who is asked to stop must wake at once', async () => {
  const { clock, who, stop } = waiter();
  watchForCompletion('pve2', 'upgrade', () => new Promise(() => undefined), who);
  const sleeping = sleepUntilCompletion(10_000, who);
  void clock.sleep(2000).then(stop);
  await clock.drive(sleeping);
  assert.equal(clock.elapsed(), 2000);
});

test('that something has ended must be known once its host has said so, to whoever asks first', async () => {
  const { clock, who } = waiter();
  watchForCompletion('pve2', 'upgrade', () => clock.sleep(3000).then(() => 'ended'), who);
  const known = [consumeCompletion('pve2', 'upgrade', who)];
  await clock.drive(sleepUntilCompletion(10_000, who));
  known.push(consumeCompletion('pve2', 'upgrade', who), consumeCompletion('pve3', 'upgrade', who));
  assert.deepEqual([...known, consumeCompletion('pve2', 'upgrade', who)], [false, true, false, false]);
});

test('a run of more than ten nodes must be no reason for a warning', async () => {
  const warnings: string[] = [];
  const heard = ({ name }: Error) => void warnings.push(name);
  process.on('warning', heard);
  const names = Array.from({ length: 12 }, (_, at) => `pve${at + 1}`);
  await finishedRun({ nodes: Object.fromEntries(names.map((name) => [name, {}])) }, 0);
  await new Promise((resolve) => setImmediate(resolve));
  process.off('warning', heard);
  assert.deepEqual(warnings, []);
});
