import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimDisk } from '../../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../../sim/runtime/virtual-clock.ts';
import { createAlarmLog } from '../../../../src/cli/actions/notifications/alarm-log.ts';
import { createNewsFilter, type NewsFilter, type NewsFilterOptions } from '../../../../src/cli/actions/notifications/news-filter.ts';
import { exposurePath } from '../../../../src/engine/inventory/exposure-file.ts';
import type { MachinePatchOutcome, RunState, StepState } from '../../../../src/engine/journal/run-state.ts';
import type { NotificationMessage } from '../../../../src/model/notifications/message.ts';
import type { MachinePlan, Plan, SkipReason } from '../../../../src/model/plan/plan.ts';
import type { MachineStep } from '../../../../src/model/plan/step.ts';
import type { MachineProblem } from '../../../../src/model/records/open-problems.ts';
import type { Finding } from '../../../../src/model/run/finding.ts';
import type { UpcomingRun } from '../../../../src/notifications/upcoming-run-message.ts';
import { began, packages, toRunState, track, withIdentities } from '../../../report/run-fixtures.ts';
import { getHeadline } from '../../../../src/model/notifications/layout.ts';
import { describeResult } from '../../../../src/notifications/plain/result.ts';

const dayMs = 86_400_000;
const wiki = 'ct 110 (wiki)';
const [nightly, monthly] = [{ name: 'nightly' }, { name: 'monthly' }];
const unnamed: NotificationMessage = {
  kind: 'finished',
  severity: 'error',
  cluster: '',
  host: 'pve1',
  atMs: 0,
  outcome: 'outcome',
  text: '',
  facts: [],
};
const message: NotificationMessage = { ...unnamed, schedule: 'nightly' };
const emptyPlan: Plan = { takenAtMs: 0, nodePlans: [], skippedMachines: [], schedule: nightly };
const manualRun: RunState = { ...toRunState([began]), run: 'tonight', phase: 'finished' };
const timerRun: RunState = { ...manualRun, trigger: 'timer', schedule: nightly, stages: ['guests'], beganAtMs: 0 };

function buildStep(kind: string, stage = 'guests'): MachineStep {
  return { id: `${stage}/${wiki}/${kind}`, kind: `${stage}:${kind}`, machine: wiki, why: '' } as MachineStep;
}

function startStep(kind: string, stage?: string) {
  return { status: 'in-flight', step: buildStep(kind, stage), startedAtMs: 1, remembered: {} } as const;
}

function withSteps(kinds: readonly string[], result: { readonly commandResult?: 'unchanged' } = {}): Partial<RunState> {
  const done = kinds.map((kind): StepState => ({ ...startStep(kind), status: 'done', endedAtMs: 3, tookMs: 2, how: 'ran', ...result }));
  return { steps: new Map(done.map((known) => [known.step.id, known])) };
}

function withTurn(more: Partial<MachinePatchOutcome> = {}): Pick<RunState, 'nodesDone'> {
  return { nodesDone: [{ machine: wiki, stage: 'guests', packages: 1, rebooted: false, left: [], atMs: 0, ...more }] };
}

function withWarnings(...headlines: readonly string[]): Partial<RunState> {
  return { warnings: headlines.map((headline) => ({ subject: wiki, headline, advice: '', atMs: 2 })) };
}

function withSkip(reason: Partial<SkipReason>): { readonly plan: Plan } {
  return { plan: { ...emptyPlan, skippedMachines: [{ subject: wiki, why: 'skipped', ...reason }] } };
}

function planTurn(kinds: readonly string[], more: Partial<MachinePlan> = {}): MachinePlan {
  return { stage: 'guests', machine: wiki, steps: kinds.map((kind) => buildStep(kind)), plannedWork: [], ...more };
}

const upgradePlan: Plan = { ...emptyPlan, machines: [planTurn(['upgrade'])] };

function buildProblem(kind: MachineProblem['kind'], more: Partial<MachineProblem> = {}): MachineProblem {
  return {
    machine: wiki,
    vmid: 110,
    ...(more.machine === undefined && { name: 'wiki' }),
    kind,
    summary: 'the disk is full (1 MiB free)',
    steps: [],
    sinceMs: 0,
    run: 'tonight',
    ...more,
  };
}

function buildFinding(check: string, severity: Finding['severity'], headline = ''): Finding {
  return { check, severity, subject: 'pve2', headline, evidence: '', advice: '' };
}

