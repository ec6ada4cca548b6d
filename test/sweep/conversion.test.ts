import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../../sim/scenario/runner.ts';
import { formatSweepFailure, listFaultInjectionPoints, readSweepScenario, runWithFaultAt } from './scenarios.ts';
import { runUpgradedAgent } from './upgraded-agent.ts';

const swept = readSweepScenario('settled-after-an-upgrade');

/** The conversion comes first, and its last write is the file `format`. */
async function countConversionWrites(): Promise<number> {
  let writes = 0;
  await runScenario(swept.scenario, runUpgradedAgent, {
    hooks: [
      ({ agent: { disk } }) => {
        disk.onWrite = () => void (writes += disk.files.has('format') ? 0 : 1);
        return {};
      },
    ],
  });
  return writes;
}

test('finishes the conversion and the run after a kill or a full disk at any write of the conversion', async () => {
  const writes = await countConversionWrites();
  assert.ok(writes >= 5, `${writes} writes`);
  const points = (await listFaultInjectionPoints(swept)).filter(({ fault, count }) => fault.counts === 'writes' && count <= writes);
  assert.equal(points.length, 2 * writes);
  for (const point of points) {
    const result = await runWithFaultAt(point);
    assert.deepEqual([result.count, result.wrong], [point.count, []], formatSweepFailure(point, result));
  }
});
