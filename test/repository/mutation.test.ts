import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { listAreas, matchesArea } from '../../mutation/areas.ts';
import { findTestFiles } from '../../mutation/find-tests.ts';
import { formatMutant, formatScore, isWording, scoreMutants, type Mutant } from '../../mutation/score.ts';
import { statementDeletion, type SyntaxPath } from '../../mutation/statement-deletion.ts';

const location = { start: { line: 2, column: 7 }, end: { line: 3, column: 6 } };

function mutants(counts: Readonly<Record<string, number>>): readonly Mutant[] {
  return Object.entries(counts).flatMap(([status, length]) => Array.from({ length }, () => ({ status, location })));
}

const scores: readonly [counts: Readonly<Record<string, number>>, text: string][] = [
  [{ Killed: 19, Survived: 1 }, ' 95.0 %  19 of 20 killed'],
  [{ Killed: 1899, Survived: 100 }, ' 94.9 %  1899 of 1999 killed'],
  [{ Killed: 3, Timeout: 1, Ignored: 2 }, '100.0 %  4 of 4 killed, 1 by timeout, 2 ignored'],
  [{ Killed: 1, RuntimeError: 1 }, ' 50.0 %  1 of 2 killed'],
  [{ Killed: 1, NoCoverage: 1, Wording: 3 }, ' 50.0 %  1 of 2 killed, 3 excluded as wording'],
];
for (const [counts, text] of scores)
  test(`scores an area with the mutants ${JSON.stringify(counts)}`, () => {
    assert.equal(formatScore(scoreMutants(mutants(counts))), text);
  });

test('prints a survivor on one line, with the code that it replaced', () => {
  const text = 'function f() {\n  if (a &&\n    b) return;\n}';
  assert.equal(formatMutant('src/f.ts', text, { status: 'Survived', location, replacement: 'true' }), 'src/f.ts:2:7  a && b  ->  true');
});

test('selects an area by its full name, file name or folder', () => {
  const words = ['gates/admission/admission', 'admission', 'gates', 'gate', 'mission'];
  assert.deepEqual(
    words.map((word) => matchesArea({ name: 'gates/admission/admission' }, word)),
    [true, true, true, false, false],
  );
});

test('treats sentences as wording, but not codes, paths or separators', () => {
  const texts = ['check the console of ', ' is down', 'window.closed', 'plans/', ', ', ' ', ''];
  assert.deepEqual(texts.filter(isWording), ['check the console of ', ' is down']);
});

test('excludes wording in the engine, but not in the gates or in a client', () => {
  const excludesWording = (name: string) => listAreas().find((area) => area.name === name)?.excludesWording;
  const names = [
    'engine/time-budget/time-left',
    'engine/approval/approval',
    'engine/errors/failures',
    'gates/admission/admission',
    'stages/pve/clients/boot/rollback-pin',
  ];
  assert.deepEqual(names.map(excludesWording), [true, true, true, false, false]);
});

test('finds the tests of a file by name and by import, or else those of its folder and its users', () => {
  const load = (names: string, path: string): string => `import ${names} from '${path}';\n`;
  const runner = load('{ test }', 'node:test');
  const texts = new Map([
    ['src/a/gate.ts', `${load('{ part }', './part.ts')}${load('{ rule }', './rule.ts')}`],
    ['src/a/part.ts', load('{ detail }', '../b/detail.ts')],
    ['src/b/detail.ts', ''],
    ['src/a/rule.ts', ''],
    ['test/a/gate.test.ts', runner],
    ['test/b/gate.test.ts', runner],
    ['test/b/rule.test.ts', runner],
    ['test/table.test.ts', `${runner}${load('{\n  gate,\n}', '../src/a/gate.ts')}`],
    ['test/types.test.ts', `${runner}${load('type { Gate }', '../src/a/gate.ts')}`],
    ['test/hooks.test.ts', `${load('{ after, test }', 'node:test')}${load('{ gate }', '../src/a/gate.ts')}`],
  ]);
  const ofGate = ['test/a/gate.test.ts', 'test/table.test.ts'];
  assert.deepEqual(
    ['a/gate', 'a/part', 'a/rule', 'b/detail'].map((name) => findTestFiles(`src/${name}.ts`, texts)),
    [ofGate, ofGate, ['test/b/rule.test.ts'], ['test/a/gate.test.ts', 'test/b/gate.test.ts', 'test/b/rule.test.ts', 'test/table.test.ts']],
  );
});