/** Each call is a new process, and returns a line for each of its messages. */
class Site {
  readonly clock = new VirtualClock();
  readonly disk = new SimDisk(this.clock);
  problems: readonly MachineProblem[] = [];
  rolledBack: readonly string[] = [];
  options: Partial<NewsFilterOptions> = {};
  last: readonly NotificationMessage[] = [];

  async call(work: (filter: NewsFilter) => Promise<readonly NotificationMessage[]>): Promise<readonly string[]> {
    const filter = createNewsFilter({
      alarms: createAlarmLog(this.disk.open(), assert.ifError, () => Promise.resolve(this)),
      clock: this.clock,
      schedules: ['nightly', 'monthly', 'default'],
      runsMoreThanWeekly: (name) => name === 'nightly',
      getTimes: () => ['daily 03:00'],
      asksForNotices: () => false,
      isQuietenedByHold: () => Promise.resolve(false),
      recheck: (alert, keys) => Promise.resolve({ ...alert, label: `rechecked ${keys.join()}` }),
      ...this.options,
    });
    this.last = await this.clock.drive(work(filter));
    return this.last.map(
      (sent) =>
        `${sent.isRoutine === true ? 'routine ' : ''}${sent.severity}: ${sent.kind === 'finished' && sent.severity !== 'error' ? getHeadline(sent) : sent.outcome}`,
    );
  }

  finish(more: Partial<RunState> = {}, severity = message.severity): Promise<readonly string[]> {
    const state = withIdentities({ ...timerRun, ...more });
    const plain = [{ level: 'success', headline: 'outcome' } as const, ...describeResult(state, this.problems)];
    return this.call((filter) => filter.filterResult({ ...message, severity, plain }, state, 'if-news'));
  }

  refuse(
    keys: readonly string[],
    more: Partial<NotificationMessage> = {},
    source: 'start' | 'pause' = 'start',
  ): Promise<readonly string[]> {
    return this.call((filter) => filter.filterRefusal({ ...message, kind: 'blocked', ...more }, source, keys));
  }

  announce(run: Partial<UpcomingRun> = {}, more: Partial<NotificationMessage> = {}): Promise<readonly string[]> {
    const upcoming = { startsMs: dayMs, plan: upgradePlan, findings: [], earlier: [manualRun, timerRun], ...run };
    return this.call((filter) => filter.filterNotice({ ...message, kind: 'planned', severity: 'info', ...more }, upcoming));
  }

  async refresh(afterDays = 0): Promise<readonly string[]> {
    await this.clock.pass(afterDays * dayMs);
    return this.call((filter) => filter.listProblemMessages(message));
  }
}

const [routine, info, error] = [['routine info: outcome'], ['info: outcome'], ['error: outcome']];
const routineWithProblem = ['routine info: outcome, but wiki and nas still have problems'];
const infoWithProblem = ['info: outcome, but wiki and nas still have problems'];
const unchanged = { packages: 0, left: ['work remains'] };
const obstacle = { headline: 'it is stuck', evidence: '', advice: '' };
const nodeTurn = { machine: 'pve2', packages: 0, rebooted: false, left: [], atMs: 0 };

const knownFailureCases: readonly (readonly [string, Partial<RunState>, readonly string[]])[] = [
  ['a second rollback', withSteps(['upgrade', 'roll-back']), error],
  ['a failed verification', { droppedSteps: [startStep('upgrade'), startStep('prove')] }, error],
  ['a failed verification of a server', { droppedSteps: [startStep('prove', 'machines')] }, error],
  ['a failed restart of a server', { droppedSteps: [startStep('restart', 'machines')] }, error],
  ['a guest that stays down', { droppedSteps: [{ ...startStep('restart'), wentDown: true }] }, error],
  ['an unhealthy machine', { unhealthy: [{ subject: wiki, problem: 'down' }] }, error],
  ['an ignored shutdown', { droppedSteps: [startStep('restart')] }, []],
  ['the same failure', { ...withTurn({ packages: 0, failed: true }), droppedSteps: [startStep('upgrade')] }, []],
  ['a skipped turn', withTurn(unchanged), []],
  [
    'an unchanged application',
    { ...withTurn({ packages: 0, ranUpdateCommand: true }), ...withSteps(['update-app'], { commandResult: 'unchanged' }) },
    [],
  ],
  ['an updated application', withTurn({ ...unchanged, ranUpdateCommand: true }), routineWithProblem],
  ['an installed package', withTurn({ ...unchanged, packages: 1 }), routineWithProblem],
  ['a restarted daemon', withTurn({ ...unchanged, restartedCephDaemons: 1 }), routineWithProblem],
  ['a restarted guest', withTurn({ ...unchanged, rebooted: true }), routineWithProblem],
  ['other completed work', withTurn({ packages: 0 }), routineWithProblem],
  ["a node's turn", { nodesDone: [{ ...nodeTurn, failed: true }] }, ['routine info: outcome, but 3 machines still have problems']],
  ['a rebooted node', { nodesDone: [...withTurn(unchanged).nodesDone, { ...nodeTurn, rebooted: true }] }, infoWithProblem],
  ['a monthly success', { ...withTurn(), schedule: monthly }, infoWithProblem],
];
for (const [what, state, expected] of knownFailureCases)
  test(`after a known failure, ${what} sends ${expected[0] ?? 'nothing'}`, async () => {
    const site = new Site();
    site.problems = [buildProblem('failure'), buildProblem('copy', { machine: 'nas' })];
    assert.deepEqual(await site.finish(), error);
    assert.deepEqual(await site.finish(state), expected);
  });

