/** The retries and errors that invariant 75 allows, and their limits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario, type AgentMain } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { formatRetryScenario } from '../planted-bugs/schedule-bugs.ts';
import { runProxrollAgent } from './scenario-agent.ts';

async function simulate(faults: string, main: AgentMain = runProxrollAgent) {
  const scenario = parseScenario(`intent: No start must be lost\n${formatRetryScenario(faults)}\nexpect: { run: finished }\n`, 'retries');
  const { problems, log } = await runScenario(scenario, main, { limitMs: 25 * 3_600_000, resumePolicy: { afterMs: 600_000, times: 1 } });
  return { problems, runs: log.filter((line) => line.includes(' began on ')).length };
}

const cutOff = (when: string, host: string): string =>
  `{ when: ${when}, call: fails, as: unreachable, host: ${host}, command: systemd-run, times: 999 }`;

test('allows a retry after every refresh has failed', async () => {
  assert.deepEqual(await simulate(`${cutOff('start', 'ct 201 (wiki)')}, ${cutOff('start', 'ct 202 (mail)')}`), { problems: [], runs: 2 });
});

test('allows a retry after a failed download', async () => {
  assert.deepEqual(await simulate(cutOff('guests/ct 201 (wiki)/fetch started', 'ct 201 (wiki)')), { problems: [], runs: 2 });
});

test('does not excuse a start that ends with an error if the next process reports nothing', async () => {
  let starts = 0;
  const main: AgentMain = () => (starts++ === 0 ? Promise.reject(new Error('a bug')) : Promise.resolve({ kind: 'blocked', isIdle: true }));
  const { problems } = await simulate('{ when: +3h after start, person: lets-timer-start }', main);
  assert.match(problems.join('\n'), /invariant 75 .*schedule guests was due/);
});
