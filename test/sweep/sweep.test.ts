import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../sim/scenario/runner.ts';
import type { ShellCall } from '../../sim/runtime/shell.ts';
import { sweepFaults } from './faults.ts';
import { withReplacedStepHandlers } from '../planted-bugs/bug-runner.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import {
  formatSweepCommand,
  formatSweepFailure,
  sampleFaultTimesFromLog,
  listFaultInjectionPoints,
  readSweepScenario,
  sampleEvenly,
  runWithFaultAt,
  listSweepScenarioNames,
} from './scenarios.ts';
import type { FaultInjectionPoint } from './scenarios.ts';
import { selectTestCases } from '../runner/test-sampling.ts';

const threeNodePoints = await listFaultInjectionPoints(readSweepScenario('settled-three-nodes'));

test('a sweep injects every fault at every call or write', () => {
  for (const { title } of sweepFaults) {
    const counts = threeNodePoints.filter(({ fault }) => fault.title === title).map(({ count }) => count);
    assert.ok(counts.length > 50, title);
    assert.deepEqual(
      counts,
      counts.map((_count, index) => index + 1),
    );
  }
});

/** Returns the modifying calls of the fault-free three-node scenario, by call number. */
async function listModifyingCalls(): Promise<ReadonlyMap<number, string>> {
  const changing = new Map<number, string>();
  let seen = 0;
  const before = ({ commands }: ShellCall): undefined => {
    seen++;
    const change = commands.find(({ effect }) => effect === 'changes');
    if (change !== undefined) changing.set(seen, change.argv.join(' '));
  };
  await runScenario(readSweepScenario('settled-three-nodes').scenario, runProxrollAgent, { hooks: [() => ({ before })] });
  return changing;
}

test('injects a lost response and a crash after every command that changes something', async () => {
  const places = await listFaultInjectionPoints(readSweepScenario('settled-three-nodes'), new Set());
  const orders = await listModifyingCalls();
  const all = [...new Set(orders.values())];
  assert.ok(all.some((words) => words.endsWith('systemctl reboot')));
  for (const title of ['answer lost', 'killed after, back at once']) {
    const struck = new Set(places.filter(({ fault }) => fault.title === title).map(({ count }) => count));
    const met = new Set([...orders].filter(([count]) => struck.has(count)).map(([, words]) => words));
    const missed = all.filter((words) => !met.has(words));
    assert.deepEqual(missed, [], title);
  }
});

test('sweeps a scenario only from the point where it diverges from another', async () => {
  const known = new Set<string>();
  const countsOf = async (name: string) => (await listFaultInjectionPoints(readSweepScenario(name), known)).map(({ count }) => count);
  const first = await countsOf('answer-to-the-reboot-is-lost');
  const second = await countsOf('killed-while-a-node-reboots');
  assert.ok(second.length > 0 && second.length < first.length);
  assert.ok(Math.min(...second) > Math.min(...first));
  assert.deepEqual(await countsOf('killed-while-a-node-reboots'), []);
});

test('sweeps every scenario', () => {
  const names = listSweepScenarioNames();
  assert.ok(names.length > 60);
  for (const name of names) assert.equal(readSweepScenario(name).name, name);
});

test('samples deterministically across all injection points', () => {
  const sample = sampleEvenly(threeNodePoints, 9, 1);
  assert.deepEqual(sample, sampleEvenly(threeNodePoints, 9, 1));
  assert.notDeepEqual(sample, sampleEvenly(threeNodePoints, 9, 2));
  assert.ok(new Set(sample.map(({ fault }) => fault.title)).size >= 7);
});

for (const place of selectTestCases(sampleEvenly(threeNodePoints, 9, 1)))
  test(`patches three nodes despite a fault: ${place.fault.title} at ${place.count}`, async () => {
    const result = await runWithFaultAt(place);
    assert.deepEqual(result.wrong, [], formatSweepFailure(place, result));
  });

