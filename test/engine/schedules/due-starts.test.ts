import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import {
  addDueStarts,
  decideTimerStart,
  getCountedSinceMs,
  mayHaveRequestedStart,
  type UnfinishedRunFacts,
} from '../../../src/engine/schedules/due-starts.ts';
import type { ScheduleQueue } from '../../../src/engine/schedules/queue.ts';

const config = configSchema.parse({
  time_zone: 'UTC',
  schedules: { nodes: { schedule: ['sun 03:00'] }, early: { schedule: ['sun 01:00'] }, guests: { schedule: ['daily 03:00'] } },
});
/** 8 March 2026 is a Sunday. */
const at = (dayAndTime: string): number => Date.parse(`2026-03-${dayAndTime}Z`);

function listWaiting(now: string, isTimerStart: boolean, queue: Partial<ScheduleQueue> = {}, runBegan?: string): readonly string[] {
  const sinceMs = getCountedSinceMs(config, at(now), isTimerStart, runBegan === undefined ? undefined : at(runBegan));
  return addDueStarts({ waiting: [], ...queue }, config, sinceMs, at(now)).queue.waiting.map(({ name }) => name);
}

test('queues coinciding schedules in the order of the configuration, and not one that passed while the node was off', () => {
  assert.deepEqual(listWaiting('08T03:00:20', true, { checkedAtMs: at('07T03:10') }), ['nodes', 'guests']);
});

test('finds the schedules of a timer that fires late', () => {
  assert.deepEqual(listWaiting('08T03:45', true), ['nodes', 'guests']);
});

test('queues a start only once', () => {
  assert.deepEqual(listWaiting('08T03:00:40', true, { checkedAtMs: at('08T03:00:20') }), []);
});

test('a manual start queues only a start whose timer it may have made ineffective', () => {
  assert.deepEqual(listWaiting('09T03:00:30', false), ['guests']);
  assert.deepEqual(listWaiting('09T03:05', false), []);
});

test('queues the starts that passed during the reboot of a run, oldest first', () => {
  assert.deepEqual(listWaiting('08T03:30', false, { checkedAtMs: at('08T00:55') }, '08T00:30'), ['early', 'nodes', 'guests']);
});

test('keeps a waiting schedule in its place, and drops one that was removed', () => {
  const waiting = ['gone', 'guests'].map((name) => ({ name, dueAtMs: at('07T03:00') }));
  assert.deepEqual(listWaiting('08T03:00', true, { checkedAtMs: at('07T03:00'), waiting }), ['guests', 'nodes']);
});

test('still starts schedules after the clock was set back', () => {
  assert.deepEqual(listWaiting('09T03:00', true, { checkedAtMs: at('20T03:00') }), ['guests']);
});

const paused: UnfinishedRunFacts = { schedule: 'nodes', isStartedByTimer: true, waitsFor: 'window', isWindowOpen: true };
for (const [title, due, run, expected] of [
  ['begins the first waiting schedule', [], undefined, { kind: 'begin', schedule: 'guests' }],
  ['continues an interrupted run', [], { ...paused, waitsFor: 'nothing' }, { kind: 'resume' }],
  ['does not repeat a reminder without a new start', [], { ...paused, waitsFor: 'operator' }, { kind: 'not-due' }],
  ['leaves a run to the operator', ['nodes'], { ...paused, waitsFor: 'operator' }, { kind: 'held-up' }],
  ['leaves a run alone outside its own windows', ['guests'], { ...paused, isWindowOpen: false }, { kind: 'held-up' }],
  ["resumes a run in its window without using another schedule's start", ['guests'], paused, { kind: 'resume' }],
  ["uses a schedule's start to resume its own run", ['nodes'], paused, { kind: 'resume', usesStartOf: 'nodes' }],
  ['keeps the start after it has resumed a manual run', ['nodes'], { ...paused, isStartedByTimer: false }, { kind: 'resume' }],
] as const)
  test(`the timer ${title}`, () => {
    assert.deepEqual(decideTimerStart({ queue: { waiting: [{ name: 'guests', dueAtMs: 0 }] }, due }, run), expected);
  });

test('the timer begins nothing if no schedule is waiting', () => {
  assert.deepEqual(decideTimerStart({ queue: { waiting: [] }, due: [] }, undefined), { kind: 'not-due' });
});

test('queues a schedule once, with the first of the starts that have passed, and remembers the time of the check', () => {
  assert.deepEqual(addDueStarts({ waiting: [] }, config, at('09T00:00'), at('11T04:00')), {
    queue: { checkedAtMs: at('11T04:00'), waiting: [{ name: 'guests', dueAtMs: at('09T03:00') }] },
    due: ['guests'],
  });
});

test('does not repeat a start if the clock was set back by two minutes at most', () => {
  assert.deepEqual(listWaiting('09T03:00', true, { checkedAtMs: at('09T03:02') }), []);
  assert.deepEqual(listWaiting('09T03:00', true, { checkedAtMs: at('09T03:02:01') }), ['guests']);
});

test('a start may be meant for the queue within an hour of its last check', () => {
  const queue = { checkedAtMs: at('08T03:00'), waiting: [] };
  assert.deepEqual(
    ['08T01:59', '08T02:30', '08T04:00', '08T04:01'].map((now) => mayHaveRequestedStart(queue, at(now))),
    [false, true, true, false],
  );
  assert.equal(mayHaveRequestedStart({ waiting: [] }, at('08T03:00')), false);
});