test('names the news in the subject of a result', async () => {
  const site = new Site();
  site.problems = [buildProblem('unpatched'), buildProblem('copy', { run: 'earlier' })];
  assert.deepEqual(await site.finish(), ['warning: wiki was not patched', 'warning: new: ct 110 (wiki), copy not deleted']);
  site.problems = [buildProblem('copy')];
  assert.deepEqual(await site.finish({ ...withTurn(), schedule: monthly }), [
    'info: wiki is no longer being skipped, but has a snapshot or backup that was not deleted',
  ]);
  site.problems = [];
  assert.deepEqual(await site.finish(), ['info: resolved: ct 110 (wiki), formerly "copy not deleted"']);
  site.problems = [buildProblem('copy')];
  assert.deepEqual(await site.finish({}, 'info'), ['warning: new: ct 110 (wiki), copy not deleted']);
});

test('sends a result that somebody waits for, and none twice', async () => {
  const site = new Site();
  assert.deepEqual(await site.call((filter) => filter.filterResult(message, timerRun, 'due')), info);
  assert.deepEqual(
    await site.call((filter) => filter.filterResult(message, { ...manualRun, schedule: nightly, ...withWarnings('a') }, 'unfiltered')),
    error,
  );
  assert.deepEqual(await site.finish(withWarnings('a')), ['warning: On wiki, a']);
  const run = (filter: NewsFilter) =>
    filter.filterStart(message, upgradePlan).then(() => filter.filterResult(message, timerRun, 'if-news'));
  assert.deepEqual(await site.call(run), routine);
});

test('recognises a warning by its machine and step, whatever its text', async () => {
  const site = new Site();
  assert.deepEqual(await site.finish(withWarnings('a')), ['warning: On wiki, a']);
  await site.finish({ schedule: monthly });
  await site.call((filter) => filter.filterResult(message, { ...manualRun, schedule: nightly }, 'unfiltered'));
  assert.deepEqual(await site.finish(withWarnings('b')), []);
  assert.deepEqual(await site.finish(withWarnings('b', 'c')), ['warning: On wiki, c']);
  assert.deepEqual(await site.finish({ ...withWarnings('b'), ...withSteps(['snapshot']) }), ['warning: On wiki, b']);
  assert.deepEqual(await site.finish(withWarnings('a')), ['warning: On wiki, a']);
  for (const run of ['one', 'two'])
    assert.deepEqual(await site.finish({ run, ...withWarnings('kept a file'), ...withSteps(['upgrade']) }), [
      'warning: On wiki, kept a file',
    ]);
});

for (const [kind, machine, count] of [
  ['damage', wiki, 0],
  ['repository', wiki, 0],
  ['copy', wiki, 1],
  ['damage', 'nas', 1],
] as const)
  test(`an older ${kind} problem of ${machine} leaves ${count} messages about a guest's warning`, async () => {
    const site = new Site();
    site.problems = [buildProblem(kind, { machine, run: 'earlier' })];
    await site.refresh();
    assert.equal((await site.finish(withWarnings('a'))).length, count);
  });

test('warns once of a waiting restart, until it has happened', async () => {
  const site = new Site();
  const install = (name: string) => withTurn({ left: [`a restart is due (${name}); next: pct reboot 110`] });
  assert.deepEqual(await site.finish(install('libssl')), ['warning: wiki has work left']);
  assert.deepEqual(await site.finish(withSkip({ onlyNeedsRestart: true })), []);
  const warnings = [{ subject: wiki, headline: 'the old program still runs', advice: '', atMs: 2, isRestartDue: true }] as const;
  assert.deepEqual(await site.finish({ ...install('libxml2'), warnings }), ['routine info: outcome, but wiki still has a problem']);
  assert.deepEqual(await site.finish({ ...install('libc6'), schedule: monthly }), ['info: outcome, but wiki still has a problem']);
  await site.finish(withSkip({ upToDate: true }));
  assert.deepEqual(await site.finish(install('libssl')), ['warning: wiki has work left']);
});

