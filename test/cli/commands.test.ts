import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CliActions, CliEnvironment, GlobalCliOptions, RunCommandOutcome } from '../../src/cli/interfaces.ts';
import { configSchema } from '../../src/config/schema.ts';
import type { Finding } from '../../src/model/run/finding.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { at, toJournalEntries, plan, toRunState, untilFinished, untilPaused, untilReboot } from '../report/run-fixtures.ts';
import { formatHoldFile, isHoldActive } from '../../src/model/holds-and-freezes/holds-and-freezes.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import { applyJournalEntry } from '../../src/engine/journal/run-state-reducer.ts';
import { computePlanDigest } from '../../src/model/plan/plan-digest.ts';
import type { Plan } from '../../src/model/plan/plan.ts';
import { clusterState } from '../builders/cluster.ts';
import { runFakeCli } from './fake-environment.ts';

/** Splits the output of a command into its result and the code of its error. */
function parseResult(out: string): readonly [result: object, code: string | undefined] {
  const { error, ...result } = JSON.parse(out) as { readonly error?: { readonly code: string } };
  return [result, error?.code];
}

const blocker: Finding = {
  check: 'quorum',
  severity: 'blocker',
  subject: 'cluster',
  headline: 'no quorum',
  evidence: '1 of 3',
  advice: 'bring pve3 back',
};
const warning: Finding = {
  check: 'zfs',
  severity: 'warning',
  subject: 'pve2',
  headline: 'a pool is full',
  evidence: '91 %',
  advice: 'free space',
};

const paused = toRunState(untilPaused);
const finished = toRunState(untilFinished);
const running = toRunState(untilReboot);

function checking(...findings: readonly Finding[]): Partial<CliActions> {
  return { ...stored(undefined), check: () => Promise.resolve({ cluster: clusterState(), findings, plan }) };
}

function planning(...findings: readonly Finding[]): Partial<CliActions> {
  return { readRuns: () => Promise.resolve([]), plan: () => Promise.resolve({ cluster: clusterState(), findings, plan }) };
}

function stored(state: RunState | undefined, carried = false): Partial<CliActions> {
  return {
    readRuns: () => Promise.resolve(state === undefined ? [] : [{ kind: 'read', state }]),
    isServiceActive: () => Promise.resolve(carried),
    holds: () => Promise.resolve([]),
    readLastStart: () => Promise.resolve(undefined),
    readSchedules: () => Promise.resolve(undefined),
  };
}

const started: Partial<CliActions> = {
  startService: () => Promise.resolve(),
  followRun: (onEntry) => {
    let state: RunState | undefined;
    for (const entry of toJournalEntries(untilFinished)) onEntry(entry, (state = applyJournalEntry(state, entry)));
    return Promise.resolve({ kind: 'ended', state: finished });
  },
};

test('check does not say that there is nothing to do for machines that it has not asked', async () => {
  const check = () => Promise.resolve({ cluster: clusterState(), findings: [], plan: { ...plan, nodePlans: [], skippedMachines: [] } });
  const print = async (keys: object) => {
    const environment = { readConfig: () => Promise.resolve({ config: configSchema.parse(keys) }) };
    return (await runFakeCli(['check'], { actions: { ...checking(), check }, environment })).out;
  };
  assert.equal(await print({}), 'Ready: nothing to do.\n');
  for (const keys of [{ guests: { patch: { all: true } } }, { machines: { nas: { kind: 'omv', host: '192.0.2.5' } } }])
    assert.equal(await print(keys), 'Ready: nothing to do on the nodes.\nFor the guests and other machines, see: proxroll plan\n');
});

test('check exits 0 when nothing blocks, even with warnings', async () => {
  const { exit, out, err } = await runFakeCli(['check'], { actions: checking(warning) });
  assert.match(out, /^Ready: 2 nodes, \d+ packages?, \d reboots?, no estimate yet, 1 warning\.\n/);
  assert.deepEqual({ exit, err }, { exit: 0, err: '' });
});

const standings: readonly [state: string, runs: Partial<CliActions>, exit: number, told: RegExp][] = [
  [
    'a run that is paused',
    stored(paused),
    4,
    /run \S+ is paused \[lock\] seen: pve2 has not rejoined the cluster fix: look at the console of pve2, then: proxroll resume or cancel it: proxroll cancel/,
  ],
  ['a run that was interrupted', stored(running), 4, /run \S+ was interrupted \[lock\] fix: continue it: proxroll resume or cancel it/],
  ['a run that is going on', stored(running, true), 5, /run \S+ is in progress \[lock\] fix: watch it with: proxroll status --follow/],
];
for (const [state, runs, exit, reported] of standings)
  test(`check and plan report that ${state} blocks a new run, and plan does not offer one`, async () => {
    const commands = [
      await runFakeCli(['check'], { actions: { ...checking(warning), ...runs } }),
      await runFakeCli(['plan'], { actions: { ...planning(warning), ...runs } }),
    ];
    for (const { out, exit: code } of commands) {
      assert.match(out, /A run cannot start: 1 reason, 1 warning\./);
      assert.match(out.replaceAll(/\s+/g, ' '), reported);
      assert.doesNotMatch(out, /To run exactly this/);
      assert.equal(code, exit);
    }
    const dry = await runFakeCli(['run', '--dry-run'], { actions: { ...ending({ kind: 'blocked', findings: [blocker] }), ...runs } });
    assert.equal(dry.exit, exit);
    const { out } = await runFakeCli(['check', '--json'], { actions: { ...checking(), ...runs } });
    const { blocked, findings } = JSON.parse(out) as { blocked: boolean; findings: readonly Finding[] };
    assert.deepEqual([blocked, findings.map(({ check, severity }) => `${check} ${severity}`)], [true, ['lock blocker']]);
  });

test('check reports that any unreadable journal blocks a run, even an older one', async () => {
  const damagedRun = { kind: 'damaged' as const, run: 'r', detail: 'line 3 is not JSON' };
  for (const runs of [[damagedRun], [damagedRun, { kind: 'read' as const, state: finished }]]) {
    const { exit, out } = await runFakeCli(['check'], { actions: { ...checking(), readRuns: () => Promise.resolve(runs) } });
    assert.match(
      out,
      /^A run cannot start: 1 reason\.\n\n {2}unknown {2}the journal of run r cannot be read \[lock\]\n {11}seen: line 3 is not JSON\n/,
    );
    assert.equal(exit, 3);
  }
});

test('check still runs when the newest journal is unreadable', async () => {
  const actions = {
    ...checking(),
    readRuns: () => Promise.resolve([{ kind: 'damaged' as const, run: 'r', detail: 'line 3 is not JSON' }]),
  };
  const { exit, out } = await runFakeCli(['check'], { actions: { ...actions, ...checking(warning), readRuns: actions.readRuns } });
  assert.match(out, /warning {2}pve2: a pool is full/);
  assert.equal(exit, 3);
});

