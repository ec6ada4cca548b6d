/** Keeps the manual short enough to be read in an evening. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRepositoryFile } from '../../../docgen/existing-files.ts';
import { manualPages, readingPages } from './pages.ts';

/** Commands and their output count too. Marks such as a table's `|` do not. */
function countWords(pages: readonly string[]): number {
  return pages.flatMap((page) => readRepositoryFile(page).split(/\s+/)).filter((word) => /[\p{L}\p{N}]/u.test(word)).length;
}

/** Lists the sentences outside headings, tables and examples, without their code and the targets of their links. */
function listSentences(page: string): readonly string[] {
  return page
    .replaceAll(/^```[^]*?^```|^(?:#|\|| {4}|!\[|- \[[^\]]*\]\(\S*\)$).*/gm, '')
    .replaceAll(/`[^`]*`/g, 'CODE')
    .replaceAll(/\]\([^)]*\)|\*\*|^\d\. /gm, '')
    .split(/(?<=[.?])\s+|\n/)
    .filter((sentence) => /\w/.test(sentence));
}

const exceptionPattern = /\b(no|not|never|none|nothing|nobody|neither|nor|cannot|without|unless|except|only|but|otherwise|instead)\b/i;

test('at most 10,000 words are for reading', () => {
  assert.ok(readingPages.includes('docs/how-to/skip-a-run.md') && !readingPages.includes('docs/problems.md'));
  assert.ok(countWords(readingPages) <= 10_000, `there are ${countWords(readingPages)}`);
});

test('the whole manual has fewer than 45,000 words', () => assert.ok(countWords(manualPages) < 45_000, `${countWords(manualPages)}`));

test('at most a quarter of the sentences for reading have a negation or an exception', (t) => {
  const sentences = readingPages.map(readRepositoryFile).flatMap(listSentences);
  const exceptions = sentences.filter((sentence) => exceptionPattern.test(sentence));
  t.diagnostic(`${exceptions.length} of ${sentences.length} sentences; ${countWords(readingPages)} of ${countWords(manualPages)} words`);
  assert.ok(sentences.length > 200 && exceptions.length <= sentences.length / 4);
});

for (const heading of ['### Suspect versions', '## Copies'])
  test(`the rules under "${heading}" fit on one screen of 120 by 30 characters`, () => {
    const [, rest = ''] = readRepositoryFile('docs/guest-updates.md').split(`\n${heading}\n`);
    const [section = ''] = rest.split(/^#/m);
    const rows = section.split('\n').reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / 120)), 0);
    assert.ok(section !== '' && rows <= 30, `it has ${rows} rows`);
  });

test('finds the sentences of a page', () => {
  const page =
    '# No title\n\nIt is **not** `never`. See [this](no.md).\n\n```yaml\na: never\n```\n\n| no |\n\n    echo no\n\n1. It works.\n';
  assert.deepEqual(listSentences(page), ['It is not CODE.', 'See [this.', 'It works.']);
});
