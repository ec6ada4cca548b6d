/** Tests the counts, estimates and captions that describe a run in progress. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachinePlan, Plan } from '../../../src/model/plan/plan.ts';
import { estimateMachineEndTimes, estimateRunDurationMs } from '../../../src/report/estimates/estimates.ts';
import { buildMachineStatusRows } from '../../../src/report/status/machine-rows.ts';
import { formatCurrentRunActivity } from '../../../src/report/status/progress.ts';
import { formatPauseTitle, getMachineResult } from '../../../src/report/status/results.ts';
import { formatSystemdStatusLine } from '../../../src/report/status/status.ts';
import { listDueRestartReasons } from '../../../src/stages/os-patching/restart-need/restart-reasons.ts';
import { at, began, plan, step, toRunState, track, untilReboot, type TimedEvent } from '../run-fixtures.ts';

const start = (seconds: number, id: string): TimedEvent => [seconds, { type: 'step.started', step: id, why: '', remembered: {} }];
const planned = (changes: Partial<Plan>): readonly TimedEvent[] => [began, [1, { type: 'plan.made', plan: { ...plan, ...changes } }]];
const pausedOnRequest: TimedEvent = [
  90,
  { type: 'run.paused', code: 'asked', headline: 'paused', evidence: '', advice: 'proxroll resume' },
];

test('estimates the plan and the run alike, although a long step of a guest has never been measured', () => {
  const node = 'ct 200 (web)';
  const upgrade = { id: `guests/${node}/upgrade`, kind: 'guests:upgrade', machine: node, why: '', awaited: 'apt', usuallyS: 120 } as const;
  const guest: MachinePlan = { stage: 'guests', machine: node, steps: [upgrade], plannedWork: ['1 package'] };
  const state = toRunState(planned({ nodePlans: [], machines: [guest] }));
  assert.equal(estimateMachineEndTimes(state, buildMachineStatusRows(state), at(10)).get(node)?.p50, at(130));
  // The plan also has 80 seconds for refreshing and downloading.
  assert.equal(estimateRunDurationMs({ ...plan, nodePlans: [], machines: [guest] }, []), 200_000);
});

test('names a node once while several of its steps are in progress', () => {
  const state = toRunState([...untilReboot, start(201, 'pve/pve2/maintenance-off'), start(202, 'pve/pve2/return')]);
  assert.match(String(formatCurrentRunActivity(state, at(210))), /^pve2: waiting for /);
  assert.match(formatSystemdStatusLine(state), / on pve2$/);
});

test('counts only the guests that go to another node as guests to move', () => {
  const guests = (['live-migration', 'shutdown', 'leave'] as const).map((method, vmid) => ({
    vmid,
    title: `vm ${vmid}`,
    method,
    memoryBytes: 1,
  }));
  const [row] = buildMachineStatusRows(toRunState(planned({ nodePlans: [track('pve2', { guests })] })));
  assert.equal(row?.guests, 1);
});

test('warns of partly installed packages only once the run has stopped during an upgrade', () => {
  const upgrading: readonly TimedEvent[] = [
    ...planned({}),
    [10, { type: 'steps.planned', wave: 'before:pve2', steps: [step('pve2', 'upgrade')] }],
    start(80, 'pve/pve2/upgrade'),
  ];
  const describe = (events: readonly TimedEvent[]) => {
    const state = toRunState(events);
    return buildMachineStatusRows(state).map((row) => getMachineResult(row, state).what)[0] ?? '';
  };
  assert.match(describe(upgrading), /, installing packages$/);
  assert.match(describe([...upgrading, pausedOnRequest]), /, packages may be partly installed$/);
});

test('does not call for action after a requested pause', () => {
  const { paused } = toRunState([...planned({}), pausedOnRequest]);
  assert.equal(paused && formatPauseTitle(paused), 'Paused on request');
});

test('names the reboot flag of a guest if no package is recorded as its cause', () => {
  const listReasons = (name: string) => listDueRestartReasons({ rebootRequiredBy: [name], changed: [], kernels: [] }, 'lxc');
  assert.deepEqual(listReasons('(unnamed)'), ['/run/reboot-required exists']);
  assert.deepEqual(listReasons('dbus'), ['required by dbus']);
});
