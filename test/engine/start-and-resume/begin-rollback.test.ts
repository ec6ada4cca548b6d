import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planRollback, specifyRollback } from '../../../src/engine/start-and-resume/begin-rollback.ts';
import type { PreflightCheckScope } from '../../../src/engine/context/runtime.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';
import { EngineHarness } from '../harness.ts';

const request = { node: 'pve2' };
const rollback: Rollback = { kind: 'kernel', node: 'pve2', from: '6.17.4-2-pve', to: '6.14.11-4-pve', rejects: [] };
const refusal: Finding = { check: 'rollback', severity: 'blocker', subject: 'pve2', headline: 'no kernel', evidence: '', advice: '' };
const accepted = ['pve2/clock'];

async function create(resolved: Rollback | Finding) {
  const scopes: PreflightCheckScope[] = [];
  const harness = await EngineHarness.create({
    later: [],
    nodes: { resolveRollback: async () => resolved, check: (_cluster, _config, scope) => (scopes.push(scope), []) },
  });
  return { harness, scopes, plan: () => harness.drive(planRollback(harness.runtime, request, accepted)) };
}

test('passes on why there can be no rollback', async () => {
  const { harness, plan } = await create(refusal);
  assert.deepEqual([await specifyRollback(harness.runtime, request), await plan()], [refusal, refusal]);
});

test('specifies a run that rolls back only the node', async () => {
  assert.deepEqual(await specifyRollback((await create(rollback)).harness.runtime, request), {
    purpose: { kind: 'node-rollback', rollback },
    scope: { only: ['pve2'] },
  });
});

test('checks and plans only the node', async () => {
  const { harness, scopes, plan } = await create(rollback);
  await harness.record({ type: 'run.finished', patched: [], left: [] });
  const planned = await plan();
  assert.ok('plan' in planned);
  assert.deepEqual([planned.plan.nodePlans.map(({ node }) => node), planned.plan.replaces], [['pve2'], undefined]);
  assert.deepEqual(scopes, [{ only: ['pve2'], accepted }]);
});

test('says which run it ends and what that undoes, and lets the checks know the changes of that run', async () => {
  const { harness, scopes, plan } = await create(rollback);
  const temporaryChanges = ['pve2', 'pve3'].map((node) => ({ kind: 'noout', node }) as const);
  await harness.recordChanges(...temporaryChanges);
  const planned = await plan();
  assert.ok('plan' in planned);
  const run = '20260301-0400-0a84';
  assert.deepEqual([planned.plan.replaces?.run, planned.plan.nodePlans.map(({ node }) => node)], [run, ['pve2']]);
  assert.match(planned.plan.replaces?.undoes.map(({ description }) => description).join('\n') ?? '', /^.*noout.*pve3.*$/);
  assert.deepEqual(scopes, [{ only: ['pve2'], accepted, run, temporaryChanges }]);
});
