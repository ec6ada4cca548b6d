import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { isBlockingFinding } from '../../../../src/model/run/finding.ts';
import { gib } from '../../../../src/model/text/format.ts';
import { runPreflightChecks } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import { planReleaseSequence, type UnfinishedDrain } from '../../../../src/stages/pve/placement/release-sequence.ts';
import { clusterState, config, guest, ha, node, service, standaloneNodeState } from '../../../builders/cluster.ts';
import { assertProperty } from '../../../support/property.ts';
import { forDrain } from '../../../builders/run-spec.ts';

const oldKernel = knownValue({ running: '6.8.12-13-pve', expected: '6.14.11-4-pve', pinned: false, installed: [] });
const on8 = (name: string, availableGib = 48) =>
  node(name, {
    facts: { pveVersion: knownValue('8.4.14'), memory: knownValue({ totalBytes: 64 * gib, availableBytes: availableGib * gib }) },
  });
const notRebooted = (name: string) => node(name, { facts: { kernel: oldKernel } });
const vm = (vmid: number, on: string, sizeGib = 4, rest: Parameters<typeof guest>[1] = {}) =>
  guest(vmid, { node: on, memoryBytes: knownValue(sizeGib * gib), ...rest });
const managed = { ha: { requested: 'started', crmState: 'started' } };
const noReserve = { limits: { memory_reserve_percent: 0 } };

function plan(cluster: ClusterState, keys: object = {}, drain?: UnfinishedDrain) {
  const { order, findings } = planReleaseSequence(cluster, config({ ...noReserve, ...keys }), 9, drain);
  return { order, findings: findings.map(({ severity, check, headline }) => `${severity} ${check}: ${headline}`) };
}

test('orders the nodes by guest memory, with the own node last', () => {
  const guests = [vm(101, 'pve1', 1), vm(102, 'pve2', 8), vm(103, 'pve3', 4)];
  const cluster = clusterState({ nodes: [on8('pve1'), on8('pve2'), on8('pve3')], guests });
  assert.deepEqual(plan(cluster), { order: ['pve3', 'pve2', 'pve1'], findings: [] });
});

test('leaves out the nodes that are already upgraded', () => {
  assert.deepEqual(plan(clusterState({ nodes: [on8('pve1'), node('pve2'), on8('pve3')] })), { order: ['pve3', 'pve1'], findings: [] });
  assert.deepEqual(plan(clusterState()), { order: [], findings: [] });
});

test('puts the drained node first, even if proxroll runs on it', () => {
  const cluster = clusterState({ nodes: [on8('pve1'), on8('pve2')], guests: [vm(101, 'pve2')] });
  assert.deepEqual(plan(cluster, {}, { node: 'pve1', changes: [] }), { order: ['pve1', 'pve2'], findings: [] });
});

test('puts a node that has not rebooted first, and uses it as a target afterwards', () => {
  const cluster = clusterState({ nodes: [notRebooted('pve1'), on8('pve2')], guests: [vm(101, 'pve2')] });
  assert.deepEqual(plan(cluster), { order: ['pve1', 'pve2'], findings: [] });
});

test('does not send the guests of an upgraded node that has not rebooted to release 8', () => {
  const cluster = clusterState({ nodes: [notRebooted('pve1'), on8('pve2')], guests: [vm(101, 'pve1')] });
  assert.deepEqual(planReleaseSequence(cluster, config(), 9).findings, [
    {
      check: 'guest-moves',
      severity: 'blocker',
      subject: 'pve1',
      headline: 'pve1 cannot be drained for its upgrade, because vm 101 cannot be migrated',
      evidence: 'vm 101 (pve2: it runs Proxmox VE 8, and guests cannot migrate there from release 9)',
      advice: 'fix the cause, or let proxroll shut the guest down while pve1 is upgraded (guests.policy.101: shutdown)',
      guests: ['vm 101'],
    },
  ]);
});

test('refuses if the HA manager could send a guest from release 9 to release 8', () => {
  const cluster = clusterState({
    nodes: [notRebooted('pve1'), on8('pve2'), node('pve3')],
    guests: [vm(101, 'pve1', 4, managed)],
    ha: knownValue(ha([service('vm:101', 'pve1')])),
  });
  assert.deepEqual(plan(cluster).findings, [
    'blocker guest-moves: the HA manager could move vm 101 from pve1 to a node whose release is unsuitable',
  ]);
});

test('names the node, the guests and the missing memory if a later drain has no room', () => {
  const cluster = clusterState({ nodes: [on8('pve1', 30), on8('pve2', 20)], guests: [vm(101, 'pve1', 24), vm(102, 'pve2', 8)] });
  assert.deepEqual(planReleaseSequence(cluster, config(noReserve), 9), {
    order: ['pve2', 'pve1'],
    findings: [
      {
        check: 'memory',
        severity: 'blocker',
        subject: 'pve1',
        headline: 'pve1 cannot be drained for its upgrade, because the other nodes have no capacity for vm 101',
        evidence: '4 GiB more memory is needed',
        advice:
          'stop or shrink guests on the other nodes, or let proxroll shut the guest down while pve1 is upgraded (guests.policy.101: shutdown)',
        guests: ['vm 101'],
      },
    ],
  });
  assert.deepEqual(plan(cluster, { guests: { policy: { 101: 'shutdown' } } }).findings, []);
});

