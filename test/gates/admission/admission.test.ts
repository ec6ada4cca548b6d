import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  admitRun,
  limitAdmittedPlan,
  mayIgnoreMaintenanceWindows,
  getOriginalRunTrigger,
  type RunAdmissionRequest,
  type RunAdmissionVerdict,
  type RunStartWaitProgress,
} from '../../../src/gates/admission/admission.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import { buildNodeStep, buildTestMachinePlan, buildTestNodePlan, buildPackageSet, buildTestPlan } from '../../builders/plans.ts';
import { withPlainText } from '../../support/plain-text.ts';

const minuteMs = 60_000;
const timer = { kind: 'timer' } as const;
const operator = { kind: 'operator' } as const;
const anyPlan = { timer: 'any-plan', on_repository_change: 'pause', deadlines: { drain: 120 } } as const;
const approvedPlans = { ...anyPlan, timer: 'approved-plans' } as const;
const continueOnChange = { ...approvedPlans, on_repository_change: 'continue' } as const;
const hold = { known: true, path: '/etc/proxroll/maintenance', text: '' } as const;

const plan = buildTestPlan();
const digest = 'e1ff2239af0f';
const approval = { digest, plan };
const newerVersion = { name: 'nano', from: '8.4-1', to: '8.4-3', origin: 'Debian' };
const otherPackages = buildTestPlan({ nodePlans: [buildTestNodePlan({ set: buildPackageSet({ changes: [newerVersion] }) })] });
const fewerPackages = buildTestPlan({ nodePlans: [buildTestNodePlan({ set: buildPackageSet({ changes: [] }) })] });
const withReboot = buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: [buildNodeStep('upgrade'), buildNodeStep('reboot')] })] });

const finding = (check: string, severity: Finding['severity']): Finding => ({
  check,
  severity,
  subject: '',
  headline: '',
  evidence: '',
  advice: '',
});
const warning = finding('subscription', 'warning');
const blocker = finding('quorum', 'blocker');
const backup: Finding = { ...finding('tasks', 'blocker'), passes: true };
const aptBusy: Finding = { ...finding('dpkg', 'warning'), passes: true };
const aptBusyBlocker: Finding = { ...finding('dpkg', 'blocker'), passes: true };

const running = { phase: 'running' };
const pausedForOperator = { phase: 'paused', paused: { code: 'reboot.deadline' }, plan } as const;
const pausedForWindow = { phase: 'paused', paused: { code: 'window.closed' }, plan } as const;

/** The default is a timer run that needs no approval and has no findings. */
const decide = (request: Partial<RunAdmissionRequest>) => admitRun({ trigger: timer, config: anyPlan, findings: [], plan, ...request });

