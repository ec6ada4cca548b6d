import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { posixQuote, posixQuoteAll } from '../../../src/model/text/posix-quote.ts';

const NASTY = [
  '',
  ' ',
  "'",
  "''",
  '"',
  '\\',
  "\\'",
  '\n',
  '\t',
  '$',
  '$x',
  '`',
  '!',
  '*',
  '?',
  '[a]',
  '~',
  '#',
  '&',
  ';',
  '|',
  '<',
  '>',
  '(',
  ')',
  '{a,b}',
];
const OTHERS = ['-n', '--', '=', 'a=b', '%', '^', 'é', '€', '𝄞', '\u0001', '\u007f', 'x'.repeat(5000), '/plain/path-1.2:3,4', '@', '+'];

/** Returns the arguments that a real shell parses from the text. */
function readBack(shell: string, words: readonly string[]): readonly string[] {
  const output = execFileSync(shell, ['-c', `printf '%s\\0' ${posixQuoteAll(words)}`], {
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
    env: { LC_ALL: 'C' },
  });
  return output.split('\0').slice(0, -1);
}

/** Generates words deterministically, so that failures repeat. The linear congruential generator is from Numerical Recipes. */
function drawnWords(count: number): readonly string[] {
  let state = 1;
  const draw = (below: number): number => {
    state = (state * 1664525 + 1013904223) % 2 ** 32;
    return Math.floor((state / 2 ** 32) * below);
  };
  const pieces = [...NASTY, ...OTHERS.filter((word) => word.length < 10), 'a', 'Z', '0'];
  return Array.from({ length: count }, () => Array.from({ length: draw(12) }, () => pieces[draw(pieces.length)] ?? '').join(''));
}

for (const shell of ['/bin/sh', '/bin/bash'])
  test(`${shell} parses every quoted word back unchanged`, () => {
    const words = [...NASTY, ...OTHERS, ...drawnWords(2000)];
    assert.deepEqual(readBack(shell, words), words);
  });

test('preserves words through two levels of quoting', () => {
  const words = drawnWords(200);
  const [once] = readBack('/bin/sh', [posixQuoteAll(words)]);
  assert.equal(once, posixQuoteAll(words));
});

test('leaves plain words unquoted', () => {
  assert.equal(
    posixQuoteAll(['systemctl', 'show', 'a@b.service', '--property=LoadState']),
    'systemctl show a@b.service --property=LoadState',
  );
});

test('quotes a word with a NUL byte, because advice may name anything that a machine reports', () => {
  assert.equal(posixQuote('a\0b'), "'a\0b'");
});
