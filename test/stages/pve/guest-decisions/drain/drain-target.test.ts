import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseDrainTarget } from '../../../../../src/stages/pve/guest-decisions/drain/drain-target.ts';
import { buildDrainSituation, failed, on, onRelease8, type Given, withMemory } from './drain-table.ts';
import type { KernelRecord } from '../../../../../src/model/kernels/update-trials.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { node } from '../../../../builders/cluster.ts';
import { buildTestNodePlan, buildTestPlan } from '../../../../builders/plans.ts';

const guest = on('pve1', 101);

const cases: readonly (readonly [title: string, given: Given, target: string])[] = [
  ['prefers a node to which the guest has not failed to migrate', {}, 'pve3'],
  ['does so too if guests do not return', { config: { return_guests: false } }, 'pve3'],
  ['tries the same node again if the guest could not return from the other', { nodes: [onRelease8('pve1'), onRelease8('pve2')] }, 'pve2'],
];

for (const [title, given, target] of cases)
  test(title, () => {
    const situation = buildDrainSituation({ guests: [guest], attempts: { 101: failed('live-migration pve2 timeout') }, ...given });
    const choice = chooseDrainTarget(guest, situation.cachedCluster, situation);
    assert.equal('node' in choice && choice.node, target);
  });

const newKernel = '6.17.4-2-pve';
const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [] };
const record: KernelRecord = { node: 'pve2', kernel: newKernel, run: 'earlier', stage: 'verified', bootId: 'b', companions: [], baseline };
const worsened = node('pve2', {
  facts: {
    kernel: knownValue({ running: newKernel, expected: newKernel, pinned: false, installed: [newKernel] }),
    services: knownValue({ pveproxy: 'failed' }),
  },
});

for (const [title, otherGib, planned, target] of [
  ['avoids a node that got worse, although it has the most room', 16, undefined, 'pve3'],
  ['uses a node that got worse if no other has room', 1, undefined, 'pve2'],
  ['uses a node that got worse if the plan names it', 16, 'pve2', 'pve2'],
] as const)
  test(title, () => {
    const situation = buildDrainSituation({ guests: [guest], nodes: [worsened, withMemory('pve3', otherGib)] });
    const out = planned === undefined ? [] : [{ vmid: 101, title: 'vm 101', from: 'pve1', to: planned, bytes: 0 }];
    const plan = buildTestPlan({ nodePlans: [buildTestNodePlan({ node: 'pve1', out })] });
    const cluster = { ...situation.cachedCluster, updateTrials: knownValue({ kernels: [record], canaries: [] }) };
    const choice = chooseDrainTarget(guest, cluster, { ...situation, run: { ...situation.run, plan } });
    assert.equal('node' in choice && choice.node, target);
  });
