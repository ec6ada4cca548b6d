import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findUnapprovedNodeLimit,
  hasWorkDespiteLimit,
  isRestartApproved,
  listUnapprovedWork,
  skipUnapprovedMachines,
} from '../../../src/gates/approval/approval-coverage.ts';
import type { MachinePlan, NodePlan, Plan } from '../../../src/model/plan/plan.ts';
import type { PlannedBackup } from '../../../src/model/plan/step.ts';
import {
  buildMachineStep,
  buildNodeStep,
  buildPackageSet,
  buildTestMachinePlan,
  buildTestNodePlan,
  buildTestPlan,
} from '../../builders/plans.ts';
import { withSpec } from '../../builders/run-spec.ts';
import { withPlainText } from '../../support/plain-text.ts';

const node = (changes: Partial<NodePlan>, ...kinds: readonly string[]): Plan =>
  buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: kinds.map((kind) => buildNodeStep(kind)), ...changes })] });
const guest = (changes: Partial<MachinePlan>, ...kinds: readonly string[]): Plan =>
  buildTestPlan({ machines: [buildTestMachinePlan({ steps: kinds.map((kind) => buildMachineStep(`guests:${kind}`)), ...changes })] });
const hook = (subject: string): Plan => buildTestPlan({ hooks: [{ name: 'pool', subjects: [subject], before: ['/bin/a'] }] });
const withBackup = (changes: Partial<PlannedBackup> = {}): Plan => {
  const backup = { storage: 'usb', leftOut: ['mp0 (/srv)'], ...changes };
  return guest({ steps: [{ ...buildMachineStep('guests:vzdump'), backup }, buildMachineStep('guests:upgrade')] });
};
const poolHook = { name: 'pool', subjects: ['pve2', 'pve9'], before: ['/bin/a'] };
const mailHook = { ...poolHook, name: 'mail' };
const stoppingDb = node({ disrupts: [{ vmid: 101, title: 'vm 101 (db)', effect: 'stop' }] }, 'upgrade');
const webWithAgent = buildTestMachinePlan({ machine: 'vm 202 (web)', steps: [buildMachineStep('guests:agent')] });
const afterWeb = (plan: Plan): Plan => ({ ...plan, machines: [webWithAgent, ...(plan.machines ?? [])] });
const noPackages = { set: buildPackageSet({ changes: [] }) };
const mayRestart = { restartCauses: [{ kind: 'update-command', packages: [] }] } as const;

