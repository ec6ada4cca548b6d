import assert from 'node:assert/strict';
import { test } from 'node:test';
import { saveApproval } from '../../../src/engine/approval/approval.ts';
import { computePlanDigest, diffPlans } from '../../../src/model/plan/plan-digest.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import {
  describeChangesSinceApproval,
  formatProxrollCommand,
  savePlanByDigest,
  findPlanByDigest,
  readNewestFullPlan,
} from '../../../src/engine/approval/saved-plans.ts';
import type { StateStore } from '../../../src/ports/store.ts';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { buildClusterPlan } from '../../../src/stages/pve/plan/plan.ts';
import { config, guest, node, packageSet, clusterState } from '../../builders/cluster.ts';
import { kernelPending, buildThreeNodes } from '../../stages/pve/preflight-checks/check-table.ts';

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
  ['a policy', buildClusterPlan(state, config({ guests: { policy: { 102: 'shutdown' } } }), []), /^new: pve2: vm 102: shutdown/m],
  [
    'a node that is left out',
    buildClusterPlan(state, config({ nodes: { pve3: { patch: false } } }), []),
    /^new: pve3: not planned: excluded/m,
  ],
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
    await savePlanByDigest(store, { ...plan, takenAtMs: index, skippedMachines: [{ subject: `pve${10 + index}`, why: 'x' }] });
  const newest = await savePlanByDigest(store, { ...plan, takenAtMs: 100 });
  await savePlanByDigest(store, { ...plan, takenAtMs: 200 });
  assert.equal((await store.list('plans')).length, 50);
  assert.equal((await findPlanByDigest(store, newest))?.takenAtMs, 200);
});

test('returns the newest full plan with its findings, and skips partial plans', async () => {
  const store = folder();
  assert.equal(await readNewestFullPlan(store), undefined);
  const findings = [
    { check: 'quorum', severity: 'blocker', subject: 'cluster', headline: 'no quorum', evidence: '', advice: 'x' },
  ] as const;
  const ofSome = (takenAtMs: number): Plan => ({ ...plan, takenAtMs, skippedMachines: [{ subject: `pve${takenAtMs}`, why: 'x' }] });
  await savePlanByDigest(store, ofSome(1), []);
  const digest = await savePlanByDigest(store, { ...plan, takenAtMs: 2 }, findings);
  await savePlanByDigest(store, ofSome(3));
  assert.deepEqual(await readNewestFullPlan(store), { plan: { ...plan, takenAtMs: 2 }, findings, counter: 2 });
  assert.deepEqual(await findPlanByDigest(store, digest), { ...plan, takenAtMs: 2 });
});

const planAt = (takenAtMs: number, subject = 'pve9'): Plan => ({ ...plan, takenAtMs, skippedMachines: [{ subject, why: 'x' }] });

async function listSavedTimes(store: StateStore): Promise<readonly number[]> {
  return (await store.list('plans')).map((name) => Number.parseInt(name, 10));
}

/** Returns a store whose listing also has a file that another process deletes before it can be read. */
function withVanishedFile(store: StateStore, name: string): StateStore {
  return {
    append: (path, text) => store.append(path, text),
    write: (path, text) => store.write(path, text),
    read: (path) => store.read(path),
    readPart: (path, part, bytes) => store.readPart(path, part, bytes),
    remove: (path) => store.remove(path),
    lock: (lockName) => store.lock(lockName),
    list: async (path) => [...(await store.list(path)), name],
  };
}

test('keeps one copy of a plan that is saved again, and deletes no other plan for it', async () => {
  const store = folder();
  for (let index = 1; index <= 50; index++) await savePlanByDigest(store, planAt(index, `pve${10 + index}`));
  await savePlanByDigest(store, planAt(60, 'pve40'));
  await savePlanByDigest(store, planAt(60, 'pve40'));
  const times = await listSavedTimes(store);
  assert.deepEqual([times.length, times[0], times.includes(30), times.at(-1)], [50, 1, false, 60]);
});

test('replaces a full plan with a newer full plan, but not with a partial one', async () => {
  const store = folder();
  await savePlanByDigest(store, planAt(1), []);
  await savePlanByDigest(store, planAt(2), []);
  await savePlanByDigest(store, planAt(3));
  assert.deepEqual(await listSavedTimes(store), [2]);
});

