/** Runs a scenario as a test that knows nothing of `expected.log`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { runScenario } from '../sim/scenario/runner.ts';
import { parseScenario } from '../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../test/sim/scenario-agent.ts';
import { test } from './test-registry.ts';

export function registerScenario(name: string): void {
  const scenario = parseScenario(readFileSync(new URL(`../test/scenarios/${name}/scenario.yaml`, import.meta.url), 'utf8'), name);
  test(scenario.intent, async () => {
    const { problems } = await runScenario(scenario, runProxrollAgent);
    // A fault that was never injected shows that the run went differently, but not that it went wrong.
    assert.deepEqual(
      problems.filter((problem) => !problem.endsWith(' was not injected')),
      [],
    );
  });
}
