import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTextEncodingProblem, decodeTextFile } from '../../../src/model/text/encoding.ts';

const text = 'drain: always\n# für Sonntag\n';
const utf16 = (marked: string) => Buffer.from(marked, 'utf16le');

const saved: readonly [how: string, bytes: Uint8Array][] = [
  ['UTF-8', Buffer.from(text)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${text}`)],
  ['lines that end as in Windows', Buffer.from(text.replaceAll('\n', '\r\n'))],
  ['lines that end as on old Macs', Buffer.from(text.replaceAll('\n', '\r'))],
];
for (const [how, bytes] of saved)
  test(`decodes text saved as ${how}`, () => {
    assert.equal(decodeTextFile(bytes), text);
    assert.equal(findTextEncodingProblem(decodeTextFile(bytes)), undefined);
  });

const unreadable: readonly [how: string, bytes: Uint8Array][] = [
  ['Latin-1', Buffer.from(text, 'latin1')],
  ['UTF-16, little end first', utf16(`\ufeff${text}`)],
  ['UTF-16, big end first', utf16(`\ufeff${text}`).swap16()],
  ['UTF-16 without a byte-order mark', utf16('drain: always')],
];
for (const [how, bytes] of unreadable)
  test(`asks for UTF-8 in place of ${how}`, () =>
    assert.equal(findTextEncodingProblem(decodeTextFile(bytes)), 'is not UTF-8 text (UTF-16 or Latin-1?): save it as UTF-8'));
