import assert from 'node:assert/strict';
import { test } from 'node:test';
import { OutageError, retryAfterOutage } from '../../../src/engine/steps/outage-retry.ts';
import type { Step } from '../../../src/model/plan/step.ts';
import { buildNodeStep } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const nodeStep = buildNodeStep('refresh', { id: 'pve/pve2/refresh', machine: 'pve2', why: '' });
const createOutage = (evidence: string): OutageError => new OutageError('refresh.failed', { headline: 'no lists', evidence, advice: '' });
const [first, later] = [createOutage('first'), createOutage('later')];

function createTimerRun(config: object = {}): Promise<EngineHarness> {
  return EngineHarness.create({ began: { trigger: 'timer' }, config: { time_zone: 'UTC', deadlines: { drain: 60 }, ...config } });
}

/** Returns the minutes at which it has tried again. */
async function retryInVain(harness: EngineHarness, step: Step, initial: Error = first, failure: Error = later): Promise<readonly number[]> {
  const minutes: number[] = [];
  const attempt = (): Promise<void> => {
    minutes.push(Math.floor(harness.elapsedMs / 60_000));
    return Promise.reject(failure);
  };
  await assert.rejects(
    harness.drive(retryAfterOutage(initial, attempt, step, harness.context)),
    (error) => error === (minutes.length === 0 ? initial : failure),
  );
  return minutes;
}

function recordOutage({ context }: EngineHarness, title: string, afterStartMs: number): void {
  context.perRun.machineRecords = Promise.resolve([
    { title, outage: { cause: '', advice: [], sinceMs: context.state().beganAtMs + afterStartMs } },
  ]);
}

test('tries a node less and less often until deadlines.drain, even if it was cut off before', async () => {
  const harness = await createTimerRun();
  recordOutage(harness, 'pve2', -1);
  assert.deepEqual(await retryInVain(harness, nodeStep), [1, 2, 3, 4, 6, 10, 15, 22, 32, 42, 52, 60]);
});

test('leaves half of the window to the other machines', async () => {
  assert.equal((await retryInVain(await createTimerRun({ windows: ['sun 04:00-04:21'] }), nodeStep)).at(-1), 10);
});

for (const [hasNodes, minutes] of [
  [false, 30],
  [true, 60],
] as const)
  test(`waits ${minutes} minutes for a machine in a run ${hasNodes ? 'with' : 'without'} nodes`, async () => {
    const harness = await createTimerRun();
    if (hasNodes) await harness.record({ type: 'steps.planned', wave: 'refresh', steps: [nodeStep] });
    else recordOutage(harness, 'lamp', 0);
    assert.equal((await retryInVain(harness, await harness.planStep())).at(-1), minutes);
  });

test('does not wait for a machine that was cut off before the run', async () => {
  const harness = await createTimerRun();
  recordOutage(harness, 'lamp', -1);
  assert.deepEqual(await retryInVain(harness, await harness.planStep()), []);
});

test('retries only outages, and only for the timer', async () => {
  const harness = await createTimerRun();
  assert.deepEqual(await retryInVain(harness, nodeStep, new Error('bad signature')), []);
  assert.deepEqual(await retryInVain(harness, nodeStep, first, new Error('bad signature')), [1]);
  assert.deepEqual(await retryInVain(await EngineHarness.create(), nodeStep), []);
});

test('announces the wait, and leaves no outdated records to the attempt or to later steps', async () => {
  const harness = await createTimerRun();
  const { context } = harness;
  recordOutage(harness, 'pve2', 0);
  const attempt = (): Promise<void> => {
    assert.equal(context.perRun.machineRecords, undefined);
    recordOutage(harness, 'pve2', 0);
    return Promise.resolve();
  };
  await harness.drive(retryAfterOutage(first, attempt, nodeStep, context));
  assert.deepEqual(
    [context.perRun.machineRecords, harness.listEvents('warned').map(({ subject }) => subject)],
    [undefined, ['pve2', 'pve2']],
  );
});
