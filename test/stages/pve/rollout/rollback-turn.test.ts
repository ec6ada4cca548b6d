/** `repair-turn-runs.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunContext } from '../../../../src/engine/context/run-context.ts';
import type { NodeFacts } from '../../../../src/model/cluster/node.ts';
import { buildNodeStepId, type NodeStepKind, type Step } from '../../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { PauseError, type PauseCode } from '../../../../src/model/run/pause.ts';
import type { Rollback } from '../../../../src/model/run/rollback.ts';
import { addRepairProgress, isLastBeforeRepair, waitUntilRepairMayContinue } from '../../../../src/stages/pve/rollout/rollback-turn.ts';
import { clusterState, node } from '../../../builders/cluster.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { bad, buildBadKernelWorld, good } from '../rollback/bad-kernel.ts';
import { applyRunSpec } from '../../../../src/engine/run-spec/set-up-run.ts';
import { specifyIntervention } from '../../../../src/model/run/run-spec.ts';

const kernel: Rollback = { kind: 'kernel', node: 'pve2', from: bad, to: good, rejects: [] };
const fallenBack: Rollback = { ...kernel, runsPreviousKernel: true };
const drained: Rollback = { ...fallenBack, inherited: [{ kind: 'guest-left', vmid: 110, guest: 'qemu', title: 'vm 110', home: 'pve2' }] };
const nano: Rollback = { kind: 'package', node: 'pve2', name: 'nano', from: '2', to: '1', chosen: ['nano=1'], rejects: [] };
const buildStep = (kind: NodeStepKind): Step => ({ id: buildNodeStepId('pve2', kind), kind, machine: 'pve2', why: '' }) as Step;
const [reject, pin, drain, reboot] = [buildStep('reject'), buildStep('pin-kernel'), buildStep('drain'), buildStep('reboot')];
const pinned = { 'pinned-kernel': good };

/** Begins a rollback that has rejected the bad version. */
async function createPrepared(rollback: Rollback | undefined, world = buildBadKernelWorld(pinned)) {
  const harness = await EngineHarness.create({ world, holdsClusterLock: true, began: { ...(rollback && { rollback }) } });
  await harness.finishStep(reject);
  const context: RunContext = {
    ...harness.context,
    runtime: rollback ? applyRunSpec(harness.runtime, specifyIntervention({ kind: 'node-rollback', rollback })) : harness.runtime,
  };
  return { harness, context };
}

test('the preparation ends with the pin, or with the rejection if there is no pin', async () => {
  const harness = await EngineHarness.create();
  const group = { type: 'steps.planned', wave: 'before:pve2', steps: [reject, pin, drain, reboot] } as const;
  await harness.record(group, { type: 'step.started', step: pin.id, why: '', remembered: {} });
  assert.deepEqual(
    group.steps.map((step) => isLastBeforeRepair(step, group, harness.context)),
    [false, true, false, false],
  );
  assert.equal(isLastBeforeRepair(reject, { ...group, steps: [reject, drain] }, harness.context), true);
});

test('the preparation is not checked again once a later step has begun, or the steps after the upgrade are planned', async () => {
  const group = { type: 'steps.planned', wave: 'before:pve2', steps: [pin, drain] } as const;
  for (const event of [
    { type: 'step.started', step: drain.id, why: '', remembered: {} },
    { type: 'steps.planned', wave: 'after:pve2', steps: [] },
  ] as const) {
    const harness = await EngineHarness.create();
    await harness.record(group, event);
    assert.equal(isLastBeforeRepair(pin, group, harness.context), false);
  }
});

for (const [what, rollback] of [
  ['a patch run', undefined],
  ['the rollback of a package', nano],
  ['a node that already runs the previous kernel and is in service', fallenBack],
] as const)
  test(`checks nothing for ${what}`, async () => {
    const { harness, context } = await createPrepared(rollback);
    await harness.drive(waitUntilRepairMayContinue('pve2', context));
    assert.deepEqual(harness.commands, []);
  });

