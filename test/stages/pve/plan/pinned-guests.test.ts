import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { runPreflightChecks } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import { findPinnedGuestsSkipReason } from '../../../../src/stages/pve/plan/pinned-guests.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { clusterState, config, guest, packageSet } from '../../../builders/cluster.ts';
import { buildThreeNodes } from '../preflight-checks/check-table.ts';

type GuestOverrides = Parameters<typeof guest>[1];

const never = { nodes: { pve2: { reboot: 'never' } } };
const block = { guests: { policy: { 102: 'block' } } };
const passthrough = { configFacts: { pinnedBy: ['hostpci0'] } };

function buildCluster(pending: string, overrides: GuestOverrides) {
  const nodes = buildThreeNodes('pve2', { pending: knownValue(packageSet(pending)) });
  return clusterState({ nodes, guests: [guest(102, { node: 'pve2', ...overrides })] });
}

const cases: readonly (readonly [title: string, isLeftOut: boolean, pending: string, guest: GuestOverrides, config: object])[] = [
  ['the policy block', true, 'corosync', {}, { ...never, ...block }],
  ['a passed-through device', true, 'corosync', passthrough, never],
  ['drain: always', true, 'tzdata', passthrough, { ...never, drain: 'always' }],
  ['packages that need no drain', false, 'libc6', passthrough, never],
  ['drain: when-rebooting', false, 'corosync', passthrough, { ...never, drain: 'when-rebooting' }],
  ['a guest that can migrate', false, 'corosync', {}, never],
  ['a guest that may be shut down', false, 'corosync', passthrough, { ...never, guests: { policy: { all: 'shutdown' } } }],
  ['a guest that is only locked', false, 'corosync', { lock: 'backup' }, never],
  ['a guest whose state is unknown', false, 'corosync', { status: unknownValue('timeout') }, never],
  ['only the top-level reboot: never', false, 'corosync', passthrough, { reboot: 'never' }],
  ['the setting of another node', false, 'corosync', passthrough, { nodes: { pve3: { reboot: 'never' } } }],
];

for (const [title, isLeftOut, pending, overrides, keys] of cases)
  test(`${isLeftOut ? 'leaves out' : 'does not leave out'} a node with ${title}`, () => {
    const reason = findPinnedGuestsSkipReason('pve2', buildCluster(pending, overrides), config(keys));
    assert.equal(reason !== undefined, isLeftOut);
  });

test('plans neither a drain nor a reboot, and reports no problem with the guest', () => {
  const [cluster, settings] = [buildCluster('libc6', passthrough), config(never)];
  const nodePlan = buildClusterPlan(cluster, settings, ['pve2']).nodePlans[0];
  assert.deepEqual(
    nodePlan?.steps.map(({ kind }) => kind),
    ['upgrade', 'rejoin'],
  );
  assert.deepEqual(
    runPreflightChecks(cluster, settings, { when: 'start' }).filter(({ check }) => check.startsWith('guest-')),
    [],
  );
});

test('does not count on a canary whose node is left out', () => {
  const pending = knownValue(packageSet('corosync', 'pve-qemu-kvm'));
  const nodes = buildThreeNodes().map((node) =>
    node.host.answered ? { ...node, host: { ...node.host, facts: { ...node.host.facts, pending } } } : node,
  );
  const cluster = clusterState({ nodes, guests: [guest(102, { node: 'pve2', name: 'gpu', ...passthrough })] });
  const findings = runPreflightChecks(cluster, config({ ...never, guests: { canaries: { 102: 'gpu' } } }), { when: 'start' });
  assert.deepEqual(
    findings.filter(({ severity }) => severity === 'blocker').map(({ check }) => check),
    ['canaries'],
  );
});