const startCases: readonly (readonly [string, Partial<Plan>, Partial<Pick<Site, 'problems' | 'rolledBack'>>, boolean])[] = [
  ['a node', { nodePlans: [track('pve2')], machines: [] }, {}, true],
  ['only a command', { machines: [planTurn(['snapshot', 'update-app'])] }, {}, false],
  ['a command and a restart', { machines: [planTurn(['update-app', 'restart'])] }, {}, true],
  ['a command and packages', { machines: [planTurn(['update-app'], { set: packages })] }, {}, true],
  ['a command and an upgrade', { machines: [planTurn(['update-app']), planTurn(['upgrade'])] }, {}, true],
  ['a known failure', {}, { problems: [buildProblem('failure')] }, false],
  ['a known obstacle', {}, { problems: [buildProblem('unpatched')] }, false],
  ['a guest that was rolled back', {}, { problems: [buildProblem('failure')], rolledBack: [wiki] }, true],
  ['unrelated problems', {}, { problems: [buildProblem('copy'), buildProblem('failure', { machine: 'nas' })] }, true],
];
for (const [what, plan, machines, isSent] of startCases)
  test(`the start of a plan with ${what} is ${isSent ? 'routine' : 'not sent'}`, async () => {
    const site = Object.assign(new Site(), machines);
    assert.deepEqual(
      await site.call((filter) => filter.filterStart({ ...message, severity: 'info' }, { ...upgradePlan, ...plan })),
      isSent ? routine : [],
    );
  });

const inPlace = track('pve1', { drained: false, rebootReasons: [] });
const noticeCases: readonly (readonly [string, Partial<UpcomingRun>, readonly string[]])[] = [
  ['another night', {}, routine],
  ['a night without new work', { plan: { ...emptyPlan, machines: [planTurn(['update-app'])] } }, []],
  [
    'the first night',
    {
      earlier: [
        { ...manualRun, schedule: nightly },
        { ...timerRun, schedule: monthly },
      ],
    },
    info,
  ],
  ['a night after a break', { startsMs: 6 * dayMs }, info],
  ['a monthly run', { plan: { ...upgradePlan, schedule: monthly }, earlier: [{ ...timerRun, schedule: monthly }] }, info],
  ['an upgrade in place', { plan: { ...emptyPlan, nodePlans: [inPlace] } }, routine],
  ['a drain', { plan: { ...emptyPlan, nodePlans: [inPlace, { ...inPlace, drained: true }] } }, info],
  ['a reboot', { plan: { ...emptyPlan, nodePlans: [{ ...inPlace, rebootReasons: ['kernel'] }] } }, info],
];
for (const [what, run, expected] of noticeCases)
  test(`the notice of ${what} sends ${expected[0] ?? 'nothing'}`, async () => assert.deepEqual(await new Site().announce(run), expected));

test('announces the first night once, and nothing at a time that is always missed', async () => {
  const site = new Site();
  assert.deepEqual([await site.announce({ earlier: [] }), await site.announce({ earlier: [] })], [info, []]);
  await site.refuse(['missed', 'missed/daily 03:00']);
  assert.deepEqual(await site.announce(), []);
  site.options = { getTimes: () => ['daily 12:00'] };
  assert.deepEqual(await site.announce(), routine);
});

test('a version that has broken another guest makes one notice news', async () => {
  const site = new Site();
  const plan = { ...emptyPlan, machines: [planTurn(['upgrade'], { suspects: [{ name: 'nginx', to: '2', brokenMachines: ['nas'] }] })] };
  assert.deepEqual([await site.announce({ plan }), await site.announce({ plan })], [info, routine]);
});

test('a paused run and the start that it has cost are one problem', async () => {
  const site = new Site();
  await site.refuse(['a'], { run: 'paused' }, 'pause');
  await site.refuse(['missed']);
  await site.refresh(7);
  assert.deepEqual(
    site.last.map(({ outcome }) => outcome),
    ['still open: the scheduled run, rechecked a'],
  );
});

