import assert from 'node:assert/strict';
import { test } from 'node:test';
import { execa } from 'execa';

test('a configuration that is too large or too deep is refused within a heap of 256 MiB', async () => {
  const args = ['--max-old-space-size=256', '--import', './test/plain.mjs', 'test/config/oversized-configs.ts'];
  const { stdout } = await execa(process.execPath, args, { lines: true });
  assert.deepEqual(
    stdout.map((line) => line.replace(/(;| such as).*/, '')),
    [
      'a thousand guests: valid',
      'nested lists: the YAML is nested too deeply here',
      'nested items: the YAML is nested too deeply here',
      'one list: has too many entries',
      'stray brackets: is not valid YAML: Unexpected flow-seq-end token in YAML document: "]"',
      'wrong escapes: has too many entries',
      'one list as text: has too many entries',
      'an alias of a list: has too many entries',
      'an alias of itself: is nested too deeply',
      'as many mistakes as fit: hooks must be settings',
    ],
  );
});
