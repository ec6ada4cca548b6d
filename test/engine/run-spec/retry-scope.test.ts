import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachinePatchStage, Runtime } from '../../../src/engine/context/runtime.ts';
import { clusterState, config } from '../../builders/cluster.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { applyRunSpec } from '../../../src/engine/run-spec/set-up-run.ts';
import { specifyRequestedRun } from '../../../src/model/run/run-spec.ts';

const cluster = clusterState();
const skip = (subject: string) => ({ subject, why: 'skipped' });
const stage: MachinePatchStage = {
  name: 'machines',
  steps: {},
  plan: () =>
    Promise.resolve({
      machines: ['web', 'db'].map((node) => buildTestMachinePlan({ machine: node })),
      skippedMachines: ['nas', 'pbs'].map(skip),
    }),
};
const refresh = () => Promise.resolve(['web', 'db'].map((machine) => ({ step: { machine } })));
const nodes = { plan: () => buildTestPlan({ skippedMachines: ['pve1', 'pve3'].map(skip) }) };
const runtime = { config: config(), stages: { nodes, later: [stage, { ...stage, refresh }] } } as unknown as Runtime;

test('a regular start, and a retry of everything, keep their stages', () => {
  assert.equal(applyRunSpec(runtime, specifyRequestedRun({})).stages, runtime.stages);
  const retry = applyRunSpec(runtime, specifyRequestedRun({ completedMachines: [] }));
  assert.equal(retry.stages, runtime.stages);
  assert.deepEqual(retry.config.spec?.scope.completedMachines, []);
});

test('a retry neither refreshes, patches nor lists a completed machine', async () => {
  const retry = applyRunSpec(runtime, specifyRequestedRun({ completedMachines: ['pve1', 'web', 'nas'] }));
  const [plain, refreshing] = retry.stages.later;
  const { skipsBlockedWork, skippedMachines } = retry.stages.nodes.plan(cluster, retry.config, []);
  assert.deepEqual([skipsBlockedWork, skippedMachines], [true, [skip('pve3')]]);
  assert.deepEqual(await plain?.plan(retry, cluster), {
    machines: [buildTestMachinePlan({ machine: 'db' })],
    skippedMachines: [skip('pbs')],
  });
  const { signal } = new AbortController();
  assert.deepEqual(
    [await plain?.refresh?.(retry, cluster, signal), await refreshing?.refresh?.(retry, cluster, signal)],
    [undefined, [{ step: { machine: 'db' } }]],
  );
});
