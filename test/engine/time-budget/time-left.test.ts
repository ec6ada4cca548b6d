import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  assertEnoughTimeToPatchMachine,
  estimateMachineTurn,
  explainWindowsTooShort,
  getConfiguredWindowStatus,
  getNextWindowOpeningMs,
  listClosedWindowFindings,
  getFollowingWindowMs,
  getTimeLeftMs,
  withCurrentResumeDate,
} from '../../../src/engine/time-budget/time-left.ts';
import { PauseError } from '../../../src/model/run/pause.ts';
import { config } from '../../builders/cluster.ts';
import { buildMachineStep } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import type { RunState } from '../../../src/engine/journal/run-state.ts';
import type { ScheduleStatus } from '../../../src/model/schedules/schedule-status.ts';

const minuteMs = 60_000;
const sundayAt = (hour: number, minute = 0, second = 0): number => Date.UTC(2026, 2, 1, hour, minute, second);
const inWindow = (window: string): object => ({ windows: [window], time_zone: 'UTC' });

/** Returns the pause that refuses a turn with a reboot of one minute and an upgrade of the given length. */
function findRefusal({ context }: EngineHarness, upgradeMs: number): PauseError | undefined {
  const parts = [
    { what: 'upgrade', ms: upgradeMs },
    { what: 'reboot', ms: minuteMs },
  ];
  try {
    assertEnoughTimeToPatchMachine('pve2', parts, context);
    return undefined;
  } catch (error) {
    if (error instanceof PauseError) return error;
    throw error;
  }
}

test('starts no machine while the window is closed, and says when the next one opens', async () => {
  const pause = findRefusal(await EngineHarness.create({ config: inWindow('sun 04:45-06:00') }), 0);
  assert.deepEqual([pause?.code, pause?.reason.evidence], ['window.closed', 'the next one opens in 45 min']);
});

test('starts a machine only if its whole turn fits into the window', async () => {
  const harness = await EngineHarness.create({ config: inWindow('sun 03:00-04:30') });
  assert.equal(findRefusal(harness, 29 * minuteMs), undefined);
  assert.equal(findRefusal(harness, 29 * minuteMs + 1)?.code, 'window.closed');
  assert.equal(
    findRefusal(harness, 39 * minuteMs)?.reason.evidence,
    'its update takes about 40 min (upgrade 39 min, reboot 1 min), but only 30 min remain, so it would overrun by 10 min',
  );
});

test('starts a machine only if the run can end within its time limit', async () => {
  const harness = await EngineHarness.create({ config: { deadlines: { run: 60 } } });
  await harness.clock.pass(harness.context.state().beganAtMs + 20 * minuteMs - harness.clock.now());
  assert.equal(findRefusal(harness, 39 * minuteMs), undefined);
  assert.equal(findRefusal(harness, 39 * minuteMs + 1)?.code, 'run.deadline');
  const lateness = [1, 100_400, 140_000].map(
    (ms) => /would end (.*) too late/.exec(findRefusal(harness, 39 * minuteMs + ms)?.reason.evidence ?? '')?.[1],
  );
  assert.deepEqual(lateness, ['1 s', '1 min 40 s', '2 min']);
});

test('does not count a pause towards the time limit', async () => {
  const harness = await EngineHarness.create({ config: { deadlines: { run: 60 } } });
  await harness.record({ type: 'run.paused', code: 'asked', headline: '', evidence: '', advice: '' });
  await harness.clock.pass(120 * minuteMs);
  await harness.resume();
  assert.equal(findRefusal(harness, 50 * minuteMs), undefined);
});

test('blocks a run only outside the configured windows', () => {
  const windowed = config(inWindow('sun 04:00-05:00'));
  assert.deepEqual(getConfiguredWindowStatus(config(), sundayAt(3)), { kind: 'always' });
  assert.deepEqual(listClosedWindowFindings(config(), sundayAt(3)), []);
  assert.deepEqual(listClosedWindowFindings(windowed, sundayAt(4)), []);
  assert.deepEqual(
    listClosedWindowFindings(windowed, sundayAt(3, 15)).map(({ check, severity, subject, evidence }) => [
      check,
      severity,
      subject,
      evidence,
    ]),
    [['window', 'blocker', 'cluster', 'the next one opens in 45 min']],
  );
});

