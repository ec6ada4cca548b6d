import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readControlRequest } from '../../../src/engine/requests/control-requests.ts';
import type { RunOptions } from '../../../src/engine/run-execution/execute-run.ts';
import { readLastStartAttempt } from '../../../src/engine/stored-runs/last-start.ts';
import { saveApproval } from '../../../src/engine/approval/approval.ts';
import type { StateStore } from '../../../src/ports/store.ts';
import { findPlanByDigest, readNewestFullPlan, savePlanByDigest } from '../../../src/engine/approval/saved-plans.ts';
import type { PreflightCheckScope, Runtime } from '../../../src/engine/context/runtime.ts';
import { waitUntilRunMayStart, type RunStartDecision } from '../../../src/engine/start-and-resume/await-admission.ts';
import { UnreadableStateError } from '../../../src/engine/errors/transient-errors.ts';
import type { RunTrigger } from '../../../src/gates/admission/admission.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import { patchRunStages } from '../../../src/stages/index.ts';
import { EngineHarness } from '../harness.ts';
import { buildNodeStep, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { withScope, withSpec } from '../../builders/run-spec.ts';

const timer: RunTrigger = { kind: 'timer' };
const anyPlan = { timer: 'any-plan' };
const approvedPlans = { timer: 'approved-plans' };
const problem: Finding = { check: 'quorum', severity: 'blocker', subject: 'pve2', headline: 'pve2 is offline', evidence: '', advice: '' };
const backup: Finding = { ...problem, headline: 'a backup is running', passes: true };
const warning = (id: string): Finding => ({ ...problem, severity: 'warning', id });

type Check = (elapsedS: number, scope: PreflightCheckScope) => readonly Finding[];

/** Creates a cluster whose checks report what `check` returns. Reading it takes no time, so that the times of the checks are exact. */
async function createStart(config: object, check: Check = () => []) {
  const checks: { readonly atS: number; readonly scope: PreflightCheckScope }[] = [];
  const waits: (readonly [what: string, remainingS: number])[] = [];
  const stop = new AbortController();
  const discovery: { error?: Error } = {};
  let cluster: ReturnType<Runtime['stages']['nodes']['discover']> | undefined;
  const harness: EngineHarness = await EngineHarness.create({
    config,
    later: [],
    nodes: {
      discover: (runtime) => (discovery.error ? Promise.reject(discovery.error) : (cluster ??= patchRunStages.nodes.discover(runtime))),
      check: (_cluster, _config, scope) => {
        const atS = Math.floor(harness.elapsedMs / 1000);
        checks.push({ atS, scope });
        return check(atS, scope);
      },
    },
  });
  const start = (trigger: RunTrigger, more: Partial<RunOptions> = {}, runtime = harness.runtime): Promise<RunStartDecision> => {
    const options = { only: [], trigger, stop: stop.signal, onEvent: () => undefined, onFindings: () => undefined, ...more };
    return harness.drive(waitUntilRunMayStart(runtime, options));
  };
  const onWait: NonNullable<RunOptions['onWait']> = (findings, remainingMs) =>
    void waits.push([findings.map(({ headline }) => headline).join(), Math.round(remainingMs / 1000)]);
  const countRefreshes = (): number => harness.commands.filter((command) => /^pve2: .* update$/.test(command)).length;
  return { harness, store: harness.runtime.ports.store, checks, waits, stop, discovery, start, onWait, countRefreshes };
}

function summarize(decision: RunStartDecision): readonly (string | undefined)[] {
  if (decision.kind === 'begin') return ['begin', decision.approved];
  return decision.kind === 'blocked' ? ['blocked', ...decision.findings.map(({ headline }) => headline)] : [decision.kind];
}

async function findRefusedDigest(decision: RunStartDecision, store: StateStore): Promise<string> {
  assert.equal(decision.kind, 'blocked');
  return /-(\w{12})\.json$/.exec((await store.list('plans')).join())?.[1] ?? assert.fail('no plan was saved');
}

test('lets an operator begin after one check, bound to the requested plan, and leaves a pending request alone', async () => {
  const { harness, store, start, checks, countRefreshes } = await createStart(approvedPlans);
  await harness.drive(harness.request('pause'));
  const decision = await start({ kind: 'operator', plan: '0123456789ab' }, { only: ['pve2'] });
  assert.equal(decision.kind, 'begin');
  assert.deepEqual([decision.approved, countRefreshes(), await readControlRequest(store)], ['0123456789ab', 0, 'pause']);
  assert.deepEqual(checks, [{ atS: 0, scope: { run: decision.run, only: ['pve2'], accepted: [] } }]);
});

test('refuses an operator at once', async () => {
  const { harness, start } = await createStart({}, () => [backup]);
  assert.deepEqual([summarize(await start({ kind: 'operator' })), harness.elapsedMs], [['blocked', 'a backup is running'], 0]);
});

test('gives the run an id that no stored run has', async () => {
  const { harness, start } = await createStart({});
  const draws = ['aaaa', 'bbbb'];
  const random = { ...harness.runtime.ports.random, hex: () => draws.shift() ?? assert.fail('too many draws') };
  const runtime = { ...harness.runtime, ports: { ...harness.runtime.ports, random } };
  harness.disk.files.set('runs/20260301-0400-aaaa/journal.jsonl', '');
  const decision = await start({ kind: 'operator' }, {}, runtime);
  assert.equal(decision.kind, 'begin');
  assert.equal(decision.run, '20260301-0400-bbbb');
});

const acceptances: readonly [what: string, reported: readonly Finding[], refreshes: number][] = [
  ['every accepted finding is reported', [warning('a'), warning('b')], 0],
  ['an accepted finding is not reported yet', [warning('a'), warning('c')], 1],
  ['the run is blocked anyway', [warning('a'), problem], 0],
];
for (const [what, reported, refreshes] of acceptances)
  test(`${refreshes === 0 ? 'does not refresh' : 'refreshes'} the package lists if ${what}`, async () => {
    const { store, start, checks, countRefreshes } = await createStart({}, () => reported);
    await start({ kind: 'operator', accept: ['a', 'b'] });
    assert.equal(countRefreshes(), refreshes);
    assert.deepEqual(
      checks.slice(1).map(({ scope }) => [scope.refreshed, scope.accepted]),
      refreshes === 0 ? [] : [[true, ['a', 'b']]],
    );
    assert.equal(await readNewestFullPlan(store), undefined);
  });

test('refuses the timer a plan until it is approved, and then binds the run to it', async () => {
  const { harness, store, start } = await createStart(approvedPlans);
  const refusal = await start(timer);
  assert.deepEqual(summarize(refusal), ['blocked', 'no plan is approved for the timer']);
  assert.equal((await readNewestFullPlan(store))?.plan.nodePlans.length, 3);
  const digest = await findRefusedDigest(refusal, store);
  await harness.drive(saveApproval(store, { digest, atMs: 0 }));
  assert.deepEqual(summarize(await start(timer)), ['begin', digest]);
});

for (const [what, only, scope] of [
  ['nodes', ['pve2'], {}],
  ['stages', [], { stages: ['pve'] }],
  ['targets', [], { targets: { requested: ['tag:web'], nodes: [], machines: [], unpatchedGuests: [] } }],
] as const)
  test(`saves a plan for selected ${what} for approval, but not as the plan of the whole cluster`, async () => {
    const { harness, store, start } = await createStart(approvedPlans);
    const digest = await findRefusedDigest(
      await start(timer, { only }, { ...harness.runtime, config: { ...harness.runtime.config, ...withScope({ only, ...scope }) } }),
      store,
    );
    assert.notEqual(await findPlanByDigest(store, digest), undefined);
    assert.equal(await readNewestFullPlan(store), undefined);
  });

test('checks every ten seconds, and refuses the timer after two minutes without refreshing the package lists', async () => {
  const { start, checks, countRefreshes } = await createStart(approvedPlans, () => [problem]);
  assert.deepEqual([summarize(await start(timer)), countRefreshes()], [['blocked', 'pve2 is offline'], 0]);
  assert.deepEqual([checks.length, checks[1]?.atS, checks.at(-1)?.atS], [13, 10, 120]);
});

test('waits for a backup, gives what follows it two more minutes, and reports each change once', async () => {
  const { store, start, onWait, waits, checks } = await createStart({ ...anyPlan, deadlines: { drain: 30 } }, (s) => [
    s < 200 ? backup : problem,
  ]);
  assert.deepEqual(summarize(await start(timer, { onWait })), ['blocked', 'pve2 is offline']);
  assert.deepEqual(waits, [
    ['a backup is running', 1800],
    ['pve2 is offline', 110],
  ]);
  assert.equal(checks.at(-1)?.atS, 310);
  const attempt = await readLastStartAttempt(store);
  assert.deepEqual([attempt?.state, attempt?.findings[0]?.headline], ['waiting', 'pve2 is offline']);
});

test('checks less often during a long backup, and gives up at deadlines.drain', async () => {
  const { start, checks } = await createStart({ ...anyPlan, deadlines: { drain: 40 } }, () => [backup]);
  assert.deepEqual(summarize(await start(timer)), ['blocked', 'a backup is running']);
  const [earlier = 0, later = 0, last] = checks.slice(-3).map(({ atS }) => atS);
  assert.deepEqual([later - earlier, last], [60, 2400]);
});

test('gives up when the window closes', async () => {
  const { start, checks } = await createStart({ ...anyPlan, windows: ['sun 03:00-04:05'], time_zone: 'UTC' }, () => [backup]);
  assert.equal((await start(timer)).kind, 'blocked');
  assert.equal(Math.round((checks.at(-1)?.atS ?? 0) / 60), 5);
});

test('refreshes the package lists only once a minute for a problem that they reveal', async () => {
  const { start, countRefreshes } = await createStart(approvedPlans, (_s, { refreshed }) => (refreshed ? [problem] : []));
  assert.deepEqual([summarize(await start(timer)), countRefreshes()], [['blocked', 'pve2 is offline'], 3]);
});

test('keeps waiting while the cluster cannot be read, and begins once the problem has cleared', async () => {
  const { harness, start, discovery, checks } = await createStart(anyPlan, (s) => (s === 0 ? [backup] : []));
  harness.after(5000, () => (discovery.error = new UnreadableStateError('no answer')));
  harness.after(25_000, () => delete discovery.error);
  assert.deepEqual([summarize(await start(timer)), checks.at(-1)?.atS], [['begin', undefined], 30]);
});

test('does not hide a bug during the wait', async () => {
  const { harness, start, discovery } = await createStart(anyPlan, () => [problem]);
  harness.after(5000, () => (discovery.error = new TypeError('a bug')));
  await assert.rejects(start(timer), TypeError);
});

type Start = Awaited<ReturnType<typeof createStart>>;
const endings: readonly [what: string, kind: string, atS: number, act: (start: Start) => unknown][] = [
  ['a cluster hold', 'held', 10, ({ harness }) => harness.world.node('pve1').files.set('/etc/proxroll/maintenance', 'reason: audit\n')],
  ['a request to pause', 'wait-cancelled', 5, ({ harness }) => harness.request('pause')],
  ['a request to cancel', 'wait-cancelled', 5, ({ harness }) => harness.request('cancel')],
  ['the end of the process', 'wait-cancelled', 3, ({ stop }) => stop.abort()],
];
for (const [what, kind, atS, act] of endings)
  test(`${what} ends the wait just before the problem clears, and leaves nothing behind`, async () => {
    const start = await createStart(anyPlan, (s) => (s === 0 ? [backup] : []));
    const { harness, store } = start;
    harness.after(3000, () => act(start));
    assert.deepEqual([(await start.start(timer)).kind, Math.floor(harness.elapsedMs / 1000)], [kind, atS]);
    assert.deepEqual([await readControlRequest(store), await readLastStartAttempt(store)], ['nothing', undefined]);
  });

test('does not let the timer begin if it is cancelled while it plans', async () => {
  const { harness, start } = await createStart(approvedPlans);
  harness.after(100, () => harness.request('cancel'));
  assert.deepEqual(await start(timer), { kind: 'wait-cancelled' });
});

function withNodeStage(runtime: Runtime, methods: Partial<Runtime['stages']['nodes']>): Runtime {
  return { ...runtime, stages: { ...runtime.stages, nodes: { ...runtime.stages.nodes, ...methods } } };
}

function listLimits(decision: RunStartDecision): readonly string[] | string {
  return decision.kind === 'begin' ? decision.limits.map(({ skips, nodes }) => `${skips} ${nodes.join()}`) : decision.kind;
}

test('only the timer leaves out the work that stays blocked', async () => {
  const { harness, start } = await createStart({ ...anyPlan, deadlines: { drain: 1 } });
  const runtime = withNodeStage(harness.runtime, {
    check: (_cluster, { nodeLimits }) => (nodeLimits === undefined ? [problem] : []),
    decideLimits: (_cluster, _config, { refreshed }) => (refreshed === true ? [] : [{ ...problem, nodes: ['pve2'], skips: 'node' }]),
  });
  assert.deepEqual(listLimits(await start(timer)), []);
  assert.deepEqual(listLimits(await start(timer, {}, runtime)), ['node pve2']);
  assert.equal(listLimits(await start({ kind: 'operator' }, {}, runtime)), 'blocked');
});

const upgradeOnly = buildTestPlan();
const rebootSteps = ['upgrade', 'stop-guests', 'reboot'].map((kind) => buildNodeStep(kind, { machine: 'pve2' }));
const stoppingDb = buildTestPlan({ nodePlans: [buildTestNodePlan({ steps: rebootSteps })] });
for (const [what, reduced, finding, expected] of [
  ['approved work', upgradeOnly, warning('a'), ['reboot pve2']],
  ['no work', buildTestPlan({ nodePlans: [] }), warning('a'), 'blocked'],
  ['other unapproved work', buildTestPlan({ nodePlans: [buildTestNodePlan({ node: 'pve3' })] }), warning('a'), 'blocked'],
  ['approved work, but a check blocks the full plan', upgradeOnly, problem, 'blocked'],
] as const)
  test(`the timer ${expected === 'blocked' ? 'is refused' : 'begins'} if skipping an unapproved shutdown leaves ${what}`, async () => {
    const { harness, store, start, countRefreshes } = await createStart({
      ...approvedPlans,
      deadlines: { drain: 1 },
      guests: { policy: { all: 'shutdown' } },
    });
    await harness.drive(saveApproval(store, { digest: await harness.drive(savePlanByDigest(store, upgradeOnly)), atMs: 0 }));
    const runtime = withNodeStage(
      { ...harness.runtime, config: { ...harness.runtime.config, ...withSpec({ approval: { plan: upgradeOnly } }) } },
      {
        plan: (_cluster, { nodeLimits }) => (nodeLimits === undefined ? stoppingDb : reduced),
        check: (_cluster, { nodeLimits }, { refreshed }) => (refreshed === true && nodeLimits === undefined ? [finding] : []),
        decideLimits: (_cluster, _config, { refreshed }) => (refreshed === true ? [] : assert.fail('the lists are fresh')),
      },
    );
    const decision = await start(timer, {}, runtime);
    assert.deepEqual(listLimits(decision), expected);
    if (decision.kind === 'blocked') assert.deepEqual(decision.findings[0], finding);
    else assert.equal(countRefreshes(), 1);
  });

test('refreshes the package lists once a minute at first, while they show a problem', async () => {
  const { harness, start, countRefreshes } = await createStart({ ...approvedPlans, deadlines: { drain: 4 } }, (_atS, { refreshed }) =>
    refreshed === true ? [backup] : [],
  );
  await harness.advance(3_600_000);
  await start(timer);
  assert.equal(countRefreshes(), 5);
});
