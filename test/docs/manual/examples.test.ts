import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applyDiff, isAbridgementOf, listExamples, listShownCommands, replaceExamples } from './examples.ts';

test('accepts omitted text and other numbers, but no other words', () => {
  const printed = 'plan 0123456789ab\n03:04  wiki: done in 1 min 5 s\nAll is well.\n';
  for (const shown of ['plan ba9876543210\n…\nAll is well.', '…\n04:00 wiki: done in 58 s\n…'])
    assert.ok(isAbridgementOf(shown, printed), shown);
  for (const shown of ['', 'All is well.', '…\nwiki: failed\n…', '…All is well.…plan…']) assert.ok(!isAbridgementOf(shown, printed), shown);
});

test('edits only a configuration that has the lines to remove', () => {
  assert.equal(applyDiff('a\nb\nc\nd', '-b\n-d\n+e\n'), 'a\ne\nc');
  assert.equal(applyDiff('a\nb', '-x\n+y\n'), undefined);
});

test('reads and replaces the examples of a page', () => {
  const page = '```yaml\na: 1\n```\n\n```sh\nls\n```\n\n```console\n$ one\nout\n$ two\n```\n';
  assert.deepEqual(listShownCommands(listExamples(page)[1]?.text ?? ''), [
    { line: 'one', output: 'out\n' },
    { line: 'two', output: '' },
  ]);
  assert.equal(replaceExamples(page, new Map([[2, '$ new\n']])), '```yaml\na: 1\n```\n\n```sh\nls\n```\n\n```console\n$ new\n```\n');
});
