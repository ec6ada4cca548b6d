import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { chooseDrainScope, describeDrainReason } from '../../../../src/stages/pve/plan/drain-reasons.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { computePlanDigest } from '../../../../src/model/plan/plan-digest.ts';
import { getDrainScope } from '../../../../src/model/plan/drain-scope.ts';
import { formatPlan } from '../../../../src/report/plan/plan.ts';
import { clusterState, config, guest, ha, packageSet, service, standaloneNodeState } from '../../../builders/cluster.ts';
import { buildThreeNodes } from '../preflight-checks/check-table.ts';
import { forRollback } from '../../../builders/run-spec.ts';

const hint = ' ("drain: when-rebooting" leaves the guests in place)';
const perl = 'libpve-guest-common-perl';

function planPve2(packages: readonly string[], drain: 'auto' | 'always' | 'when-rebooting') {
  const cluster = clusterState({
    nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet(...packages)) }),
    ha: knownValue(ha([service('vm:101', 'pve1')])),
    guests: [guest(101, { ha: { requested: 'started', crmState: 'started' } }), guest(110, { kind: 'lxc', node: 'pve2' })],
  });
  return buildClusterPlan(cluster, config({ drain }), ['pve2']).nodePlans[0] ?? assert.fail('pve2 is not planned');
}

for (const [packages, why] of [
  [['frr', 'vim'], 'frr would disrupt running guests'],
  [['frr', perl], 'frr would disrupt running guests'],
] as const)
  test(`says of ${packages.join(' and ')} that ${why}`, () => {
    const { note, steps } = planPve2(packages, 'auto');
    assert.equal(note, `emptied without a reboot, because ${why}${hint}`);
    assert.equal(steps.find(({ kind }) => kind === 'drain')?.why, why);
  });

test('names the setting that empties every node', () => {
  assert.equal(planPve2(['vim'], 'always').note, 'emptied without a reboot, because of "drain: always"');
});

test('has no such note for a node that reboots or keeps its guests', () => {
  const plans = [
    planPve2([perl, 'proxmox-kernel-6.14.11-1-pve-signed'], 'auto'),
    planPve2([perl], 'when-rebooting'),
    planPve2(['vim'], 'auto'),
  ];
  assert.deepEqual(
    plans.map(({ note }) => note),
    [undefined, undefined, undefined],
  );
});

const started = { requested: 'started', crmState: 'started' } as const;

/** A paused run has left its request for maintenance in place. */
const haInMaintenance: typeof ha = (services) => {
  const facts = ha(services);
  assert.ok(facts.kind === 'used');
  return {
    ...facts,
    nodes: Object.fromEntries(
      Object.entries(facts.nodes).map(([name, node]) => [name, { ...node, maintenanceRequested: name === 'pve2' }]),
    ),
  };
};

/** pve2 has the packages, the container 110, and the HA guest 102 as its service describes it. */
function planWithHaGuest(packages: readonly string[], facts: Partial<ReturnType<typeof service>> = {}, keys = {}, haOf = ha) {
  const managed = { ...service('vm:102', 'pve2'), ...facts };
  const status = knownValue({ kind: managed.requested === 'started' ? 'running' : 'stopped' } as const);
  const cluster = clusterState({
    nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet(...packages)) }),
    ha: knownValue(haOf([managed])),
    guests: [
      guest(102, { node: managed.node, status, ha: { ...started, requested: managed.requested } }),
      guest(110, { kind: 'lxc', node: 'pve2' }),
    ],
  });
  return buildClusterPlan(cluster, config(keys), ['pve2']);
}

for (const [what, plan, scope, vmids] of [
  ['nothing for qemu-server', () => planWithHaGuest(['qemu-server']), 'none', []],
  ['only HA guests of a node in maintenance', () => planWithHaGuest(['pve-firewall'], {}, {}, haInMaintenance), 'ha', [102]],
  ['nothing for pve-manager, even in maintenance', () => planWithHaGuest(['pve-manager'], {}, {}, haInMaintenance), 'none', []],
  ['all guests for corosync', () => planWithHaGuest(['qemu-server', 'corosync']), 'all', [102, 110]],
  ['all guests for pve-cluster', () => planWithHaGuest(['pve-cluster']), 'all', [102, 110]],
  ['all guests for a reboot', () => planWithHaGuest(['qemu-server', 'proxmox-kernel-6.14.11-1-pve-signed']), 'all', [102, 110]],
  ['all guests with drain: always', () => planWithHaGuest(['qemu-server'], {}, { drain: 'always' }), 'all', [102, 110]],
  ['nothing if the HA guest is elsewhere', () => planWithHaGuest(['qemu-server'], { node: 'pve1' }), 'none', []],
  ['nothing if the HA guest is stopped', () => planWithHaGuest(['qemu-server'], { requested: 'stopped', state: 'stopped' }), 'none', []],
] as const)
  test(`drains ${what}`, () => {
    const { steps, guests, out = [] } = plan().nodePlans[0] ?? assert.fail('pve2 is not planned');
    assert.equal(getDrainScope(steps), scope);
    assert.equal(
      steps.some(({ kind }) => kind === 'maintenance-on'),
      scope !== 'none',
    );
    assert.deepEqual(
      guests.map(({ vmid }) => vmid),
      vmids,
    );
    assert.deepEqual(
      out.map(({ vmid }) => vmid).sort((a, b) => a - b),
      vmids,
    );
  });

