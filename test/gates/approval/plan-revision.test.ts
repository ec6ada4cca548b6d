import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  admitLateRestart,
  admitPlanRevision,
  isRunBoundToPlan,
  mayInstallOtherPackages,
  type PlanRevisionRequest,
} from '../../../src/gates/approval/plan-revision.ts';
import type { DisruptedGuest, MachinePlan, NodePlan, Plan } from '../../../src/model/plan/plan.ts';
import type { PlannedBackup } from '../../../src/model/plan/step.ts';
import { wholeRunSubject, type PlannedHook } from '../../../src/model/hooks/hook.ts';
import {
  buildMachineStep,
  buildNodeStep,
  buildPackageSet,
  buildTestMachinePlan,
  buildTestNodePlan,
  buildTestPlan,
} from '../../builders/plans.ts';

const config = { timer: 'any-plan', on_repository_change: 'pause' } as const;
const approvedPlans = { ...config, timer: 'approved-plans' } as const;
const goOn = { ...config, on_repository_change: 'continue' } as const;
const bound = { approved: 'e1ff2239af0f' };

const node = (changes: Partial<NodePlan> = {}): Plan => buildTestPlan({ nodePlans: [buildTestNodePlan(changes)] });
const machine = (changes: Partial<MachinePlan> = {}): Plan => buildTestPlan({ machines: [buildTestMachinePlan(changes)] });
const hooks = (...list: readonly Partial<PlannedHook>[]): Plan =>
  buildTestPlan({ hooks: list.map((hook) => ({ name: 'pool', before: ['/bin/out'], after: ['/bin/in'], subjects: ['pve2'], ...hook })) });
const guest = (effect: DisruptedGuest['effect'], vmid = 101): DisruptedGuest => ({ vmid, title: `ct ${vmid}`, effect });
const ceph = (...ids: readonly string[]) =>
  buildNodeStep('restart-ceph', { daemons: ids.map((id) => ({ type: 'osd', id, host: 'pve2' })) });
const command = (sha256: string) =>
  ({ ...buildMachineStep('guests:update-app'), updateCommand: { sha256, summary: 'update' } }) as MachinePlan['steps'][0];
const upgrade = buildNodeStep('upgrade');
const reboot = buildNodeStep('reboot');
const mayRestart = machine({ restartCauses: [{ kind: 'security-fix', packages: ['libssl3t64'] }] });
const rebooting = node({ steps: [upgrade, reboot] });
const newerNano = node({ set: buildPackageSet({ changes: [{ name: 'nano', from: '8.4-1', to: '8.4-3', origin: 'Debian' }] }) });
const noPackages = node({ set: buildPackageSet({ changes: [] }) });

const decide = (admitted: Plan, revised: Plan, more: Partial<PlanRevisionRequest> = {}) =>
  admitPlanRevision({ admitted, revised, run: bound, config, ...more });

function getPauseId(admitted: Plan, revised: Plan): string {
  const verdict = decide(admitted, revised);
  assert(verdict.kind === 'pause');
  return verdict.id;
}

for (const [title, admitted, revised] of [
  ['the same plan', rebooting, rebooting],
  ['fewer packages', node(), noPackages],
  ['a reboot that is no longer needed', rebooting, node()],
  ['a further live migration', node(), node({ guests: [{ vmid: 130, title: 'vm 130', method: 'live-migration' }] })],
  ['a restart of a guest that was to be stopped', node({ disrupts: [guest('stop')] }), node({ disrupts: [guest('restart')] })],
  [
    'a guest that the run has moved to a later node',
    buildTestPlan({ nodePlans: [buildTestNodePlan({ node: 'pve3', disrupts: [guest('restart')] }), buildTestNodePlan()] }),
    node({ disrupts: [guest('restart')] }),
  ],
  ['Ceph restarts in place of a reboot', rebooting, node({ steps: [ceph('1')] })],
  ['fewer Ceph restarts', node({ steps: [ceph('1', '2')] }), node({ steps: [ceph('2')] })],
  ['the same update command', machine({ steps: [buildMachineStep('guests:look'), command('a')] }), machine({ steps: [command('a')] })],
  ['a machine that is no longer patched', machine(), node()],
  ['a possible restart that has become certain', mayRestart, machine({ steps: [buildMachineStep('guests:restart')] })],
  ['a hook that applies to fewer machines', hooks({ subjects: ['pve1', 'pve2'] }), hooks({})],
] as const)
  test(`admits ${title} in a bound run`, () => assert.deepEqual(decide(admitted, revised), { kind: 'admit', widenings: [] }));

