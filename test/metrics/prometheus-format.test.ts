import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterMetrics } from '../../src/model/metrics.ts';
import { formatPrometheusMetrics } from '../../src/metrics/prometheus-format.ts';
import { configSchema } from '../../src/config/schema.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import {
  forecastNextRun,
  buildMetrics,
  recordSecurityFixPublicationTime,
  addClusterStateToMetricsHistory,
} from '../../src/metrics/collect.ts';
import { knownValue, unknownValue } from '../../src/model/query-result.ts';
import { node, clusterState } from '../builders/cluster.ts';
import { missing, ran } from '../monitoring/programs.ts';
import { at, packages, toRunState, untilFinished, untilPaused, untilReboot, type TimedEvent } from '../report/run-fixtures.ts';
import { addRunToMetricsHistory, type MetricsHistory } from '../../src/engine/stored-runs/metrics-history.ts';

const empty: MetricsHistory = { nodes: {} };

async function linesOf(figures: ClusterMetrics): Promise<readonly string[]> {
  return (await formatPrometheusMetrics(figures)).split('\n').filter((line) => line !== '' && !line.startsWith('#'));
}

const seen = clusterState({
  takenAtMs: at(500),
  nodes: [
    node('pve1', { facts: { rebootRequired: knownValue(['linux-image']), pending: knownValue(packages) } }),
    node('pve2', { facts: { hold: knownValue({ path: '/etc/proxroll/hold', text: 'x' }) } }),
    node('pve3', { host: { answered: false, code: 'unreachable', why: 'no route' } }),
  ],
});

test('exports the result, migrations and interrupted guests of a finished run', async () => {
  const lines = await linesOf(
    buildMetrics(addRunToMetricsHistory(empty, toRunState(untilFinished)), {
      version: '1',
      lastRun: toRunState(untilFinished),
      isExecuting: false,
    }),
  );
  for (const line of [
    `proxroll_last_success_timestamp_seconds{cluster="homelab"} ${at(403) / 1000}`,
    'proxroll_last_run_duration_seconds{cluster="homelab"} 403',
    'proxroll_last_run_result{result="finished",cluster="homelab"} 1',
    'proxroll_last_run_result{result="failed",cluster="homelab"} 0',
    'proxroll_run_in_progress{cluster="homelab"} 0',
    `proxroll_last_run_guest_memory_moved_bytes{cluster="homelab"} ${16.5 * 1024 ** 3}`,
    'proxroll_last_run_guests_interrupted{cluster="homelab"} 1',
    'proxroll_temporary_changes{kind="ha-maintenance",cluster="homelab"} 0',
    `proxroll_node_last_patched_timestamp_seconds{node="pve2",cluster="homelab"} ${at(400) / 1000}`,
  ])
    assert.ok(lines.includes(line), `${line}\n${lines.join('\n')}`);
});

test('exports the start of a pause and its temporary changes, and does not count it as a success', async () => {
  const lines = await linesOf(
    buildMetrics(addRunToMetricsHistory(empty, toRunState(untilPaused)), {
      version: '1',
      lastRun: toRunState(untilPaused),
      isExecuting: false,
    }),
  );
  assert.ok(lines.includes('proxroll_run_paused{cluster="homelab"} 1'));
  assert.ok(lines.includes(`proxroll_run_paused_timestamp_seconds{cluster="homelab"} ${at(1520) / 1000}`));
  assert.ok(lines.includes('proxroll_temporary_changes{kind="guest-moved",cluster="homelab"} 1'));
  assert.ok(lines.includes(`proxroll_temporary_change_oldest_timestamp_seconds{cluster="homelab"} ${at(10) / 1000}`));
  assert.ok(!lines.some((line) => line.startsWith('proxroll_last_success')));
});

test('does not count a run with a failed machine as finished or successful', async () => {
  const failed: TimedEvent = [
    402,
    { type: 'node.done', machine: 'nas', stage: 'machines', packages: 0, rebooted: false, failed: true, left: [] },
  ];
  const state = toRunState([...untilFinished.slice(0, -1), failed, ...untilFinished.slice(-1)]);
  const lines = await linesOf(buildMetrics(addRunToMetricsHistory(empty, state), { version: '1', lastRun: state, isExecuting: false }));
  assert.ok(lines.includes('proxroll_last_run_result{result="incomplete",cluster="homelab"} 1'));
  assert.ok(lines.includes('proxroll_last_run_result{result="finished",cluster="homelab"} 0'));
  assert.ok(!lines.some((line) => line.startsWith('proxroll_last_success')));
});