test('says in the plan why only HA guests leave', () => {
  const [nodePlan] = planWithHaGuest([perl], {}, {}, haInMaintenance).nodePlans;
  assert.equal(nodePlan?.note, `only HA guests leave, because libpve-guest-common-perl would restart the node's HA services${hint}`);
});

test('does not let the approval of a drain of HA guests cover a full drain', () => {
  const plan = planWithHaGuest(['qemu-server'], {}, {}, haInMaintenance);
  const nodePlans = plan.nodePlans.map((nodePlan) => ({
    ...nodePlan,
    steps: nodePlan.steps.map((step) =>
      step.kind === 'drain' ? { id: step.id, kind: step.kind, machine: step.machine, why: step.why } : step,
    ),
  }));
  assert.notEqual(computePlanDigest({ ...plan, nodePlans }), computePlanDigest(plan));
});

test('does not say that HA guests leave if the only one keeps running', () => {
  const [nodePlan] = planWithHaGuest(['qemu-server'], {}, { guests: { policy: { 102: 'shutdown' } } }, haInMaintenance).nodePlans;
  assert.equal(nodePlan?.note, "in HA maintenance for the upgrade, because qemu-server would restart the node's HA services");
});

test('lists the moves of a drain that follows the upgrade', () => {
  const plan = planWithHaGuest(['proxmox-kernel-6.14.11-1-pve-signed'], {}, { drain: 'when-rebooting' });
  assert.match(formatPlan(plan, { width: 80, colour: false }), /^ +moves 2 guests, \d+ GiB, to pve\d/m);
});

const kernel = 'proxmox-kernel-6.14.11-1-pve-signed';
const withHa = (services: readonly ReturnType<typeof service>[], guests: readonly ReturnType<typeof guest>[] = []): ClusterState =>
  clusterState({ ha: knownValue(ha(services)), guests });
const busy = withHa([service('vm:100', 'pve2'), service('vm:101', 'pve1')]);

interface Upgrade {
  readonly reboots?: boolean;
  readonly state?: ClusterState;
  readonly keys?: object;
}

const [late, forFixes] = [{ drain: 'when-rebooting' }, { restart_for_fixes: 'all' }];

const scopes: readonly (readonly [what: string, packages: readonly string[], upgrade: Upgrade, scope: string])[] = [
  ['a reboot', [kernel], { reboots: true }, 'all'],
  ['a reboot with drain: when-rebooting', [kernel], { reboots: true, keys: late }, 'none'],
  ['a reboot without packages with drain: when-rebooting', [], { reboots: true, keys: late }, 'all'],
  ['a reboot for fixes that may be needless', ['vim'], { reboots: true, keys: forFixes }, 'none'],
  ['a reboot for fixes on a node that guests leave anyway', ['frr'], { reboots: true, keys: forFixes }, 'all'],
  ['a certain reboot with restart_for_fixes', [kernel], { reboots: true, keys: forFixes }, 'all'],
  ['a disruptive package', ['frr'], {}, 'all'],
  ['a disruptive package with drain: when-rebooting', ['frr'], { keys: late }, 'none'],
  ['a disruptive package on a standalone node', ['frr'], { state: standaloneNodeState() }, 'none'],
  ['no package with drain: always', [], { keys: { drain: 'always' } }, 'none'],
  ['a harmless package on a node with HA guests', ['vim'], {}, 'none'],
  ['an HA package on a node with a started service', ['qemu-server'], {}, 'none'],
  ['an HA package on a node without HA guests', ['qemu-server'], { state: withHa([], [guest(101)]) }, 'none'],
  ['an HA package in a cluster without HA', ['qemu-server'], { state: clusterState() }, 'none'],
  ['an HA package if the HA state is unknown', ['qemu-server'], { state: clusterState({ ha: unknownValue('timeout') }) }, 'none'],
];

for (const [what, packages, { state = busy, keys, ...upgrade }, scope] of scopes)
  test(`the drain before ${what} has the scope ${scope}`, () =>
    assert.equal(chooseDrainScope({ node: 'pve1', set: packageSet(...packages), reboots: false, ...upgrade }, state, config(keys)), scope));

test('a rollback does not drain a node that is outside the cluster', () => {
  const rollback = { kind: 'kernel', node: 'pve2', from: '2-pve', to: '1-pve', rejects: [] } as const;
  const upgrade = { node: 'pve2', set: packageSet(), reboots: true };
  const outside = clusterState({ nodes: buildThreeNodes('pve2', {}, { online: false }) });
  assert.equal(chooseDrainScope(upgrade, outside, { ...config(), ...forRollback(rollback) }), 'none');
  assert.equal(chooseDrainScope(upgrade, clusterState(), { ...config(), ...forRollback(rollback) }), 'all');
});

test('gives a reason for a drain that no package explains', () => {
  assert.equal(describeDrainReason(packageSet('frr'), busy, 'always'), 'drain: always');
  assert.equal(describeDrainReason(packageSet('qemu-server'), clusterState(), 'auto'), 'packages would disrupt running guests');
});