test('does not reboot if another node has left the cluster since the state was read', async () => {
  const { harness, context } = await createPrepared(kernel);
  harness.world.boot.cutPower(harness.world.node('pve3'), 'power', false);
  await harness.advance(12_000);
  const { code, reason } = await harness.driveToPause(waitUntilRepairMayContinue('pve2', context));
  assert.deepEqual([code, reason.headline], ['check.blocked', 'pve3 is offline']);
});

const withCeph = { ceph: { managers: ['pve1', 'pve3'] }, nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } } };
for (const [title, rollback, keys, questions] of [
  ['asks Ceph whether the OSDs may stop before a reboot', kernel, withCeph, 1],
  ['does not ask Ceph if the node only returns to service', drained, withCeph, 0],
  ['does not ask Ceph about a node without OSDs', kernel, {}, 0],
] as const)
  test(title, async () => {
    const { harness, context } = await createPrepared(rollback, buildBadKernelWorld(pinned, keys));
    await harness.drive(waitUntilRepairMayContinue('pve2', context));
    assert.deepEqual([harness.countCommands(/osd ok-to-stop/), harness.countCommands(/quorumtool|pvecm status/)], [questions, 1]);
  });

const buildPause = (code: PauseCode = 'check.blocked'): PauseError =>
  new PauseError(code, { headline: 'pve3 is offline', evidence: 'no route', advice: 'start it' });
const progress = 'kernel 6.17.4-2-pve is rejected and 6.14.11-4-pve is pinned, but pve2';

test('says what the rollback has done when an obstacle pauses it', async () => {
  const { context } = await createPrepared(kernel);
  for (const code of ['check.blocked', 'protect.failed', 'reboot.unsafe'] as const) {
    const pause = addRepairProgress(buildPause(code), context);
    assert.deepEqual(
      [pause.code, pause.reason],
      [code, { headline: `${progress} cannot reboot safely: pve3 is offline`, evidence: 'no route', advice: 'start it' }],
    );
  }
  const { reason } = addRepairProgress(buildPause(), (await createPrepared(drained)).context);
  assert.equal(reason.headline, `${progress} cannot return to service: pve3 is offline`);
});

test('leaves a pause as it is before the pin, after the reboot, for another cause, and in another kind of run', async () => {
  const { harness, context } = await createPrepared(kernel);
  const isUnchanged = (pause: PauseError, within = context): boolean => addRepairProgress(pause, within) === pause;
  assert.equal(isUnchanged(buildPause('asked')), true);
  await harness.startStep(pin);
  assert.equal(isUnchanged(buildPause()), true);
  await harness.finishStep(pin);
  assert.equal(isUnchanged(buildPause()), false);
  await harness.finishStep(reboot);
  assert.equal(isUnchanged(buildPause()), true);
  for (const other of [nano, undefined]) assert.equal(isUnchanged(buildPause(), (await createPrepared(other)).context), true);
});

test('offers the rollback of each other node that runs the same kernel and has left the cluster', async () => {
  const { context } = await createPrepared(kernel);
  const on = (name: string, running: string, online = false): NodeFacts =>
    node(name, { online, facts: { kernel: knownValue({ running, expected: running, pinned: false, installed: [running] }) } });
  const nodes = [
    on('pve1', bad, true),
    on('pve2', bad),
    on('pve3', bad),
    on('pve4', good),
    node('pve5', { online: false, host: { answered: false, code: 'unreachable', why: 'no route' } }),
    node('pve6', { online: false, facts: { kernel: unknownValue('no answer') } }),
    on('pve7', bad),
  ];
  const { reason } = addRepairProgress(buildPause(), { ...context, getClusterState: () => clusterState({ nodes }) });
  assert.deepEqual(String(reason.advice).split('; '), [
    'start it',
    'to repair pve3 first, which runs the same kernel: proxroll rollback pve3',
    'to repair pve7 first, which runs the same kernel: proxroll rollback pve7',
  ]);
});