test('check exits 3 when a finding blocks', async () => {
  assert.equal((await runFakeCli(['check'], { actions: checking(warning, blocker) })).exit, 3);
});

test('check exits 3 when something is unknown', async () => {
  assert.equal((await runFakeCli(['check'], { actions: checking({ ...blocker, severity: 'unknown' }) })).exit, 3);
});

test('check --json prints the same findings as data', async () => {
  const { exit, out } = await runFakeCli(['check', '--json'], { actions: checking(warning, blocker) });
  assert.deepEqual(parseResult(out), [{ blocked: true, findings: [blocker, warning] }, 'blocked']);
  assert.equal(exit, 3);
});

test('plan shows the plan and its blockers', async () => {
  const { exit, out } = await runFakeCli(['plan'], { actions: planning(blocker) });
  assert.match(out, /^nodes, one at a time\n[^]*\nA run cannot start: 1 reason\.\n/);
  assert.equal(exit, 3);
});

test('plan --changes lists every package with its changelog, or why there is none', async () => {
  const written = [
    {
      name: 'openssl',
      from: '3.5.1-1',
      to: '3.5.1-1+deb13u1',
      security: true,
      nodes: ['pve1', 'pve2'],
      changelog: knownValue('openssl (3.5.1-1+deb13u1) trixie-security; urgency=medium\n\n  * CVE-2026-1'),
    },
    { name: 'pve-manager', to: '9.1.2', security: false, nodes: ['pve2'], changelog: unknownValue('Could not resolve the host') },
  ];
  const actions = { ...planning(), fetchChangelogs: () => Promise.resolve(written) };
  const { out } = await runFakeCli(['plan', '--changes'], { actions });
  assert.match(
    out,
    /^openssl 3\.5\.1-1 → 3\.5\.1-1\+deb13u1, security \(pve1, pve2\)\n    openssl \(3\.5\.1-1\+deb13u1\)[^]*\n {6}\* CVE-2026-1\n/,
  );
  assert.match(out, /\npve-manager new, 9\.1\.2 \(pve2\)\n    no changelog: Could not resolve the host\n/);
  assert.match(out, /To run exactly this plan:/);
  const { changes } = JSON.parse((await runFakeCli(['plan', '--changes', '--json'], { actions })).out) as { changes: unknown };
  assert.deepEqual(changes, [written[0], { ...written[1], changelog: { known: false, reason: 'Could not resolve the host' } }]);
});

test('plan passes on each requested node once', async () => {
  const { asked } = await runFakeCli(['plan', '--node', 'pve2', '--node', 'pve3', '--node', 'pve2', '--json'], { actions: planning() });
  assert.deepEqual(asked, ['readRuns', 'plan {"nodes":["pve2","pve3"]}']);
});

const digest = computePlanDigest(plan);
const otherPlan: Plan = { ...plan, nodePlans: plan.nodePlans.slice(1) };

test('plan prints its digest only when the plan can be run', async () => {
  assert.match(
    (await runFakeCli(['plan'], { actions: planning() })).out,
    new RegExp(`\nTo run exactly this plan: proxroll run --plan ${digest}\n$`),
  );
  assert.doesNotMatch((await runFakeCli(['plan'], { actions: planning(blocker) })).out, /--plan/);
  const { out } = await runFakeCli(['plan', '--json'], { actions: planning() });
  const { plan: printed, ...others } = JSON.parse(out) as {
    readonly plan: { readonly nodePlans: readonly { node: string; packages: unknown }[]; readonly skippedMachines: unknown };
  };
  const interruptions = ['pve2', 'pve1'].map((title) => ({ title, kind: 'node', turn: title, effect: 'restart', certainty: 'certain' }));
  assert.deepEqual(others, { digest, blocked: false, findings: [], interruptions });
  assert.deepEqual(
    printed.nodePlans.map(({ node, packages }) => [node, packages]),
    plan.nodePlans.map(({ node, set }) => [node, set]),
  );
  assert.deepEqual(printed.skippedMachines, [{ subject: 'pve3', reason: 'nothing pending, no reboot due', upToDate: true }]);
});

test('plan diff lists the differences per node between stored, file and fresh plans', async () => {
  const { exit, out } = await runFakeCli(['plan', 'diff', digest, 'now'], {
    actions: {
      readSavedPlan: () => Promise.resolve(plan),
      plan: () => Promise.resolve({ cluster: clusterState(), findings: [], plan: otherPlan }),
    },
  });
  assert.equal(exit, 0);
  assert.match(out, /^order\n {2}- pve2, pve1\n {2}\+ pve1\npve2\n {2}- steps: /);
  const json = await runFakeCli(['plan', 'diff', digest, digest, '--json'], { actions: { readSavedPlan: () => Promise.resolve(plan) } });
  assert.deepEqual(JSON.parse(json.out), []);
  const file = JSON.stringify({ digest, plan });
  const same = await runFakeCli(['plan', 'diff', digest, '/tmp/plan.json'], {
    actions: { readSavedPlan: () => Promise.resolve(plan) },
    environment: { readText: () => Promise.resolve(file) },
  });
  assert.equal(same.out, 'The plans are identical.\n');
});

test('plan diff rejects input that is not a plan', async () => {
  const { exit, err } = await runFakeCli(['plan', 'diff', 'a.json', 'b.json'], {
    environment: { readText: () => Promise.resolve('{"plan": 1}') },
  });
  assert.equal(exit, 2);
  assert.match(err, /a\.json does not contain a plan/);
});

const noSavedPlan = { readSavedPlan: () => Promise.resolve(undefined) };

test('run --plan starts without prompting when the plan is unchanged', async () => {
  const { exit, asked } = await runFakeCli(['run', '--plan', digest], { actions: { ...planning(), ...started, ...noSavedPlan } });
  assert.equal(exit, 0);
  assert.deepEqual(asked, [
    'readRuns',
    'plan {"nodes":[],"trigger":{"kind":"operator","plan":"4cc1b19515a6"}}',
    'readSavedPlan',
    'readRuns',
    `startService {"nodes":[],"plan":"${digest}"}`,
    'followRun',
  ]);
});

test('run --plan starts nothing and shows the difference when the cluster has changed', async () => {
  const { exit, err, asked } = await runFakeCli(['run', '--plan', '0123456789ab'], {
    actions: { ...planning(), ...noSavedPlan, describePlanDifference: () => Promise.resolve('new: pve2: vm 105: live-migration') },
  });
  assert.equal(exit, 3);
  assert.match(err, /plan 0123456789ab is out of date/);
  assert.match(err.replaceAll(/\s+/g, ' '), /seen: new: pve2: vm 105: live-migration next: .* --plan [0-9a-f]{12}/);
  assert.ok(!asked.some((name) => name.startsWith('startService')));
});

