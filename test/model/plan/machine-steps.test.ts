import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isStepOfKind } from '../../../src/engine/turns/turn-progress.ts';
import { getSiblingStepId } from '../../../src/engine/turns/step-ids.ts';
import { describeStep } from '../../../src/model/plan/step-descriptions.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { packageUpgradeStepNames } from '../../../src/model/packages/package-manager.ts';
import { findStoredStepDefinition, type MachineStepDefinition, type StepRole } from '../../../src/model/plan/machine-steps.ts';
import { getStepKindWithoutStage, type MachineStep } from '../../../src/model/plan/step.ts';

const step: MachineStep = { id: 'machines/nas/restart', kind: 'machines:restart', machine: 'nas', why: '', awaited: '' };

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

const handledNames = [...new Set(patchRunStages.later.flatMap(({ steps }) => Object.keys(steps)))].sort();
const upgrades = ['apk-upgrade', 'dnf-upgrade', 'upgrade'];

function listNames(isWanted: (definition: MachineStepDefinition) => boolean): readonly string[] {
  return handledNames.filter((name) => isWanted(findStoredStepDefinition(name) ?? assert.fail(name)));
}

for (const [what, flag, names] of [
  ['finish their turn even if the window closes', 'commitsTurn', [...upgrades, 'snapshot', 'update-app']],
  [
    'need the preparation of their turn to be in effect',
    'needsPreparation',
    [...upgrades, 'close', 'restart', 'settings', 'shut-guests', 'snapshot', 'update-app', 'vzdump'],
  ],
  ['may be planned again after the upgrade', 'followsUpgrade', ['clean-up', 'open', 'prove', 'restart']],
  [
    'may join a revised plan',
    'mayJoinPlan',
    [...upgrades, 'clean-up', 'drop-backup', 'fetch', 'free-space', 'restart', 'update-app', 'vzdump'],
  ],
  [
    'show their reason in the log',
    'showsReason',
    [
      ...[...upgrades, 'agent', 'agent-device', 'clean-up', 'close', 'fetch', 'restart', 'settings', 'update-app', 'vzdump'],
      ...['shut-down', 'roll-back', 'issue', 'back', 'install', 'put-back', 'switch-off'],
    ],
  ],
] as const)
  test(`only these steps ${what}: ${names.join(', ')}`, () =>
    assert.deepEqual(
      listNames((definition) => definition[flag] === true),
      [...names].sort(),
    ));

const namesByRole: Readonly<Record<StepRole, readonly string[]>> = {
  refresh: ['apk-refresh', 'dnf-refresh', 'refresh'],
  download: ['fetch'],
  inspection: ['look', 'precheck', 'prelook', 'prove'],
  wait: ['calm', 'power-on', 'scrape'],
  preparation: ['close', 'quiet', 'shut-guests'],
  copy: ['backup', 'snapshot', 'vzdump'],
  'package-upgrade': upgrades,
  'update-command': ['update-app'],
  installation: ['agent', 'agent-device', 'deploy', 'install', 'issue'],
  settings: ['settings'],
  restart: ['restart'],
  'ha-handover': ['ha-off', 'ha-on'],
  rollback: ['roll-back', 'save-state', 'shut-down', 'start'],
  restoration: ['back', 'open', 'power-off', 'put-back', 'start-guests', 'switch-off'],
  'clean-up': ['clean-up', 'drop-backup', 'drop-snapshot', 'free-space', 'tidy'],
};
for (const [wanted, names] of Object.entries(namesByRole))
  test(`only these steps have the role ${wanted}: ${names.join(', ')}`, () =>
    assert.deepEqual(
      listNames(({ role }) => role === wanted),
      names,
    ));

test('every step has a text for the log', () =>
  assert.deepEqual(
    handledNames.filter((name) => !/^[a-z]+ing\b/.test(describeStep(`machines/nas/${name}`).activity)),
    [],
  ));
