import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listPassedFiles } from './processes.ts';

const endOf = (path: string): string => `✔ end of ${path} (0.3ms)`;

test('a file has passed if it has ended without a failed test', () => {
  const results = ['✔ one (1ms)', endOf('a'), '▶ suite', '  ✖ two (1ms)', endOf('b'), '✔ three (1ms)', endOf('c'), '✔ unfinished (1ms)'];
  assert.deepEqual(listPassedFiles(results, false), ['a', 'c']);
});

test('no file has passed if its group fails without a failed test', () => {
  assert.deepEqual(listPassedFiles(['✔ one (1ms)', endOf('a')], false), []);
});
