import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getStepConditions, type StepSituation } from '../../../src/gates/run-control/step-conditions.ts';
import type { Step } from '../../../src/model/plan/step.ts';

const createStep = (kind: string, node = 'nas') => ({ id: kind, kind, machine: node, why: '' }) as Step;

/** Returns the requests that stop the step, followed by the other conditions that apply. */
function listConditions(kind: string, situation: Partial<StepSituation> = {}): string {
  const step = createStep(kind);
  const { requests, needsOpenWindow, needsAdmission, waitsForAlerts, asksDisruptionGate } = getStepConditions({
    step,
    restoresService: false,
    progress: 'not-started',
    startedSteps: [],
    ...situation,
  });
  return [requests, needsOpenWindow && 'window', needsAdmission && 'plan', waitsForAlerts && 'alerts', asksDisruptionGate && 'gate']
    .filter(Boolean)
    .join(' ');
}

for (const [kind, progress, restoresService, expected] of [
  ['fetch', 'not-started', false, 'pause-and-cancel'],
  ['upgrade', 'not-started', false, 'pause-and-cancel window plan alerts'],
  ['manual', 'not-started', false, 'pause-and-cancel window plan alerts gate'],
  ['reboot', 'not-started', false, 'pause-and-cancel window plan alerts gate'],
  ['reboot', 'started', false, 'pause-and-cancel window plan alerts gate'],
  ['reboot', 'under-way', false, 'none gate'],
  ['maintenance-off', 'not-started', true, 'pause gate'],
  ['maintenance-off', 'started', true, 'none gate'],
  ['return', 'under-way', true, 'none'],
  ['guests:snapshot', 'not-started', false, 'pause-and-cancel window'],
  ['guests:upgrade', 'not-started', false, 'pause-and-cancel window gate'],
  ['guests:restart', 'not-started', false, 'pause-and-cancel window gate'],
  ['guests:roll-back', 'not-started', true, 'pause gate'],
] as const)
  test(`the step ${kind} (${progress}) depends on: ${expected}`, () =>
    assert.equal(listConditions(kind, { progress, restoresService }), expected));

test('lets a machine finish its turn outside the window once its snapshot or upgrade has begun', () => {
  for (const name of ['snapshot', 'upgrade', 'dnf-upgrade', 'apk-upgrade', 'update-app']) {
    const startedSteps = [createStep('guests:refresh'), createStep(`guests:${name}`)];
    assert.equal(listConditions('guests:restart', { startedSteps }), 'pause-and-cancel gate', name);
  }
});

test("keeps to the window after a mere check, after another machine's upgrade, and for a node", () => {
  const startedSteps = [createStep('guests:precheck'), createStep('guests:upgrade', 'web')];
  assert.equal(listConditions('guests:restart', { startedSteps }), 'pause-and-cancel window gate');
  assert.equal(listConditions('reboot', { startedSteps: [createStep('upgrade')] }), 'pause-and-cancel window plan alerts gate');
});

test("keeps to the window if the machine's upgrade has started without changing anything", () => {
  const startedSteps = [createStep('guests:upgrade')];
  assert.equal(listConditions('guests:upgrade', { startedSteps, progress: 'without-effect' }), 'pause-and-cancel window gate');
  assert.equal(listConditions('guests:upgrade', { startedSteps, progress: 'started' }), 'pause-and-cancel gate');
  const afterSnapshot = [createStep('guests:snapshot'), ...startedSteps];
  assert.equal(listConditions('guests:upgrade', { startedSteps: afterSnapshot, progress: 'without-effect' }), 'pause-and-cancel gate');
});