const verdicts: Readonly<Record<string, readonly [Partial<RunAdmissionRequest>, RunAdmissionVerdict['kind']]>> = {
  'the timer with any-plan': [{}, 'admit'],
  'the timer with any-plan and an approval of another plan': [{ approval, plan: withReboot }, 'admit'],
  'a warning': [{ findings: [warning] }, 'admit'],
  'a warning about dpkg that does not pass': [{ findings: [finding('dpkg', 'warning')] }, 'admit'],
  'a passing warning that is not about dpkg': [{ findings: [{ ...warning, passes: true }] }, 'admit'],
  'a recovering Ceph': [{ findings: [{ ...finding('ceph', 'warning'), passes: true }] }, 'blocked'],
  'a recovering Ceph and an operator': [{ trigger: operator, findings: [{ ...finding('ceph', 'warning'), passes: true }] }, 'admit'],
  'a request without findings': [{ findings: undefined }, 'undecided'],
  'a request without a plan': [{ plan: undefined }, 'undecided'],
  'an operator without a plan': [{ trigger: operator, plan: undefined }, 'undecided'],
  'a blocker': [{ findings: [warning, blocker] }, 'blocked'],
  'an unknown state': [{ findings: [finding('quorum', 'unknown')] }, 'blocked'],
  'a blocker and no plan yet': [{ findings: [blocker], plan: undefined }, 'blocked'],
  'a blocker and an approval': [{ config: approvedPlans, approval, findings: [blocker] }, 'blocked'],

  'no approval': [{ config: approvedPlans }, 'blocked'],
  'no approval with continue': [{ config: continueOnChange }, 'blocked'],
  'no approval and nothing to do': [{ config: approvedPlans, plan: buildTestPlan({ nodePlans: [] }) }, 'admit'],
  'the approved plan': [{ config: approvedPlans, approval }, 'admit'],
  'the approved plan when it is no longer kept': [{ config: approvedPlans, approval: { digest } }, 'admit'],
  'other packages than approved': [{ config: approvedPlans, approval, plan: otherPackages }, 'blocked'],
  'fewer packages than approved': [{ config: approvedPlans, approval, plan: fewerPackages }, 'admit'],
  'other packages with continue': [{ config: continueOnChange, approval, plan: otherPackages }, 'admit'],
  'other packages with continue when the approved plan is lost': [
    { config: continueOnChange, approval: { digest }, plan: otherPackages },
    'blocked',
  ],
  'an unapproved reboot with continue': [{ config: continueOnChange, approval, plan: withReboot }, 'blocked'],

  'an operator without an approval': [{ trigger: operator, config: approvedPlans }, 'admit'],
  'an operator during a hold': [{ trigger: operator, hold }, 'admit'],
  'an operator while apt is busy': [{ trigger: operator, findings: [aptBusy] }, 'admit'],
  'an operator and a blocker': [{ trigger: operator, findings: [warning, blocker] }, 'blocked'],
  'an operator who names this plan': [{ trigger: { ...operator, plan: digest } }, 'admit'],
  'an operator who names other packages, even with continue': [
    { trigger: { ...operator, plan: digest }, config: continueOnChange, approval, plan: otherPackages },
    'plan-changed',
  ],

  'the timer during a hold': [{ hold, config: approvedPlans, approval }, 'held'],
  'the timer resuming during a hold': [{ hold, run: pausedForWindow }, 'held'],
  'the timer and a run that waits for an operator': [{ run: pausedForOperator }, 'needs-operator'],
  'the timer and a pause without a reason': [{ run: { phase: 'paused', plan } }, 'needs-operator'],
  'the timer and a run that waits for its window': [{ run: pausedForWindow, config: approvedPlans }, 'admit'],
  'the timer and a run that is being cancelled': [{ run: { ...pausedForOperator, cancelling: {} } }, 'admit'],
  'the timer and an interrupted run that paused earlier': [{ run: { ...pausedForOperator, ...running } }, 'admit'],
  'an operator resuming': [{ trigger: operator, run: pausedForOperator, findings: undefined, plan: undefined }, 'admit'],

  'an operator resuming an unplanned timer run without an approval': [
    { trigger: operator, config: approvedPlans, run: { ...running, trigger: 'timer', approved: digest } },
    'blocked',
  ],
  'an operator resuming an unplanned timer run with its approval': [
    { trigger: operator, config: approvedPlans, approval, run: { ...running, trigger: 'timer' } },
    'admit',
  ],
  'the timer resuming an unplanned run of an operator': [{ config: approvedPlans, run: running }, 'blocked'],
  'the timer resuming an unplanned run of an operator with an approval': [{ config: approvedPlans, approval, run: running }, 'admit'],
  'the boot unit continuing an unplanned run that the timer resumed': [
    { trigger: operator, config: approvedPlans, run: { ...running, resumedByTimer: true } },
    'blocked',
  ],
  'an unplanned run that was begun for this plan': [{ config: approvedPlans, run: { ...running, approved: digest } }, 'admit'],
  'an unplanned run that was begun for another plan': [{ run: { ...running, approved: digest }, plan: withReboot }, 'plan-changed'],
};
for (const [what, [request, kind]] of Object.entries(verdicts))
  test(`returns ${kind} for ${what}`, () => assert.equal(decide(request).kind, kind));

