/** Compares every scenario with its golden log. `test/all.mjs` imports this file in each of its processes, and gives each a share. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatGoldenCommand, readScenarioIntent, checkGoldenLog, listScenarioNames } from './golden-log.ts';
import { readPassedParts, recordPassedPart } from '../runner/passed-parts.ts';
import { isInWorkShare, parseWorkShare } from '../tools/work-shares.ts';

const share = parseWorkShare(process.env['PROXROLL_GOLDEN_SHARE']);
assert.ok(share, 'PROXROLL_GOLDEN_SHARE takes I/N, with I from 1 to N');

const passed = readPassedParts();

for (const name of listScenarioNames().filter((one, index) => isInWorkShare(index, share) && !passed.has(`golden log ${one}`)))
  test(readScenarioIntent(name), async () => {
    const { problems } = await checkGoldenLog(name);
    assert.deepEqual(problems, [], `${name}:\n${problems.join('\n')}\nagain: ${formatGoldenCommand(name)}`);
    recordPassedPart(`golden log ${name}`);
  });
