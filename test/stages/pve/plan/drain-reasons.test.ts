import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue } from '../../../../src/model/query-result.ts';
import { buildClusterPlan } from '../../../../src/stages/pve/plan/plan.ts';
import { computePlanDigest } from '../../../../src/model/plan/plan-facts.ts';
import { getDrainScope } from '../../../../src/model/plan/drain-scope.ts';
import { formatPlan } from '../../../../src/report/plan/plan.ts';
import { clusterState, config, guest, ha, packageSet, service } from '../../../builders.ts';
import { buildThreeNodes } from '../checks/check-table.ts';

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
  [['frr', perl], "frr would disrupt running guests, and libpve-guest-common-perl would restart the node's HA services"],
] as const)
  test(`says in the plan and in the step that ${why}`, () => {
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

/** pve2 has the packages, the container 110, and the HA guest 102 as its service describes it. */
function planWithHaGuest(packages: readonly string[], facts: Partial<ReturnType<typeof service>> = {}, keys = {}) {
  const managed = { ...service('vm:102', 'pve2'), ...facts };
  const status = knownValue({ kind: managed.requested === 'started' ? 'running' : 'stopped' } as const);
  const cluster = clusterState({
    nodes: buildThreeNodes('pve2', { pending: knownValue(packageSet(...packages)) }),
    ha: knownValue(ha([managed])),
    guests: [
      guest(102, { node: managed.node, status, ha: { ...started, requested: managed.requested } }),
      guest(110, { kind: 'lxc', node: 'pve2' }),
    ],
  });
  return buildClusterPlan(cluster, config(keys), ['pve2']);
}

for (const [what, plan, scope, vmids] of [
  ['only HA guests for pve-manager', () => planWithHaGuest(['pve-manager']), 'ha', [102]],
  ['all guests for corosync', () => planWithHaGuest(['pve-manager', 'corosync']), 'all', [102, 110]],
  ['all guests for pve-cluster', () => planWithHaGuest(['pve-cluster']), 'all', [102, 110]],
  ['all guests for a reboot', () => planWithHaGuest(['pve-manager', 'proxmox-kernel-6.14.11-1-pve-signed']), 'all', [102, 110]],
  ['all guests with drain: always', () => planWithHaGuest(['pve-manager'], {}, { drain: 'always' }), 'all', [102, 110]],
  ['nothing if the HA guest is elsewhere', () => planWithHaGuest(['pve-manager'], { node: 'pve1' }), 'none', []],
  ['nothing if the HA guest is stopped', () => planWithHaGuest(['pve-manager'], { requested: 'stopped', state: 'stopped' }), 'none', []],
  ['an HA guest that is arriving', () => planWithHaGuest(['pve-manager'], { node: 'pve1', target: 'pve2', state: 'migrate' }), 'ha', []],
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
  const [nodePlan] = planWithHaGuest([perl]).nodePlans;
  assert.equal(nodePlan?.note, `only HA guests leave, because libpve-guest-common-perl would restart the node's HA services${hint}`);
});

test('does not let the approval of a drain of HA guests cover a full drain', () => {
  const plan = planWithHaGuest(['pve-manager']);
  const nodePlans = plan.nodePlans.map((nodePlan) => ({
    ...nodePlan,
    steps: nodePlan.steps.map((step) => (step.kind === 'drain' ? { id: step.id, kind: step.kind, node: step.node, why: step.why } : step)),
  }));
  assert.notEqual(computePlanDigest({ ...plan, nodePlans }), computePlanDigest(plan));
});

test('does not say that HA guests leave if the only one keeps running', () => {
  const [nodePlan] = planWithHaGuest(['pve-manager'], {}, { guests: { policy: { 102: 'shutdown' } } }).nodePlans;
  assert.equal(nodePlan?.note, "in HA maintenance for the upgrade, because pve-manager would restart the node's HA services");
});

test('lists the moves of a drain that follows the upgrade', () => {
  const plan = planWithHaGuest(['proxmox-kernel-6.14.11-1-pve-signed'], {}, { drain: 'when-rebooting' });
  assert.match(formatPlan(plan, { width: 80, colour: false }), /^ +moves 2 guests, \d+ GiB, to pve\d/m);
});
