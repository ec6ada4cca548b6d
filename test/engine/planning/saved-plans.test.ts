import assert from 'node:assert/strict';
import { test } from 'node:test';
import { computePlanDigest, diffPlans } from '../../../src/model/plan/plan-facts.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { savePlanByDigest, findPlanByDigest, readNewestFullPlan } from '../../../src/engine/planning/saved-plans.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { buildClusterPlan } from '../../../src/stages/pve/plan/plan.ts';
import { config, guest, node, packageSet, clusterState } from '../../builders.ts';
import { kernelPending, buildThreeNodes } from '../../stages/pve/checks/check-table.ts';

/** Creates a state directory on a disk without latency. */
function folder() {
  return new SimDisk({ now: () => 0, after: (_ms, wake) => (queueMicrotask(wake), () => undefined) }).open();
}

const state = clusterState({ nodes: buildThreeNodes() });
const plan = buildClusterPlan(state, config(), []);

test('computes the same digest for the same cluster, regardless of free memory and time', () => {
  const fuller = buildThreeNodes().map(({ name }) =>
    node(name, { facts: { pending: kernelPending, memory: knownValue({ totalBytes: 64 * 1024 ** 3, availableBytes: 31 * 1024 ** 3 }) } }),
  );
  assert.equal(
    computePlanDigest(buildClusterPlan(clusterState({ nodes: fuller, takenAtMs: state.takenAtMs + 60_000 }), config(), [])),
    computePlanDigest(plan),
  );
});

const changes: readonly [what: string, plan: Plan, difference: RegExp][] = [
  [
    'another package',
    buildClusterPlan(
      clusterState({ nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet('proxmox-kernel-6.14.11-1-pve-signed', 'libc6')) }) }),
      config(),
      [],
    ),
    /^new: pve2: libc6 from 1\.0 to 1\.1$/m,
  ],
  [
    'a guest that came',
    buildClusterPlan(
      clusterState({
        nodes: buildThreeNodes(),
        guests: [guest(101), guest(102, { node: 'pve2' }), guest(103, { node: 'pve3' }), guest(104)],
      }),
      config(),
      [],
    ),
    /^new: pve1: vm 104: live-migration, /m,
  ],
  ['a policy', buildClusterPlan(state, config({ guests: { by_vmid: { 102: 'shutdown' } } }), []), /^new: pve2: vm 102: shutdown/m],
  ['a node that is left out', buildClusterPlan(state, config({ excluded_nodes: ['pve3'] }), []), /^new: pve3: not planned: excluded/m],
];
for (const [what, other, difference] of changes)
  test(`changes the digest for ${what}, and names the difference`, () => {
    assert.notEqual(computePlanDigest(other), computePlanDigest(plan));
    const differences = diffPlans(plan, other).map((each) => `${each.change}: ${each.about}: ${each.what}`);
    assert.match(differences.join('\n'), difference);
  });

test('finds a saved plan by its digest', async () => {
  const store = folder();
  assert.deepEqual(await findPlanByDigest(store, await savePlanByDigest(store, plan)), plan);
});

test('keeps the fifty newest distinct plans', async () => {
  const store = folder();
  for (let index = 0; index < 60; index++)
    await savePlanByDigest(store, { ...plan, takenAtMs: index, left: [{ subject: `pve${10 + index}`, why: 'x' }] });
  const newest = await savePlanByDigest(store, { ...plan, takenAtMs: 100 });
  await savePlanByDigest(store, { ...plan, takenAtMs: 200 });
  assert.equal((await store.list('plans')).length, 50);
  assert.equal((await findPlanByDigest(store, newest))?.takenAtMs, 200);
});

test('returns the newest full plan with its findings, and skips partial plans', async () => {
  const store = folder();
  assert.equal(await readNewestFullPlan(store), undefined);
  const findings = [{ check: 'quorum', severity: 'blocker', subject: 'cluster', what: 'no quorum', seen: '', next: 'x' }] as const;
  const ofSome = (takenAtMs: number): Plan => ({ ...plan, takenAtMs, left: [{ subject: `pve${takenAtMs}`, why: 'x' }] });
  await savePlanByDigest(store, ofSome(1), []);
  const digest = await savePlanByDigest(store, { ...plan, takenAtMs: 2 }, findings);
  await savePlanByDigest(store, ofSome(3));
  assert.deepEqual(await readNewestFullPlan(store), { plan: { ...plan, takenAtMs: 2 }, findings });
  assert.deepEqual(await findPlanByDigest(store, digest), { ...plan, takenAtMs: 2 });
});