test('passes on the hold, the requested digest and the findings', () => {
  assert.deepEqual(decide({ hold }), { kind: 'held', hold });
  assert.deepEqual(decide({ trigger: { ...operator, plan: '0123456789ab' } }), { kind: 'plan-changed', requested: '0123456789ab' });
  assert.deepEqual(decide({ trigger: operator, findings: [warning, blocker] }), { kind: 'blocked', findings: [warning, blocker] });
  assert.deepEqual(decide({ findings: [warning, aptBusy] }), { kind: 'blocked', findings: [warning, aptBusyBlocker] });
});

test('takes the origin of a resumed run from its journal', () => {
  assert.deepEqual(getOriginalRunTrigger(operator, running), { kind: 'operator' });
  assert.deepEqual(getOriginalRunTrigger(timer, running), { kind: 'timer' });
  assert.deepEqual(getOriginalRunTrigger(timer, { ...running, approved: digest }), { kind: 'operator', plan: digest });
  assert.deepEqual(getOriginalRunTrigger(operator, { ...running, trigger: 'timer' }), { kind: 'timer' });
});

test('repeats the targets of a plan in the advice to review it', () => {
  const targets = { requested: ['tag:web'], nodes: [], machines: [], unpatchedGuests: [] };
  const verdict = decide({ config: approvedPlans, findings: [], plan: { ...plan, targets } });
  assert.match(
    String(verdict.kind === 'blocked' ? (verdict.findings[0]?.advice ?? '') : ''),
    /^review the current plan, and approve it by its digest: proxroll plan tag:web$/,
  );
});

test('says how to approve, and what has changed since an approval', () => {
  const refusal = {
    check: 'approval',
    severity: 'blocker',
    subject: 'cluster',
    advice: 'review and approve the current plan: proxroll approve',
  };
  assert.deepEqual(withPlainText(decide({ config: approvedPlans, findings: [warning] })), {
    kind: 'blocked',
    findings: [warning, { ...refusal, headline: 'no plan is approved for the timer', evidence: '' }],
  });
  assert.deepEqual(withPlainText(decide({ config: approvedPlans, approval: { digest: '0123456789ab', plan: fewerPackages } })), {
    kind: 'blocked',
    findings: [
      {
        ...refusal,
        headline: 'the cluster has changed since plan 0123456789ab was approved',
        evidence: 'pve2: added: nano=8.4-2; no longer pending: none',
      },
    ],
  });
});

const waited = (progress: Partial<RunStartWaitProgress>): RunStartWaitProgress => ({
  elapsedMs: 0,
  sinceTransientMs: 0,
  window: { kind: 'always' },
  ...progress,
});

const waits: readonly [what: string, findings: readonly Finding[], Partial<RunStartWaitProgress>, RunAdmissionVerdict][] = [
  ['a backup', [warning, backup], {}, { kind: 'wait', findings: [backup], isTransient: true, remainingMs: 7_200_000 }],
  ['a busy apt', [aptBusy], {}, { kind: 'wait', findings: [aptBusyBlocker], isTransient: true, remainingMs: 7_200_000 }],
  [
    'a backup with another blocker',
    [backup, blocker],
    { elapsedMs: 119 * minuteMs, sinceTransientMs: 5 * minuteMs },
    { kind: 'wait', findings: [backup, blocker], isTransient: true, remainingMs: 60_000 },
  ],
  ['a backup at the deadline', [warning, backup], { elapsedMs: 120 * minuteMs }, { kind: 'blocked', findings: [warning, backup] }],
  ['a busy apt at the deadline', [aptBusy], { elapsedMs: 121 * minuteMs }, { kind: 'blocked', findings: [aptBusyBlocker] }],
  [
    'a backup near the end of the window',
    [backup],
    { window: { kind: 'open', leftMinutes: 10 } },
    { kind: 'wait', findings: [backup], isTransient: true, remainingMs: 600_000 },
  ],
  ['a backup outside the window', [backup], { window: { kind: 'closed', opensInMinutes: 1 } }, { kind: 'blocked', findings: [backup] }],
  [
    'another blocker just after a backup',
    [blocker],
    { elapsedMs: 30 * minuteMs, sinceTransientMs: 30_000 },
    { kind: 'wait', findings: [blocker], isTransient: false, remainingMs: 90_000 },
  ],
  ['another blocker after two minutes', [blocker], { sinceTransientMs: 120_000 }, { kind: 'blocked', findings: [blocker] }],
  ['a warning', [warning], {}, { kind: 'admit' }],
];
for (const [what, findings, progress, verdict] of waits)
  test(`returns ${verdict.kind} for a timer run that can wait and encounters ${what}`, () =>
    assert.deepEqual(decide({ findings, wait: waited(progress) }), verdict));

