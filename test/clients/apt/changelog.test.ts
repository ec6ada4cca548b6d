import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changelogQuery, getChangelogSince } from '../../../src/clients/apt/changelog.ts';

const entry = (version: string, text: string) =>
  `pve-manager (${version}) trixie; urgency=medium\n\n  * ${text}\n\n -- Somebody <s@example.org>  Tue, 04 Nov 2025 10:00:00 +0100\n`;
const log = [entry('9.1.2', 'newest'), entry('9.1.1', 'between (with an aside)'), entry('9.0.10', 'installed'), entry('9.0.9', 'old')].join(
  '\n',
);

test('returns only changelog entries newer than the installed version, newest first', () => {
  const text = getChangelogSince(log, '9.0.10');
  assert.match(text, /newest[^]*between \(with an aside\)/);
  assert.doesNotMatch(text, /installed|old/);
  assert.equal(text, text.trimEnd());
});

test('returns only the newest entry for a new package', () => assert.doesNotMatch(getChangelogSince(log, undefined), /between/));

test('returns nothing when a changelog has no newer entries', () => assert.equal(getChangelogSince(log, '9.1.2'), ''));

test('requests a changelog by name and version, with a timeout', () => {
  const { argv, deadlineMs, effect } = changelogQuery('pve-manager', '9.1.2', '9.0.10').command;
  assert.deepEqual(argv.slice(-3), ['changelog', '--', 'pve-manager=9.1.2']);
  assert.ok(deadlineMs <= 30_000);
  assert.equal(effect, 'reads');
});
