import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordPartialResult } from '../../../src/engine/steps/partial-result.ts';
import { UnreadableStateError } from '../../../src/engine/errors/transient-errors.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { buildPackageSet } from '../../builders/plans.ts';
import { EngineHarness, type TestStepOptions } from '../harness.ts';

const step = 'test/lamp/work';
const started = { type: 'step.started', step, why: '', remembered: {} } as const;
const didNothing: TestStepOptions = { readPartialResult: () => Promise.resolve({ effect: 'none' }) };

/** Returns the events that are journaled when the run gives up on the step. */
async function giveUp(
  options: TestStepOptions,
  events: readonly RunEvent[],
  fields: Partial<MachineStep> = {},
): Promise<readonly RunEvent[]> {
  const harness = await EngineHarness.create();
  const planned = await harness.planStep(options);
  await harness.record(...events);
  const before = harness.events.length;
  await harness.drive(recordPartialResult({ ...planned, ...fields }, harness.context));
  assert.deepEqual(harness.bugs, []);
  return harness.events.slice(before);
}

test('journals how far a running step has got', async () => {
  assert.deepEqual(await giveUp(didNothing, [started]), [{ type: 'step.abandoned', step, effect: 'none' }]);
});

const unrecorded: readonly [when: string, options: TestStepOptions, events: readonly RunEvent[], fields?: Partial<MachineStep>][] = [
  ['has not started', didNothing, []],
  ['is no longer in the journal', didNothing, [started], { id: 'test/lamp/other' }],
  ['was still preparing', didNothing, [{ ...started, isPreparing: true }]],
  ['has its result already', didNothing, [started, { type: 'step.abandoned', step, effect: 'partial', installed: buildPackageSet() }]],
  ['has no handler in this release', didNothing, [started], { kind: 'test:other' as MachineStep['kind'] }],
  ['has a handler that cannot tell', {}, [started]],
  ['is on a machine that cannot be read', { readPartialResult: () => Promise.reject(new UnreadableStateError('no answer')) }, [started]],
];
for (const [when, options, events, fields] of unrecorded)
  test(`journals nothing for a step that ${when}`, async () => assert.deepEqual(await giveUp(options, events, fields), []));
