import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRehearsalProgress, RehearsalProgressPrinter } from '../../../src/cli/commands/rehearse.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { RehearsalProgress } from '../../../src/model/run/rehearsal.ts';
import { planSimulatedCluster } from '../../../sim/rehearsal/compare-plans.ts';
import { threeNodeWorld, presetWorlds } from '../../../sim/world/presets.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { runFakeCli, type FakeCliOptions } from '../fake-environment.ts';

function cluster(world: WorldSpec): FakeCliOptions {
  return {
    columns: 100,
    actions: {
      observe: () => planSimulatedCluster({ world, ownNode: 'pve1' }, configSchema.parse({})),
      readRuns: () => Promise.resolve([]),
    },
  };
}

const scenario =
  'intent: A node that never returns must pause the run\nworld: three-nodes\ndo:\n  - { when: pve2 is asked to reboot, node: pve2, does: never-returns }\nexpect: { run: paused, pause: reboot.deadline }\n';

const finishing =
  'intent: A killed run must finish\nworld: three-nodes\ndo:\n  - { when: WHEN, kill: agent, restart-after: 10s }\nexpect: { run: finished }\n';

function file(text: string): FakeCliOptions {
  return { columns: 100, environment: { readText: () => Promise.resolve(text) } };
}

test('reads the cluster once and ends with the predicted outcome', async () => {
  const { out, err, exit, asked } = await runFakeCli(['rehearse'], cluster(threeNodeWorld));
  assert.match(out, /^rehearsal of prod on a simulated copy taken at /);
  assert.match(out, /\n {22}while pve3 is down: 2 votes are left, 2 needed; least free memory 46 GiB on pve2\n/);
  assert.match(out, /\nA run would finish after about \d+ min \d+ s\.\n$/);
  assert.deepEqual({ err, exit, asked }, { err: '', exit: 0, asked: ['observe', 'readRuns'] });
});

const exits: readonly (readonly [argv: string, setting: FakeCliOptions, exit: number])[] = [
  ['rehearse --fail pve2\u00a0never-returns', cluster(threeNodeWorld), 4],
  ['rehearse --fail pve1\u00a0never-returns', cluster(threeNodeWorld), 4],
  // A cluster of two nodes loses quorum when one of them reboots.
  ['rehearse', cluster(presetWorlds['two-nodes'] ?? threeNodeWorld), 3],
  // A guest with a passed-through device cannot be migrated.
  ['rehearse', cluster({ ...threeNodeWorld, guests: { 101: { on: 'pve2', config: { hostpci0: '0000:01:00.0' } } } }), 3],
  ['rehearse', cluster({ ...threeNodeWorld, nodes: { pve1: {}, pve2: {}, pve3: {} } }), 0],
  ['rehearse --scenario x.yaml', file(scenario), 4],
  ['rehearse --scenario x.yaml --seed 3', file(scenario), 4],
  ['rehearse --scenario x.yaml', file(scenario.replace('run: paused, pause: reboot.deadline', 'run: finished')), 1],
  ['rehearse --scenario x.yaml', file(scenario.replace('three-nodes', 'nowhere')), 2],
  ['rehearse --scenario x.yaml', file(`${scenario}config: { foo: 1 }\n`), 2],
  // The requested fault never occurred, so a finished run proves nothing.
  ['rehearse --scenario x.yaml', file(finishing.replace('WHEN', 'guest 102 was not moved')), 1],
  ['rehearse --scenario x.yaml', file(finishing.replace('WHEN', '+5h after start')), 1],
  ['rehearse --scenario x.yaml', file(finishing.replace('WHEN', 'pve2 goes down')), 0],
  ['rehearse --fail pve2\u00a0explodes', cluster(threeNodeWorld), 2],
  ['rehearse --fail pve2\u00a0down --every-single-fault', cluster(threeNodeWorld), 2],
  ['rehearse --scenario x.yaml --save y.yaml', file(scenario), 2],
];
for (const [argv, setting, exit] of exits)
  test(`'proxroll ${argv.replaceAll('\u00a0', ' ')}' exits ${exit}`, async () => {
    const called = await runFakeCli(
      argv.split(' ').map((word) => word.replaceAll('\u00a0', ' ')),
      setting,
    );
    assert.equal(called.exit, exit, called.out + called.err);
  });

test('rehearses a scenario without a cluster', async () => {
  const { out, asked } = await runFakeCli(['rehearse', '--scenario', 'x.yaml'], { ...file(scenario), actions: {} });
  assert.match(out, /^rehearsal of a scenario on prod\n\nT\+00:00:0\d {2}proxroll {2}run /);
  assert.deepEqual(asked, []);
});

