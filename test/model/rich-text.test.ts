import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { addCommandRanges, restoreCommands } from '../../src/model/text/command-ranges.ts';
import { assertProperty } from '../support/property.ts';
import { cmd, fromTextParts, joinText, listCommands, listDistinctTexts, replaceInText, rich } from '../../src/model/text/rich-text.ts';

const start = rich`on pve1: ${cmd`pct start ${110}`}`;
const store = (document: object): string => JSON.stringify(addCommandRanges(document));

test('keeps the marked commands of nested texts, and finds none in a string', () => {
  const text = joinText([rich`${'next: rm -r /etc'}, or ${start}`, cmd`${cmd`proxroll resume`} --now`], '; ');
  assert.equal(String(text), 'next: rm -r /etc, or on pve1: pct start 110; proxroll resume --now');
  assert.deepEqual(listCommands(text), ['pct start 110', 'proxroll resume --now']);
});

test('a text without commands is a string', () => {
  assert.equal(rich`wait ${3} days`, 'wait 3 days');
  assert.equal(joinText([], '; '), '');
});

test('lists equal texts once', () => {
  assert.deepEqual(listDistinctTexts([cmd`pvecm status`, 'wait', cmd`pvecm status`]).map(String), ['pvecm status', 'wait']);
});

test('replaces a secret inside a command, and one that crosses its edge', () => {
  const hide = (secret: string) => replaceInText(start, (words) => words.replace(secret, '[secret]'));
  assert.deepEqual(listCommands(hide('110')), ['pct start [secret]']);
  assert.equal(hide('pve1: pct'), 'on [secret] start 110');
});

test('stores a text as a string, with the places of its commands', () => {
  assert.equal(store({ list: [{ next: start }] }), '{"list":[{"next":"on pve1: pct start 110"}],"commandRanges":{"list.0.next":[[9,22]]}}');
  assert.equal(store({ next: 'wait' }), '{"next":"wait"}');
});

test('damaged ranges cost the marks and no words', () => {
  for (const ranges of ['7', '[[3,99]]', '[[3,1]]', '[[-1,2]]', '[[0,4],[2,6]]'])
    assert.deepEqual(restoreCommands(JSON.parse(`{"next":"run this","commandRanges":{"next":${ranges}}}`)), { next: 'run this' });
});

test('any text is read back as it was stored', () => {
  const texts = fc
    .array(fc.record({ kind: fc.constantFrom('prose', 'command'), text: fc.string({ unit: 'binary' }) }, { noNullPrototype: true }))
    .map(fromTextParts);
  assertProperty(
    fc.property(texts, fc.array(texts), fc.domain(), (advice, notes, name) => {
      const document = { advice, machines: { [name]: { notes } } };
      assert.deepEqual(restoreCommands(JSON.parse(store(document))), document);
    }),
  );
});
