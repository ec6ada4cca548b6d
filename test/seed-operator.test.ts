import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario, type ScenarioResult } from '../sim/scenario/runner.ts';
import { parseScenario } from '../sim/scenario/scenario.ts';
import { listCancellationProblems } from './cancelled-runs.ts';
import { withReplacedStepHandlers } from './planted-bug-runner.ts';
import { runProxrollAgent } from './sim/scenario-agent.ts';

/** The only random fault needs a quorum device, which this world lacks, so the scenario has just the operator and the timer of a seed. */
function runWithOperator(keys: string, chance = ''): Promise<ScenarioResult> {
  const text = `intent: The run must end
world: three-nodes
due: [pve2, pve3]
chance: { kinds: [qdevice], every: 1h, ${chance} }
expect: { run: finished }
${keys}`;
  return runScenario(parseScenario(text, 'operator.yaml'), runProxrollAgent);
}

const listRunEvents = ({ history }: ScenarioResult): readonly string[] =>
  history.journal.flatMap(({ event }) => (/^run\.(began|abandoned|finished)$/.test(event.type) ? [event.type] : []));

test('leaves a run that waits for its next window to the timer', async () => {
  const result = await runWithOperator(
    `config: { windows: ['sun 04:00-04:32', 'sun 09:00-12:00'], time_zone: UTC }
do: [{ when: pve3 goes down, node: pve3, returns-after: 15m }]`,
    'timer: true',
  );
  assert.deepEqual(result.problems, []);
  assert.deepEqual(
    result.history.processes.map(({ atMs, isStartedByTimer }) => [new Date(atMs).getUTCHours(), isStartedByTimer]),
    [
      [4, false],
      [9, true],
    ],
  );
});

const movingRepository = `approved: shown
do:
  - { when: run began, apt: repository-moves, on: [pve2], packages: [{ name: pve-manager, to: 9.9.9 }] }
  - { when: pve3 goes down, person: refreshes-lists, node: pve2 }`;

test('cancels a run whose plan has changed, and confirms the new plan', async () => {
  const result = await runWithOperator(movingRepository, 'starts-over: true');
  assert.deepEqual(result.problems, []);
  assert.deepEqual(listRunEvents(result), ['run.began', 'run.abandoned', 'run.began', 'run.finished']);
  assert.equal(result.cancelledAt, undefined);
});

const cancelAfterUpgrade = `guests: { 102: { ha: { state: started } } }
only: [pve2]
do: [{ when: apt upgrade begins on pve2, person: stops }]`;

test('starts no other run after a cancellation', async () => {
  const result = await runWithOperator(cancelAfterUpgrade);
  assert.deepEqual(listRunEvents(result), ['run.began', 'run.abandoned']);
  assert.deepEqual(listCancellationProblems(result, false), []);
});

test('notices a cancelled run that leaves a node in HA maintenance', async () => {
  const result = await withReplacedStepHandlers(
    (real) => ({ 'maintenance-off': { ...real['maintenance-off'], probe: () => Promise.resolve({ yes: true }) } }),
    () => runWithOperator(cancelAfterUpgrade),
  );
  assert.match(listCancellationProblems(result, false).join('\n'), /pve2.* maintenance/);
});