test('returns the newest full plan from before a given time', async () => {
  const store = folder();
  for (const takenAtMs of [9, 10, 11]) await savePlanByDigest(store, planAt(takenAtMs, `pve${takenAtMs}`), []);
  assert.equal((await readNewestFullPlan(store, 11))?.plan.takenAtMs, 10);
});

test('orders a plan after those that were saved while the clock was ahead, and deletes those first', async () => {
  const store = folder();
  for (let index = 1; index <= 50; index++) await savePlanByDigest(store, planAt(9000 + index, `pve${10 + index}`), []);
  await savePlanByDigest(store, planAt(5, 'pve5'), []);
  await savePlanByDigest(store, planAt(6, 'pve6'), []);
  const newest = await readNewestFullPlan(store);
  const previous = await readNewestFullPlan(store, newest?.counter);
  assert.deepEqual([newest?.plan.takenAtMs, previous?.plan.takenAtMs, (await listSavedTimes(store))[0]], [6, 5, 9003]);
});

test('finds a plan by the digest in its file name', async () => {
  const store = folder();
  const files = { '01-aaaaaaaaaaaa': planAt(1), '02-bbbbbbbbbbbb': planAt(2), '03-cccccccccccc': planAt(3, 'pve8') };
  for (const [name, saved] of Object.entries(files)) await store.write(`plans/${name}.json`, JSON.stringify(saved));
  assert.equal((await findPlanByDigest(store, 'aaaaaaaaaaaa'))?.takenAtMs, 1);
  assert.equal(await findPlanByDigest(store, 'dddddddddddd'), undefined);
});

test('skips a plan that is deleted while the folder is being read', async () => {
  const digest = computePlanDigest(plan);
  const store = withVanishedFile(folder(), `99999999999999-${digest}.json`);
  assert.equal(await findPlanByDigest(store, digest), undefined);
  assert.equal(await findPlanByDigest(store, 'dddddddddddd'), undefined);
  assert.equal(await readNewestFullPlan(store), undefined);
  assert.equal(await savePlanByDigest(store, plan), digest);
});

test('describes how a plan differs from the approved one', async () => {
  const store = folder();
  const approved = await savePlanByDigest(store, plan);
  assert.match(await describeChangesSinceApproval(store, approved, planAt(1)), /pve9/);
  assert.match(await describeChangesSinceApproval(store, 'dddddddddddd', plan), /^plan dddddddddddd was not found/);
});

test('formats the command that repeats a request', () =>
  assert.equal(String(formatProxrollCommand('run', { nodes: ['pve2'], plan: 'abc' })), 'proxroll run --node pve2 --plan abc'));

test('shrinks a folder with too many plans to fifty when its oldest plan is saved again', async () => {
  const store = folder();
  await savePlanByDigest(store, planAt(1));
  for (let index = 10; index < 60; index++) await store.write(`plans/000000000000${index}-aaaaaaaaaaaa.json`, JSON.stringify(plan));
  await savePlanByDigest(store, planAt(60));
  const times = await listSavedTimes(store);
  assert.deepEqual([times.length, times[0]], [50, 11]);
});

test('orders plans by the number in their file name, however many digits it has', async () => {
  const store = folder();
  for (const takenAtMs of [9, 10, 8]) await store.write(`plans/${takenAtMs}-aaaaaaaaaaaa.json`, JSON.stringify(planAt(takenAtMs)));
  assert.equal((await findPlanByDigest(store, 'aaaaaaaaaaaa'))?.takenAtMs, 10);
});

test('keeps an approved plan beyond the limit of fifty', async () => {
  const store = folder();
  await saveApproval(store, { digest: await savePlanByDigest(store, planAt(1)), atMs: 1 }, 'monthly');
  for (let index = 2; index <= 52; index++) await savePlanByDigest(store, planAt(index, `pve${10 + index}`));
  assert.deepEqual((await listSavedTimes(store)).slice(0, 2), [1, 3]);
});

test('returns the newest full plan of the schedule that is asked for', async () => {
  const store = folder();
  await savePlanByDigest(store, planAt(1, 'pve1'), []);
  await savePlanByDigest(store, { ...planAt(2, 'pve2'), schedule: { name: 'monthly' } }, []);
  await savePlanByDigest(store, { ...planAt(3, 'pve3'), schedule: { name: 'nightly' } }, []);
  assert.equal((await readNewestFullPlan(store))?.counter, 1);
  assert.equal((await readNewestFullPlan(store, Infinity, 'monthly'))?.counter, 2);
});