test('no message follows a result only to end a problem', async () => {
  const site = new Site();
  site.problems = [buildProblem('unpatched', { machine: 'nas', vmid: 111 })];
  await site.refresh();
  site.problems = [buildProblem('unpatched')];
  await site.call(async (filter) => {
    const results = await filter.filterResult(message, manualRun, 'unfiltered');
    site.problems = [];
    return [...results, ...(await filter.listProblemMessages(message))];
  });
  assert.deepEqual(
    site.last.map(({ facts }) => facts),
    [[{ name: 'resolved', value: 'nas, not patched' }]],
  );
  assert.equal((await site.refresh(1)).length, 1);
});

test('a notice is no routine if it warns, or if its schedule asks for it', async () => {
  const site = new Site();
  assert.deepEqual(await site.announce({}, { severity: 'warning' }), ['warning: outcome']);
  site.options = { asksForNotices: () => true };
  assert.deepEqual(await site.announce(), info);
});

const unapproved = withSkip({
  leftByApproval: [{ name: 'curl', from: '1', to: '2', origin: 'Debian', cause: 'not-approved', reason: '' }],
});
const repeatedNotices: readonly (readonly [string, (text: string) => Partial<UpcomingRun>, Partial<NotificationMessage>?])[] = [
  ['a blocker', (text) => ({ findings: [buildFinding('quorum', 'blocker', text), buildFinding(text, 'info')] })],
  ['a kernel series', (text) => ({ plan: emptyPlan, findings: [buildFinding('kernel-series', 'info', text), buildFinding(text, 'info')] })],
  ['a lead node', (text) => ({ plan: emptyPlan, findings: [buildFinding('lead-node', 'info', text)] })],
  ['unapproved updates', () => unapproved],
  ['a missing approval', () => ({ plan: { ...emptyPlan, nodePlans: [inPlace] } }), { code: 'approval' }],
];
for (const [what, build, more] of repeatedNotices)
  test(`announces ${what} once, until the schedule has done some work`, async () => {
    const site = new Site();
    assert.deepEqual(await site.announce(build('a'), more), info);
    for (const run of [{}, { plan: emptyPlan }, { plan: upgradePlan, schedule: monthly }]) await site.finish(run);
    assert.deepEqual(await site.announce(build('b'), more), []);
    await site.finish({ plan: upgradePlan });
    assert.deepEqual(await site.announce(build('b'), more), info);
    await site.announce();
    assert.deepEqual(await site.announce(build('b'), more), info);
  });

test('reports each reason for a refusal once, and checks it again before the reminder', async () => {
  const site = new Site();
  assert.deepEqual([await site.refuse(['a']), await site.refuse(['b']), await site.refuse(['a', 'b'])], [error, error, error]);
  await site.refuse(['c'], { schedule: 'monthly' });
  await site.announce();
  await site.clock.pass(7 * dayMs);
  const facts = [
    { name: 'pve2', value: '', steps: [{ text: 'offline' }, { text: 'see', command: 'pvecm status' }] },
    { name: 'other', value: '' },
  ];
  assert.deepEqual(await site.refuse(['c'], { schedule: 'monthly', facts }), ['error: still open: 2 problems']);
  assert.deepEqual(
    site.last[0]?.facts.map(({ value }) => String(value).replace(/, since .*\)/, '')),
    ['rechecked a,b', 'outcome: offline; next: see: pvecm status'],
  );
  site.options = { recheck: () => Promise.resolve(undefined) };
  assert.deepEqual(await site.refresh(7), []);
});

test('does not remind of a new problem on the day of one that has ended', async () => {
  const site = new Site();
  site.problems = [buildProblem('unpatched', { machine: 'pve1', vmid: 1 })];
  await site.refresh();
  await site.refresh(6);
  site.problems = [...site.problems, buildProblem('damage', { sinceMs: site.clock.now() })];
  await site.refresh();
  site.problems = site.problems.slice(1);
  await site.refresh();
  assert.deepEqual([await site.refresh(1), await site.refresh(6)], [[], ['error: still open: ct 110 (wiki), needs repair']]);
});

test('leads a reminder with the problem that is due', async () => {
  const site = new Site();
  site.problems = [buildProblem('repository', { sinceMs: site.clock.now() })];
  await site.refresh();
  await site.refresh(6);
  site.problems = [buildProblem('unpatched', { summary: 'it is locked', sinceMs: site.clock.now() }), ...site.problems];
  await site.refresh();
  await site.refresh(1);
  assert.deepEqual(
    site.last[0]?.plain?.map(({ headline }) => headline),
    ['wiki has a broken package repository (reminder after 7 days)', 'Still open from before: wiki was not patched', ''],
  );
});

