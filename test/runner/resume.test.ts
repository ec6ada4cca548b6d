/** Runs `./build.sh test all` and the real test runner in a small git repository. The other phases only log that they ran. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { root } from './durations.ts';

const driver = `source ./build.sh
part() {
  echo "$1" >>build/ran
  [[ $1 != "\${EDIT_IN:-}" ]] || echo edited >>notes
  if [[ $1 == "\${STOP_IN:-}" ]]; then
    until [[ -s $logs/tests.result && -s $logs/lint.result ]]; do sleep 0.1; done
    kill $$ && sleep 50
  fi
  [[ $1 != "\${FAIL_IN:-}" ]]
}
check_style() { part lint; }
check_types() { part types; }
check_package() { part package && echo package >"$deb"; }
run_tool() { part "$1 \${*: -1}"; }
lab() { true; }
year_sites=(office)
package() { true; }
require_programs() { true; }
install_dependencies() { true; }
if [[ $TIER == failed ]]; then repeat_failed; else run_tier "$TIER"; fi`;

const testFile = (name: string): string => `import { appendFileSync } from 'node:fs';
import { test } from 'node:test';
test('${name}', () => {
  appendFileSync('build/ran', '${name}\\n');
  if (process.env.EXIT_IN === '${name}') process.exit(0);
  if (process.env.FAIL_IN === '${name}') throw new Error('planted');
});`;

/** These parts read the manual or are short, so they have no checkpoint. */
const alwaysRun = ['lint', 'package', 'types'];
const allParts = ['a', 'b', 'lint', 'package', 'types', 'year office'];

function createCheckout(t: TestContext) {
  const cwd = mkdtempSync(join(tmpdir(), 'proxroll-resume-'));
  t.after(() => rmSync(cwd, { recursive: true }));
  for (const path of [
    'build.sh',
    '.gitignore',
    'debian/changelog',
    'test/all.mjs',
    'test/plain.mjs',
    'test/runner',
    'test/tools/tool-cli.ts',
    'test/tools/work-shares.ts',
  ])
    cpSync(join(root, path), join(cwd, path), { recursive: true, filter: (source) => !source.endsWith('.test.ts') });
  symlinkSync(join(root, 'node_modules'), join(cwd, 'node_modules'));
  mkdirSync(join(cwd, 'build'));
  const write = (path: string, text: string): void => writeFileSync(join(cwd, path), text);
  for (const name of ['a', 'b']) write(`test/${name}.test.ts`, testFile(name));
  // These durations give each file a group of its own.
  write('test/runner/durations.json', '{ "test/a.test.ts": 900, "test/b.test.ts": 900 }');
  mkdirSync(join(cwd, 'docs'));
  execFileSync('git', ['init', '--quiet'], { cwd });
  execFileSync('git', ['add', '--all'], { cwd });
  const start = (settings: Readonly<Record<string, string>> = {}) => {
    write('build/ran', '');
    const env = { PATH: process.env['PATH'], TIER: 'all', ...settings };
    const { status, stdout, stderr } = spawnSync('bash', ['-c', driver], { cwd, env, encoding: 'utf8' });
    const ran = readFileSync(join(cwd, 'build/ran'), 'utf8').split('\n').slice(0, -1).sort();
    return { result: { passed: status === 0, ran }, output: stdout + stderr };
  };
  return { start, write };
}

test('test all repeats nothing that has passed, and still finds a fault in its last part', (t) => {
  const { start } = createCheckout(t);
  assert.deepEqual(start({ STOP_IN: 'types', EXIT_IN: 'b' }).result, { passed: false, ran: ['a', 'b', ...alwaysRun] });
  assert.deepEqual(start({ STOP_IN: 'year office', FAIL_IN: 'b' }).result, { passed: false, ran: ['b', ...alwaysRun, 'year office'] });
  assert.deepEqual(start({ FAIL_IN: 'year office' }).result, { passed: false, ran: ['b', ...alwaysRun, 'year office'] });
  assert.deepEqual(start().result, { passed: true, ran: [...alwaysRun, 'year office'] });
  const { result, output } = start();
  assert.deepEqual(result, { passed: true, ran: alwaysRun });
  for (const name of ['year on office', 'test group 1/2']) assert.ok(output.includes(`skipped, passed before: ${name}`), name);
});