for (const [admitted, revised, subject, what] of [
  [node(), rebooting, 'pve2', 'is rebooted'],
  [machine(), machine({ steps: [buildMachineStep('guests:restart')] }), 'ct 201 (dns)', 'is rebooted'],
  [node({ disrupts: [guest('stop')] }), node({ disrupts: [guest('stop'), guest('restart', 102)] }), 'pve2', 'restarts ct 102'],
  [node({ disrupts: [guest('restart')] }), node({ disrupts: [guest('stop')] }), 'pve2', 'shuts down ct 101'],
  [machine(), machine({ disrupts: [guest('stop')] }), 'ct 201 (dns)', 'shuts down ct 101'],
  [node({ steps: [ceph('1')] }), node({ steps: [ceph('1', '2')] }), 'pve2', 'restarts the Ceph daemon osd.2'],
  [machine(), mayRestart, 'ct 201 (dns)', 'may be restarted'],
  [node(), machine(), 'ct 201 (dns)', 'is patched too'],
  [machine(), machine({ steps: [command('a')] }), 'ct 201 (dns)', 'runs the update command update'],
  [machine({ steps: [command('a')] }), machine({ steps: [command('b')] }), 'ct 201 (dns)', 'runs the update command update'],
  [node(), hooks({}), 'hook pool', 'runs around pve2; before: /bin/out; after: /bin/in'],
  [hooks({}), node(), 'hook pool', 'no longer runs'],
  [
    hooks({}),
    buildTestPlan({ hooks: [{ name: 'pool', after: ['/bin/in'], subjects: ['pve2'] }] }),
    'hook pool',
    'no longer has its "before" command',
  ],
  [
    hooks({}),
    buildTestPlan({ hooks: [{ name: 'pool', before: ['/bin/out'], subjects: ['pve2'] }] }),
    'hook pool',
    'no longer has its "after" command',
  ],
  [hooks({ name: 'other' }), hooks({ name: 'other' }, {}), 'hook pool', 'runs around pve2; before: /bin/out; after: /bin/in'],
  [hooks({}), hooks({ subjects: ['pve1', 'pve2'] }), 'hook pool', 'runs around pve1; before: /bin/out; after: /bin/in'],
  [hooks({}), hooks({ before: ['/bin/new'] }), 'hook pool', 'runs around pve2; before: /bin/new; after: /bin/in'],
  [hooks({}), hooks({ after: ['/bin/new'] }), 'hook pool', 'runs around pve2; before: /bin/out; after: /bin/new'],
] as const)
  test(`pauses only a bound run if ${subject} ${what}`, () => {
    const verdicts = [decide(admitted, revised), decide(admitted, revised, { config: goOn }), decide(admitted, revised, { run: {} })];
    assert.deepEqual(
      verdicts.map(({ kind }) => kind),
      ['pause', 'pause', 'admit'],
    );
    for (const { widenings } of verdicts)
      assert.deepEqual(
        widenings.map((found) => [found.kind, found.subject, found.what]),
        [['scope', subject, what]],
      );
  });

test('pauses any run for an "after" command that is lost', () => {
  const lostAfterCalls = [{ hook: 'pool', subject: wholeRunSubject }];
  const { kind, widenings } = decide(node(), node(), { run: {}, lostAfterCalls });
  assert.deepEqual(
    [kind, widenings],
    ['pause', [{ kind: 'undo', subject: 'hook pool', what: 'its "after" command is due for the run, but is no longer configured' }]],
  );
});

test('leaves other packages to on_repository_change, whether the run is bound or not', () => {
  const widenings = [{ kind: 'packages', subject: 'pve2', what: 'added: nano=8.4-3; no longer pending: nano=8.4-2' }];
  for (const run of [bound, {}]) {
    const paused = decide(node(), newerNano, { run });
    assert.deepEqual([paused.kind, paused.widenings], ['pause', widenings]);
    assert.deepEqual(decide(node(), newerNano, { run, config: goOn }), { kind: 'admit', widenings });
  }
});

