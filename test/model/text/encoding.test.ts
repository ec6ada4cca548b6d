import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTextEncodingProblem, decodeTextFile, normalizeUtf8DecodedText } from '../../../src/model/text/encoding.ts';

const text = 'drain: always\n# für Sonntag\n';
const utf16 = (marked: string) => Buffer.from(marked, 'utf16le');

const saved: readonly [how: string, bytes: Uint8Array][] = [
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
  ['UTF-16, little end first', utf16(`\ufeff${text}`)],
  ['UTF-16, big end first', utf16(`\ufeff${text}`).swap16()],
  ['lines that end as in Windows', Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['lines that end as on old Macs', Buffer.from(text.replaceAll('\n', '\r'))],
  ['UTF-16 with lines that end as in Windows', utf16(`\ufeff${text.replaceAll('\n', '\r\n')}`)],
];
for (const [how, bytes] of saved)
  test(`decodes text saved as ${how}`, () => {
    assert.equal(decodeTextFile(bytes), text);
    assert.equal(findTextEncodingProblem(decodeTextFile(bytes)), undefined);
  });

const unreadable: readonly [how: string, bytes: Uint8Array, message: RegExp][] = [
  ['Latin-1', Buffer.from(text, 'latin1'), /^contains a character that is not valid UTF-8/],
  ['UTF-16 without a byte-order mark', utf16(text), /^is not UTF-8 text \(UTF-16/],
  ['UTF-16 that ends in the middle of a letter', utf16(`\ufeff${text}`).subarray(0, -1), /^contains a character/],
];
for (const [how, bytes, message] of unreadable)
  test(`detects an encoding problem in text saved as ${how}`, () =>
    assert.match(findTextEncodingProblem(decodeTextFile(bytes)) ?? '', message));

test('normalizes a file printed by a command, whatever its encoding and line endings', () => {
  const hold = 'until: 2026-12-01\nreason: disk';
  for (const bytes of [
    Buffer.from(hold),
    Buffer.from(`\ufeff${hold.replaceAll('\n', '\r\n')}`),
    utf16(`\ufeff${hold}`),
    utf16(`\ufeff${hold}`).swap16(),
    utf16(hold),
  ])
    assert.equal(normalizeUtf8DecodedText(bytes.toString('utf8')), hold);
});