test('finds the minute at which the next window opens, or the present if one is open', () => {
  const windowed = config(inWindow('sun 04:00-05:00'));
  assert.equal(getNextWindowOpeningMs(windowed, sundayAt(3, 15, 20)), sundayAt(4));
  assert.equal(getNextWindowOpeningMs(windowed, sundayAt(4, 15, 20)), sundayAt(4, 15, 20));
});

test('advises waiting for the next window only if some window is long enough', async () => {
  const readAdvice = async (...windows: readonly string[]) =>
    findRefusal(await EngineHarness.create({ config: { windows, time_zone: 'UTC' } }), 44 * minuteMs)?.reason.advice ?? '';
  assert.match(String(await readAdvice('sun 03:45-04:30')), /or wait: proxroll.timer will resume the run in the next window/);
  assert.match(String(await readAdvice('sun 04:00-04:30', 'first saturday 23:30-00:15')), /or wait/);
  assert.equal(
    String(await readAdvice('sun 04:00-04:30', 'daily 12:00-12:44')),
    'waiting does not help, because the longest window has only 44 min; to continue outside the windows: proxroll resume --now; or make a window longer',
  );
});

test("estimates a machine's turn as twice the usual time of its steps", () => {
  const step = buildMachineStep('guests:upgrade');
  assert.deepEqual(
    estimateMachineTurn([{ ...step, usuallyS: 90 }, step, { ...step, usuallyS: 30 }]).map(({ ms }) => ms),
    [240_000],
  );
});

test('explains that a turn is longer than the longest window', () => {
  const windowed = config({ windows: ['sun 04:00-04:10', 'mon 04:00-04:30'], time_zone: 'UTC' });
  const explain = (minutes: number) => explainWindowsTooShort([{ what: 'upgrade', ms: minutes * minuteMs }], windowed, sundayAt(3));
  assert.equal(explain(30), undefined);
  assert.equal(explain(31), 'its update takes about 31 min (upgrade 31 min), but the longest window has only 30 min');
});

test('the following window is the next one to open, also while one is open', () => {
  const twice = config({ windows: ['sun 03:00-05:00', 'sun 08:00-09:00'], time_zone: 'UTC' });
  assert.deepEqual(
    [2, 4, 6].map((hour) => getFollowingWindowMs(twice, sundayAt(hour))),
    [sundayAt(3), sundayAt(8), sundayAt(8)],
  );
});

test('replaces the date in the advice of a run that waits for its window, and leaves other runs alone', () => {
  const advice =
    'proxroll.timer will resume the run in the next window, on Sun 2026-03-08 04:00; to continue outside the windows: proxroll resume --now';
  const state = {
    run: 'ours',
    phase: 'paused',
    paused: { code: 'window.closed', advice, evidence: 'the next one opens in 45 min', nextWindow: { opensIn: '45 min' } },
  } as RunState;
  const others = [{}, { lastRun: { run: 'other' } }] as ScheduleStatus[];
  const listSchedules = (resumesAtMs?: number): readonly ScheduleStatus[] => [
    ...others,
    { lastRun: { run: 'ours' }, resumesAtMs } as ScheduleStatus,
  ];
  assert.match(
    String(withCurrentResumeDate(state, listSchedules(Date.UTC(2026, 2, 15, 11))).paused?.advice ?? ''),
    /^proxroll.timer will resume the run in the next window, on Sun 2026-03-15 \d\d:\d\d; to continue outside the windows: proxroll resume --now$/,
  );
  assert.equal(
    String(withCurrentResumeDate(state, listSchedules()).paused?.advice),
    'proxroll.timer will resume the run in the next window in which it may start runs; to continue outside the windows: proxroll resume --now',
  );
  assert.equal(withCurrentResumeDate(state, listSchedules()).paused?.evidence, 'when the run paused, the next one was 45 min away');
  for (const schedules of [undefined, others]) assert.equal(withCurrentResumeDate(state, schedules), state);
  for (const change of [{ phase: 'running' }, { paused: undefined }, { paused: { code: 'asked', advice } }]) {
    const other = { ...state, ...change } as RunState;
    assert.equal(withCurrentResumeDate(other, listSchedules()), other);
  }
});

for (const [window, minutes] of [
  [undefined, 60],
  ['sun 03:00-04:30', 30],
  ['sun 04:45-06:00', 0],
] as const)
  test(`a run of an hour has ${minutes} minutes left with ${window ?? 'no window'}`, async () => {
    const { context } = await EngineHarness.create({ config: { deadlines: { run: 60 }, ...(window && inWindow(window)) } });
    assert.equal(Math.round(getTimeLeftMs(context) / minuteMs), minutes);
  });
