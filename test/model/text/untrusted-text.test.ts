import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSingleLine, escapeControlCharacters } from '../../../src/model/text/untrusted-text.ts';

const codes: Readonly<Record<string, string>> = {
  'a line break': '\r\n',
  'a line break of Unicode': '\u2028',
  'a code of a terminal': '\u001b',
  'a code of a terminal in one character': '\u009b',
  'a mark that turns the direction around': '\u202e',
  'a mark of a direction': '\u200f',
  'a character without width': '\u200b',
  'a hidden letter': '\u{e0041}',
  'half a character': '\ud800',
};

for (const [what, code] of Object.entries(codes))
  test(`strips ${what} from a line, or escapes it on request`, () => {
    assert.equal(toSingleLine(`${code}pve${code}${code}2${code}`), 'pve 2');
    const written = escapeControlCharacters(JSON.stringify({ evidence: `a${code}b` }));
    assert.match(written, /^[\x20-\x7e]+$/);
    assert.deepEqual(JSON.parse(written), { evidence: `a${code}b` });
  });

test('truncates long text with an ellipsis', () => {
  assert.equal(toSingleLine('x'.repeat(5_000_000), 10), `${'x'.repeat(9)}…`);
  assert.equal(toSingleLine('0123456789', 10), '0123456789');
  assert.equal(toSingleLine('Grüße, 東京 ⚠️', 20), 'Grüße, 東京 ⚠️');
});

test('replaces binary data with a placeholder and keeps the words around it', () => {
  const bytes = Buffer.from(Array.from({ length: 3_000 }, (_, at) => (at * at * 31 + at * 7) % 256)).toString('utf8');
  assert.match(toSingleLine(bytes), /^[ -~]{0,10}\(no text\)[ -~]{0,10}$/);
  assert.equal(toSingleLine(`tar: ${'\ufffd'.repeat(200)} is no archive`), 'tar: (no text) is no archive');
  const german = Buffer.from('Gerät nicht verfügbar: Schlüssel für Zugänge ungültig, bitte Gültigkeit prüfen, Grüße', 'latin1').toString(
    'utf8',
  );
  assert.equal(toSingleLine(german), german);
});
