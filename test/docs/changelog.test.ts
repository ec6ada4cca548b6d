/** Checks that an upgrader can read what matters in a release at a glance. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readRepositoryFile } from '../../docgen/existing-files.ts';

const maxSummaryLines = 5;
/** Without this limit, a whole paragraph could pass as one line. */
const maxLineLength = 200;

/** A release's summary is the text between its heading and its first section. */
function listSummaryProblems(changelog: string): readonly string[] {
  return changelog
    .split(/^## /m)
    .slice(1)
    .flatMap((release) => {
      const [introduction = ''] = release.split(/^#/m);
      const [name, ...lines] = introduction.split('\n').filter((line) => line !== '');
      return [
        ...(lines.length === 0 ? [`${name} has no summary`] : []),
        ...(lines.length > maxSummaryLines ? [`${name} has a summary of ${lines.length} lines`] : []),
        ...lines.filter((line) => line.length > maxLineLength).map((line) => `${name} has a line of ${line.length} characters`),
      ];
    });
}

test('every release in the changelog begins with a summary of at most five lines', () => {
  const changelog = readRepositoryFile('CHANGELOG.md');
  assert.match(changelog, /^## 0\.1\.0$/m);
  assert.deepEqual(listSummaryProblems(changelog), []);
});

test('detects a summary that is missing or too long', () => {
  const changelog = [
    '# Changelog\n\n',
    '## 4.0.0\n\n### Fixed\n\n- A fix.\n\n',
    `## 3.0.0\n\n${'- A step.\n'.repeat(6)}\n`,
    `## 2.0.0\n\n${'x'.repeat(201)}\n\n`,
    `## 1.0.0\n\n${'- A step.\n'.repeat(5)}\n### Fixed\n\n- A fix.\n`,
  ].join('');
  assert.deepEqual(listSummaryProblems(changelog), [
    '4.0.0 has no summary',
    '3.0.0 has a summary of 6 lines',
    '2.0.0 has a line of 201 characters',
  ]);
});
