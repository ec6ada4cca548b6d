/** Fixed points of the fault that pauses one upgrade twice. They name their pauses, so that the fault cannot miss unnoticed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sweepFaults } from './faults.ts';
import { formatScenarioEnding, formatSweepFailure, readSweepScenario, runWithFaultAt } from './scenarios.ts';

const fault = sweepFaults.find(({ title }) => title === 'paused twice in an upgrade') ?? assert.fail('there is no such fault');
/** These are for the power cut, the hold, the interrupted dpkg, and the failed service. */
const nodePauses = ['paused (upgrade.incomplete)', 'paused (check.blocked)', 'paused (check.blocked)', 'paused (rejoin.deadline)'];
const points: readonly (readonly [string, number, readonly string[]])[] = [
  ['settled-three-nodes', 0, nodePauses],
  ['settled-two-nodes', 70_000, nodePauses],
  ['settled-lone-node', 0, nodePauses],
  ['update-command-fails', 0, ['paused (asked)', 'paused (asked)']],
];

for (const [name, fromMs, pauses] of points)
  test(`${name} keeps its baseline through two pauses in the first upgrade after ${fromMs} ms`, async () => {
    const target = { ...readSweepScenario(name), fault, fromMs };
    const result = await runWithFaultAt(target);
    assert.deepEqual(result.wrong, [], formatSweepFailure(target, result));
    assert.deepEqual(result.rehearsal.earlierEndings.map(formatScenarioEnding), pauses);
  });