test('counts the guests that undrain will start again', () => {
  const stopped = vm(101, 'pve1', 40, { status: knownValue({ kind: 'stopped' }) });
  const cluster = clusterState({ nodes: [on8('pve1', 60), on8('pve2', 30)], guests: [stopped, vm(102, 'pve2', 30)] });
  const changes = [{ kind: 'guest-stopped', vmid: 101, guest: 'qemu', title: 'vm 101', home: 'pve1' }] as const;
  assert.deepEqual(plan(cluster, {}, { node: 'pve1', changes: [] }).findings, []);
  assert.deepEqual(plan(cluster, {}, { node: 'pve1', changes }).findings, [
    'blocker memory: pve2 cannot be drained for its upgrade, because the other nodes have no capacity for vm 102',
  ]);
});

test('expects HA guests to return to a node in maintenance', () => {
  const cluster = clusterState({
    nodes: [on8('pve1', 2), on8('pve2', 40)],
    guests: [vm(101, 'pve1', 30), vm(102, 'pve1', 30, managed)],
    ha: knownValue(ha([service('vm:102', 'pve1', { maintenanceNode: 'pve2' })], { pve1: {}, pve2: { state: 'maintenance' } })),
  });
  assert.deepEqual(plan(cluster), {
    order: ['pve2', 'pve1'],
    findings: ['blocker memory: pve1 cannot be drained for its upgrade, because the other nodes have no capacity for vm 101'],
  });
});

test('takes the own node earlier if guests stay where they are moved and no other order fits', () => {
  const nodes = [on8('pve1', 20), on8('pve2', 20), on8('pve3', 20)];
  const cluster = clusterState({ nodes, guests: [vm(101, 'pve1', 15), vm(102, 'pve2', 30), vm(103, 'pve3', 30)] });
  assert.deepEqual(plan(cluster, { return_guests: false }).order[0], 'pve1');
  assert.deepEqual(plan(cluster).findings.length, 2);
});

test('a standalone node needs the shutdown policy', () => {
  const cluster = standaloneNodeState({ nodes: [on8('pve1')] });
  assert.deepEqual(plan(cluster), {
    order: ['pve1'],
    findings: ['blocker guest-moves: pve1 cannot be drained for its upgrade, because vm 101 cannot be migrated'],
  });
  assert.deepEqual(plan(cluster, { guests: { policy: { all: 'shutdown' } } }), { order: ['pve1'], findings: [] });
});

test('reports a guest whose policy is block', () => {
  assert.deepEqual(
    plan(clusterState({ nodes: [on8('pve1'), node('pve2'), node('pve3')] }), { guests: { policy: { all: 'block' } } }).findings,
    ['blocker guest-policy: pve1 cannot be drained for its upgrade, because vm 101 cannot be migrated'],
  );
});

test('proves nothing if a release or the list of guests is unknown', () => {
  const nodes = [on8('pve1'), node('pve2', { facts: { pveVersion: unknownValue('dpkg failed') } })];
  assert.deepEqual(plan(clusterState({ nodes, guests: unknownValue('no quorum') })), {
    order: ['pve2', 'pve1'],
    findings: [
      'unknown guest-moves: cannot tell whether every node can be drained, because the Proxmox VE release of pve2 is unknown',
      'unknown guest-moves: cannot tell whether every node can be drained, because the list of guests is unknown',
    ],
  });
});

for (const returnGuests of [true, false])
  test(`plans 64 nodes with 320 guests (return_guests: ${returnGuests})`, () => {
    const nodes = Array.from({ length: 64 }, (_, index) => on8(`pve${index + 1}`, 20));
    const guests = Array.from({ length: 320 }, (_, index) => vm(100 + index, `pve${(index % 64) + 1}`, 2));
    const { order, findings } = plan(clusterState({ nodes, guests }), { return_guests: returnGuests });
    assert.deepEqual([new Set(order).size, order[0], order.at(-1), findings], [64, 'pve2', 'pve1', []]);
  });

test('finds a problem with a node exactly if the checks of its drain would, once the nodes before it are upgraded', () => {
  const guestArbitrary = fc.record({ home: fc.integer({ min: 1, max: 3 }), sizeGib: fc.integer({ min: 1, max: 12 }), isHa: fc.boolean() });
  const freeGibArbitrary = fc.array(fc.integer({ min: 0, max: 20 }), { minLength: 3, maxLength: 3 });
  assertProperty(
    fc.property(fc.array(guestArbitrary, { maxLength: 7 }), freeGibArbitrary, (drawn, freeGib) => {
      const guests = drawn.map(({ home, sizeGib, isHa }, index) => vm(100 + index, `pve${home}`, sizeGib, isHa ? managed : {}));
      const services = guests.flatMap((each) => (each.ha === undefined ? [] : [service(`vm:${each.vmid}`, each.node)]));
      const buildState = (upgraded: readonly string[]) => {
        const nodes = freeGib.map((free, index) => {
          const name = `pve${index + 1}`;
          const memory = knownValue({ totalBytes: 128 * gib, availableBytes: free * gib });
          return node(name, { facts: { memory, pveVersion: knownValue(upgraded.includes(name) ? '9.0.3' : '8.4.14') } });
        });
        return clusterState({ nodes, guests, ha: knownValue(ha(services)) });
      };
      const { order, findings } = planReleaseSequence(buildState([]), config(noReserve), 9);
      const refused = order.filter((manualNode, index) =>
        runPreflightChecks(
          buildState(order.slice(0, index)),
          { ...config(noReserve), ...forDrain(manualNode) },
          { when: 'start', only: [manualNode] },
        ).some(isBlockingFinding),
      );
      assert.deepEqual([...new Set(findings.map(({ subject }) => subject))], refused);
    }),
    60,
  );
});