test('keeps a node that is known to be unfinished in the subject of a result', async () => {
  const site = new Site();
  const state = { schedule: monthly, nodesDone: [{ ...nodeTurn, left: ['work remains'], packages: 1 }] };
  assert.deepEqual([await site.finish(state), await site.finish(state)], [['warning: pve2 has work left'], ['info: pve2 has work left']]);
});

test('sends no reminder of a schedule together with its new refusal', async () => {
  const site = new Site();
  await site.refuse(['missed']);
  await site.clock.pass(7 * dayMs);
  assert.deepEqual(await site.refuse(['missed', 'missed/daily 03:00']), error);
});

test('forgets the refusal of a schedule that was removed', async () => {
  const site = new Site();
  await site.refuse(['a']);
  await site.call((filter) => filter.filterRefusal(unnamed, 'start', ['b']));
  site.options = { schedules: [] };
  assert.deepEqual(await site.refresh(7), ['error: still open: the scheduled run, rechecked b']);
});

const settlingRuns: readonly (readonly [string, 'start' | 'pause', RunState, boolean])[] = [
  ['its next run', 'start', timerRun, true],
  ['a manual run of it', 'start', { ...manualRun, schedule: nightly }, true],
  ['a run of everything', 'start', manualRun, true],
  ['a refused run', 'start', { ...timerRun, refused: 'no' }, false],
  ['another schedule', 'start', { ...manualRun, schedule: monthly }, false],
  ['a run of one node', 'start', { ...manualRun, only: ['pve2'] }, false],
  ['a run of one stage', 'start', { ...manualRun, stages: ['guests'] }, false],
  ['a drain', 'start', { ...manualRun, manualNode: 'pve2' }, false],
  ['the end of that run', 'pause', { ...manualRun, run: 'paused' }, true],
  ['a run of the timer', 'pause', timerRun, true],
  ['a run of the timer beside it', 'pause', { ...timerRun, pausedRuns: ['paused'] }, false],
  ['another resumed run', 'pause', { ...timerRun, resumes: 1 }, false],
  ['another run', 'pause', manualRun, false],
];
for (const [what, source, state, isSettled] of settlingRuns)
  test(`${what} ${isSettled ? 'ends' : 'keeps'} the ${source} alert of a schedule`, async () => {
    const site = new Site();
    await site.refuse(['a'], { run: 'paused' }, source);
    const subject = source === 'start' ? 'schedule nightly' : 'the scheduled run';
    await site.call((filter) => filter.filterResult(message, state, 'if-news'));
    assert.deepEqual(
      site.last.map(({ facts }) => facts[0]?.value),
      isSettled ? [`${subject}, outcome`] : [],
    );
    assert.deepEqual(await site.refresh(7), isSettled ? [] : [`error: still open: ${subject}, rechecked a`]);
  });

test('reminds of a machine only after it has been inspected again', async () => {
  const site = new Site();
  site.problems = [buildProblem('damage')];
  await site.refresh();
  await site.clock.pass(7 * dayMs);
  assert.deepEqual([await site.finish(), await site.announce()], [[], routine]);
  assert.deepEqual(await site.refresh(), ['error: still open: ct 110 (wiki), needs repair']);
});

test('says once that an excluded guest is no longer watched, and reminds again once it is', async () => {
  const site = new Site();
  site.problems = [buildProblem('damage'), buildProblem('failure')];
  await site.refresh();
  site.problems = [buildProblem('damage', { isUnwatched: true })];
  assert.deepEqual([await site.refresh(1), await site.refresh(8)], [['info: no longer watched: ct 110 (wiki), needs repair'], []]);
  site.problems = [buildProblem('damage')];
  assert.deepEqual([await site.refresh(1), await site.refresh(7)], [[], ['error: still open: ct 110 (wiki), needs repair']]);
});

test('repeats no problem and no refusal that 0.7.0 has reported', async () => {
  const site = new Site();
  const common = {
    schedule: 'nightly',
    subject: 'schedule nightly',
    label: '',
    detail: '',
    sinceMs: 0,
    alarm: { kind: 'finished', severity: 'warning' },
  };
  const alerts = [
    { ...common, source: 'machine', schedule: undefined, subject: 'nas', key: '111/damage' },
    { ...common, source: 'start', schedule: 'monthly', key: 'quorum/pve2' },
  ];
  site.disk.files.set('alerts.json', JSON.stringify({ alerts, remindedAtMs: site.clock.now() }));
  site.problems = [buildProblem('damage', { machine: 'nas', vmid: 111 })];
  assert.deepEqual(await site.refuse(['quorum/pve2'], { schedule: 'monthly' }), []);
});

