import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getPollIntervalMs } from '../../../src/engine/waiting/wait.ts';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { runProxrollAgent } from '../../sim/scenario-agent.ts';
import { readSweepScenario } from '../../sweep/scenarios.ts';

const cases: readonly [obligation: string, waitedMs: number, pauseMs: number][] = [
  ['what has just begun must be looked at closely', 0, 1000],
  ['a wait of half a minute must not be stretched', 30_000, 1000],
  ['after two minutes no more than a thirtieth may be lost', 120_000, 4000],
  ['after hours a person must still be heard within ten seconds', 3 * 3_600_000, 10_000],
];
for (const [obligation, waited, expected] of cases) test(obligation, () => assert.equal(getPollIntervalMs(waited, 1000), expected));

/** Returns the virtual times of the longest series of commands with this prefix that has no gap of a minute. */
async function getPollTimes(name: string, command: string): Promise<readonly number[]> {
  const rows: number[][] = [];
  await runScenario(readSweepScenario(name).scenario, runProxrollAgent, {
    hooks: [
      ({ world }) => ({
        before: ({ commands }) => {
          if (commands[0]?.argv.join(' ').startsWith(command) !== true) return undefined;
          const atMs = world.timers.now();
          const last = rows.at(-1);
          if (last === undefined || atMs - (last.at(-1) ?? 0) > 60_000) rows.push([atMs]);
          else last.push(atMs);
          return undefined;
        },
      }),
    ],
  });
  return rows.reduce((longest, row) => (row.length > longest.length ? row : longest), []);
}

test('polls an unhealthy node frequently at first, and then backs off', async () => {
  const pollTimesMs = await getPollTimes('node-returns-with-a-silent-lrm', 'systemctl is-active');
  const [firstMs = 0] = pollTimesMs;
  const close = pollTimesMs.filter((atMs) => atMs - firstMs < 60_000).length;
  assert.ok(close >= 20, `${close} looks in the first minute`);
  // The last poll happens at the deadline.
  const late = pollTimesMs.slice(0, -1).filter((atMs) => atMs - firstMs > 6 * 60_000);
  assert.ok(late.length > 30, `${late.length} looks after six minutes`);
  for (const [index, atMs] of late.slice(1).entries()) {
    const gapMs = atMs - (late[index] ?? 0);
    assert.ok(gapMs >= 10_000 && gapMs < 14_000, `${gapMs} ms between two looks`);
  }
});

test('does not query the location of all guests while migrations are running', async () => {
  const pollTimesMs = await getPollTimes('settled-three-nodes', 'grep -rsH  /etc/pve/.members');
  const [firstMs = 0] = pollTimesMs;
  const inTheFirstMinute = pollTimesMs.filter((atMs) => atMs - firstMs < 60_000).length;
  // There are three discoveries, plus one query before and one after the first node's guest leaves.
  assert.equal(inTheFirstMinute, 5);
});
