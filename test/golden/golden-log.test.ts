import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { formatGoldenCommand, checkGoldenLog, listScenarioNames, updateGoldenLog } from './golden-log.ts';
import { maskTimes } from './mask-times.ts';
import { formatUnifiedDiff } from './unified-diff.ts';

async function withScenario(files: Readonly<Record<string, string>>, act: (folder: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-golden-'));
  try {
    mkdirSync(join(folder, 'a'));
    for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, 'a', file), text);
    await act(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const blocked = 'intent: Two nodes must not lose their quorum unasked\nworld: two-nodes\nexpect: { run: blocked }\n';

const mistakes: readonly (readonly [obligation: string, files: Readonly<Record<string, string>>, says: RegExp])[] = [
  [
    'a missing expected.log must fail with what it would say, and how to accept that',
    { 'scenario.yaml': blocked },
    /^expected\.log is missing.*\nagent .*[^]*--update a$/,
  ],
  ['an expected.log without a scenario must fail by name', { 'expected.log': '' }, /a has no scenario\.yaml/],
  ['a file that belongs to nothing must fail by name', { 'scenario.yaml': blocked, 'notes.txt': '' }, /notes\.txt belongs to no scenario/],
  ['an unknown key must fail with its line', { 'scenario.yaml': `${blocked}wrold: x\n` }, /scenario\.yaml:4: unknown key: wrold/],
  ['a node that is not there must fail by name', { 'scenario.yaml': `${blocked}only: [pve9]\n` }, /the scenario has no node pve9/],
  [
    'a trigger that never fired must fail by its words',
    { 'scenario.yaml': `${blocked}do:\n  - when: pve1 goes down\n    kill: agent\n` },
    /'pve1 goes down' never happened/,
  ],
  ['an end that was not expected must fail', { 'scenario.yaml': blocked.replace('blocked', 'finished') }, /expected finished/],
  ['a text that is not logged must fail', { 'scenario.yaml': blocked.replace(' }', ', logs: [for 3 h] }') }, /the log lacks 'for 3 h'/],
  [
    'a duration outside its range must fail',
    { 'scenario.yaml': blocked.replace(' }', ', takes: [{ from: blocker, to: nothing was started, between: [1m, 2m] }] }') },
    /'nothing was started' came 0 s after 'blocker', expected 60 to 120 s/,
  ],
  ['a log that differs must fail with the difference', { 'scenario.yaml': blocked, 'expected.log': 'x\n' }, /^-x$/m],
];
for (const [obligation, files, says] of mistakes)
  test(obligation, () =>
    withScenario(files, async (folder) => {
      const { problems } = await checkGoldenLog('a', folder);
      assert.match(problems.join('\n'), says);
    }),
  );

test('an update writes only the requested log', () =>
  withScenario({ 'scenario.yaml': blocked }, async (folder) => {
    mkdirSync(join(folder, 'b'));
    writeFileSync(join(folder, 'b', 'scenario.yaml'), blocked);
    assert.equal(await updateGoldenLog('a', folder), 'written');
    assert.equal(await updateGoldenLog('a', folder), 'unchanged');
    assert.deepEqual((await checkGoldenLog('a', folder)).problems, []);
    assert.match((await checkGoldenLog('b', folder)).problems.join('\n'), /expected\.log is missing/);
  }));

test('an update rejects the log of a run with an unexpected outcome', () =>
  withScenario({ 'scenario.yaml': blocked.replace('blocked', 'finished'), 'expected.log': 'x\n' }, async (folder) => {
    await assert.rejects(updateGoldenLog('a', folder), /a: not written, because\n.*expected finished/);
    assert.equal(readFileSync(join(folder, 'a', 'expected.log'), 'utf8'), 'x\n');
  }));

test('quotes a scenario name that contains a space', () => {
  assert.equal(formatGoldenCommand('a node'), "npm run golden -- 'a node'");
  assert.equal(formatGoldenCommand('a-node'), 'npm run golden -- a-node');
});

test('a scenario prints the same log every time', async () => {
  const name = listScenarioNames().find((candidate) => candidate.includes('killed')) ?? '';
  assert.equal((await checkGoldenLog(name)).log, (await checkGoldenLog(name)).log);
});

test('shows a difference with three lines of context', () => {
  const before = [...'abcdefghij'].join('\n');
  assert.equal(formatUnifiedDiff(before, before.replace('f', 'F')), '@@ -3,7 +3,7 @@\n c\n d\n e\n-f\n+F\n g\n h\n i');
  assert.equal(formatUnifiedDiff(before, before), '');
});

test('masks times and durations, and keeps versions, sizes and counts', () => {
  assert.equal(
    maskTimes(
      'T+100:01:49  agent    proxroll-20260301-0400-0a84 of 2026-03-01 04:00 UTC, 8 h 1 min old; 400 ms; 2 services, 3 GiB, 2.41-12',
    ),
    'agent    proxroll-DATE-TIME-0a84 of DATE TIME UTC, DURATION old; DURATION; 2 services, 3 GiB, 2.41-12',
  );
});