test('test all starts again after an uncommitted change, and test never skips anything', (t) => {
  const { start, write } = createCheckout(t);
  assert.deepEqual(start().result, { passed: true, ran: allParts });
  assert.deepEqual(start({ TIER: 'slow' }).result, { passed: true, ran: ['a', 'b', 'package'] });
  write('notes', 'new');
  assert.deepEqual(start().result, { passed: true, ran: allParts });
});

test('a corrected manual discards no checkpoint, but its own tests run again', (t) => {
  const { start, write } = createCheckout(t);
  const page = (sentence: string, setting: string): string => `## At home\n\n${sentence}\n\n\`\`\`yaml\n${setting}\n\`\`\`\n`;
  write('test/links.test.ts', `${testFile('links')} // It reads docs/guide.md.`);
  write('docs/installation.md', page('A tyop.', 'reboot: never'));
  assert.ok(start().result.passed);
  for (const path of ['README.md', 'docs/guide.md']) write(path, 'corrected');
  write('docs/installation.md', page('A typo.', 'reboot: never'));
  assert.deepEqual(start().result, { passed: true, ran: ['links', ...alwaysRun] });
  write('docs/installation.md', page('A typo.', 'reboot: always'));
  assert.ok(start().result.ran.includes('year office'));
});

test('a corrected test file repeats the test files, but not the year', (t) => {
  const { start, write } = createCheckout(t);
  assert.ok(start().result.passed);
  write('test/a.test.ts', `${testFile('a')} // corrected`);
  assert.deepEqual(start().result, { passed: true, ran: ['a', 'b', ...alwaysRun] });
});

test('test failed repeats only the files and phases that have not passed, also after a correction', (t) => {
  const { start, write } = createCheckout(t);
  assert.match(start({ TIER: 'failed' }).output, /^no tests have run in this folder yet/m);
  for (const name of ['c', 'd', 'e', 'f', 'g']) write(`test/${name}.test.ts`, testFile(name));
  assert.match(start({ TIER: 'quick', FAIL_IN: 'e' }).output, /\n {4}\.\/build\.sh test failed$/m);
  assert.deepEqual(start({ TIER: 'failed', FAIL_IN: 'e' }).result, { passed: false, ran: ['e'] });
  write('notes', 'a correction');
  assert.deepEqual(start({ TIER: 'failed' }).result, { passed: true, ran: ['e'] });
  assert.equal(start({ TIER: 'quick', FAIL_IN: 'types' }).result.ran.length, 7);
  assert.deepEqual(start({ TIER: 'failed' }).result, { passed: true, ran: ['types'] });
});

test('test failed repeats a file that has changed its tier, or that shares a group with a late error', (t) => {
  const { start, write } = createCheckout(t);
  write('test/c.test.ts', testFile('c'));
  assert.equal(start({ TIER: 'quick', FAIL_IN: 'c' }).result.passed, false);
  write('test/runner/durations.json', '{ "test/a.test.ts": 900, "test/b.test.ts": 900, "test/c.test.ts": 900 }');
  assert.deepEqual(start({ TIER: 'failed', FAIL_IN: 'c' }).result, { passed: false, ran: ['c'] });

  write('test/runner/durations.json', '{ "test/a.test.ts": 0.1, "test/b.test.ts": 4, "test/c.test.ts": 0.1 }');
  write('test/a.test.ts', `${testFile('a')} test('late', () => void setTimeout(() => { throw new Error('late'); }, 100));`);
  assert.equal(start({ TIER: 'quick', FAIL_IN: 'c' }).result.passed, false);
  assert.equal(start({ TIER: 'failed' }).result.passed, false);
});

test('test failed does not repeat what test all has skipped', (t) => {
  const { start, write } = createCheckout(t);
  for (const _sitting of [1, 2]) assert.equal(start({ FAIL_IN: 'year office' }).result.passed, false);
  write('notes', 'a correction');
  assert.deepEqual(start({ TIER: 'failed' }).result, { passed: true, ran: ['year office'] });
});

test('only test all runs the checks of the tools', (t) => {
  const { start, write } = createCheckout(t);
  write('test/tools/explore.test.ts', testFile('explore'));
  assert.deepEqual(start({ TIER: 'quick' }).result, { passed: true, ran: ['lint', 'types'] });
  assert.deepEqual(start({ TIER: 'slow' }).result, { passed: true, ran: ['a', 'b', 'package'] });
  assert.ok(start().result.ran.includes('explore'));
});

test('a part does not pass if a file changes while it runs', (t) => {
  const { result, output } = createCheckout(t).start({ EDIT_IN: 'year office' });
  assert.equal(result.passed, false);
  assert.match(output, /year on office does not count, because files have changed/);
});
