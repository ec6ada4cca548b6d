import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchRunId } from '../../../src/engine/stored-runs/stored-runs.ts';

const runs = ['20261122-0400-3fa9', '20261129-0400-77aa', '20261129-1130-3fa0'];

const names: readonly [name: string, meant: string | readonly string[]][] = [
  ['20261122-0400-3fa9', '20261122-0400-3fa9'],
  ['20261122', '20261122-0400-3fa9'],
  ['77aa', '20261129-0400-77aa'],
  ['77AA ', '20261129-0400-77aa'],
  ['latest', '20261129-1130-3fa0'],
  ['20261129', ['20261129-0400-77aa', '20261129-1130-3fa0']],
  ['0400', []],
  ['', []],
  ['20261130', []],
];
for (const [name, meant] of names)
  test(`resolves '${name}' to ${typeof meant === 'string' ? meant : `${meant.length} runs`}`, () => {
    const found = matchRunId(runs, name);
    assert.deepEqual(found.kind === 'one' ? found.run : found.kind === 'none' ? [] : found.runs, meant);
  });

test('resolves latest to nothing if there are no runs', () => assert.deepEqual(matchRunId([], 'latest'), { kind: 'none' }));