function postpone(site: Site, more: Partial<RunState> = {}, delivery: 'due' | 'if-news' = 'if-news'): Promise<readonly string[]> {
  const state: RunState = { ...timerRun, postponed: { ...obstacle, code: 'fetch.failed' }, ...more };
  return site.call((filter) => filter.filterPostponement({ ...message, run: 'tonight' }, state, delivery));
}

test('repeats a postponement only for another cause, for its effects, or to somebody who waits for it', async () => {
  const site = new Site();
  assert.deepEqual([await postpone(site), await postpone(site), await postpone(site, {}, 'due')], [error, [], error]);
  assert.deepEqual(await postpone(site, withTurn()), error);
  assert.deepEqual(await postpone(site, withSteps(['roll-back'])), error);
  assert.deepEqual(await postpone(site, { temporaryChanges: [{ kind: 'noout', node: 'pve2' }] }), error);
  assert.deepEqual(await postpone(site, { postponed: { ...obstacle, code: 'check.blocked' } }), error);
});

for (const [kind, machine, run, count] of [
  ['unpatched', 'pve2', 'tonight', 1],
  ['unpatched', 'pve2', 'earlier', 2],
  ['unpatched', 'pve3', 'tonight', 2],
  ['damage', 'pve2', 'tonight', 2],
] as const)
  test(`postponing pve2 sends ${count} messages if ${machine} has the problem ${kind} from ${run}`, async () => {
    const site = new Site();
    site.problems = [buildProblem(kind, { machine, run })];
    assert.equal((await postpone(site, { plan: { ...emptyPlan, nodePlans: [track('pve2')] } })).length, count);
  });

test('a drain that is given up again is reported only if it has moved a guest', async () => {
  const site = new Site();
  const limited = { nodesDone: [nodeTurn], nodeLimits: [{ ...obstacle, nodes: ['pve2'], skips: 'reboot' }], schedule: monthly } as const;
  const withMoves = (...ends: readonly string[]) => ({ ...limited, guests: ends.map((end) => ({ end }) as RunState['guests'][number]) });
  await site.finish(limited);
  assert.deepEqual([await site.finish(withMoves('stayed')), await site.finish(withMoves('stayed', 'arrived'))], [[], info]);
  const afterStart = (filter: NewsFilter) =>
    filter.filterStart(message, upgradePlan).then(() => filter.filterResult(message, { ...timerRun, ...limited }, 'if-news'));
  assert.deepEqual(await site.call(afterStart), routine);
});

test('a guest that is skipped for an offline node is news only if it is damaged', async () => {
  const site = new Site();
  site.problems = [buildProblem('unpatched')];
  assert.deepEqual(await site.finish(withSkip({ followsOfflineNode: true })), []);
  site.problems = [buildProblem('unpatched'), buildProblem('damage')];
  assert.deepEqual(await site.finish(withSkip({ followsOfflineNode: true })), error);
});

/** Returns the days on which an overdue fix gets its own message, if a run skips its guest for a new reason on day 4. */
async function listDaysOfExposureMessages(skip: Partial<SkipReason>): Promise<readonly number[]> {
  const site = new Site();
  const alarms = createAlarmLog(site.disk.open(), assert.ifError, () => Promise.resolve(site));
  const verdicts = [{ machine: wiki, vmid: 110, level: 'overdue', cause: 'skipped', sinceMs: 0, summary: '', steps: [] }];
  await site.clock.drive(site.disk.open().write(exposurePath, JSON.stringify({ verdicts, excusedUntilMs: {}, timetable: '' })));
  site.problems = [buildProblem('failure')];
  await site.finish();
  const days: number[] = [];
  for (let day = 0; day < 15; day++) {
    if (day === 4) {
      site.problems = [...site.problems, buildProblem('unpatched')];
      await site.finish(withSkip(skip));
    }
    if ((await site.clock.drive(alarms.claimExposures('refresh', site.clock)))?.groups.length === 1) days.push(day);
    await site.clock.pass(dayMs);
  }
  return days;
}

test('the first message about a problem postpones the reminder of the fix that it explains', async () => {
  assert.deepEqual(await listDaysOfExposureMessages({}), [13]);
});

test('a new problem without a message postpones no reminder', async () => {
  assert.deepEqual(await listDaysOfExposureMessages({ followsOfflineNode: true }), [9]);
});

test('the result of a run that has missed a start lists the problems that this leaves', async () => {
  const site = new Site();
  site.problems = [buildProblem('unpatched')];
  assert.deepEqual(await site.finish({ hasMissedStart: true }, 'info'), ['warning: wiki was not patched']);
  assert.match(JSON.stringify(site.last[0]?.facts), /1 MiB free/);
});