test('mutates only files that exist, and each of them once', () => {
  const sources = listAreas().map(({ source }) => source);
  const wrong = sources.filter(
    (source, index) => sources.indexOf(source) !== index || !existsSync(new URL(`../../${source}`, import.meta.url)),
  );
  assert.deepEqual(wrong, []);
});

/** A bare file name belongs to the folder of the path before it. */
function readDisruptiveSources(): readonly string[] {
  const text = readFileSync(new URL('../../mutation/README.md', import.meta.url), 'utf8');
  const [, section = ''] = /## What can stop a guest or reboot a node\n([^#]*)/.exec(text) ?? [];
  let folder = '';
  return [...section.matchAll(/`([\w/-]+(?:\.ts|\/))`/g)].map(([, path = '']) => {
    if (!path.startsWith('src/')) return `${folder}${path}`;
    folder = path.endsWith('/') ? path : `${dirname(path)}/`;
    return path;
  });
}

test('mutates the files that mutation/README.md lists as able to stop a guest or reboot a node', () => {
  const listed = readDisruptiveSources();
  const areas = listAreas();
  const notMutated = listed.filter((path) => !areas.some(({ source }) => source.startsWith(path)));
  const notListed = areas.filter(({ group, source }) => group === 'disruption' && !listed.includes(source)).map(({ source }) => source);
  assert.deepEqual({ notMutated, notListed }, { notMutated: [], notListed: [] });
});

/** The path of a statement, given its ancestors from the nearest one. `listLength` is 0 for a statement that is in no list. */
function createPath(types: readonly string[], listLength: number): SyntaxPath {
  const [type = '', ...ancestors] = types;
  return {
    node: type === 'IfElse' ? { type: 'IfStatement', alternate: {} } : { type, alternate: null },
    parentPath: ancestors.length === 0 ? null : createPath(ancestors, 0),
    container: listLength === 0 ? {} : Array.from({ length: listLength }, () => ({})),
  };
}

const deletions: readonly [what: string, types: readonly string[], listLength: number, isDeleted: boolean][] = [
  ['a call', ['ExpressionStatement', 'BlockStatement', 'FunctionDeclaration'], 2, true],
  ['a guard', ['IfStatement', 'BlockStatement', 'ArrowFunctionExpression'], 2, true],
  ['an early return', ['ReturnStatement', 'BlockStatement', 'IfStatement'], 2, true],
  ['one branch of two', ['ExpressionStatement', 'IfElse'], 0, true],
  ['the only branch', ['ThrowStatement', 'IfStatement'], 0, false],
  ['the only statement of a block', ['ExpressionStatement', 'BlockStatement', 'IfStatement'], 1, false],
  ['a declaration', ['VariableDeclaration', 'BlockStatement', 'FunctionDeclaration'], 2, false],
  ['the last return of a function', ['ReturnStatement', 'BlockStatement', 'ObjectMethod'], 2, false],
  ['the end of a case', ['BreakStatement', 'SwitchCase', 'SwitchStatement'], 2, false],
];
for (const [what, types, listLength, isDeleted] of deletions)
  test(`${isDeleted ? 'deletes' : 'does not delete'} ${what}`, () => {
    assert.equal(statementDeletion.mutate(createPath(types, listLength)).length, isDeleted ? 1 : 0);
  });
