import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { findChangedCode, readSourceChanges } from '../../lab/changed-code.ts';

const stop = 'function stop(id: number): void {\n  drain(id);\n  halt(id);\n}\n';
const limit = 'export const limit = 3;\n';
const original = `import { drain, halt } from 'nodes';\n${stop}${limit}`;

const cases: readonly (readonly [title: string, after: Readonly<Record<string, string>>, changed: readonly string[]])[] = [
  ['a renamed file', { 'b.ts': original }, []],
  ['another import path', { 'a.ts': original.replace("'nodes'", "'cluster'") }, []],
  ['a function that moves to a new file', { 'a.ts': limit, 'b.ts': `import { drain, halt } from 'nodes';\nexport ${stop}` }, []],
  ['a comment and a type', { 'a.ts': original.replace('function stop(id: number)', '/** Stops it. */\nfunction stop(id: Id)') }, []],
  ['a comment among arguments', { 'a.ts': original.replace('halt(id)', 'halt(\n// This is its VMID.\nid,\n)') }, []],
  ['another function under the same name', { 'a.ts': original.replace('drain, halt', 'drain, kill as halt') }, ['a.ts']],
  ['another value', { 'a.ts': original.replace('3', '4') }, ['a.ts']],
  ['two swapped statements', { 'a.ts': original.replace('drain(id);\n  halt(id)', 'halt(id);\n  drain(id)') }, ['a.ts']],
  ['a file that is moved and edited', { 'b.ts': original.replace('3', '4') }, ['a.ts', 'b.ts']],
  ['a deleted file', {}, ['a.ts']],
  ['a new script', { 'a.ts': original, update: '#!/bin/sh\n' }, ['update']],
];
for (const [title, after, changed] of cases)
  test(`${title} is ${changed.length === 0 ? 'no' : 'a'} change of code`, () => {
    const paths = [...new Set(['a.ts', ...Object.keys(after)])];
    const changes = paths.map((path) => ({ path, before: path === 'a.ts' ? original : '', after: after[path] ?? '' }));
    assert.deepEqual(findChangedCode(changes), changed);
  });

test('reads edited, deleted and new source files, and ignores the rest of the checkout', (t) => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-changes-'));
  t.after(() => rmSync(root, { recursive: true }));
  const git = (...args: readonly string[]) => execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...args], { cwd: root });
  mkdirSync(join(root, 'src'));
  for (const name of ['edited', 'deleted', 'same']) writeFileSync(join(root, 'src', name), 'old');
  git('init', '--quiet');
  git('add', '--all');
  git('commit', '--quiet', '--message=release');
  for (const path of ['src/edited', 'src/new', 'README.md']) writeFileSync(join(root, path), 'new');
  rmSync(join(root, 'src/deleted'));
  assert.deepEqual(readSourceChanges(root, 'HEAD'), [
    { path: 'src/deleted', before: 'old', after: '' },
    { path: 'src/edited', before: 'old', after: 'new' },
    { path: 'src/new', before: '', after: 'new' },
  ]);
});