const cases: readonly (readonly [change: string, approved: Plan, plan: Plan, work: readonly string[]])[] = [
  ['fewer packages', node({}, 'upgrade'), node(noPackages, 'upgrade'), []],
  ['a further package', node(noPackages, 'upgrade'), node({}, 'upgrade'), ['pve2: added: nano=8.4-2; no longer pending: none']],
  ['a further reboot', node({}, 'upgrade'), node({}, 'upgrade', 'reboot'), ['pve2: is rebooted']],
  [
    'a dropped drain',
    node({ drained: true, steps: [buildNodeStep('drain', { why: 'drain: always' }), buildNodeStep('upgrade')] }),
    node({}, 'upgrade'),
    ['pve2: is no longer drained before the upgrade'],
  ],
  [
    'a drain that is dropped with a package',
    node({ drained: true, steps: [buildNodeStep('drain', { why: 'drain: always' }), buildNodeStep('upgrade')] }),
    node(noPackages, 'upgrade'),
    [],
  ],
  ['a drain that is dropped with the reboot', node({ drained: true }, 'drain', 'upgrade', 'reboot'), node({}, 'upgrade'), []],
  ['a possible restart that has become certain', guest(mayRestart, 'upgrade'), guest({}, 'upgrade', 'restart'), []],
  ['a further possible restart, which the run leaves out', guest({}, 'upgrade'), guest(mayRestart, 'upgrade'), []],
  ['a further restart', guest({}, 'upgrade'), guest({}, 'upgrade', 'restart'), ['ct 201 (dns): is rebooted']],
  ['a further step', guest({}, 'upgrade'), guest({}, 'upgrade', 'agent'), ['ct 201 (dns): has further steps: agent']],
  ['a dropped snapshot', guest({}, 'snapshot', 'upgrade'), guest({}, 'upgrade'), ['ct 201 (dns): no longer gets a snapshot']],
  ['a snapshot that is dropped with the upgrade', guest({}, 'snapshot', 'upgrade', 'restart'), guest({}, 'restart'), []],
  ['a backup that leaves less out', withBackup(), withBackup({ leftOut: [] }), []],
  ['a backup that leaves more out', withBackup({ leftOut: [] }), withBackup(), ['ct 201 (dns): its backup now excludes mp0 (/srv)']],
  ['a dropped backup', withBackup(), guest({}, 'upgrade'), ['ct 201 (dns): no longer gets a backup']],
  ['a backup to another storage', withBackup(), withBackup({ storage: 'nas' }), ['ct 201 (dns): is backed up to nas']],
  ['a further freeze', withBackup(), withBackup({ freeze: 'copy' }), ['ct 201 (dns): is frozen for its backup']],
  [
    'a backup in place of a snapshot',
    guest({}, 'snapshot', 'upgrade'),
    withBackup(),
    ['ct 201 (dns): no longer gets a snapshot', 'ct 201 (dns): is backed up to usb'],
  ],
  [
    'further steps that only another machine was to get',
    afterWeb(guest({}, 'upgrade')),
    afterWeb(guest({}, 'upgrade', 'agent', 'certificate')),
    ['ct 201 (dns): has further steps: agent, certificate'],
  ],
  ['the steps that install approved packages', guest({}), guest({}, 'fetch', 'upgrade', 'dnf-upgrade', 'apk-upgrade', 'update-app'), []],
  ['a further clean-up', guest({}, 'upgrade'), guest({}, 'upgrade', 'drop-backup', 'clean-up'), []],
  [
    'another kernel',
    node({ steps: [buildNodeStep('reboot', { expectedKernel: '6.14.8-2-pve' })] }),
    node({ steps: [buildNodeStep('reboot', { expectedKernel: '6.17.2-1-pve' })] }),
    ['pve2: is currently set to boot kernel 6.17.2-1-pve'],
  ],
  ['a hook that is kept', hook('pve2'), hook('pve2'), []],
  [
    'one of two hooks that is dropped while one of its machines is patched',
    buildTestPlan({ hooks: [poolHook, mailHook] }),
    buildTestPlan({ hooks: [mailHook] }),
    ['hook pool: no longer runs'],
  ],
  [
    'a dropped hook of a guest that is still stopped',
    { ...stoppingDb, hooks: [{ ...poolHook, subjects: ['vm 101 (db)'] }] },
    stoppingDb,
    ['hook pool: no longer runs'],
  ],
  ['a dropped hook', hook('pve2'), buildTestPlan(), ['hook pool: no longer runs']],
  ['a hook that is dropped with its guest', hook('vm 101 (db)'), buildTestPlan(), []],
];

for (const [change, approved, plan, work] of cases)
  test(`an approval ${work.length === 0 ? 'covers' : 'does not cover'} ${change}`, () => {
    assert.deepEqual(listUnapprovedWork(approved, plan, { on_repository_change: 'pause' }), work);
  });

const pausing = { on_repository_change: 'pause' } as const;
const remedy = 'review and approve the current plan: proxroll approve';

test('further packages are covered if the configuration says so, but a further reboot is not', () => {
  assert.deepEqual(listUnapprovedWork(node(noPackages, 'upgrade'), node({}, 'upgrade', 'reboot'), { on_repository_change: 'continue' }), [
    'pve2: is rebooted',
  ]);
});

