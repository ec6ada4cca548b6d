import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { configSchema } from '../../../src/config/schema.ts';
import { computePlanDigest } from '../../../src/model/plan/plan-digest.ts';
import { formatPlan } from '../../../src/report/plan/plan.ts';

const file = new URL('../../scenarios/hooks-surround-the-run-nodes-and-guests/scenario.yaml', import.meta.url);
const scenario = parseScenario(readFileSync(file, 'utf8'), 'scenario.yaml');
const planWith = async (hooks: object) => (await planSimulatedCluster(scenario, configSchema.parse({ ...scenario.config, hooks }))).plan;

test('lists each hook with the guests that restart, but not those that migrate live', async () => {
  const plan = await planWith({ ping: { for: 'run', after: '/a' }, drain: { for: 'guests', only: ['tag:k8s'], before: ['/b', 'x y'] } });
  const text = formatPlan(plan, { width: 200, colour: false });
  assert.deepEqual(text.slice(text.indexOf('hooks\n')).split('\n').slice(0, 3), [
    'hooks',
    '  ping    on pve1, around the run; after: /a',
    '  drain   on pve1, around ct 201 (moves), ct 205 (managed), vm 202 (stops), vm 203 (stays); before: /b … sha256:e3097394',
  ]);
});

test('changes the digest for a hook that will run and for its command, but not for a hook that applies to nothing', async () => {
  const hooks = [
    {},
    { a: { for: 'nodes', only: ['pve3'], before: '/a' } },
    { a: { for: 'nodes', before: '/a' } },
    { a: { for: 'nodes', before: '/b' } },
  ];
  const [none, unused, first, second] = await Promise.all(hooks.map(async (entry) => computePlanDigest(await planWith(entry))));
  assert.equal(unused, none);
  assert.equal(new Set([none, first, second]).size, 3);
});
