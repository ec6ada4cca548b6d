import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mergeDurations, readTestFiles } from './durations.ts';
import {
  balanceGroups,
  countShortGroups,
  findStaleDurations,
  isInQuickTier,
  isWithinPath,
  releaseOnlyPaths,
  type TestFile,
} from './selection.ts';

const file = (path: string, seconds?: number, source = ''): TestFile => ({ path, seconds, source });

test('the quick tier has the fast files, the new files and the golden logs', () => {
  const files = [file('fast', 0.3), file('slow', 12), file('new'), file('test/golden/golden.test.ts', 150)];
  assert.deepEqual(files.map(isInQuickTier), [true, false, true, true]);
});

// The sources are in pieces, because this file would otherwise leave the quick tier itself.
for (const [what, ...pieces] of [
  ['starts a browser', 'await launch', 'Browser()'],
  ['starts an sshd', 'await Sshd', '.start()'],
  ['needs root', 'process.get', 'uid?.() === 0'],
  ['needs a further program', 'skip: miss', "ing('promtool')"],
  ['names the site with 16 nodes', "readSite('ceph", "-cluster')"],
  ['uses all sites', 'for (const name of site', 'Names)'],
])
  test(`the quick tier leaves out a file that ${what}, even if it is new or fast`, () => {
    assert.deepEqual([file('new', undefined, pieces.join('')), file('fast', 0.1, pieces.join(''))].map(isInQuickTier), [false, false]);
  });

test('the quick tier has a file that uses only the small sites', () => {
  assert.equal(isInQuickTier(file('new', undefined, 'for (const name of smallSiteNames)')), true);
});

test('each file that only a release runs exists, and is not in the quick tier', () => {
  const slow = readTestFiles().flatMap((one) => (isInQuickTier(one) ? [] : one.path));
  assert.deepEqual(
    releaseOnlyPaths.filter((path) => !slow.includes(path)),
    [],
  );
});

test('a filter selects a file or a whole folder', () => {
  const filters = ['test/web/login.test.ts', 'test/web', 'test', 'test/we', 'test/web/login'];
  assert.deepEqual(
    filters.map((filter) => isWithinPath(file('test/web/login.test.ts'), filter)),
    [true, true, true, false, false],
  );
});

test('balances the groups by duration, and gives each a share of the golden logs', () => {
  const files = [file('a', 10), file('b', 20), file('c', 30), file('d', 61), file('e'), file('test/golden/golden.test.ts', 150)];
  assert.deepEqual(balanceGroups(files, 2), [
    ['test/golden/golden.test.ts', 'd'],
    ['test/golden/golden.test.ts', 'a', 'b', 'c', 'e'],
  ]);
});

test('makes more groups than cores for a long run, and no empty group for a short one', () => {
  assert.equal(countShortGroups([file('a', 500), file('b', 400), file('c', 300), file('d', 200)], 2), 6);
  assert.deepEqual(balanceGroups([file('a', 0)], 8), [['a']]);
});

test('stores the measured durations, keeps those of files that did not run, and drops those of deleted files', () => {
  const recorded = { measured: 9, skipped: 4.2, deleted: 1, shared: 1 };
  const groups = [{ measured: 1.26, shared: 70 }, { shared: 80.01 }];
  assert.deepEqual(mergeDurations(['measured', 'new', 'shared', 'skipped'], recorded, groups), {
    measured: 1.3,
    shared: 150,
    skipped: 4.2,
  });
});

test('the durations are stale if a file of the quick tier has become slow, but not if the whole machine is', () => {
  const files = [file('quick', 1), file('new'), file('slow', 1000)];
  assert.deepEqual(findStaleDurations(files, { quick: 19, new: 22, slow: 1000 }), [
    'quick is in the quick tier, but took 19 s',
    'new is in the quick tier, but took 22 s',
  ]);
  assert.deepEqual(findStaleDurations(files, { quick: 19, new: 22, slow: 9000 }), []);
});

test('the durations are stale if many files have none', () => {
  const withNewFiles = (length: number) => [file('old', 1), ...Array.from({ length }, (_, index) => file(`new${index}`))];
  assert.deepEqual(findStaleDurations(withNewFiles(20), {}), []);
  assert.deepEqual(findStaleDurations(withNewFiles(21), {}), ['21 test files have no recorded duration']);
});
