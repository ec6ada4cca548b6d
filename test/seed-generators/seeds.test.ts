import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runSeed, serializeSeedAsScenario } from './runs.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { scheduleUncheckedReboot } from '../planted-bugs/bugs.ts';
import { withReplacedStepHandlers } from '../planted-bugs/bug-runner.ts';
import { formatSeedResult } from './report.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

test('a seed gives the same log every time', async () => {
  const [once, again] = [await runSeed(4, runProxrollAgent), await runSeed(4, runProxrollAgent)];
  assert.ok(once.rehearsal.log.length > 50);
  assert.deepEqual(again.rehearsal.log, once.rehearsal.log);
  assert.deepEqual(once.wrong, []);
});

test('prints the world, policy and faults of a seed first', async () => {
  const lines = formatSeedResult(await runSeed(4, runProxrollAgent)).split('\n');
  assert.equal(lines[0], 'seed 4');
  for (const [index, word] of ['nodes: pve1', 'guests: ', 'quorum: ', 'config: ', 'swarm: '].entries())
    assert.ok(lines[index + 1]?.startsWith(`  ${word}`), lines[index + 1]);
});

test('names the bug that a seed finds and ends with a command that reproduces it', async () => {
  const result = await withReplacedStepHandlers(
    (real) => ({
      drain: { ...real.drain, run: () => Promise.resolve(), probe: () => Promise.resolve({ yes: true }) },
      reboot: { ...real.reboot, run: ({ machine: node }, _remembered, context) => scheduleUncheckedReboot(node, context) },
    }),
    () => runSeed(1, runProxrollAgent),
  );
  assert.match(formatSeedResult(result), /^ {2}WRONG invariant 2 \(no guest stops unless its policy allows it\): /m);
  assert.ok(formatSeedResult(result).endsWith('  again: npm run seeds -- --only 1'));
});

test('a seed saved as a scenario replays to the same log', async () => {
  const { rehearsal } = await runSeed(4, runProxrollAgent);
  const replayed = await runScenario(parseScenario(serializeSeedAsScenario(4), 'seed-4.yaml'), runProxrollAgent);
  assert.deepEqual(replayed.log, rehearsal.log);
});

test('a seed that drains a node replays to the same log, including the undrain', async () => {
  const { rehearsal, wrong } = await runSeed(5, runProxrollAgent);
  assert.deepEqual(wrong, []);
  assert.ok(rehearsal.log.some((line) => line.includes('a person: proxroll undrain')));
  const replayed = await runScenario(parseScenario(serializeSeedAsScenario(5), 'seed-5.yaml'), runProxrollAgent);
  assert.deepEqual(replayed.log, rehearsal.log);
});

const found = new URL('../seeds/', import.meta.url);

// Each of these is the only test of some bug, so no change skips any of them.
for (const name of readdirSync(found).sort()) {
  test(`a bug found by a random seed stays fixed: ${name}`, async () => {
    const { problems } = await runScenario(
      parseScenario(readFileSync(new URL(name, found), 'utf8'), `test/seeds/${name}`),
      runProxrollAgent,
    );
    assert.deepEqual(problems, []);
  });
}