test('a retry keeps the warnings of the machines that it leaves out', async () => {
  const site = new Site();
  await site.finish(withWarnings('a'));
  await site.finish({ completedMachines: [wiki] });
  assert.deepEqual(await site.finish(withWarnings('a')), []);
});

const reminder = 'error: still open: ct 110 (wiki), needs repair';
for (const [what, schedule, endsProblem, isReminded] of [
  ['a routine result', nightly, false, true],
  ['a routine result that ends a problem', nightly, true, false],
  ['a monthly result', monthly, false, false],
] as const)
  test(`${what} is ${isReminded ? '' : 'not '}followed by a reminder that is due`, async () => {
    const site = new Site();
    const damage = buildProblem('damage', { run: 'earlier' });
    site.problems = [damage, ...(endsProblem ? [buildProblem('unpatched', { machine: 'nas', vmid: 111 })] : [])];
    await site.refresh();
    await site.clock.pass(7 * dayMs);
    site.problems = [damage];
    const sent = await site.call(async (filter) => [
      ...(await filter.filterResult(message, { ...timerRun, ...withTurn(), schedule }, 'if-news')),
      ...(await filter.listProblemMessages(message)),
    ]);
    assert.deepEqual(sent.slice(1), isReminded ? [reminder] : []);
  });

const skippedWork = buildFinding('skipped-work', 'warning');
const patchedAround = { plan: upgradePlan, nodeLimits: [{ ...obstacle, nodes: ['pve2'], skips: 'reboot' }] } as const;

test('a nightly notice warns of an obstacle once, until a run has no longer had to patch around it', async () => {
  const site = new Site();
  const warning = ['warning: outcome'];
  const announce = (...findings: readonly Finding[]) => site.announce({ findings }, { severity: 'warning' });
  assert.deepEqual([await announce(skippedWork), await announce(skippedWork, buildFinding('backups', 'info'))], [warning, routine]);
  await site.finish(patchedAround);
  assert.deepEqual(await announce(skippedWork), routine);
  await site.finish({ plan: upgradePlan });
  assert.deepEqual([await announce(skippedWork), await announce({ ...skippedWork, subject: 'pve3' })], [warning, warning]);
});

test('the notice of a reboot warns of an obstacle once, but of a missing driver each time', async () => {
  const site = new Site();
  const plan = { ...emptyPlan, nodePlans: [track('pve1')] };
  const driver: Finding = { ...buildFinding('boot', 'warning'), subject: 'pve1', key: { kind: 'dkms', names: ['nvidia'] } };
  const announce = (...findings: readonly Finding[]) => site.announce({ plan, findings }, { severity: 'warning' });
  assert.deepEqual(
    [await announce(skippedWork), await announce(skippedWork), await announce(skippedWork, driver)],
    [['warning: outcome'], info, ['warning: outcome']],
  );
});

test('a run that has patched around an obstacle still ends the other notices and refusals', async () => {
  const site = new Site();
  const blocked = { findings: [buildFinding('quorum', 'blocker')] };
  await site.announce(blocked);
  await site.refuse(['skipped-work/pve2']);
  await site.finish(patchedAround);
  assert.deepEqual([await site.announce(blocked), await site.refuse(['skipped-work/pve2'])], [info, error]);
});

for (const [first, schedule, second, expected] of [
  ['missed', 'default', 'schedule/cluster', ['missed']],
  ['missed', 'default', 'quorum', ['missed', 'quorum']],
  ['missed', 'monthly', 'schedule/cluster', ['missed', 'schedule/cluster']],
  ['quorum', 'default', 'schedule/cluster', ['quorum', 'schedule/cluster']],
] as const)
  test(`after ${first} of one schedule and ${second} of ${schedule}, the reminder lists ${expected.join(' and ')}`, async () => {
    const site = new Site();
    await site.refuse([first]);
    await site.refuse([second], { schedule });
    await site.refresh(7);
    const keys = site.last[0]?.facts.map(({ value }) => /rechecked ([\w/]+)/.exec(String(value))?.[1]);
    assert.deepEqual(keys, expected);
  });

test('each further version that has broken another guest is news', async () => {
  const site = new Site();
  const announce = (to: string) =>
    site.announce({
      plan: { ...emptyPlan, machines: [planTurn(['upgrade'], { suspects: [{ name: 'nginx', to, brokenMachines: ['nas'] }] })] },
    });
  assert.deepEqual([await announce('2'), await announce('3')], [info, info]);
});