test('run --dry-run --plan rejects an outdated plan', async () => {
  const actions: Partial<CliActions> = {
    ...noSavedPlan,
    startOrResume: () => Promise.resolve({ kind: 'dry-run', findings: [], plan, refused: 'pve2: apt-get update' }),
    describePlanDifference: () => Promise.resolve('new: pve2: vm 105: live-migration'),
  };
  const same = await runFakeCli(['run', '--dry-run', '--plan', digest], { actions });
  assert.deepEqual([same.exit, /Dry run: nothing was changed/.test(same.out)], [0, true]);
  const other = await runFakeCli(['run', '--dry-run', '--plan', '0123456789ab'], { actions });
  assert.match(other.err, /plan 0123456789ab is out of date/);
  assert.deepEqual([other.exit, other.out], [3, '']);
});

const silentBefore: readonly [argv: string, actions: Partial<CliActions>, exit: number, json: object][] = [
  ['resume', stored(finished), 0, { changed: false, phase: 'none' }],
  [
    'cancel',
    { cancel: () => Promise.resolve('nothing'), readSchedules: () => Promise.resolve(undefined) },
    0,
    { changed: false, phase: 'none' },
  ],
  [
    'cancel --no-follow',
    { cancel: () => Promise.resolve('accepted'), readSchedules: () => Promise.resolve(undefined) },
    0,
    { cancelling: true },
  ],
  [
    'cancel',
    { ...stored(undefined), cancel: () => Promise.resolve('nothing'), readSchedules: () => Promise.resolve(undefined) },
    0,
    { changed: false, phase: 'none' },
  ],
  ['pause', { sendControlRequest: () => Promise.resolve('delivered') }, 0, { request: 'pause', delivered: true }],
  [
    'pause',
    { ...stored(finished), sendControlRequest: () => Promise.resolve('idle') },
    0,
    { request: 'pause', delivered: false, phase: 'none' },
  ],
  [
    'pause',
    { ...stored(paused), sendControlRequest: () => Promise.resolve('idle') },
    4,
    { request: 'pause', delivered: false, phase: 'paused', run: '20261122-0400-3fa9' },
  ],
  ['run --yes', planning(blocker), 3, { changed: false, outcome: 'blocked', findings: [blocker] }],
  [
    'run --yes',
    { ...planning(), startService: () => Promise.resolve(), followRun: () => Promise.resolve({ kind: 'no-run', log: ['busy'], exit: 5 }) },
    5,
    { changed: false, phase: 'none', exit: 5, log: ['busy'] },
  ],
];
for (const [argv, actions, exit, json] of silentBefore)
  test(`${argv} --json prints JSON when the result is ${JSON.stringify(json)}`, async () => {
    const called = await runFakeCli([...argv.split(' '), '--json'], { actions });
    const codes: Readonly<Record<number, string>> = { 3: 'blocked', 4: 'paused', 5: 'busy' };
    assert.deepEqual([called.exit, ...parseResult(called.out)], [exit, json, codes[exit]]);
  });

test('pauses a run even when the configuration is invalid', async () => {
  const { exit, out } = await runFakeCli(['pause'], {
    actions: { sendControlRequest: () => Promise.resolve('delivered') },
    environment: { readConfig: () => Promise.resolve({ problems: [problem] }) },
  });
  assert.deepEqual([exit, out], [0, 'The run pauses after the current step. Continue later with: proxroll resume\n']);
});

const nowhere = (code: string) => () => Promise.reject(Object.assign(new Error(`${code}: no such thing, open 'x'`), { code, path: 'x' }));
const namedFiles: readonly [argv: string, environment: Partial<CliEnvironment>, err: RegExp][] = [
  ['plan diff x now', { readText: nowhere('ENOENT') }, /^proxroll: x does not exist\n {4}next: specify the digest of a plan, "now"/],
  ['plan diff x now', { readText: nowhere('EISDIR') }, /^proxroll: x is a folder, not a file\n/],
  ['report -o x', { writeText: nowhere('ENOENT') }, /^proxroll: x was not written: its folder does not exist\n/],
  ['report --html -o x', { writeText: nowhere('EACCES') }, /^proxroll: x cannot be written: permission denied\n/],
  ['report --json -o x', { writeText: nowhere('ENOSPC') }, /^proxroll: x is incomplete: the disk is full\n/],
  ['report -o x', { writeText: nowhere('ENAMETOOLONG') }, /^proxroll: x could not be written\n {4}seen: ENAMETOOLONG/],
  ['bundle latest -o x', { writeBytes: nowhere('ENOTDIR') }, /^proxroll: x was not written: a part of its path is not a folder/],
];
for (const [argv, environment, reported] of namedFiles)
  test(`a file that cannot be used must be no bug: ${argv}, ${reported.source}`, async () => {
    const actions: Partial<CliActions> = {
      ...stored(finished),
      findRun: () => Promise.resolve('20261122-0400-3fa9'),
      readRun: () => Promise.resolve({ state: finished, entries: toJournalEntries(untilFinished) }),
      readRunFiles: () => Promise.resolve({}),
      redact: (text) => text,
    };
    const { exit, err } = await runFakeCli(argv.split(' '), { actions, environment });
    assert.match(err, reported);
    assert.equal(exit, 2);
  });

test('fails to write a report file when there is no run, except as JSON', async () => {
  const written: string[] = [];
  const writeText = (file: string, text: string) => Promise.resolve(void written.push(file, text));
  for (const argv of [
    ['report', '--html', '-o', 'x'],
    ['report', '-o', 'x'],
    ['report', '--html'],
  ]) {
    const { exit, out, err } = await runFakeCli(argv, { actions: stored(undefined), environment: { writeText } });
    assert.match(err, /^proxroll: there has been no run on this node yet, so there is no report to write\n/);
    assert.deepEqual([exit, out, written], [2, '', []]);
  }
  assert.equal((await runFakeCli(['report', '--json', '-o', 'x'], { actions: stored(undefined), environment: { writeText } })).exit, 0);
  assert.deepEqual(written, ['x', '{\n  "phase": "none",\n  "changed": false\n}\n']);
});

test('run starts nothing when it cannot prompt for confirmation', async () => {
  const { exit, err, out, asked } = await runFakeCli(['run'], { interactive: false });
  assert.match(
    err,
    /^proxroll: not started: confirmation requires an interactive terminal\n {4}next: to start the run without confirmation:\n +proxroll run --yes\n/,
  );
  assert.deepEqual({ exit, out, asked }, { exit: 2, out: '', asked: [] });
});

test('run --json does not prompt either', async () => {
  assert.equal((await runFakeCli(['run', '--json'], { interactive: true })).exit, 2);
});

