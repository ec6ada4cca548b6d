/** Tests that the plan and the advice are truthful about a guest that cannot be migrated or read. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatPlan } from '../../../../src/report/plan/plan.ts';
import { runPreflightChecks } from '../../../../src/stages/pve/preflight-checks/preflight.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { explainSkippedNodesAndGuests } from '../../../../src/stages/pve/plan/why-not.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { getGuestSkipReason } from '../../../../src/stages/guests/selection/select-guests.ts';
import { clusterState, config, guest, node, packageSet, storage, volume } from '../../../builders/cluster.ts';

const names = ['pve1', 'pve2', 'pve3'];
const cluster = clusterState({
  nodes: names.map((name) => node(name, { facts: { pending: knownValue(packageSet('libc6', 'pve-qemu-kvm')) } })),
  guests: [
    guest(101, { node: 'pve2', name: 'web', configFacts: { volumes: [volume('scsi0', 'nfs')] } }),
    guest(102, { node: 'pve2', name: 'nas', configFacts: { volumes: [volume('scsi0', 'local-lvm')], pinnedBy: ['hostpci0'] } }),
  ],
  storages: names.flatMap((name) => ['local', 'local-lvm', 'nfs'].map((id) => storage(name, id))),
});

test('does not count a guest as moved if it cannot move', () => {
  const text = formatPlan(buildClusterPlan(cluster, config(), []), { width: 400, colour: false });
  assert.match(text, /moves 1 guest, .*; cannot move: vm 102 \(nas\)/);
});

test('advises the migrate policy only for a guest that can be migrated', () => {
  const settings = config({ guests: { policy: { all: 'shutdown' } } });
  const checked = {
    cluster,
    plan: buildClusterPlan(cluster, settings, []),
    findings: runPreflightChecks(cluster, settings, { when: 'start' }),
  };
  const advice = ['101', '102'].map((vmid) => explainSkippedNodesAndGuests(vmid, checked, settings)?.at(-1)?.remedy);
  assert.deepEqual(advice, ['guests.policy.101: migrate', '']);
});

test('does not suspect a reused VMID if the node reports nothing about the guest', () => {
  const silent = guest(110, { name: '', status: unknownValue('no status') });
  assert.equal(getGuestSkipReason('dns', silent, 'guests.patch')?.why, 'its node pve1 may be down (no status)');
});
