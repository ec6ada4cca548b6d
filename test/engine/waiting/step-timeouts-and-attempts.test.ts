import assert from 'node:assert/strict';
import { test } from 'node:test';
import { configSchema } from '../../../src/config/schema.ts';
import type { NodeStepKind } from '../../../src/model/plan/step.ts';
import { propertiesByStepKind } from '../../../src/model/plan/step-traits.ts';
import { findStepHandler, getStepHandler, getStepTimeoutAndRetryLimits } from '../../../src/engine/waiting/step-timeouts-and-attempts.ts';
import { pveStepHandlers } from '../../../src/stages/pve/steps/index.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { buildNodeStep } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';

const kinds = Object.keys(pveStepHandlers) as NodeStepKind[];

test('gives every step a timeout and at least one attempt', () => {
  for (const kind of kinds) {
    const { deadlineMs, attempts } = getStepTimeoutAndRetryLimits(propertiesByStepKind[kind], configSchema.parse({}));
    assert.ok(deadlineMs >= 60_000 && attempts >= 1, kind);
  }
});

test('tolerates an unreachable node only in reboots and in steps that run on the local node', () => {
  const matchingKinds = kinds.filter(
    (kind) => getStepTimeoutAndRetryLimits(propertiesByStepKind[kind], configSchema.parse({})).silenceMs !== undefined,
  );
  assert.deepEqual(matchingKinds.sort(), [
    'canary',
    'clean-up',
    'drain',
    'fetch',
    'refresh',
    'restart-ceph',
    'return',
    'stop-guests',
    'upgrade',
  ]);
});

const raised: readonly [config: object, kind: NodeStepKind, deadlineMin: number, attempts: number][] = [
  [{ deadlines: { reboot: 60 } }, 'reboot', 60, 3],
  [{ deadlines: { upgrade: 240 }, attempts: { upgrade: 5 } }, 'upgrade', 240, 5],
  [{ deadlines: { drain: 300, guest: 60 } }, 'drain', 360, 3],
  [{ attempts: { other: 1 } }, 'maintenance-on', 10, 1],
  [{ attempts: { refresh: 7 } }, 'refresh', 10, 7],
  [{ attempts: { fetch: 7 } }, 'fetch', 60, 7],
];
for (const [config, kind, deadlineMin, attempts] of raised)
  test(`applies ${JSON.stringify(config)} to ${kind}`, () => {
    const limits = getStepTimeoutAndRetryLimits(propertiesByStepKind[kind], configSchema.parse(config));
    assert.deepEqual([limits.deadlineMs, limits.attempts], [deadlineMin * 60_000, attempts]);
  });

test('finds the handler and the traits of a node step and of a machine step', async () => {
  const harness = await EngineHarness.create();
  const { stages } = harness.runtime;
  assert.deepEqual(getStepHandler(buildNodeStep('reboot'), stages), {
    handler: pveStepHandlers.reboot,
    traits: propertiesByStepKind.reboot,
  });
  const step = await harness.planStep({ pollMs: 7, traits: { attempts: 'fetch' } });
  const { handler, traits } = getStepHandler(step, stages);
  assert.deepEqual([handler.pollMs, traits.attempts], [7, 'fetch']);
});

for (const kind of ['defragment', 'constructor', 'guests:defragment', 'guests:constructor', 'printers:upgrade', 'guests2:upgrade'])
  test(`has no handler for a step of the unknown kind ${kind}`, () => {
    const step = buildNodeStep(kind, { id: 'planned/by/another-release' });
    assert.equal(findStepHandler(step, patchRunStages), undefined);
    assert.throws(() => getStepHandler(step, patchRunStages), /planned\/by\/another-release/);
  });

test('lets a node be unreachable for as long as it may take to rejoin', () => {
  const limits = getStepTimeoutAndRetryLimits(propertiesByStepKind.upgrade, configSchema.parse({ deadlines: { rejoin: 7 } }));
  assert.equal(limits.silenceMs, 420_000);
});