test('a restart is approved if the plan announces it for that machine, or if no approval is needed', () => {
  const plans = [undefined, afterWeb(guest(mayRestart, 'upgrade')), guest({ machine: 'nas' }, 'restart'), buildTestPlan()];
  assert.deepEqual(
    plans.map((plan) => isRestartApproved('ct 201 (dns)', plan)),
    [true, true, false, false],
  );
});

test('skips a machine whose approved turn has grown, and keeps the others', () => {
  const { machines, skippedMachines } = skipUnapprovedMachines(
    afterWeb(guest({}, 'upgrade')),
    afterWeb(guest({}, 'upgrade', 'agent', 'restart')),
    pausing,
  );
  const why = 'its plan has changed since the approval: is rebooted; has further steps: agent';
  assert.deepEqual(withPlainText([machines, skippedMachines]), [
    [webWithAgent],
    [{ subject: 'ct 201 (dns)', why, remedy, lacksApproval: true }],
  ]);
});

test('a further machine waits for the next approval', () => {
  const skip = { subject: 'vm 202 (web)', why: 'the approved plan does not patch it', isExpected: true, remedy, lacksApproval: true };
  for (const approved of [buildTestPlan(), guest({}, 'upgrade')]) {
    assert.deepEqual(withPlainText(skipUnapprovedMachines(approved, afterWeb(approved), pausing).skippedMachines), [skip]);
    assert.equal(skipUnapprovedMachines(approved, approved, pausing), approved);
  }
});

const skipped = { subject: 'pve2', why: '' };
for (const [what, more, remaining] of [
  ['no other work', { skippedMachines: [skipped] }, 2],
  ['blocked work', { skipsBlockedWork: true }, 0],
  ['a reserved node', { skippedMachines: [skipped, { ...skipped, isReserved: true }] }, 0],
  ['approved work for a retry', { skippedMachines: [{ ...skipped, hasApprovedWork: true }] }, 0],
] as const)
  test(`a plan with unapproved machines and ${what} ${remaining === 0 ? 'skips them' : 'stays as it is, to be refused'}`, () => {
    const plan = { ...afterWeb(guest({}, 'upgrade')), nodePlans: [], ...more };
    assert.equal(skipUnapprovedMachines(buildTestPlan(), plan, pausing).machines?.length, remaining);
  });

test('a node that would interrupt a further guest loses its reboot, and then its turn', () => {
  const approvedPlan = buildTestPlan({ nodePlans: [buildTestNodePlan({ node: 'pve1' }), buildTestNodePlan()] });
  const headline = 'the approved plan does not cover this interruption of vm 101 (db)';
  const reboot = { nodes: ['pve2'], skips: 'reboot', headline, evidence: '', advice: remedy } as const;
  const turn = { ...reboot, skips: 'node' } as const;
  assert.deepEqual(
    withPlainText(
      [[], [reboot], [turn]].map((nodeLimits) =>
        findUnapprovedNodeLimit(stoppingDb, { ...withSpec({ approval: { plan: approvedPlan } }), nodeLimits }),
      ),
    ),
    [reboot, turn, undefined],
  );
});

test('limits no node without an approval, for an announced interruption, or if the node itself is unapproved', () => {
  assert.equal(findUnapprovedNodeLimit(stoppingDb, {}), undefined);
  for (const approvedPlan of [stoppingDb, node({ node: 'pve1' })])
    assert.equal(findUnapprovedNodeLimit(stoppingDb, withSpec({ approval: { plan: approvedPlan } })), undefined);
});

test('a limit must leave work, now or for a retry', () => {
  const [full, empty] = [buildTestPlan(), buildTestPlan({ nodePlans: [] })];
  assert.deepEqual(
    [hasWorkDespiteLimit(full, full), hasWorkDespiteLimit({ ...full, skipsBlockedWork: true }, empty), hasWorkDespiteLimit(full, empty)],
    [true, true, false],
  );
});
