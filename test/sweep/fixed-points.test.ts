/**
 * Injects the faults of `fixed-points.tsv`. Each line has a scenario, a fault, and the time in milliseconds. The points are stored instead
 * of sampled, so that a new scenario or a reworded log does not select other ones. `./build.sh test slow` runs a part of them, and every
 * line whose fourth column is `regression`.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { sweepFaults } from './faults.ts';
import { formatSweepFailure, readSweepScenario, runWithFaultAt } from './scenarios.ts';
import { isTestCaseSelected, runsAllTestCases } from '../runner/test-sampling.ts';

const lines = readFileSync(new URL('fixed-points.tsv', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .filter((line, index) => line.endsWith('\tregression') || isTestCaseSelected(index));
const unreached: string[] = [];

for (const line of lines) {
  const [name = '', title, time] = line.split('\t');
  test(`${name} survives the fault '${title}' at ${time} ms`, async () => {
    const fault = sweepFaults.find((candidate) => candidate.title === title) ?? assert.fail('there is no such fault');
    const target = { ...readSweepScenario(name), fault, fromMs: Number(time) };
    const result = await runWithFaultAt(target);
    if (result.count === 0) unreached.push(line);
    assert.deepEqual(result.wrong, [], formatSweepFailure(target, result));
  });
}

// A run that has become shorter can end before its fault.
test('nine in ten of the fixed fault points are still reached', { skip: !runsAllTestCases }, () => {
  assert.ok(unreached.length <= lines.length / 10, `give these lines of fixed-points.tsv an earlier time:\n${unreached.join('\n')}`);
});
