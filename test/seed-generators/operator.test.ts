import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario, type ScenarioResult } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { listCancellationProblems } from './cancelled-runs.ts';
import { withReplacedStepHandlers } from '../planted-bugs/bug-runner.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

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

const listPauseCodes = ({ history }: ScenarioResult): readonly string[] =>
  history.journal.flatMap(({ event }) => (event.type === 'run.paused' ? [event.code] : []));

const closingWindow = `config: { windows: ['sun 04:00-04:32', 'sun 09:00-12:00'], time_zone: UTC }
do:
  - { when: pve3 goes down, node: pve3, returns-after: 15m }`;

test('resumes a run with --now instead of waiting for the next window', async () => {
  const result = await runWithOperator(closingWindow, 'timer: true, resumes-now: true');
  assert.deepEqual(result.problems, []);
  assert.equal(listPauseCodes(result).length, 1);
  assert.ok(result.history.endMs < Date.parse('2026-03-01T06:00Z'));
});

test('starts a run with --now, which the run remembers when it is killed', async () => {
  const result = await runWithOperator(`${closingWindow}
  - { when: start, person: ignores-windows }
  - { when: pve3 comes up, kill: agent, restart-after: 30m }`);
  assert.deepEqual(result.problems, []);
  assert.deepEqual(listPauseCodes(result), []);
});

test('leaves a run that waits for its next window to the timer', async () => {
  const result = await runWithOperator(closingWindow, 'timer: true');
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

test('accepts a changed plan with the id that the pause offers', async () => {
  const result = await runWithOperator(movingRepository, 'starts-over: true, accepts-plans: true');
  assert.deepEqual(result.problems, []);
  assert.deepEqual(listRunEvents(result), ['run.began', 'run.finished']);
  assert.deepEqual(listPauseCodes(result), ['plan.moved']);
  assert.match(result.history.processes.at(-1)?.accept?.join() ?? '', /^plan\/\w+$/);
});

test('adds a hook during a pause, which a confirmed run executes only after it is accepted', async () => {
  const result = await runWithOperator(
    `approved: shown
do: [{ when: pve3 goes down, person: pauses-after-node }]`,
    'edits: node-hook, accepts-plans: true',
  );
  assert.deepEqual(result.problems, []);
  assert.deepEqual(listPauseCodes(result).slice(1), ['plan.moved']);
  const accepted = result.history.processes.find(({ accept }) => accept !== undefined);
  const hooks = result.history.facts.filter(({ event }) => event.type === 'hook.started');
  assert.ok(accepted !== undefined && hooks.length > 0 && hooks.every(({ atMs }) => atMs >= accepted.atMs));
});

const cancelAfterUpgrade = `guests: { 102: { ha: { state: started } } }
only: [pve2]
do: [{ when: apt upgrade begins on pve2, person: stops }]`;

test('starts no other run after a cancellation', async () => {
  const result = await runWithOperator(cancelAfterUpgrade);
  assert.deepEqual(listRunEvents(result), ['run.began', 'run.abandoned']);
  assert.deepEqual(
    listCancellationProblems(result, () => false),
    [],
  );
});

test('notices a cancelled run that leaves a node in HA maintenance', async () => {
  const result = await withReplacedStepHandlers(
    (real) => ({ 'maintenance-off': { ...real['maintenance-off'], probe: () => Promise.resolve({ yes: true }) } }),
    () => runWithOperator(cancelAfterUpgrade),
  );
  assert.match(listCancellationProblems(result, () => false).join('\n'), /pve2.* maintenance/);
});

const stoppedRouter = (route: string) => `guests: { 110: { name: gate, on: pve1 }, 111: { on: pve3, storage: remote } }
storages: { remote: { type: nfs, server: 198.51.100.5 } }
routes: [{ through: 110, to: 198.51.100.5${route} }]
only: [pve2]
do: [{ when: pve2 goes down, person: kills-guest, guest: 110 }]`;

const findFirstPause = ({ log }: ScenarioResult): string => log.find((line) => line.includes('run paused')) ?? '';

test('starts the stopped router that a pause names, which does not blame the new kernel', async () => {
  const result = await runWithOperator(stoppedRouter(''));
  assert.deepEqual(result.problems, []);
  assert.match(findFirstPause(result), /on pve2; next: storage remote needs vm 110 \(gate\), which is stopped: run qm start 110 on pve1; /);
  assert.doesNotMatch(findFirstPause(result), /rollback/);
});

test('looks for the server and the route of a storage that no node reaches', async () => {
  const result = await runWithOperator(stoppedRouter(', hidden: true'));
  assert.deepEqual(result.problems, []);
  assert.match(
    findFirstPause(result),
    /next: make storage remote available again, because no node reaches it; check its server 198\.51\.100\.5 /,
  );
});

for (const [route, advice] of [
  ['', /next: storage remote needs vm 110 \(gate\), which is stopped: run ha-manager set vm:110 --state disabled /],
  [', hidden: true', /next: make storage remote available again/],
] as const)
  test(`clears the HA error of a stopped router${route}`, async () => {
    const result = await runWithOperator(
      stoppedRouter(route)
        .replace('name: gate,', 'name: gate, ha: {},')
        .replace(/]$/, ', { when: pve2 goes down, guest: 110, does: fails-in-ha }]'),
    );
    assert.deepEqual(result.problems, []);
    assert.match(findFirstPause(result), advice);
  });

test('names the server of a storage of an unknown type', async () => {
  const result = await runWithOperator(`storages: { tank: { type: custom, shared: true, served-by: 110 } }
guests:
  110: { name: nas, on: pve2, memory: 4GiB, storage: local }
  101: { storage: tank }
config: { guests: { policy: { 110: shutdown, 101: shutdown } } }`);
  assert.deepEqual(result.problems, []);
  assert.match(
    result.log.join('\n'),
    /cannot tell which machine serves storage tank[^]*vm 101 \(web\): shutting down[^]*vm 110 \(nas\): shutting down/,
  );
});
