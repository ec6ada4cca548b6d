import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { PackageSet } from '../../../../src/model/packages/package-set.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { config, guest, node, clusterState } from '../../../builders/cluster.ts';

const kernel = { name: 'proxmox-kernel-6.17.4-1-pve-signed', to: '6.17.4-1' };
const corosync = { name: 'corosync', from: '3.1.9-pve1', to: '3.1.9-pve2' };
const vswitch = { name: 'openvswitch-switch', from: '3.5.0-1', to: '3.5.0-2' };
const set = (...changes: readonly object[]) => ({ changes, removals: [], keptBack: [] }) as unknown as PackageSet;

const turns: readonly (readonly [obligation: string, packages: PackageSet, keys: object, steps: string, named: readonly number[]])[] = [
  ['who is shut down for a reboot runs until right before it', set(kernel), {}, 'drain upgrade stop-guests reboot', [101, 102]],
  ['a package that cuts its network has it go before the upgrade', set(kernel, vswitch), {}, 'drain upgrade reboot', [101, 102]],
  ['without a reboot it runs on', set(corosync), {}, 'drain upgrade', [101]],
  ['unless its network is cut', set(vswitch), {}, 'drain upgrade', [101, 102]],
  [
    'where every node is to be emptied first, it goes with the others',
    set(kernel),
    { drain: 'always' },
    'drain upgrade reboot',
    [101, 102],
  ],
  [
    'where nodes are emptied for the reboot only, it goes last as well',
    set(kernel),
    { drain: 'when-rebooting' },
    'upgrade drain stop-guests reboot',
    [],
  ],
];
for (const [obligation, packages, keys, steps, named] of turns)
  test(obligation, () => {
    const cluster = clusterState({
      nodes: [node('pve1'), node('pve2', { facts: { pending: knownValue(packages) } }), node('pve3')],
      guests: [guest(101, { node: 'pve2' }), guest(102, { node: 'pve2' })],
    });
    const [nodePlan] = buildClusterPlan(cluster, config({ ...keys, guests: { policy: { '102': 'shutdown' } } }), []).nodePlans;
    const kinds = nodePlan?.steps.map(({ kind }) => kind).filter((kind) => /^(drain|upgrade|stop-guests|reboot)$/.test(kind));
    assert.equal(kinds?.join(' '), steps);
    assert.deepEqual(
      nodePlan?.guests.map(({ vmid }) => vmid),
      named,
    );
    assert.equal(
      /vm 102 is shut down before the upgrade, because upgrading openvswitch-switch/.test(String(nodePlan?.note ?? '')),
      packages.changes.some(({ name }) => name === vswitch.name),
    );
  });