test('run shows the plan, prompts, and starts only after a yes', async () => {
  const { exit, asked, out } = await runFakeCli(['run', '--node', 'pve2'], {
    interactive: true,
    answer: 'y',
    actions: { ...planning(warning), ...started },
  });
  assert.deepEqual(asked, [
    'readRuns',
    'plan {"nodes":["pve2"],"trigger":{"kind":"operator"}}',
    'Start this run? [y/N] ',
    'readRuns',
    'startService {"nodes":["pve2"],"plan":"4cc1b19515a6"}',
    'followRun',
  ]);
  assert.match(out, /^nodes, one at a time[^]*\npve1 has work left\.[^]*\npve2 was patched\.\n\nThe run took 6 min 43 s/);
  assert.equal(exit, 0);
});

for (const answer of ['', 'n', 'yeah', undefined])
  test(`run does not start on the answer ${JSON.stringify(answer)}`, async () => {
    const { exit, err, asked } = await runFakeCli(['run'], {
      interactive: true,
      ...(answer === undefined ? {} : { answer }),
      actions: planning(),
    });
    assert.deepEqual(asked, ['readRuns', 'plan {"nodes":[],"trigger":{"kind":"operator"}}', 'Start this run? [y/N] ']);
    assert.deepEqual({ exit, err }, { exit: 0, err: 'Nothing was started.\n' });
  });

test('run does not prompt when there is nothing to do', async () => {
  const idle = { ...plan, nodePlans: [] };
  const actions = { ...planning(), plan: () => Promise.resolve({ cluster: clusterState(), findings: [], plan: idle }) };
  const { exit, err, asked } = await runFakeCli(['run'], { interactive: true, answer: 'y', actions });
  assert.deepEqual(
    { exit, err, asked },
    { exit: 0, err: 'Nothing was started.\n', asked: ['readRuns', 'plan {"nodes":[],"trigger":{"kind":"operator"}}'] },
  );
});

test('run --yes does not prompt', async () => {
  const { asked, exit } = await runFakeCli(['run', '--yes'], { actions: { ...planning(), ...started } });
  assert.deepEqual(asked, [
    'readRuns',
    'plan {"nodes":[],"trigger":{"kind":"operator"}}',
    'readRuns',
    'startService {"nodes":[]}',
    'followRun',
  ]);
  assert.equal(exit, 0);
});

test('run does not prompt when a finding blocks', async () => {
  const { exit, asked } = await runFakeCli(['run'], { interactive: true, answer: 'y', actions: planning(blocker) });
  assert.deepEqual({ exit, asked }, { exit: 3, asked: ['readRuns', 'plan {"nodes":[],"trigger":{"kind":"operator"}}'] });
});

test('run does not start while another run is paused', async () => {
  const { exit, err } = await runFakeCli(['run', '--yes'], { actions: stored(paused) });
  assert.match(
    err.replaceAll(/\s+/g, ' '),
    /^proxroll: run 20261122-0400-3fa9 is paused, so nothing was started seen: pve2 has not rejoined the cluster next: look at the console of pve2, then: proxroll resume or cancel it: proxroll cancel $/,
  );
  assert.equal(exit, 4);
});

test('run does not start while another run is active', async () => {
  assert.equal((await runFakeCli(['run', '--yes'], { actions: stored(running, true) })).exit, 5);
});

test('run --yes --json prints only the result to stdout', async () => {
  const { out } = await runFakeCli(['run', '--yes', '--json'], { actions: { ...planning(), ...started } });
  assert.equal((JSON.parse(out) as { phase: string }).phase, 'finished');
});

function ending(outcome: RunCommandOutcome): Partial<CliActions> {
  return { startOrResume: () => Promise.resolve(outcome), setServiceStatus: () => undefined, readRuns: () => Promise.resolve([]) };
}

const outcomes: readonly [outcome: RunCommandOutcome, exit: number, service: RegExp, dry: RegExp][] = [
  [
    { kind: 'finished', state: finished },
    0,
    /^<6>run 20261122-0400-3fa9 of homelab: 2 nodes patched/,
    /^pve1 has work left\.[^]*\npve2 was patched\./,
  ],
  [{ kind: 'nothing-to-do', findings: [], plan: { ...plan, nodePlans: [] } }, 0, /^<6>nothing to do/, /Nothing to do: pve3\./],
  [{ kind: 'leaving', state: running }, 0, /^<6>pve1 is rebooting; the run continues when it is back/, /^pve1 is rebooting/],
  [{ kind: 'blocked', findings: [blocker] }, 3, /^<3>nothing was started: 1 problem found/, /^A run cannot start: 1 reason/],
  [
    { kind: 'paused', state: paused },
    4,
    /^<6>run 20261122-0400-3fa9 of homelab: paused/,
    /^pve2 has not rejoined the cluster, so patching waits for you \[rejoin\.deadline\]\./,
  ],
  [
    { kind: 'busy', holder: 'run x on pve2' },
    5,
    /^<3>nothing was started: run x on pve2 holds the cluster/,
    /^Nothing was started: run x on pve2 holds the cluster/,
  ],
  [
    { kind: 'dry-run', findings: [], plan, refused: 'pve2: apt-get update' },
    0,
    /^<6>this was a dry run, so the following was not executed: pve2: apt-get update/,
    /\nDry run: nothing was changed\. Package lists were not refreshed, so more updates may be pending\.\n$/,
  ],
];
for (const [outcome, exit, service, dry] of outcomes) {
  test(`the service exits ${exit} and logs with a priority when its run is ${outcome.kind}`, async () => {
    const called = await runFakeCli(['run', '--service'], { actions: ending(outcome) });
    assert.match(called.out, service);
    assert.ok(
      called.out
        .trimEnd()
        .split('\n')
        .every((line) => /^<[346]>/.test(line)),
    );
    assert.equal(called.exit, exit);
  });
  test(`a dry run that is ${outcome.kind} exits ${exit} and prints its result as text or JSON`, async () => {
    const called = await runFakeCli(['run', '--dry-run'], { actions: ending(outcome) });
    assert.match(called.out, dry);
    assert.equal(called.exit, exit);
    const json = await runFakeCli(['run', '--dry-run', '--json'], { actions: ending(outcome) });
    assert.equal((JSON.parse(json.out) as { outcome: string }).outcome, outcome.kind);
  });
}

test('the service does not fail on a requested pause, and explains the exit code of any other', async () => {
  const asked = { code: 'asked', headline: 'the run was asked to pause', evidence: '', advice: 'go on with: proxroll resume' } as const;
  const reported: string[] = [];
  const ends = (state: RunState) =>
    runFakeCli(['run', '--service'], {
      actions: { ...ending({ kind: 'paused', state }), setServiceStatus: (text) => void reported.push(text) },
    });
  const ordered = await ends(toRunState([...untilReboot, [210, { type: 'run.paused', ...asked }]]));
  assert.deepEqual([ordered.exit, /exit code/.test(ordered.out)], [0, false]);
  assert.equal(reported.at(-1), 'paused: the run was asked to pause; next: go on with: proxroll resume');
  const other = await ends(paused);
  assert.match(other.out, /\n<6>exit code 4 means "paused"; ignore the generic name that systemd shows for this exit code\n$/);
  assert.equal(other.exit, 4);
});