test('counts the packages of a machine that had none, and of a further machine', () => {
  const revised = machine({ set: buildPackageSet() });
  const packages = { kind: 'packages', subject: 'ct 201 (dns)', what: 'added: nano=8.4-2; no longer pending: none' };
  assert.deepEqual(decide(machine(), revised).widenings, [packages]);
  assert.deepEqual(decide(node(), revised).widenings, [packages, { kind: 'scope', subject: 'ct 201 (dns)', what: 'is patched too' }]);
});

test('pauses for a withdrawn update only on the node that has lost it', () => {
  assert.deepEqual(decide(node(), noPackages, { withdrawnOn: 'pve2' }).widenings, [
    { kind: 'packages', subject: 'pve2', what: 'added: none; no longer pending: nano=8.4-2' },
  ]);
  assert.equal(decide(node(), noPackages, { withdrawnOn: 'pve3' }).kind, 'admit');
});

test('shows only the refused changes in a pause', () => {
  const revised = node({ steps: [upgrade, reboot], set: buildPackageSet({ removals: ['libold1'] }) });
  assert.deepEqual(decide(node(), revised, { config: goOn }).widenings, [{ kind: 'scope', subject: 'pve2', what: 'is rebooted' }]);
});

test('an acceptance admits the changes that were shown, and no others', () => {
  const id = getPauseId(node(), rebooting);
  assert.match(id, /^plan\/[0-9a-f]{12}$/);
  const run = { ...bound, accepted: [{ id, subject: 'plan', headline: '', atMs: 0 }] };
  assert.deepEqual(decide(node(), rebooting, { run }), {
    kind: 'admit',
    widenings: [{ kind: 'scope', subject: 'pve2', what: 'is rebooted' }],
  });
  assert.equal(decide(node(), node({ steps: [reboot], disrupts: [guest('stop')] }), { run }).kind, 'pause');
});

test('commands that look alike in the pause have different ids', () => {
  assert.notEqual(getPauseId(machine(), machine({ steps: [command('a')] })), getPauseId(machine(), machine({ steps: [command('b')] })));
  const [one, other] = ['01234567aa', '01234567bb'].map((beforeSha256) => hooks({ before: ['/bin/out', '[secret]'], beforeSha256 })) as [
    Plan,
    Plan,
  ];
  assert.equal(decide(node(), one).widenings[0]?.what, decide(node(), other).widenings[0]?.what);
  assert.notEqual(getPauseId(node(), one), getPauseId(node(), other));
});

for (const [title, run, underAnyPlan, underApprovedPlans] of [
  ['with a confirmed plan', bound, true, true],
  ['that an operator started without confirming a plan', {}, false, false],
  ['that the timer started', { trigger: 'timer' }, false, true],
  ['that the timer resumed', { resumedByTimer: true }, false, true],
] as const)
  test(`decides whether a run ${title} is bound`, () => {
    assert.deepEqual([isRunBoundToPlan(run, config), isRunBoundToPlan(run, approvedPlans)], [underAnyPlan, underApprovedPlans]);
  });

test('only a run that is not bound installs other packages in a later window', () => {
  const run = { waitedForWindow: true, resumedByTimer: true } as const;
  assert.equal(mayInstallOtherPackages(run, config), true);
  assert.equal(mayInstallOtherPackages(run, approvedPlans), false);
  assert.equal(mayInstallOtherPackages({ ...run, ...bound }, config), false);
});

test('admits a restart after the upgrade only if the plan announced it for that machine', () => {
  const admits = (changes: Partial<MachinePlan>, name = 'nas') =>
    admitLateRestart(name, machine({ machine: 'nas', steps: [], ...changes }));
  const announced = { restartCauses: [{ kind: 'update-command', packages: [] }] } as const;
  assert.deepEqual([admits(announced), admits(announced, 'other'), admits({})], [true, false, false]);
  const admitsReboot = (steps: NodePlan['steps']) => admitLateRestart('pve2', node({ node: 'pve2', steps }));
  assert.deepEqual([admitsReboot([upgrade, reboot]), admitsReboot([upgrade])], [true, false]);
});

