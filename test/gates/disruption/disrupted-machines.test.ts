import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { configSchema } from '../../../src/config/schema.ts';
import {
  listGuestsDisruptedByStep,
  listMachinesDisruptedByStep,
  listRestartedGuests,
} from '../../../src/gates/disruption/disrupted-machines.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { MachineStep, Step } from '../../../src/model/plan/step.ts';
import { knownValue, mapQueryResult, unknownValue } from '../../../src/model/query-result.ts';
import { getStepDisruption } from '../../../src/model/plan/step-disruption.ts';
import type { MachineStepName } from '../../../src/model/plan/machine-steps.ts';

const scenario = parseScenario(
  `intent: The guests must cover every way of leaving a node
world: three-nodes
due: [pve1]
guests:
  201: { kind: lxc, name: moves, on: pve1, tags: [k8s] }
  202: { name: stops, on: pve1 }
  203: { name: stays, on: pve1 }
  204: { name: managed-vm, on: pve1, ha: {} }
  205: { kind: lxc, name: managed, on: pve1, ha: {} }
  206: { kind: lxc, name: elsewhere, on: pve2, ha: {} }
  207: { kind: lxc, name: 'off', on: pve1, status: stopped }
  208: { kind: lxc, name: makes-room, on: pve2 }
config:
  guests: { policy: { 202: shutdown, 203: leave } }
  machines: { backup: { kind: linux, vmid: 202, name: stops } }
expect: { run: finished }`,
  'scenario.yaml',
);
const config = configSchema.parse(scenario.config);
const { cluster: clusterState, plan } = await planSimulatedCluster(scenario, config);

const nodeStep = (kind: string, more: object = {}) => ({ id: kind, kind, machine: 'pve1', why: '', ...more }) as Step;
const machineStep = (kind: MachineStep['kind'], more: Partial<MachineStep> = {}): Step => ({
  id: kind,
  kind,
  machine: 'nas',
  why: '',
  awaited: '',
  ...more,
});
const listNames = (step: Step, cluster: ClusterState = clusterState, used: Plan = plan) =>
  listMachinesDisruptedByStep(step, cluster, used, config).map(({ name }) => name);

const everyone = ['pve1', 'moves', 'stops', 'stays', 'managed'];
const nodeSteps: readonly (readonly [Step, readonly string[], mayInterruptGuests: boolean])[] = [
  [nodeStep('fetch'), [], false],
  [nodeStep('maintenance-on'), ['pve1', 'managed'], true],
  [nodeStep('drain'), ['pve1', 'moves', 'stops', 'managed'], true],
  [nodeStep('drain', { sparesStopped: true }), ['pve1', 'moves', 'managed'], true],
  [nodeStep('upgrade'), ['pve1'], false],
  ...['protect', 'try-kernel', 'stop-guests', 'guard-on', 'reboot'].map((kind) => [nodeStep(kind), everyone, true] as const),
  [nodeStep('rejoin'), [], false],
  [nodeStep('maintenance-off'), [], true],
  [nodeStep('restart-ceph'), [], false],
];
for (const [step, names, mayInterruptGuests] of nodeSteps)
  test(`the node step ${step.kind} disrupts: ${names.join(', ') || 'nothing'}`, () => {
    assert.deepEqual(listNames(step), names);
    assert.equal(getStepDisruption(step).guests !== undefined, mayInterruptGuests);
  });

test('the end of maintenance disrupts only the HA containers that have left the node', () => {
  const guests = mapQueryResult(clusterState.guests, (all) => all.map((guest) => ({ ...guest, node: 'pve2' })));
  assert.deepEqual(listNames(nodeStep('maintenance-off'), { ...clusterState, guests }), ['managed']);
});

test('the end of maintenance also disrupts a container that only the HA manager knows to have left', () => {
  const withMaintenanceNode = (sid: string, maintenanceNode: string): ClusterState => ({
    ...clusterState,
    ha: mapQueryResult(clusterState.ha, (ha) =>
      ha.kind === 'used' ? { ...ha, services: ha.services.map((one) => (one.sid === sid ? { ...one, maintenanceNode } : one)) } : ha,
    ),
  });
  const step = nodeStep('maintenance-off');
  const listWithoutPlan = (cluster: ClusterState) => listGuestsDisruptedByStep(step, cluster, undefined, config).map(({ name }) => name);
  assert.deepEqual(listWithoutPlan(withMaintenanceNode('ct:206', 'pve1')), ['elsewhere']);
  assert.deepEqual(listWithoutPlan(withMaintenanceNode('ct:206', 'pve3')), []);
  assert.deepEqual(listWithoutPlan(withMaintenanceNode('vm:204', 'pve1')), []);
});

test('a container without failback is disrupted at the end of maintenance only if the run brings it back', () => {
  const cluster: ClusterState = {
    ...clusterState,
    guests: mapQueryResult(clusterState.guests, (all) => all.map((guest) => ({ ...guest, node: 'pve2' }))),
    ha: mapQueryResult(clusterState.ha, (ha) =>
      ha.kind === 'used'
        ? { ...ha, services: ha.services.map((one) => ({ ...one, node: 'pve2', maintenanceNode: 'pve1', failback: false })) }
        : ha,
    ),
  };
  const listWith = (returnsGuests: boolean) =>
    listGuestsDisruptedByStep(nodeStep('maintenance-off'), cluster, plan, { ...config, return_guests: returnsGuests }).map(
      ({ name }) => name,
    );
  assert.deepEqual(listWith(true), ['managed', 'elsewhere']);
  assert.deepEqual(listWith(false), []);
});

