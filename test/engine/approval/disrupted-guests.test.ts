import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { buildFullPlan } from '../../../src/engine/planning/build-plan.ts';
import { listGuestsDisruptedBySteps, listGuestsRestartedByMoves } from '../../../src/engine/approval/disrupted-guests.ts';
import type { MachineStep, Step } from '../../../src/model/plan/step.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';
import { clusterState, config, guest } from '../../builders/cluster.ts';
import { buildNodeStep, buildTestPlan } from '../../builders/plans.ts';
import { EngineHarness } from '../harness.ts';
import { forRollback } from '../../builders/run-spec.ts';

const world: WorldSpec = {
  ...threeNodeWorld,
  guests: { ...threeNodeWorld.guests, 120: { kind: 'lxc', name: 'dns', on: 'pve2' }, 110: { kind: 'lxc', name: 'ca', on: 'pve2' } },
};
const ca = { vmid: 110, title: 'ct 110 (ca)', effect: 'restart' } as const;
const dns = { vmid: 120, title: 'ct 120 (dns)', effect: 'restart' } as const;
const [caGuest, dnsGuest] = [ca, dns].map((found) => ({ ...found, kind: 'lxc' as const }));

test('the plan of a node lists the guests that it restarts or stops, by VMID', async () => {
  const harness = await EngineHarness.create({ world, config: { guests: { policy: { 102: 'shutdown' } } } });
  const { nodePlans } = await harness.drive(buildFullPlan(harness.runtime, harness.context.getClusterState(), ['pve2']));
  assert.deepEqual(nodePlans[0]?.disrupts, [{ vmid: 102, title: 'vm 102 (db)', effect: 'stop' }, ca, dns]);
});

for (const [title, machine] of [
  ['a patched guest does not count among the guests that its own steps disrupt', { machine: dns.title, guest: dnsGuest }],
  ['a machine outside the cluster disrupts the guests whose disks it serves', { machine: 'nas' }],
] as const)
  test(title, async () => {
    const { context, runtime } = await EngineHarness.create({ world });
    const step = { id: 'id', kind: 'machines:shut-guests', why: '', awaited: '', dependants: [caGuest], ...machine } as MachineStep;
    assert.deepEqual(listGuestsDisruptedBySteps([step], buildTestPlan(), context.getClusterState(), runtime.config), [ca]);
  });

test('names no guest if the guests cannot be listed', async () => {
  const { context, runtime } = await EngineHarness.create({ world });
  const drain: Step = { id: 'pve/pve2/drain', kind: 'drain', machine: 'pve2', why: '' };
  const cluster = { ...context.getClusterState(), guests: unknownValue('no quorum') };
  assert.deepEqual(listGuestsDisruptedBySteps([drain], buildTestPlan(), cluster, runtime.config), []);
});

test('a canary is restarted, even if a drain would stop it', async () => {
  const { context, runtime } = await EngineHarness.create({ world, config: { guests: { policy: { 110: 'shutdown' } } } });
  const canary = buildNodeStep('canary', { machine: 'pve2', canary: caGuest });
  assert.deepEqual(listGuestsDisruptedBySteps([canary], buildTestPlan(), context.getClusterState(), runtime.config), [ca]);
});

test('a rollback restarts the containers that it brings back, but not the VMs that migrate live', async () => {
  const { context, runtime } = await EngineHarness.create({ world });
  const inherited: readonly TemporaryChange[] = [
    { kind: 'guest-moved', vmid: 110, guest: 'lxc', title: 'ct 110 (ca)', home: 'pve3', to: 'pve2' },
    { kind: 'guest-moved', vmid: 102, guest: 'qemu', title: 'vm 102 (db)', home: 'pve3', to: 'pve2' },
  ];
  const rollback: Rollback = { kind: 'kernel', node: 'pve3', from: '6.14.11-5-pve', to: '6.14.8-2-pve', rejects: [], inherited };
  assert.deepEqual(
    listGuestsDisruptedBySteps([], buildTestPlan(), context.getClusterState(), { ...runtime.config, ...forRollback(rollback) }),
    [ca],
  );
});

test('a move to another node restarts a container, but not a VM that migrates live or a guest that stays', () => {
  const build = (node: string) =>
    clusterState({ guests: [guest(102, { node }), guest(110, { kind: 'lxc', name: 'ca', node }), guest(120, { kind: 'lxc' })] });
  assert.deepEqual(listGuestsRestartedByMoves(build('pve2'), build('pve3'), config()), [ca]);
  assert.deepEqual(listGuestsRestartedByMoves(clusterState({ guests: unknownValue('no quorum') }), build('pve3'), config()), []);
});
