import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildWaveName } from '../../../../src/engine/journal/turn-waves.ts';
import { buildNodeStepId, type Step } from '../../../../src/model/plan/step.ts';
import { admitResumedSteps } from '../../../../src/stages/pve/rollout/admit-turn.ts';
import { EngineHarness } from '../../../engine/harness.ts';

test('a node that does not answer after a resume is not taken for one that has rebooted', async () => {
  const harness = await EngineHarness.create();
  const reboot = { id: buildNodeStepId('pve2', 'reboot'), kind: 'reboot', machine: 'pve2', why: 'a new kernel' } as Step;
  const wave = { wave: buildWaveName('after', 'pve2'), steps: [reboot] };
  await harness.record({ type: 'steps.planned', ...wave });
  await harness.record({ type: 'step.started', step: reboot.id, why: '', remembered: { bootId: harness.world.node('pve2').bootId } });
  harness.world.boot.cutPower(harness.world.node('pve2'), 'power', false);
  await harness.drive(harness.context.refreshClusterState());
  const { code, reason } = await harness.driveToPause(admitResumedSteps('pve2', wave, harness.context));
  assert.deepEqual([code, reason.headline], ['host.silent', 'pve2 is not responding']);
});
