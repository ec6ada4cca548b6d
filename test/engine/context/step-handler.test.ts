import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMachineStep, createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../src/engine/context/step-handler.ts';
import { PauseError } from '../../../src/model/run/pause.ts';
import type { RichText } from '../../../src/model/text/rich-text.ts';

const describeTimeout = (node: string): string => `${node} is still upgrading`;

test('builds the pause for a timeout, with fixed advice or advice that names the machine and the retry command', () => {
  for (const [advice, next] of [
    ['wait', 'wait'],
    [(node: string, retry: RichText) => `check ${node}, then: ${retry}`, 'check nas, then: proxroll resume'],
  ] as const) {
    const { code, reason } = createPauseOnTimeoutHandler('upgrade.deadline', describeTimeout, advice)({ machine: 'nas' }, 'dpkg runs');
    assert.equal(code, 'upgrade.deadline');
    assert.deepEqual(new PauseError(code, reason).reason, { headline: 'nas is still upgrading', evidence: 'dpkg runs', advice: next });
  }
});

test('creates a machine step with the id and kind that journals store', () => {
  const handler: MachineStepHandler = {
    traits: { deadlineKeys: ['upgrade'], attempts: 'other', awaited: 'apt to end', usuallyS: 90, work: 'installing packages' },
    run: async () => undefined,
    probe: async () => ({ yes: true }),
    onTimeout: createPauseOnTimeoutHandler('upgrade.deadline', describeTimeout, 'wait'),
  };
  assert.deepEqual(createMachineStep('machines', 'nas', 'upgrade', handler, '3 packages'), {
    id: 'machines/nas/upgrade',
    kind: 'machines:upgrade',
    machine: 'nas',
    why: '3 packages',
    awaited: 'apt to end',
    usuallyS: 90,
  });
});

test('says "in time" only if the step has reached its deadline', () => {
  const onTimeout = createPauseOnTimeoutHandler('upgrade.deadline', (node, inTime) => `${node} did not finish${inTime}`, 'wait');
  assert.deepEqual(
    ([undefined, 'deadline', 'attempts'] as const).map((limit) => onTimeout({ machine: 'nas' }, '', undefined, limit).reason.headline),
    ['nas did not finish in time', 'nas did not finish in time', 'nas did not finish'],
  );
});
