import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { isTestFile, listAreas, matchesArea } from '../mutation/areas.ts';
import { extraTestsByArea } from '../mutation/extra-tests.ts';
import { formatMutant, formatScore, isWording, scoreMutants, type Mutant } from '../mutation/score.ts';

const location = { start: { line: 2, column: 7 }, end: { line: 3, column: 6 } };

function mutants(counts: Readonly<Record<string, number>>): readonly Mutant[] {
  return Object.entries(counts).flatMap(([status, length]) => Array.from({ length }, () => ({ status, location })));
}

const scores: readonly [counts: Readonly<Record<string, number>>, passed: boolean, text: string][] = [
  [{ Killed: 19, Survived: 1 }, true, ' 95.0 %  19 of 20 killed'],
  [{ Killed: 1899, Survived: 100 }, false, ' 94.9 %  1899 of 1999 killed'],
  [{ Killed: 3, Timeout: 1, Ignored: 2 }, true, '100.0 %  4 of 4 killed, 1 by timeout, 2 ignored'],
  [{ Killed: 1, RuntimeError: 1 }, false, ' 50.0 %  1 of 2 killed'],
  [{ Killed: 1, NoCoverage: 1, Wording: 3 }, false, ' 50.0 %  1 of 2 killed, 3 excluded as wording'],
];
for (const [counts, passed, text] of scores)
  test(`${passed ? 'passes' : 'fails'} an area with the mutants ${JSON.stringify(counts)}`, () => {
    const score = scoreMutants(mutants(counts));
    assert.deepEqual([score.passed, formatScore(score)], [passed, text]);
  });

test('prints a survivor on one line, with the code that it replaced', () => {
  const text = 'function f() {\n  if (a &&\n    b) return;\n}';
  assert.equal(formatMutant('src/f.ts', text, { status: 'Survived', location, replacement: 'true' }), 'src/f.ts:2:7  a && b  ->  true');
});

test('selects an area by its full name, file name or folder', () => {
  const words = ['gates/admission', 'admission', 'gates', 'gate', 'mission'];
  assert.deepEqual(
    words.map((word) => matchesArea({ name: 'gates/admission' }, word)),
    [true, true, true, false, false],
  );
});

test('treats sentences as wording, but not codes, paths or separators', () => {
  const texts = ['check the console of ', ' is down', 'window.closed', 'plans/', ', ', ' ', ''];
  assert.deepEqual(texts.filter(isWording), ['check the console of ', ' is down']);
});

test('excludes wording in the engine, but not in the gates', () => {
  const excludesWording = (name: string) => listAreas().find((area) => area.name === name)?.excludesWording;
  const names = ['engine/safety/time-left', 'engine/planning/approval', 'engine/steps/failures', 'gates/admission'];
  assert.deepEqual(names.map(excludesWording), [true, true, true, false]);
});

test('lists extra tests only for areas, files and scenarios that exist', () => {
  const areas = listAreas().map(({ name }) => name);
  const exists = (name: string) => existsSync(new URL(isTestFile(name) ? `../${name}` : `scenarios/${name}`, import.meta.url));
  const missing = Object.entries(extraTestsByArea).flatMap(([area, tests]) => [
    ...(areas.includes(area) ? [] : [area]),
    ...tests.filter((name) => !exists(name)),
  ]);
  assert.deepEqual(missing, []);
});