test('injects a fault at the reported call, and deduplicates points among scenarios with the same start', async () => {
  const known = new Set<string>();
  const wanted = { size: 3, seed: 1, faults: ['killed after, back at once'] };
  const swept = readSweepScenario('answer-to-the-reboot-is-lost');
  const [, moment] = await sampleFaultTimesFromLog(swept, known, wanted);
  assert.ok(moment);
  assert.deepEqual(await sampleFaultTimesFromLog(swept, known, wanted), []);
  const { count, rehearsal, wrong } = await runWithFaultAt(moment);
  assert.ok(count > 0);
  assert.deepEqual(wrong, []);
  const { name, scenario, fault } = moment;
  assert.deepEqual((await runWithFaultAt({ name, scenario, fault, count })).rehearsal.log, rehearsal.log);
});

/** Returns the injection point of this fault at the first reboot command. */
async function findRebootPoint(title: string): Promise<FaultInjectionPoint> {
  let seen = 0;
  let ordered = 0;
  const before = ({ commands }: ShellCall): undefined => {
    seen++;
    if (ordered === 0 && commands.some(({ argv }) => argv.join(' ').endsWith('systemctl reboot'))) ordered = seen;
  };
  await runScenario(readSweepScenario('settled-three-nodes').scenario, runProxrollAgent, { hooks: [() => ({ before })] });
  const place = threeNodePoints.find(({ fault, count }) => fault.title === title && count === ordered);
  assert.ok(place);
  return place;
}

test('finds a bug that appears only after a crash, with a command that reproduces it', async () => {
  const place = await findRebootPoint('killed before, back later');
  const result = await withReplacedStepHandlers(
    (real) => ({ reboot: { ...real.reboot, probe: () => Promise.resolve({ yes: true }) } }),
    () => runWithFaultAt(place),
  );
  assert.match(result.wrong.join('\n'), /^invariant 8 .* pve3 is reported as patched/m);
  const text = formatSweepFailure(place, result);
  assert.match(text, /^settled-three-nodes: killed before, back later at call \d+$/m);
  assert.ok(text.endsWith(`  again: ${formatSweepCommand(place)}`));
  assert.match(formatSweepCommand(place), /^npm run sweep -- settled-three-nodes --fault 'killed before, back later' --at \d+$/);
});

test('frees a disk that fills up after the last attempt, even if the scenario resumes the run again before the repair', async () => {
  const swept = readSweepScenario('run-goes-on-in-the-next-window');
  const fault = sweepFaults.find(({ title }) => title === 'disk full');
  assert.ok(fault);
  // The second window opens after ten hours, and the scenario then resumes the run twice.
  const { rehearsal, wrong } = await runWithFaultAt({ ...swept, fault, fromMs: 10 * 3_600_000 });
  assert.deepEqual(wrong, []);
  assert.equal(rehearsal.earlierEndings.filter(({ kind }) => kind === 'failed').length, 2);
});

test('patches a guest even if any one connection is refused', async () => {
  const places = await listFaultInjectionPoints(readSweepScenario('update-command-fails'), new Set());
  const refusals = places.filter(({ fault }) => fault.title === 'refused');
  assert.ok(refusals.length > 0);
  for (const place of refusals) assert.deepEqual((await runWithFaultAt(place)).wrong, [], formatSweepCommand(place));
});

test('cancels a run inside a wait, where a crash would reveal nothing new', async () => {
  const places = await listFaultInjectionPoints(readSweepScenario('settled-three-nodes'), new Set());
  const countsOf = (title: string) => places.filter(({ fault }) => fault.title === title).map(({ count }) => count);
  const crashes = countsOf('killed before, back later');
  const inWait = places.find(({ fault, count }) => fault.title === 'cancelled' && !crashes.includes(count) && count > (crashes[20] ?? 0));
  assert.ok(inWait);
  assert.deepEqual(countsOf('paused'), countsOf('cancelled'));
  const { rehearsal, wrong } = await runWithFaultAt(inWait);
  assert.deepEqual(wrong, []);
  assert.equal(rehearsal.ending.kind, 'abandoned');
});
