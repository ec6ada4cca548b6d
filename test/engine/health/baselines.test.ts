import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { MachinePatchStage, NodePatchStage } from '../../../src/engine/context/runtime.ts';
import {
  buildRecoveryTargets,
  isAwaitingOwnVerification,
  listFinalBaselines,
  listNodeBaselines,
  listPatchedMachines,
  listRunBaselines,
} from '../../../src/engine/health/baselines.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import type { GuestHealthBaseline, MachineBaseline } from '../../../src/model/health/health.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { buildTestMachinePlan, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness, type HarnessOptions } from '../harness.ts';

const shop: GuestHealthBaseline = { vmid: 120, kind: 'qemu', title: 'vm 120 (shop)', probes: ['guest-agent'] };

function createRun(options: HarnessOptions = {}): Promise<EngineHarness> {
  const guests = {
    110: { name: 'plain', on: 'pve2', config: { uid: 'plain-1' } },
    120: { name: 'shop', on: 'pve2', config: { uid: 'shop-2' } },
  };
  return EngineHarness.create({ world: { ...threeNodeWorld, guests }, ...options });
}

const probed = (...guests: readonly GuestHealthBaseline[]): RunEvent => ({ type: 'guests.probed', turn: 'pve2', guests });
const done = (node: string): RunEvent => ({ type: 'node.done', machine: node, packages: 1, rebooted: false, left: [] });
const listTitles = ({ context }: EngineHarness): readonly string[] => listRunBaselines(context).map(({ title }) => title);

const identities: readonly [what: string, baseline: GuestHealthBaseline, titles: readonly string[]][] = [
  ['keeps the baseline of a guest that still has its VMID', { ...shop, uid: 'shop-2' }, ['vm 120 (shop)']],
  ['keeps the baseline of a guest that had no uid', shop, ['vm 120 (shop)']],
  ['keeps the baseline of a guest that has vanished', { ...shop, vmid: 130, title: 'vm 130 (old)', uid: 'old-1' }, ['vm 130 (old)']],
  ['drops the baseline of a guest whose VMID another guest has taken', { ...shop, uid: 'shop-1' }, []],
];
for (const [what, baseline, titles] of identities)
  test(what, async () => {
    const harness = await createRun();
    await harness.record(probed(baseline));
    assert.deepEqual(listTitles(harness), titles);
    await harness.record({ type: 'run.resumed', node: 'pve1', bootId: 'b1', version: 'test', patchedMeanwhile: [baseline.title] });
    assert.deepEqual([listTitles(harness), listFinalBaselines(harness.context).map(({ title }) => title)], [[], titles]);
  });

test('does not probe the guest that has taken the VMID of a deleted one', async () => {
  const { context } = await createRun();
  const deleted: MachineBaseline = { title: 'vm 120 (shop)', guest: { vmid: 120, kind: 'qemu' }, probes: ['its shell'], uid: 'shop-1' };
  assert.deepEqual(buildRecoveryTargets([deleted], false, context), []);
});

const withoutGuests: Partial<NodePatchStage> = {
  discover: async (runtime) => ({ ...(await patchRunStages.nodes.discover(runtime)), guests: unknownValue('no answer') }),
};
for (const [state, nodes, titles] of [
  ['known', {}, ['nas', 'vm 120']],
  ['unknown', withoutGuests, ['nas', 'vm 120', 'vm 130']],
] as const)
  test(`after a pause, probes ${titles.join(', ')} if vm 130 is deleted and the guests are ${state}`, async () => {
    const harness = await createRun({ nodes });
    const guests = [120, 130].map((vmid): MachineBaseline => ({ title: `vm ${vmid}`, guest: { vmid, kind: 'qemu' }, probes: [] }));
    const listProbed = () =>
      buildRecoveryTargets([{ title: 'nas', probes: [] }, ...guests], false, harness.context).map(({ subject }) => subject);
    assert.deepEqual(listProbed(), ['nas', 'vm 120', 'vm 130']);
    await harness.record({ type: 'run.paused', code: 'asked', headline: '', evidence: '', advice: '' });
    assert.deepEqual(listProbed(), titles);
  });

for (const [state, nodes, titles] of [
  ['known', {}, ['nas']],
  ['unknown', withoutGuests, ['nas', 'vm 120 (shop)']],
] as const)
  test(`keeps the baselines that cannot be seen to be replaced while the guests are ${state}`, async () => {
    const appliances: MachinePatchStage = {
      name: 'appliances',
      steps: {},
      plan: () => Promise.resolve({ machines: [], skippedMachines: [] }),
      getHealthBaseline: ({ machine }) => ({ title: machine, probes: [], uid: 'nas-1' }),
    };
    const harness = await createRun({ nodes, later: [appliances] });
    const plan = buildTestPlan({ machines: [buildTestMachinePlan({ stage: 'appliances', machine: 'nas' })] });
    await harness.record({ type: 'plan.made', plan }, done('nas'), probed({ ...shop, uid: 'shop-1' }));
    assert.deepEqual(listTitles(harness), titles);
  });

test('only a node that serves something has a baseline', async () => {
  const harness = await createRun();
  const storages = [{ name: 'nightly', node: 'pve1' }];
  await harness.record(probed(shop), { type: 'guests.probed', turn: 'pve3', guests: [], served: { storages } });
  assert.deepEqual(listNodeBaselines(harness.context), [{ title: 'pve3', probes: [], storages }]);
});

test('a machine awaits its own verification from the beginning of its turn until it is done', async () => {
  const harness = await createRun();
  const isAwaitingAfter = async (event: RunEvent): Promise<boolean> => {
    await harness.record(event);
    return isAwaitingOwnVerification('nas', harness.context);
  };
  assert.equal(await isAwaitingAfter({ type: 'steps.planned', wave: 'turn:lamp', steps: [] }), false);
  assert.equal(await isAwaitingAfter({ type: 'steps.planned', wave: 'turn:nas', steps: [] }), true);
  assert.equal(await isAwaitingAfter(done('lamp')), true);
  assert.equal(await isAwaitingAfter(done('nas')), false);
});

test('a machine that has failed, or was skipped for a fault, does not count as patched', async () => {
  const harness = await createRun();
  const machines = ['dns', 'mail', 'wiki'].map((node) => buildTestMachinePlan({ machine: node }));
  const end = { type: 'node.done', packages: 0, rebooted: false, left: [] } as const;
  await harness.record({ type: 'plan.made', plan: buildTestPlan({ machines }) }, done('dns'));
  await harness.record({ ...end, machine: 'mail', failed: true }, { ...end, machine: 'wiki', isSkippedForFault: true });
  assert.deepEqual(
    listPatchedMachines(harness.context).map(({ machinePlan }) => machinePlan.machine),
    ['dns'],
  );
});