test("the end of maintenance does not disrupt the containers of another node's plan", () => {
  const guests = mapQueryResult(clusterState.guests, (all) => all.map((guest) => ({ ...guest, node: 'pve2' })));
  assert.deepEqual(listNames(nodeStep('maintenance-off', { machine: 'pve3' }), { ...clusterState, guests }), []);
});

test('the end of maintenance disrupts no guest that stayed, whatever is known about HA', () => {
  for (const ha of [unknownValue('no quorum'), knownValue({ kind: 'unused' } as const)])
    assert.deepEqual(listNames(nodeStep('maintenance-off'), { ...clusterState, ha }), []);
});

test('a canary step disrupts only its guest, and nothing if that guest is gone', () => {
  const canaryStep = (vmid: number) => nodeStep('canary', { canary: { vmid, kind: 'lxc', title: '' }, updates: [] });
  assert.deepEqual(listNames(canaryStep(201)), ['moves']);
  assert.deepEqual(listNames(canaryStep(999)), []);
});

for (const [kind, names] of [
  ['drain', ['pve1']],
  ['reboot', ['pve1']],
  ['maintenance-off', []],
] as const)
  test(`the node step ${kind} names no guest if the guests cannot be read`, () => {
    assert.deepEqual(listNames(nodeStep(kind), { ...clusterState, guests: unknownValue('no quorum') }), names);
  });

test('a storage server without dependants disrupts only itself', () => {
  assert.deepEqual(listNames(machineStep('machines:shut-guests')), ['nas']);
});

test('a drain disrupts only the guests of its node if the plan lists no moves', () => {
  const nodePlans = plan.nodePlans.map(({ out: _out, ...track }) => track);
  assert.deepEqual(listNames(nodeStep('drain'), clusterState, { ...plan, nodePlans }), ['pve1', 'moves', 'stops', 'managed']);
});

test('a drain also disrupts a container that makes room on another node', () => {
  const out = [{ vmid: 208, title: '', from: 'pve2', to: 'pve3', bytes: 1 }];
  const withRoom = { ...plan, nodePlans: plan.nodePlans.map((nodePlan) => ({ ...nodePlan, out })) };
  assert.deepEqual(listNames(nodeStep('drain'), clusterState, withRoom), ['pve1', 'moves', 'stops', 'managed', 'makes-room']);
  assert.deepEqual(
    listRestartedGuests('pve3', clusterState, withRoom, config).map(({ name }) => name),
    [],
  );
});

test('every machine step is disruptive, except those that refresh, restore or verify', () => {
  const harmless = ['refresh', 'dnf-refresh', 'open', 'start', 'start-guests', 'prove', 'drop-snapshot'] as const;
  const disruptive = ['look', 'upgrade', 'restart', 'roll-back', 'open-heart-surgery' as MachineStepName] as const;
  for (const kind of harmless) assert.deepEqual(listNames(machineStep(`machines:${kind}`)), [], kind);
  for (const kind of disruptive) assert.deepEqual(listNames(machineStep(`machines:${kind}`)), ['nas'], kind);
  assert.deepEqual(listNames(machineStep('certificates:deploy', { certificate: 'web' })), []);
  assert.deepEqual(listNames(machineStep('exporters:install', { exporter: { kind: 'node', on: 'nas', name: 'nas', flags: {} } })), []);
  assert.equal(getStepDisruption(machineStep('machines:restart')).guests, undefined);
});

test('describes nodes, machines, devices and guests with the cause of their disruption', () => {
  const list = (step: Step) => listMachinesDisruptedByStep(step, clusterState, plan, config);
  assert.deepEqual(list(nodeStep('upgrade')), [{ kind: 'node', title: 'pve1', name: 'pve1', turn: 'pve1' }]);
  assert.deepEqual(list(machineStep('machines:shut-guests', { dependants: [{ vmid: 201, kind: 'lxc', title: '' }] })), [
    { kind: 'machine', title: 'nas', name: 'nas', turn: 'nas', configKey: 'nas' },
    { kind: 'guest', title: 'ct 201 (moves)', name: 'moves', turn: 'nas', guest: { vmid: 201, kind: 'lxc', node: 'pve1', tags: ['k8s'] } },
  ]);
  assert.deepEqual(list(machineStep('unifi:restart', { machine: 'attic', device: { controller: 'site', mac: '', model: '' } })), [
    { kind: 'machine', title: 'attic', name: 'attic', turn: 'attic', configKey: 'site' },
  ]);
  const title = 'vm 202 (stops)';
  assert.deepEqual(list(machineStep('machines:upgrade', { machine: title, guest: { kind: 'qemu', vmid: 202 } })), [
    { kind: 'guest', title, name: 'stops', turn: title, guest: { vmid: 202, kind: 'qemu', node: 'pve1', tags: [] }, configKey: 'backup' },
  ]);
});

test('the end of maintenance disrupts a stopped container only if the HA manager is starting it', () => {
  const listWithHaState = (crmState: 'started' | 'error') => {
    const status = knownValue({ kind: 'stopped' } as const);
    const guests = mapQueryResult(clusterState.guests, (all) =>
      all.map((guest) => ({ ...guest, node: 'pve2', status, ...(guest.ha && { ha: { ...guest.ha, crmState } }) })),
    );
    return listNames(nodeStep('maintenance-off'), { ...clusterState, guests });
  };
  assert.deepEqual(listWithHaState('started'), ['managed']);
  assert.deepEqual(listWithHaState('error'), []);
});