test('never makes an operator wait', () => {
  assert.deepEqual(decide({ trigger: operator, findings: [backup], wait: waited({}) }), { kind: 'blocked', findings: [backup] });
});

for (const [title, trigger, run, expected] of [
  ['an operator without --now', { kind: 'operator' }, undefined, false],
  ['an operator with --now', { kind: 'operator', ignoreWindows: true }, undefined, true],
  ['an operator who resumes an ordinary run', { kind: 'operator' }, {}, false],
  ['an operator who resumes an ordinary run with --now', { kind: 'operator', ignoreWindows: true }, {}, true],
  ['an operator who resumes a run that was started with --now', { kind: 'operator' }, { ignoreWindows: true }, true],
  ['the timer', { kind: 'timer' }, undefined, false],
  ['the timer when it resumes a run that was started with --now', { kind: 'timer' }, { ignoreWindows: true }, false],
] as const)
  test(`${expected ? 'ignores' : 'enforces'} the maintenance windows for ${title}`, () => {
    assert.equal(mayIgnoreMaintenanceWindows(trigger, run), expected);
  });

const quiet = buildTestPlan({ machines: [buildTestMachinePlan()] });
const mayRestart = buildTestPlan({ machines: [buildTestMachinePlan({ restartCauses: [{ kind: 'update-command', packages: [] }] })] });

for (const [title, request, expected] of [
  ['a timer whose approval lacks it', { trigger: timer, config: approvedPlans, approval: { digest, plan: quiet } }, quiet],
  ['a timer whose approval has it', { trigger: timer, config: approvedPlans, approval: { digest, plan: mayRestart } }, mayRestart],
  ['a timer that needs no approval', { trigger: timer, config: anyPlan, approval: { digest, plan: quiet } }, mayRestart],
  ['an operator whose plan lacks it', { trigger: { ...operator, plan: digest }, config: anyPlan, requestedPlan: quiet }, quiet],
  ['an operator whose plan has it', { trigger: { ...operator, plan: digest }, config: anyPlan, requestedPlan: mayRestart }, mayRestart],
  ['an operator who names no plan', { trigger: operator, config: approvedPlans, approval: { digest, plan: quiet } }, mayRestart],
] as const)
  test(`${expected === quiet ? 'removes' : 'keeps'} a possible restart for ${title}`, () =>
    assert.deepEqual(limitAdmittedPlan(mayRestart, request), expected));

test('stops waiting for a task in the last quarter of the window', () => {
  const decideAfter = (minutes: number, findings: readonly Finding[]) =>
    decide({ findings, wait: { elapsedMs: minutes * minuteMs, sinceTransientMs: 0, window: { kind: 'open', leftMinutes: 15 } } }).kind;
  assert.deepEqual(
    [decideAfter(44, [backup]), decideAfter(45, [aptBusyBlocker, backup]), decideAfter(45, [aptBusyBlocker])],
    ['wait', 'blocked', 'wait'],
  );
});

test('names the schedule that lacks an approval', () => {
  assert.match(
    JSON.stringify(decide({ config: approvedPlans, plan: { ...plan, schedule: { name: 'monthly' } } })),
    /approved for schedule monthly/,
  );
});