test('the service logs every event with its priority and reports its status to systemd', async () => {
  const reported: string[] = [];
  const { out } = await runFakeCli(['run', '--service'], {
    actions: {
      setServiceStatus: (text) => void reported.push(text),
      startOrResume: ({ onEvent, onFindings }) => {
        onFindings([warning, { ...warning, severity: 'info' }]);
        let state: RunState | undefined;
        for (const entry of toJournalEntries(untilPaused)) onEvent(entry, (state = applyJournalEntry(state, entry)));
        return Promise.resolve({ kind: 'paused', state: paused });
      },
    },
  });
  const written = out.split('\n');
  assert.equal(written[0], '<4>warning: pve2: a pool is full [zfs]; seen: 91 %; next: free space');
  assert.match(written[1] ?? '', /^<6>run 20261122-0400-3fa9 began on pve1/);
  assert.match(out, /\n<3>run paused at pve2 \[rejoin/);
  assert.equal(reported[0], 'inspecting Proxmox VE');
  assert.ok(reported.includes('0 of 2 nodes done; pve2: upgrade (2 packages pending)'));
});

test('logs every line of a service error with error priority', async () => {
  const { err, exit } = await runFakeCli(['run', '--service'], {
    actions: { setServiceStatus: () => undefined, startOrResume: () => Promise.reject(new Error('boom')) },
  });
  assert.ok(
    err
      .trimEnd()
      .split('\n')
      .every((line) => line.startsWith('<3>')),
  );
  assert.equal(exit, 1);
});

const statuses: readonly [obligation: string, actions: Partial<CliActions>, exit: number, out: RegExp, err: RegExp][] = [
  [
    'without any run it must say so',
    stored(undefined),
    6,
    /^The update status is unknown\..*\n\nThis test has no inventory\nThere has been no run on this node yet\. Preview a run: proxroll plan\n/,
    /^$/,
  ],
  [
    'of a finished run, but without update data, it must exit 6',
    stored(finished),
    6,
    /^The last run ended at 04:06\. 2 nodes were patched\./m,
    /^$/,
  ],
  [
    'of a paused run it must exit 4',
    stored(paused),
    4,
    /^A run is paused, and waits for you\.\n\npve2 has not rejoined [^;]* \[rejoin\.deadline\]\.\n[^;]*\n {4}proxroll resume\n[^;]* was paused at 04:25\.\n {2}It has not finished with pve2\. It has not begun with 1 node\./,
    /^$/,
  ],
  ['of a carried run it must exit 0', stored(running, true), 0, /running for 26 min 40 s/, /^$/],
  [
    'of a run that lost its carrier it must say so and exit 4',
    stored(running),
    4,
    /^A run was interrupted\..*\n\nrun \S+ of homelab: interrupted after 2026-11-22 04:03\n(?![^]*(waits for|expected end))/,
    /this run was interrupted; continue it: proxroll resume/,
  ],
];
for (const [obligation, actions, exit, out, err] of statuses)
  test(`status: ${obligation}`, async () => {
    const called = await runFakeCli(['status'], { actions });
    assert.match(called.out, out);
    assert.match(called.err, err);
    assert.equal(called.exit, exit);
    const json = JSON.parse((await runFakeCli(['status', '--json'], { actions })).out) as { phase: string };
    assert.match(json.phase, /^(none|running|paused|finished)$/);
  });

test('status lists holds with their expiry and reason, and nodes whose hold is unknown', async () => {
  const text = 'until: 2026-12-01T06:00:00.000Z\nreason: a disk is being replaced';
  const holds: CliActions['holds'] = () =>
    Promise.resolve([
      { node: 'pve2', known: true, path: '/etc/proxroll/hold', text },
      { node: 'pve3', known: false, why: 'pve3 does not answer' },
    ]);
  for (const state of [finished, undefined]) {
    const { out } = await runFakeCli(['status'], { actions: { ...stored(state), holds } });
    assert.match(
      out,
      /^pve2 is on hold \(\/etc\/proxroll\/hold: until: 2026-12-01T06:00:00\.000Z, reason: a\sdisk is being replaced\)\n {2}to release the hold:\n {4}proxroll unhold pve2$/m,
    );
    assert.match(out, /^cannot check whether pve3 is on hold: pve3 does not answer$/m);
  }
});

test('status --follow prints every event and exits with the outcome of the run', async () => {
  const { out, exit } = await runFakeCli(['status', '--follow'], { actions: { ...stored(running, true), ...started } });
  assert.match(
    out,
    /^04:00:00 {2}run 20261122-0400-3fa9 began[^]*\npve1 has work left\.[^]*\npve2 was patched\.\n\nThe run took 6 min 43 s/,
  );
  assert.equal(exit, 0);
});

const follows: readonly [obligation: string, followed: Awaited<ReturnType<CliActions['followRun']>>, exit: number, err: RegExp][] = [
  ['a run that pauses must exit 4', { kind: 'ended', state: paused }, 4, /^$/],
  ['a service that died must not be taken for a success', { kind: 'ended', state: running }, 1, /the service exited during the run/],
  [
    'a service that was blocked must show its words and its exit code',
    { kind: 'no-run', log: ['nothing was started'], exit: 3 },
    3,
    /^nothing was started\n/,
  ],
  ['a service that a signal ended must not be taken for a success', { kind: 'no-run', log: [], exit: 137 }, 1, /^\n$/],
  ['^C must say that the run goes on', { kind: 'interrupted' }, 0, /No longer watching; the run continues/],
];
for (const [obligation, followed, exit, err] of follows)
  test(`following: ${obligation}`, async () => {
    const called = await runFakeCli(['resume'], {
      actions: { ...stored(paused), startService: () => Promise.resolve(), followRun: () => Promise.resolve(followed) },
    });
    assert.match(called.err, err);
    assert.equal(called.exit, exit);
  });

test('following a run reports a reboot of the local node without failing', async () => {
  const own = toRunState(
    untilReboot.map(([seconds, event]) => [seconds, event.type === 'run.began' ? { ...event, node: 'pve2', bootId: 'b2' } : event]),
  );
  const called = await runFakeCli(['resume'], {
    actions: { ...stored(paused), startService: () => Promise.resolve(), followRun: () => Promise.resolve({ kind: 'ended', state: own }) },
  });
  assert.match(called.err, /pve2 is rebooting, which ends this session\. The run continues automatically/);
  assert.equal(called.exit, 0);
});

test('sends ^C only to the follower', async () => {
  const called = await runFakeCli(['resume'], {
    environment: {
      onInterrupt: (listener) => {
        listener();
        return () => undefined;
      },
    },
    actions: {
      ...stored(paused),
      startService: () => Promise.resolve(),
      followRun: (_onEntry, signal) => Promise.resolve(signal.aborted ? { kind: 'interrupted' } : { kind: 'idle' }),
    },
  });
  assert.match(called.err, /No longer watching/);
});

test('resume starts the service only when no process is executing the run', async () => {
  const free = await runFakeCli(['resume'], { actions: { ...stored(paused), ...started } });
  const carried = await runFakeCli(['resume'], { actions: { ...stored(running, true), ...started } });
  assert.deepEqual(
    [free.asked, carried.asked],
    [
      ['isServiceActive', 'readRuns', 'startService {"nodes":[],"run":"20261122-0400-3fa9"}', 'followRun'],
      ['isServiceActive', 'readRuns', 'followRun'],
    ],
  );
});

test('resume starts nothing without an unfinished run', async () => {
  const { err, exit, asked } = await runFakeCli(['resume'], { actions: stored(finished) });
  assert.deepEqual({ err, exit, asked }, { err: 'There is no paused run to resume.\n', exit: 0, asked: ['isServiceActive', 'readRuns'] });
});

test('status shows that a run is being cancelled, by whom, and what remains to undo', async () => {
  const { out } = await runFakeCli(['status'], { actions: stored({ ...paused, cancelling: { by: 'bob' } }, true) });
  assert.match(out, /^A run is in progress\..*\n\nrun \S+ of \S+: being cancelled by bob\n[^]*pve2 is in HA maintenance/);
  assert.doesNotMatch(out, /proxroll resume/);
});

const cancels: readonly [obligation: string, command: string, actions: Partial<CliActions>, asked: readonly string[], exit: number][] = [
  [
    'with a change to revert manually it must exit 4',
    'cancel',
    ends({ ...running, phase: 'abandoned' }),
    ['cancel', 'followRun', 'readSchedules'],
    4,
  ],
  [
    'with everything undone it must exit 0',
    'cancel',
    ends({ ...finished, phase: 'abandoned' }),
    ['cancel', 'followRun', 'readSchedules'],
    0,
  ],
];
for (const [obligation, command, actions, asked, exit] of cancels)
  test(`${command}: ${obligation}`, async () => {
    const called = await runFakeCli([command], { actions });
    assert.deepEqual([called.asked, called.exit], [asked, exit]);
  });

function ends(state: RunState): Partial<CliActions> {
  return {
    cancel: () => Promise.resolve('accepted'),
    readSchedules: () => Promise.resolve(undefined),
    followRun: () => Promise.resolve({ kind: 'ended', state }),
  };
}

test('changes lists the temporary changes of an unfinished run even after the clock was set back', async () => {
  const readRuns: CliActions['readRuns'] = () => Promise.resolve([paused, finished].map((state) => ({ kind: 'read', state })));
  const { out } = await runFakeCli(['changes'], { actions: { ...stored(paused), readRuns } });
  assert.equal(out, (await runFakeCli(['changes'], { actions: stored(paused) })).out);
  assert.notEqual(out, 'No temporary changes are in place.\n');
});

test('changes lists each temporary change with the command that undoes it', async () => {
  const { out } = await runFakeCli(['changes'], { actions: stored(paused) });
  assert.match(
    out,
    /^temporary changes of run \S+ on pve1\n {2}pve2 is in HA maintenance\n {4}since: 2026-11-22 04:00\n {4}by hand:\n +ha-manager crm-command node-maintenance disable pve2\n/,
  );
  assert.equal((await runFakeCli(['changes'], { actions: stored(undefined) })).out, 'No temporary changes are in place.\n');
});

test('history lists runs and shows a single run', async () => {
  const actions: Partial<CliActions> = {
    isServiceActive: () => Promise.resolve(false),
    mapRuns: (take) => Promise.resolve([take({ kind: 'read', state: finished })]),
    readRun: () => Promise.resolve({ state: finished, entries: toJournalEntries(untilFinished) }),
  };
  assert.match(
    (await runFakeCli(['history'], { actions })).out,
    /^run {17}began {13}outcome.*\n20261122-0400-3fa9 {2}2026-11-22 04:00 {2}finished/,
  );
  assert.match((await runFakeCli(['history', '20261122-0400-3fa9'], { actions })).out, /^2026-11-22 04:00:00 {2}run /);
  assert.equal(
    (JSON.parse((await runFakeCli(['history', '20261122-0400-3fa9', '--json'], { actions })).out) as unknown[]).length,
    untilFinished.length,
  );
});

test('exits 3 with a message when the newest run is unreadable', async () => {
  const actions: Partial<CliActions> = {
    readRuns: () => Promise.resolve([{ kind: 'damaged', run: 'r', detail: 'line 3 is not JSON' }]),
    isServiceActive: () => Promise.resolve(false),
    holds: () => Promise.resolve([]),
  };
  const { exit, err } = await runFakeCli(['status'], { actions });
  assert.match(err, /^proxroll: the journal of run r cannot be read\n {4}seen: line 3 is not JSON\n/);
  assert.equal(exit, 3);
});

const problem = { file: '/c.yaml', line: 2, column: 1, what: 'unknown key foo' };

test('config check prints every problem and exits 2', async () => {
  const { out, exit } = await runFakeCli(['config', 'check'], {
    environment: { readConfig: () => Promise.resolve({ problems: [problem, { ...problem, line: 3 }] }) },
  });
  assert.deepEqual({ out, exit }, { out: '/c.yaml:2:1: unknown key foo\n/c.yaml:3:1: unknown key foo\n', exit: 2 });
});

test('config check confirms a valid configuration', async () => {
  const out = 'The configuration is valid. All settings have their default values.\n';
  assert.deepEqual(await runFakeCli(['config', 'check']), { exit: 0, out, err: '', asked: [] });
});

for (const command of [
  'check',
  'plan',
  'status',
  'history',
  'changes',
  'resume',
  'cancel',
  'run --yes',
  'run --dry-run',
  'run --service',
  'config show',
  'config sudoers',
])
  test(`changes nothing when the configuration is invalid: ${command}`, async () => {
    const { exit, err, asked } = await runFakeCli(command.split(' '), {
      environment: { readConfig: () => Promise.resolve({ problems: [problem] }) },
    });
    assert.match(err, /the configuration has 1 problem; nothing was changed\n(<3>)? {2}\/c\.yaml:2:1: unknown key foo\n/);
    assert.deepEqual({ exit, asked }, { exit: 2, asked: [] });
  });

test('config show prints the effective values', async () => {
  assert.match((await runFakeCli(['config', 'show', '--all'])).out, /^ssh_user: root {2}# default$/m);
  assert.equal((JSON.parse((await runFakeCli(['config', 'show', '--json'])).out) as { drain: string }).drain, 'auto');
});

test('config sudoers prints one rule with a root-equivalence warning, and no rule for root', async () => {
  const readConfig = () => Promise.resolve({ config: configSchema.parse({ ssh_user: 'patcher' }) });
  const { out } = await runFakeCli(['config', 'sudoers'], { environment: { readConfig } });
  assert.match(out, /^# This makes patcher equivalent to root on this node.*\n(#.*\n)*patcher ALL=\(root\) NOPASSWD: ALL\n$/);
  const { exit, err } = await runFakeCli(['config', 'sudoers']);
  assert.equal(exit, 2);
  assert.match(err, /^proxroll: ssh_user is root, and root needs no sudo\n {4}next: /);
});

for (const argv of [
  ['-c', '/my.yaml', '-d', 'config', 'check'],
  ['config', 'check', '--config', '/my.yaml', '--debug'],
])
  test(`accepts global options in any position: ${argv.join(' ')}`, async () => {
    const seen: GlobalCliOptions[] = [];
    await runFakeCli(argv, {
      environment: {
        readConfig: (globals) => {
          seen.push(globals);
          return Promise.resolve({ problems: [problem] });
        },
      },
    });
    assert.deepEqual(seen, [{ configFile: '/my.yaml', debug: true }]);
  });

test('demo runs with its options, shows progress and ends with a report', async () => {
  const { out, err, exit } = await runFakeCli(['demo', '--seed', '7', '--speed', '0'], {
    environment: {
      demo: ({ seed, speed }, watcher) => {
        assert.deepEqual({ seed, speed }, { seed: 7, speed: 0 });
        let state: RunState | undefined;
        for (const entry of toJournalEntries(untilFinished)) watcher.showEntry(entry, (state = applyJournalEntry(state, entry)));
        watcher.tick(at(500));
        return Promise.resolve({ kind: 'finished', state: finished });
      },
    },
  });
  assert.match(err, /^04:00:00 {2}run 20261122-0400-3fa9 began/);
  assert.match(out, /^\npve1 has work left\.[^]*\npve2 was patched\./);
  assert.equal(exit, 0);
});

test('logs an error and exits 4 when the timer leaves a paused run alone', async () => {
  const { exit, out } = await runFakeCli(['run', '--service'], {
    actions: ending({ kind: 'needs-operator', state: paused }),
    environment: { startedByTimer: true },
  });
  assert.match(out, /^<3>nothing was started by the timer: run \S+ is waiting for you /m);
  assert.equal(exit, 4);
});

test('the timer starts nothing and does not fail while the cluster is on hold', async () => {
  const path = '/etc/proxroll/maintenance';
  const { exit, out } = await runFakeCli(['run', '--service'], {
    actions: ending({ kind: 'held', hold: { known: true, path, text: 'new switches\nuntil: 2026-12-01' } }),
    environment: { startedByTimer: true },
  });
  assert.equal(
    out,
    '<4>scheduled runs are suspended: the cluster is on hold (/etc/proxroll/maintenance: new switches, until: 2026-12-01); to allow scheduled runs again: proxroll unhold --cluster\n',
  );
  assert.equal(exit, 0);
});

test('hold and unhold require one node or the whole cluster', async () => {
  const held: unknown[] = [];
  const actions: Partial<CliActions> = {
    hold: (node, action) => Promise.resolve(void held.push([node, action])),
    unhold: (node) => Promise.resolve(void held.push(node)),
    ...holding(),
  };
  for (const which of [[], ['pve2', '--cluster']]) {
    assert.equal((await runFakeCli(['hold', ...which, '--reason', 'x'], { actions })).exit, 2);
    assert.equal((await runFakeCli(['unhold', ...which], { actions })).exit, 2);
  }
  const { out } = await runFakeCli(['hold', '--cluster', '--reason', 'new switches'], { actions });
  assert.equal(out, 'the cluster is on hold. Release it with: proxroll unhold --cluster\n');
  assert.equal((await runFakeCli(['unhold', '--cluster'], { actions })).out, 'the cluster was not on hold.\n');
  assert.deepEqual(held, [[undefined, { reason: 'new switches' }], undefined]);
});

test('history verify names every untrustworthy journal and exits 3', async () => {
  const runs = [
    { kind: 'read' as const, state: finished },
    { kind: 'damaged' as const, run: '20260101-0400-aaaa', detail: 'line 3 is not JSON' },
  ];
  const { exit, out } = await runFakeCli(['history', 'verify'], { actions: { mapRuns: (take) => Promise.resolve(runs.map(take)) } });
  assert.match(out, /^\S+ {2}intact\n20260101-0400-aaaa {2}damaged: line 3 is not JSON\n$/);
  assert.equal(exit, 3);
});

test('pause signals the active run, and reports when there is none', async () => {
  const reported: string[] = [];
  const recordControlRequest = (action: string) => {
    reported.push(action);
    return Promise.resolve('delivered' as const);
  };
  assert.equal((await runFakeCli(['pause'], { actions: { sendControlRequest: recordControlRequest } })).exit, 0);
  assert.deepEqual(reported, ['pause']);
  const idle = { ...stored(paused), sendControlRequest: () => Promise.resolve('idle' as const) };
  const { exit, err } = await runFakeCli(['pause'], { actions: idle });
  assert.match(err, /is already paused; continue it/);
  assert.equal(exit, 4);
});

test('hold rejects a time in the past', async () => {
  const { exit, err } = await runFakeCli(['hold', 'pve2', '--reason', 'new disk', '--until', '2020-01-01'], { actions: {} });
  assert.equal(exit, 2);
  assert.match(
    err,
    /^proxroll: pve2 was not put on hold: 2020-01-01 00:00 is in the past\n {4}seen: the time on this node is 2026-11-22 04:26\n/,
  );
});

test('uses the clock of the local node to show and store the time of a hold', async () => {
  const was = process.env['TZ'];
  process.env['TZ'] = 'Europe/Berlin';
  try {
    const texts: string[] = [];
    const hold: CliActions['hold'] = (_node, action) => Promise.resolve(void texts.push(formatHoldFile(action)));
    const { out } = await runFakeCli(['hold', 'pve2', '--reason', 'new disk', '--until', '2027-07-01'], {
      actions: { hold, ...holding() },
    });
    assert.equal(out, 'pve2 is on hold until 2027-07-01 00:00. Release it with: proxroll unhold pve2\n');
    assert.deepEqual(texts, ['until: 2027-07-01T00:00+02:00\nreason: new disk\n']);
    const endMs = Date.UTC(2027, 5, 30, 22);
    assert.deepEqual([isHoldActive(texts[0] ?? '', endMs - 1), isHoldActive(texts[0] ?? '', endMs + 1)], [true, false]);
  } finally {
    if (was === undefined) delete process.env['TZ'];
    else process.env['TZ'] = was;
  }
});

test('reports what runs left on the local node even when Proxmox VE does not respond', async () => {
  const needs: string[] = [];
  const environment = (actions: Partial<CliActions>): Partial<CliEnvironment> => ({
    connect: (_globals, _config, need) => {
      needs.push(need);
      return Promise.resolve(actions as CliActions);
    },
  });
  const actions = {
    ...stored(paused),
    sendControlRequest: () => Promise.resolve('delivered' as const),
    readRun: () => Promise.resolve({ state: paused, entries: toJournalEntries(untilPaused) }),
    readEarlierRuns: () => Promise.resolve([]),
    flushListeners: () => Promise.resolve(),
    cancel: () => Promise.resolve('nothing' as const),
    readScheduleSummary: () => Promise.resolve(undefined),
  };
  for (const argv of ['status', 'changes', 'report', 'history', 'history show RUN', 'pause', 'cancel'])
    await runFakeCli(argv.split(' '), { environment: environment(actions) });
  assert.deepEqual([...new Set(needs)], ['records', 'records-without-secrets']);
  assert.ok(needs.length >= 7);
  await runFakeCli(['check'], { environment: environment(checking()) });
  assert.equal(needs.at(-1), 'cluster');
  await runFakeCli(['web', 'summarize'], { environment: environment({ ...actions, saveScheduleSummary: () => Promise.resolve() }) });
  assert.equal(needs.at(-1), 'records-without-secrets');
});

test('hold rejects an invalid time, and passes on a valid reason and time', async () => {
  const held: unknown[] = [];
  const hold = (node: string, action: unknown) => {
    held.push([node, action]);
    return Promise.resolve();
  };
  const until = (time: string) =>
    runFakeCli(['hold', 'pve2', '--reason', 'new disk', '--until', time], { actions: { hold, ...holding() } });
  const { exit, err } = await until('2027-02-30');
  assert.match(
    err,
    /^proxroll: pve2 was not put on hold: 2027-02-30 is not a valid date\n {4}seen: the time on this node is 2026-11-22 04:26\n/,
  );
  assert.deepEqual([exit, (await until('soon')).exit, held], [2, 2, []]);
  assert.equal((await until('2026-12-01T06:00Z')).exit, 0);
  assert.equal((await until('2h')).exit, 0);
  assert.deepEqual(held, [
    ['pve2', { reason: 'new disk', untilMs: Date.UTC(2026, 11, 1, 6) }],
    ['pve2', { reason: 'new disk', untilMs: at(1600) + 2 * 3_600_000 }],
  ]);
});

/** These hold files already exist on the node. */
function holding(text?: string, path = '/etc/proxroll/hold'): Partial<CliActions> {
  return { readHoldFiles: () => Promise.resolve(text === undefined ? [] : [{ path, text }]) };
}

const done: Partial<CliActions> = { hold: () => Promise.resolve(), unhold: () => Promise.resolve() };

for (const argv of [
  ['hold', 'pve2', '--reason', 'mine'],
  ['unhold', 'pve2'],
]) {
  const [command = ''] = argv;
  const acts = (asked: readonly string[]) => asked.includes(command);

  test(`${command} leaves a manually written hold alone unless explicitly overridden`, async () => {
    const actions = { ...done, ...holding('waits for Ada\nask her first') };
    const alone = await runFakeCli(argv, { actions });
    assert.match(
      alone.err.replaceAll(/\s+/g, ' '),
      /pve2 has a hand-written hold, which was left unchanged seen: .*waits for Ada, ask her first next: .* --force/,
    );
    assert.deepEqual([alone.exit, acts(alone.asked)], [2, false]);
    assert.equal((await runFakeCli([...argv, '--json'], { actions, interactive: true, answer: 'y' })).exit, 2);
    const no = await runFakeCli(argv, { actions, interactive: true, answer: 'n' });
    assert.deepEqual([no.exit, no.err, acts(no.asked)], [0, 'The hold was left unchanged.\n', false]);
    assert.match(no.asked.join('\n'), /hand-written hold \(\/etc\/proxroll\/hold\): waits for Ada, ask her first\n.* \[y\/N\]/);
    assert.ok(acts((await runFakeCli(argv, { actions, interactive: true, answer: 'y' })).asked));
    const forced = await runFakeCli([...argv, '--force'], { actions });
    assert.match(forced.out, /waits for Ada, ask her first/);
    assert.ok(acts(forced.asked));
  });

  test(`${command} does not prompt for a hold that proxroll wrote or that has expired`, async () => {
    for (const text of [formatHoldFile({ reason: 'new disk' }), 'Ada\nuntil: 2026-11-01']) {
      const { exit, out, asked } = await runFakeCli(argv, { actions: { ...done, ...holding(text) } });
      assert.deepEqual([exit, acts(asked)], [0, true]);
      assert.match(out, /new disk|Ada/);
    }
  });
}

test('hold refuses to write a file that no run would read', async () => {
  const readConfig = () => Promise.resolve({ config: configSchema.parse({ hold_paths: ['/srv/maintenance'] }) });
  const { exit, err } = await runFakeCli(['hold', 'pve2', '--reason', 'x'], { environment: { readConfig } });
  assert.match(err, /^proxroll: pve2 was not put on hold: runs would ignore the hold file\n/);
  assert.equal(exit, 2);
});

test('unhold mentions no reason if the hold had none', async () => {
  const unhold = async (text: string) => (await runFakeCli(['unhold', 'pve2'], { actions: { ...done, ...holding(text) } })).out;
  assert.equal(await unhold('reason: \n'), 'pve2 is no longer on hold.\n');
  assert.equal(await unhold('until: 2027-02-01\nreason: \n'), 'pve2 is no longer on hold. The hold was: until: 2027-02-01\n');
});

test('unhold reports when the node is still on hold or was not on hold', async () => {
  const site = await runFakeCli(['unhold', 'pve2'], { actions: { ...done, ...holding('backup server moves', '/srv/maintenance') } });
  assert.match(
    site.out,
    /^pve2 is on hold \(\/srv\/maintenance: backup server moves\)\n {2}to release the hold: on pve2:\n {4}rm \/srv\/maintenance\n$/,
  );
  assert.equal((await runFakeCli(['unhold', 'pve2'], { actions: { ...done, ...holding() } })).out, 'pve2 was not on hold.\n');
  const json = await runFakeCli(['unhold', 'pve2', '--json'], { actions: { ...done, ...holding('reason: new disk') } });
  assert.deepEqual(JSON.parse(json.out), { node: 'pve2', held: false, removed: 'reason: new disk' });
});
