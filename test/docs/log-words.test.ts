import assert from 'node:assert/strict';
import { readFileSync, readdirSync } from 'node:fs';
import { test } from 'node:test';

test('every log term that the docs explain occurs in a run', () => {
  const scenarios = new URL('../scenarios/', import.meta.url);
  const output = readdirSync(scenarios)
    .map((name) => readFileSync(new URL(`${name}/expected.log`, scenarios), 'utf8'))
    .join('');
  // Golden logs show step ids. The wording that the service logs for steps is pinned by that test.
  const stepLines = readFileSync(new URL('../logging/step-lines.test.ts', import.meta.url), 'utf8');
  const page = readFileSync(new URL('../../docs/commands.md', import.meta.url), 'utf8');
  const [, words = ''] = /^#### The log\n([^]*?)^### /m.exec(page) ?? [];
  const explained = [...words.matchAll(/\*([^*]+)\*/g)].map(([, word = '']) => word.replace(/ \.\.\..*$/, ''));
  assert.ok(explained.length >= 6, words);
  assert.deepEqual(
    explained.filter((word) => !output.includes(word) && !stepLines.includes(word)),
    [],
  );
});
