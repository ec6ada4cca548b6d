import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sanitizeForTerminal, createColourizer } from '../../../src/report/terminal/terminal.ts';

test('passes on its own colours and line breaks but no control codes from external text', () => {
  const ours = `${createColourizer(true)('red', 'blocker')}\n\tpve1 ${createColourizer(true)('bold', 'x')}\n`;
  assert.equal(sanitizeForTerminal(ours), ours);
  assert.equal(sanitizeForTerminal('a\u001b[2J\u001b[8m\u009b1A\rb\u202e'), 'a [2J [8m 1A b ');
});