const drain = buildNodeStep('drain', { why: 'drain: always' });
const drained = node({ drained: true, steps: [drain, upgrade] });
const drainedForReboot = node({ drained: true, steps: [drain, upgrade, reboot] });
const drainedAfterUpgrade = node({ steps: [upgrade, drain, reboot] });
const haDrain = { drained: true, steps: [buildNodeStep('drain', { onlyHa: true }), upgrade] };
const haGuests = [{ vmid: 102, method: 'ha-manager' }] as unknown as NodePlan['guests'];
const haDrained = node({ ...haDrain, guests: haGuests });

for (const [change, admitted, revised, setting, verdict] of [
  ['is dropped', drained, node(), 'auto', 'pause'],
  ['is limited to the HA guests', drained, haDrained, 'auto', 'pause'],
  ['is dropped with a package', drained, noPackages, 'auto', 'admit'],
  ['is dropped with the reboot', drainedForReboot, node(), 'auto', 'admit'],
  ['is postponed by the setting', drainedForReboot, drainedAfterUpgrade, 'when-rebooting', 'pause'],
  ['is postponed with a reboot that is in doubt', drainedForReboot, drainedAfterUpgrade, 'auto', 'admit'],
  ['was planned after the upgrade', drainedAfterUpgrade, drainedAfterUpgrade, 'when-rebooting', 'admit'],
  ['is kept although the setting has changed', drained, drained, 'when-rebooting', 'admit'],
  ['of HA guests is dropped by the setting', haDrained, node(), 'when-rebooting', 'pause'],
  ['of HA guests is dropped with the last of them', haDrained, node(), 'auto', 'admit'],
  ['of HA guests is kept although the setting has changed', haDrained, haDrained, 'when-rebooting', 'admit'],
  ['of HA guests moved nobody', node(haDrain), node(), 'when-rebooting', 'admit'],
] as const)
  test(`a bound run ${verdict === 'pause' ? 'pauses' : 'continues'} if a drain ${change}`, () => {
    assert.equal(decide(admitted, revised, { config: { ...config, drain: setting } }).kind, verdict);
  });

const backedUp = (backup: Partial<PlannedBackup> = {}): Plan =>
  machine({
    steps: [
      { ...buildMachineStep('guests:vzdump'), backup: { storage: 'usb', leftOut: [], ...backup } },
      buildMachineStep('guests:upgrade'),
    ],
  });

for (const [title, admitted, revised, expected] of [
  ['the same backup', backedUp(), backedUp(), []],
  ['the same freeze', backedUp({ freeze: 'copy' }), backedUp({ freeze: 'copy' }), []],
  ['a freeze for a moment', backedUp(), backedUp({ freeze: 'moment' }), []],
  ['a freeze for the copy', backedUp({ freeze: 'moment' }), backedUp({ freeze: 'copy' }), ['is frozen for its backup']],
  ['another storage', backedUp(), backedUp({ storage: 'nas' }), ['is backed up to nas']],
  ['a further backup', machine(), backedUp({ freeze: 'copy' }), ['is backed up to usb', 'is frozen for its backup']],
  ['a dropped backup', backedUp(), machine(), ['no longer gets a backup']],
] as const)
  test(`compares the backups of a guest: ${title}`, () =>
    assert.deepEqual(
      decide(admitted, revised).widenings.map(({ what }) => what),
      expected,
    ));

test("a dropped drain is judged by the node's own turn", () => {
  const other = buildTestNodePlan({ node: 'pve3' });
  const drained = buildTestNodePlan({ drained: true, steps: [buildNodeStep('drain', { why: 'drain: always' }), upgrade] });
  assert.deepEqual(
    decide(buildTestPlan({ nodePlans: [other, drained] }), buildTestPlan({ nodePlans: [other, buildTestNodePlan()] })).widenings,
    [{ kind: 'scope', subject: 'pve2', what: 'is no longer drained before the upgrade' }],
  );
});

test('a further node has no drain to drop', () =>
  assert.deepEqual(decide(buildTestPlan({ nodePlans: [] }), noPackages).widenings, [
    { kind: 'scope', subject: 'pve2', what: 'is patched too' },
  ]));
