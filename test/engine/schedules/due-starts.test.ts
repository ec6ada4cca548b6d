import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import {
  addDueStarts,
  decideTimerStart,
  getFreshSinceMs,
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
  const sinceMs = runBegan === undefined ? getFreshSinceMs(at(now), isTimerStart ? 0 : undefined) : at(runBegan);
  return addDueStarts({ waiting: [], ...queue }, config, sinceMs, at(now)).queue.waiting.map(({ name }) => name);
}

test('queues coinciding schedules in the order of the configuration, and not one that passed while the node was off', () => {
  assert.deepEqual(listWaiting('08T03:00:20', true, { checkedAtMs: at('07T03:10') }), ['nodes', 'guests']);
});

test('matches a start that is a few minutes late, and guesses no schedule for a later one', () => {
  assert.deepEqual(listWaiting('08T03:04', true), ['nodes', 'guests']);
  assert.deepEqual(listWaiting('08T03:06', true), []);
  assert.equal(getFreshSinceMs(at('08T03:45'), 3_600_000), at('08T02:40'));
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

const nowMs = 1000;
const start = { name: 'guests', dueAtMs: 0 };
const paused: UnfinishedRunFacts = {
  run: 'a',
  schedule: 'nodes',
  isStartedByTimer: true,
  lastAtMs: 0,
  pause: { run: 'a', waitsFor: 'window' },
  letsOthersPass: false,
  isWindowOpen: true,
  resumesAtMs: nowMs,
};
const stuck: UnfinishedRunFacts = { ...paused, run: 'b', pause: { run: 'b', waitsFor: 'operator' }, resumesAtMs: undefined };
const aside = { ...paused, letsOthersPass: true, resumesAtMs: nowMs + 1 };
const resumed = { kind: 'resume', run: 'a', usesStartOf: 'nodes' };
for (const [title, due, runs, expected] of [
  ['begins the first waiting schedule', [], [], { kind: 'begin', start }],
  ['continues an interrupted run', [], [{ ...stuck, pause: undefined }, aside], { kind: 'resume', run: 'b' }],
  ['does not repeat a reminder without a new start', [], [stuck], { kind: 'not-due' }],
  ['leaves a run to the operator', ['nodes'], [stuck], { kind: 'held-up' }],
  ['leaves a run alone outside its own windows', ['guests'], [{ ...paused, isWindowOpen: false }], { kind: 'held-up' }],
  ['resumes a run when its window opens', [], [paused], resumed],
  ["uses a schedule's start to resume its own run", ['nodes'], [aside], resumed],
  ['keeps the start after it has resumed a manual run', ['nodes'], [{ ...paused, isStartedByTimer: false }], { kind: 'resume', run: 'a' }],
  ['passes a run that has just paused for its next window', ['guests'], [aside], { kind: 'begin', start }],
  ['begins no second run of a schedule', ['guests'], [{ ...aside, schedule: 'guests', isWindowOpen: false }], { kind: 'not-due' }],
  [
    'resumes the older of two waiting runs in its window',
    [],
    [
      { ...aside, run: 'b' },
      { ...aside, resumesAtMs: nowMs },
    ],
    resumed,
  ],
  ['resumes no run while another needs the operator', [], [stuck, { ...aside, resumesAtMs: nowMs }], { kind: 'held-up' }],
  ['resumes a run at once when its late node is back', [], [{ ...stuck, run: 'a', lateResume: 'now' }], resumed],
  [
    'resumes a run with its schedule after its late node is back',
    ['nodes'],
    [{ ...stuck, run: 'a', lateResume: 'with-schedule' }],
    resumed,
  ],
  ['does not resume such a run with another schedule', ['guests'], [{ ...stuck, lateResume: 'with-schedule' }], { kind: 'held-up' }],
  [
    'reports the start of a run that holds up everything until its window',
    ['nodes'],
    [{ ...paused, isWindowOpen: false }],
    { kind: 'held-up' },
  ],
  [
    'reports a start that waits for the window of another schedule',
    ['guests'],
    [{ ...aside, heldSchedules: ['guests'] }],
    { kind: 'held-up' },
  ],
] as const)
  test(`the timer ${title}`, () => {
    assert.deepEqual(decideTimerStart({ queue: { waiting: [start] }, due }, runs, nowMs), expected);
  });

test('the timer begins nothing if no schedule is waiting', () => {
  assert.deepEqual(decideTimerStart({ queue: { waiting: [] }, due: [] }, [], 0), { kind: 'not-due' });
});

test('the timer reports no hold-up for a schedule that no run holds', () => {
  assert.deepEqual(decideTimerStart({ queue: { waiting: [] }, due: ['guests'] }, [aside], nowMs), { kind: 'not-due' });
});

test('queues a schedule once, with the last of the starts that have passed, and remembers the time of the check', () => {
  assert.deepEqual(addDueStarts({ waiting: [] }, config, at('09T00:00'), at('11T04:00')), {
    queue: { checkedAtMs: at('11T04:00'), waiting: [{ name: 'guests', dueAtMs: at('11T03:00') }] },
    due: ['guests'],
  });
});

test('does not repeat a start if the clock was set back by two minutes at most', () => {
  assert.deepEqual(listWaiting('09T03:00', true, { checkedAtMs: at('09T03:02') }), []);
  assert.deepEqual(listWaiting('09T03:00', true, { checkedAtMs: at('09T03:02:01') }), ['guests']);
});

test('a start may be meant for the queue within five minutes of its last check', () => {
  const queue = { checkedAtMs: at('08T03:00'), waiting: [] };
  assert.deepEqual(
    ['08T02:54', '08T02:58', '08T03:05', '08T03:06'].map((now) => mayHaveRequestedStart(queue, at(now))),
    [false, true, true, false],
  );
  assert.equal(mayHaveRequestedStart({ waiting: [] }, at('08T03:00')), false);
});

test('a paused run holds up only the schedules that it names, and the runs that need its nodes', () => {
  const decide = (...runs: readonly UnfinishedRunFacts[]): unknown =>
    decideTimerStart({ queue: { waiting: [start] }, due: [] }, runs, nowMs);
  const passable = { ...stuck, letsOthersPass: true, heldSchedules: [] };
  assert.deepEqual(decide(passable), { kind: 'begin', start });
  assert.deepEqual(decide(passable, { ...aside, resumesAtMs: nowMs }), resumed);
  assert.deepEqual(decide({ ...passable, heldSchedules: ['guests'] }), { kind: 'not-due' });
  assert.deepEqual(decide(passable, { ...aside, resumesAtMs: nowMs, waitsForOtherRun: true }), { kind: 'begin', start });
});

test('a regular start replaces a queued retry of its schedule', () => {
  const waiting = [{ name: 'guests', dueAtMs: at('09T01:00'), isRetry: true }] as const;
  assert.deepEqual(addDueStarts({ waiting }, config, at('09T02:00'), at('09T03:01')).queue.waiting, [
    { name: 'guests', dueAtMs: at('09T03:00') },
  ]);
});

test('reports a start that a passable run holds up for the operator', () => {
  const holding = { ...stuck, schedule: 'guests', letsOthersPass: true, heldSchedules: ['guests'] };
  assert.deepEqual(decideTimerStart({ queue: { waiting: [start] }, due: ['guests'] }, [holding], nowMs), { kind: 'held-up' });
});
