import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPlanWidenings } from '../../../src/gates/approval/plan-differences.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { buildNodeStep, buildTestMachinePlan, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';

const config = { on_repository_change: 'pause' } as const;

test('a hook that stops covering an interrupted machine refuses a start, but does not pause a run', () => {
  const buildPlan = (...subjects: readonly string[]): Plan =>
    buildTestPlan({
      nodePlans: ['pve1', 'pve2'].map((node) => buildTestNodePlan({ node, steps: [buildNodeStep('reboot')] })),
      machines: [buildTestMachinePlan({ restartCauses: [{ kind: 'security-fix', packages: ['libssl3t64'] }] })],
      hooks: [{ name: 'pool', before: ['/bin/out'], subjects }],
    });
  // pve3 is no longer patched, and the container's restart is only possible.
  const comparison = { admitted: buildPlan('pve1', 'pve2', 'pve3', 'ct 201 (dns)'), revised: buildPlan('pve1'), config };
  assert.deepEqual(listPlanWidenings(comparison, 'start'), [{ kind: 'scope', subject: 'hook pool', what: 'no longer runs for pve2' }]);
  assert.deepEqual(listPlanWidenings(comparison, 'revision'), []);
});