test('does not count a run that skipped a node as successful', () => {
  const skipped: TimedEvent = [
    402,
    { type: 'node.done', machine: 'pve3', packages: 0, rebooted: false, givenUp: true, left: ['vm 101 stays'] },
  ];
  const state = toRunState([...untilFinished.slice(0, -1), skipped, ...untilFinished.slice(-1)]);
  assert.equal(addRunToMetricsHistory(empty, state).lastSuccessMs, undefined);
});

const due = clusterState({
  takenAtMs: at(500),
  nodes: [
    node('pve1', { facts: { rebootRequired: knownValue(['linux-image']) } }),
    node('pve2', { facts: { rebootRequired: knownValue(['linux-image']), hold: knownValue({ path: '/etc/proxroll/hold', text: 'x' }) } }),
    node('pve3', { facts: {} }),
  ],
});
const unplanned: readonly [which: string, config: object, isScheduled: boolean, left: readonly string[]][] = [
  ['on a node that is on hold', {}, true, ['pve2']],
  ['on a node that is excluded', { nodes: { pve1: { patch: false } } }, true, ['pve1', 'pve2']],
  ['where nodes are never rebooted', { reboot: 'never' }, true, ['pve1', 'pve2']],
  [
    'where only guests have a schedule',
    { schedules: { nightly: { schedule: ['daily 03:00'], stages: ['guests'] } } },
    true,
    ['pve1', 'pve2'],
  ],
  ['where a schedule names the node', { schedules: { one: { schedule: ['sun 03:00'], targets: ['pve1', 'gone'] } } }, true, ['pve2']],
  ['where a schedule never reboots', { schedules: { all: { schedule: ['sun 03:00'], reboot: 'never' } } }, true, ['pve1', 'pve2']],
  ['where no timer starts runs', {}, false, ['pve1', 'pve2']],
];
for (const [which, config, isScheduled, left] of unplanned)
  test(`exports a required reboot that no run will perform: ${which}`, async () => {
    const coming = forecastNextRun(
      { stages: patchRunStages, config: configSchema.parse({ guests: { policy: { all: 'shutdown' } }, ...config }) },
      due,
      isScheduled,
    );
    const lines = await linesOf(buildMetrics(empty, { version: '1', cluster: due, isExecuting: false, nextRun: coming }));
    const reported = lines.flatMap((line) => /^proxroll_reboot_unplanned\{stage="pve",machine="(\w+)",.*\} 1$/.exec(line)?.[1] ?? []);
    assert.deepEqual(reported, left);
  });

