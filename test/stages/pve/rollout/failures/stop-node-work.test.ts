import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../../../src/model/run/event.ts';
import { PauseError } from '../../../../../src/model/run/pause.ts';
import { endStoppedTurn } from '../../../../../src/stages/pve/rollout/failures/stop-node-work.ts';
import { createBlockedPause } from '../../../../../src/stages/pve/steps/blocked-pause.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../../../builders/plans.ts';
import type { EngineHarness } from '../../../../engine/harness.ts';
import {
  buildBlocker,
  buildChangeEvent,
  buildStepEvents,
  buildTurnEnd,
  createTimerRun,
  guardSet,
  nooutSet,
  obstacle,
  osdsStopped,
  stoppedVm,
} from '../turn-events.ts';
import { describeFailure, respondToFailure } from '../../../../../src/stages/pve/rollout/failures/failed-turn.ts';
import { decideFailureResponse } from '../../../../../src/stages/pve/rollout/failures/failure-response.ts';

const blocked = createBlockedPause([buildBlocker('ceph', 'cluster')]);
const limit = { ...obstacle, nodes: ['pve2'], skips: 'all' } as const;

/** Plans one machine for each stage, named after that stage. */
function planStages(...stages: readonly string[]): RunEvent {
  return { type: 'plan.made', plan: buildTestPlan({ machines: stages.map((stage) => buildTestMachinePlan({ stage, machine: stage })) }) };
}

async function tryStop(harness: EngineHarness, error: PauseError = blocked): Promise<boolean> {
  const isStopped = decideFailureResponse(describeFailure(error, 'pve2', harness.context)).kind === 'stop-nodes';
  if (isStopped) await harness.drive(respondToFailure(error, 'pve2', harness.context.getClusterState(), harness.context));
  return isStopped;
}

const guests = planStages('guests');

test('gives up the nodes that have not had their turn', async () => {
  const harness = await createTimerRun([guests, buildTurnEnd('pve3'), nooutSet]);
  assert.equal(await tryStop(harness), true);
  assert.deepEqual(harness.context.state().nodeLimits, [{ ...limit, nodes: ['pve1', 'pve2'], checks: ['ceph'] }]);
});

test('the guests go on beside an offline node, but not without the quorum', async () => {
  for (const [offline, expected] of [
    [['pve3'], ['pve1', 'pve2', 'pve3']],
    [['pve2', 'pve3'], undefined],
  ] as const) {
    const harness = await createTimerRun([guests]);
    for (const name of offline) harness.world.boot.cutPower(harness.world.node(name), 'power', false);
    await harness.advance(60_000);
    await harness.drive(harness.context.refreshClusterState());
    assert.equal(await tryStop(harness), expected !== undefined);
    assert.deepEqual(harness.context.state().nodeLimits?.[0]?.nodes, expected);
  }
});

const refusals: readonly (readonly [string, readonly RunEvent[], string?])[] = [
  ['it has no plan', []],
  ['it has only nodes', [{ type: 'plan.made', plan: buildTestPlan() }]],
  ['the guests are done', [guests, buildTurnEnd('guests', { stage: 'guests' })]],
  ['a switch is still to be patched', [planStages('guests', 'unifi')]],
  ['Ceph is still to be restarted', [guests, buildTurnEnd('pve3', { hasOutdatedCeph: true })]],
  ['the node is not verified after its reboot', [guests, ...buildStepEvents('reboot', 'done')]],
  ['the node has rejoined', [guests, ...buildStepEvents('rejoin', 'done')]],
  ['the reboot alert is set', [guests, guardSet]],
  ['the OSDs are stopped', [guests, osdsStopped]],
  ['the window has closed', [guests], 'config: { windows: [mon 01:00-05:00] }'],
];
for (const [what, events, yaml] of refusals)
  test(`the whole run ends or pauses if ${what}`, async () => {
    const harness = await createTimerRun(events, yaml);
    assert.deepEqual([await tryStop(harness), harness.context.state().nodeLimits], [false, undefined]);
  });

test('only a blocking check stops the work on all nodes', async () => {
  assert.equal(await tryStop(await createTimerRun([guests]), new PauseError('fetch.failed', obstacle)), false);
});

test('a stopped turn starts its guests again, and ends once', async () => {
  const harness = await createTimerRun([buildChangeEvent(stoppedVm)], 'guests: { 102: { status: stopped } }');
  await harness.drive(endStoppedTurn('pve2', limit, harness.context));
  await harness.drive(endStoppedTurn('pve2', limit, harness.context));
  assert.equal(harness.world.guest(102).status, 'running');
  assert.deepEqual(harness.listEvents('node.done'), [
    {
      type: 'node.done',
      machine: 'pve2',
      packages: 0,
      rebooted: false,
      left: ['it is stuck (exit code 1); next: proxroll resume'],
      causes: [{ code: 'turn.skipped', blocker: 'other-failures', headline: 'it is stuck (exit code 1)', advice: 'proxroll resume' }],
    },
  ]);
});

test('a stopped turn reports its upgrade', async () => {
  const harness = await createTimerRun([buildTurnEnd('pve3'), ...buildStepEvents('upgrade', 'done')]);
  await harness.drive(endStoppedTurn('pve2', limit, harness.context));
  assert.deepEqual(harness.listEvents('node.done')[1]?.left, [
    'upgraded, but not rebooted, because it is stuck (exit code 1); next: proxroll resume',
  ]);
});
