import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { formatComment, formatEntry, quoteName } from '../../../src/cli/config-suggest/yaml-text.ts';

test('preserves any guest name, and lets none leave a comment', () => {
  for (const name of ['web', 'no', '1e3', 'a: b', 'a }', 'web\npatch:', '\u001b[2J', '\u009b2J', '\u202ebew', `'"`, 'größe-🖥']) {
    const lines = [...formatComment(name), formatEntry(101, [`name: ${quoteName(name)}`])].join('\n');
    assert.doesNotMatch(lines, /(?!\n)[\p{Cc}\p{Cf}]/u);
    assert.deepEqual(parse(lines), { 101: { name } });
  }
});