test('exports a required reboot of another machine that is skipped or has no timer', async () => {
  const machines = [
    { machine: 'ct 110 (dns1)', stage: 'guests', restartDue: true, restartLeft: true, packages: 0 },
    { machine: 'ct 111 (shop)', stage: 'guests', restartDue: true, restartLeft: false, packages: 0 },
    { machine: 'ct 112 (wiki)', stage: 'guests', restartDue: false, restartLeft: true, packages: 0 },
  ];
  const left = async (isScheduled: boolean) =>
    (
      await linesOf(
        buildMetrics(empty, {
          version: '1',
          machines,
          isExecuting: false,
          nextRun: { mayRestart: () => isScheduled, reboots: [], awaitNextReboot: [], restartsWithNodes: () => false },
        }),
      )
    ).flatMap((line) => /^proxroll_reboot_unplanned\{.*machine="ct (\d+) .*\} 1$/.exec(line)?.[1] ?? []);
  assert.deepEqual([await left(true), await left(false)], [['110'], ['110', '111']]);
});

const carriers: readonly [carried: boolean, result: string][] = [
  [true, 'running'],
  [false, 'failed'],
];
for (const [carried, result] of carriers)
  test(`a run under way that is ${carried ? '' : 'not '}carried must be ${result}`, () => {
    assert.equal(buildMetrics(empty, { version: '1', lastRun: toRunState(untilReboot), isExecuting: carried }).lastRun?.result, result);
  });

test('exports the pending updates of each node, and none for an unreachable node', async () => {
  const lines = await linesOf(
    buildMetrics(addClusterStateToMetricsHistory(empty, seen), { version: '1', cluster: seen, isExecuting: false }),
  );
  const of = (node: string): readonly string[] =>
    lines.flatMap((line) => (line.includes(`node="${node}"`) ? [line.replace(/node="\w+",|,?cluster="\w+"/g, '')] : []));
  assert.deepEqual(of('pve1'), [
    'proxroll_node_reachable{} 1',
    'proxroll_node_reboot_due{reason="kernel"} 0',
    'proxroll_node_reboot_due{reason="system"} 1',
    `proxroll_node_reboot_due_since_timestamp_seconds{} ${at(500) / 1000}`,
    'proxroll_node_packages_pending{} 2',
    'proxroll_node_security_packages_pending{} 2',
    `proxroll_node_security_pending_since_timestamp_seconds{} ${at(500) / 1000}`,
    'proxroll_node_hold{} 0',
  ]);
  assert.ok(of('pve2').includes('proxroll_node_hold{} 1'));
  assert.deepEqual(of('pve3'), ['proxroll_node_reachable{} 0']);
});

test('keeps the start time of a condition across checks and outages until the condition ends', () => {
  const due = addClusterStateToMetricsHistory(empty, seen);
  const silent = clusterState({
    takenAtMs: at(600),
    nodes: [node('pve1', { facts: { rebootRequired: unknownValue('no answer'), pending: unknownValue('no answer') } })],
  });
  const again = addClusterStateToMetricsHistory(addClusterStateToMetricsHistory(due, silent), { ...seen, takenAtMs: at(700) });
  assert.equal(again.nodes['pve1']?.rebootDueSinceMs, at(500));
  const well = clusterState({ takenAtMs: at(800), nodes: [node('pve1', { facts: {} })] });
  assert.equal(addClusterStateToMetricsHistory(again, well).nodes['pve1']?.rebootDueSinceMs, undefined);
});

test('measures exposure from the oldest published fix until the node runs it, including a deferred reboot', () => {
  const published = recordSecurityFixPublicationTime(recordSecurityFixPublicationTime(empty, 'pve2', at(-3600)), 'pve1', at(-3600));
  const after = addRunToMetricsHistory(published, toRunState(untilFinished));
  assert.equal(after.nodes['pve2']?.exposureMs, 4_000_000);
  assert.equal(after.nodes['pve1']?.exposureMs, undefined);
  // The same journal read again, by another process, changes nothing.
  assert.deepEqual(addRunToMetricsHistory(after, toRunState(untilFinished)), after);
});

test('does not overwrite a newer run when an older one is read again', () => {
  const newer: MetricsHistory = { lastSuccessMs: at(9999), nodes: { pve2: { patchedAtMs: at(9999), exposureMs: 5 } } };
  const { lastSuccessMs, nodes } = addRunToMetricsHistory(newer, toRunState(untilFinished));
  assert.deepEqual([lastSuccessMs, nodes['pve2']], [at(9999), { patchedAtMs: at(9999), exposureMs: 5 }]);
});

test('exports metrics for a site without any runs', async () => {
  const text = await formatPrometheusMetrics(buildMetrics(empty, { version: '1', cluster: seen, isExecuting: false }));
  assert.match(text, /^proxroll_run_in_progress\{.*\} 0$/m);
  assert.doesNotMatch(text, /proxroll_last_run|NaN|undefined/);
});

test('escapes node and cluster names', async () => {
  const odd = { ...seen, membership: { kind: 'cluster', name: 'a"b\\c', quorum: unknownValue('') } } as const;
  assert.match(
    await formatPrometheusMetrics(buildMetrics(empty, { version: '1', cluster: odd, isExecuting: false })),
    /cluster="a\\"b\\\\c"/,
  );
});

test('promtool accepts the metrics', { skip: missing('promtool') }, async () => {
  const remembered = addRunToMetricsHistory(
    addClusterStateToMetricsHistory(recordSecurityFixPublicationTime({ ...empty, refusedAtMs: at(1) }, 'pve2', at(-9)), seen),
    toRunState(untilPaused),
  );
  const text = await formatPrometheusMetrics(
    buildMetrics(remembered, { version: '1', cluster: seen, lastRun: toRunState(untilPaused), isExecuting: false }),
  );
  assert.ok(text.endsWith('\n') && !text.includes('\r'));
  assert.deepEqual(ran('promtool', ['check', 'metrics'], text), { exit: 0, out: '' });
});