test('rejects an unknown scenario key with the file and line', async () => {
  const { err } = await runFakeCli(['rehearse', '--scenario', 'x.yaml'], file(`${scenario}wrold: x\n`));
  assert.match(err, /x\.yaml is not a valid scenario/);
  assert.match(err, /x\.yaml:6: unknown key: wrold/);
});

test('reports only the Markdown fence when a scenario was copied with one', async () => {
  const { err } = await runFakeCli(['rehearse', '--scenario', 'x.yaml'], file(`\`\`\`yaml\n${scenario}\`\`\`\n`));
  assert.match(err.replaceAll(/\s+/g, ' '), /seen: x\.yaml:1: a Markdown fence \(```\) is not part of the file: [^;]* next:/);
});

test('parses the configuration in a scenario like a configuration file', async () => {
  const { out } = await runFakeCli(
    ['rehearse', '--scenario', 'x.yaml'],
    file(`${scenario}config: { excluded_nodes: pve3, return_guests: no }\n`),
  );
  assert.match(out, /not planned: pve3 \(excluded by patch: false\)/);
});

test('ends each single fault of a scenario with a command that names its file', async () => {
  const { out } = await runFakeCli(
    ['rehearse', '--scenario', 'x.yaml', '--every-single-fault'],
    file('intent: It must finish\nworld: lone-node\nconfig: { guests: { policy: { all: shutdown } } }\nexpect: { run: finished }\n'),
  );
  assert.match(out, /^To see one of them in full: proxroll rehearse --scenario x\.yaml --fail/m);
});

test('rejects a file that is not a scenario with a short message', async () => {
  const { err } = await runFakeCli(['rehearse', '--scenario', 'x.md'], file(`${'a: b: c\n'.repeat(30)}`));
  assert.match(err, /x\.md is not a valid scenario/);
  assert.match(err, /;\s+and\s+\d+\s+more/);
  assert.ok(err.split('\n').length < 12, err);
});

test('names a missing scenario file', async () => {
  const missing = Object.assign(new Error('ENOENT'), { code: 'ENOENT' });
  const { err, exit } = await runFakeCli(['rehearse', '--scenario', 'x.yaml'], {
    environment: { readText: () => Promise.reject(missing) },
  });
  assert.match(err, /^proxroll: x\.yaml does not exist\n/);
  assert.equal(exit, 2);
});

test('saves a rehearsal as a file that can be rehearsed again', async () => {
  const files = new Map<string, string>();
  const saving: FakeCliOptions = {
    ...cluster(threeNodeWorld),
    environment: {
      readText: (name) => {
        const text = files.get(name);
        return text === undefined ? Promise.reject(Object.assign(new Error('no such file'), { code: 'ENOENT' })) : Promise.resolve(text);
      },
      writeText: (name, text) => {
        files.set(name, text);
        return Promise.resolve();
      },
    },
  };
  const { err } = await runFakeCli(['rehearse', '--fail', 'pve2 boots-old-kernel', '--save', 'kept.yaml'], saving);
  assert.equal(err, 'The scenario was saved. Replay it with: proxroll rehearse --scenario kept.yaml\n');
  const { exit, out } = await runFakeCli(['rehearse', '--scenario', 'kept.yaml'], file(files.get('kept.yaml') ?? ''));
  assert.equal(exit, 4, out);
  assert.match(out, /\[reboot\.old-kernel\]/);
  assert.equal((await runFakeCli(['rehearse', '--save', 'kept.yaml'], saving)).exit, 0);
});

test('still prints a rehearsal that cannot be saved, and names the file', async () => {
  const missing = Object.assign(new Error('ENOENT: no such file or directory'), { code: 'ENOENT', path: '/no/y.yaml' });
  const { actions = {} } = cluster(threeNodeWorld);
  const { out, err, exit } = await runFakeCli(['rehearse', '--save', '/no/y.yaml'], {
    actions,
    environment: { readText: () => Promise.reject(missing), writeText: () => Promise.reject(missing) },
  });
  assert.match(out, /A run would finish after/);
  assert.match(err, /^proxroll: \/no\/y\.yaml was not written: its folder does not exist\n/m);
  assert.equal(exit, 2);
});

test('refuses to save a rehearsal over an unrelated file, before reading the cluster', async () => {
  const { err, exit, asked } = await runFakeCli(['rehearse', '--save', 'config.yaml'], {
    ...cluster(threeNodeWorld),
    ...file('drain: always\n'),
  });
  assert.match(err, /^proxroll: config\.yaml already exists and is not a saved rehearsal\n/);
  assert.deepEqual({ exit, asked }, { exit: 2, asked: [] });
});

test('includes the outcome, the margins and what is not simulated in the JSON', async () => {
  const { out, exit } = await runFakeCli(['rehearse', '--json', '--fail', 'pve2 never-returns'], cluster(threeNodeWorld));
  const json = JSON.parse(out) as { end: { code: string }; margins: { node: string }[]; limitations: string[] };
  assert.deepEqual([json.end.code, json.margins.map((margin) => margin.node), exit], ['reboot.deadline', ['pve3', 'pve2'], 4]);
  assert.ok(json.limitations.length > 0);
});

test('shows progress and remaining time only for a slow rehearsal', async () => {
  const slowly = (stepMs: number): FakeCliOptions => {
    let elapsedMs = 0;
    const clock = { now: () => 1_770_000_000_000, elapsed: () => (elapsedMs += stepMs), sleep: () => Promise.resolve() };
    return { ...cluster(threeNodeWorld), environment: { clock } };
  };
  assert.equal((await runFakeCli(['rehearse'], slowly(1))).err, '');
  const { err } = await runFakeCli(['rehearse', '--every-single-fault'], slowly(1000));
  const lines = err.trimEnd().split('\n');
  assert.ok(lines.length > 3, err);
  for (const line of lines) assert.match(line, /^\d+ of (3 nodes rehearsed|\d+ single faults tried)(, about (\d+ min)?( ?\d+ s)? left)?$/);
  assert.match(err, /^1 of 3 nodes rehearsed, about .* left$/m);
  assert.match(err, /^\d+ of \d+ single faults tried, about .* left$/m);
});

test('does not count the planning time of a large cluster once per node', () => {
  let [nowMs, reported] = [0, ''];
  const clock = { now: () => 0, elapsed: () => nowMs, sleep: () => Promise.resolve() };
  const err = {
    isTerminal: false,
    colour: false,
    write: (text: string) => void (reported += text),
    columns: () => 80,
    rows: () => 24,
    onResize: () => () => undefined,
  };
  const progress = new RehearsalProgressPrinter(err, clock);
  for (const [atMs, share] of [
    [0, 0],
    [20_000, 0.001],
    [21_000, 0.011],
  ] as const) {
    nowMs = atMs;
    progress.update({ of: 'nodes', done: 0, all: 32, share });
  }
  assert.equal(reported, '0 of 32 nodes rehearsed, about 1 min 39 s left\n');
});

const parts: readonly (readonly [part: RehearsalProgress, tookMs: number, text: string])[] = [
  [{ of: 'nodes', done: 0, all: 32, share: 0.01 }, 1000, '0 of 32 nodes rehearsed, about 1 min 39 s left'],
  [{ of: 'nodes', done: 32, all: 32, share: 1 }, 90_000, '32 of 32 nodes rehearsed'],
  [{ of: 'faults', done: 20, all: 80, share: 0.25 }, 10_000, '20 of 80 single faults tried, about 30 s left'],
];
for (const [part, tookMs, text] of parts)
  test(`shows the progress text '${text}'`, () => assert.equal(formatRehearsalProgress(part, tookMs), text));

test('reports a cancelled run as cancelled, although the timer stays on', async () => {
  const text = `intent: Cancelling the run of one schedule must not start the node reboots of the schedule that waits behind it
world: three-nodes
due: [pve2, pve3]
days: 1
guests:
  120: { kind: lxc, name: app, on: pve1, memory: 1GiB, inside: { pending: [{ name: nano, from: 8.4-1, to: 8.4-2 }] } }
config:
  time_zone: UTC
  guests: { patch: { 120: app } }
  schedules:
    containers: { schedule: sun 05:00, targets: ['type:ct'] }
    nodes: { schedule: sun 05:00, stages: [nodes] }
do:
  - { when: guests/ct 120 (app)/upgrade started, person: pauses }
  - { when: +6h after run paused, person: abandons }
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0 }, pve3: { reboots: 0 } }`;
  const { out, exit } = await runFakeCli(['rehearse', '--scenario', 'x.yaml'], file(text));
  assert.match(out, /\nThe run was cancelled after 6 h[^\n]*\n$/);
  assert.equal(exit, 4);
});
