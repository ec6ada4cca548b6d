import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReplicaFacts } from '../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { clusterState, config, guest, node, takenAtMs } from '../../../builders/cluster.ts';

const kernel = { name: 'proxmox-kernel-6.17.4-1-pve-signed', to: '6.17.4-1' };
const curl = { name: 'curl', from: '8.14.1-2', to: '8.14.1-3' };
const replica = (ageS: number): ReplicaFacts => ({ target: 'pve3', lastSyncS: knownValue(takenAtMs / 1000 - ageS) });
const note = 'outdated replicas of vm 101 are synced before migration';

const cases: readonly (readonly [title: string, replica: ReplicaFacts, change: typeof kernel, keys: object, note: string | undefined])[] = [
  ['announces the sync of a stale replica', replica(3601), kernel, {}, note],
  ['announces the sync if the drain follows the upgrade', replica(3601), kernel, { drain: 'when-rebooting' }, note],
  ['announces no sync of a recent replica', replica(3600), kernel, {}, undefined],
  ['announces no sync if the node is not drained', replica(3601), curl, {}, undefined],
  ['announces no sync for a guest that is shut down', replica(3601), kernel, { guests: { policy: { all: 'shutdown' } } }, undefined],
  ['announces no sync of a disabled job', { ...replica(3601), switchedOff: true }, kernel, {}, undefined],
  ['announces no sync of a replica that was never synced', { target: 'pve3', lastSyncS: knownValue(0) }, kernel, {}, undefined],
  ['announces no sync of a replica of unknown age', { target: 'pve3', lastSyncS: unknownValue('no answer') }, kernel, {}, undefined],
];
for (const [title, facts, change, keys, expected] of cases)
  test(title, () => {
    const pending = knownValue({ changes: [{ ...change, origin: 'Debian' }], removals: [], keptBack: [] });
    const cluster = clusterState({
      nodes: [node('pve1'), node('pve2', { facts: { pending } }), node('pve3')],
      guests: [guest(101, { node: 'pve2', name: '', replicas: knownValue([facts]) })],
    });
    const { nodePlans } = buildClusterPlan(cluster, config(keys), []);
    assert.deepEqual(
      nodePlans.map((nodePlan) => nodePlan.note),
      [expected],
    );
  });
