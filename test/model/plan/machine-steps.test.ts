import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStepOfKind } from '../../../src/engine/turns/turn-progress.ts';
import { getSiblingStepId } from '../../../src/engine/turns/step-ids.ts';
import { describeStep } from '../../../src/model/plan/step-descriptions.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { packageUpgradeStepNames } from '../../../src/model/packages/package-manager.ts';
import { findStoredStepDefinition } from '../../../src/model/plan/machine-steps.ts';
import { getStepKindWithoutStage, type MachineStep } from '../../../src/model/plan/step.ts';

const step: MachineStep = { id: 'machines/nas/restart', kind: 'machines:restart', node: 'nas', why: '', awaited: '' };

test('a misspelt step does not compile', () => {
  // @ts-expect-error The name is misspelt.
  assert.equal(isStepOfKind(step, 'restrat'), false);
  // @ts-expect-error The name is misspelt.
  assert.equal(getStepKindWithoutStage(step.kind) === 'restrat', false);
  // @ts-expect-error The stage is misspelt.
  assert.equal(step.kind === 'machine:restart', false);
  // @ts-expect-error The name is misspelt.
  assert.equal(getSiblingStepId(step, 'proof'), 'machines/nas/proof');
});

test('declares the step of every handler', () => {
  const names = patchRunStages.later.flatMap(({ steps }) => Object.keys(steps));
  assert.deepEqual(
    names.filter((name) => findStoredStepDefinition(name) === undefined),
    [],
  );
});

test('keeps the stored names of package upgrades', () => {
  assert.deepEqual(packageUpgradeStepNames, ['upgrade', 'dnf-upgrade', 'apk-upgrade']);
});

test('reads a step that only another release knows', () => {
  assert.equal(findStoredStepDefinition('constructor'), undefined);
  assert.deepEqual(describeStep('machines/nas/scrub'), { machine: 'nas', activity: 'running step scrub', needsReason: true });
});
