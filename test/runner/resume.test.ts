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
seed_parts=1 sweep_parts=2 year_sites=(office)
test_everything "$TIER"`;

const testFile = (name: string): string => `import { appendFileSync } from 'node:fs';
import { test } from 'node:test';
test('${name}', () => {
  appendFileSync('build/ran', '${name}\\n');
  if (process.env.EXIT_IN === '${name}') process.exit(0);
  if (process.env.FAIL_IN === '${name}') throw new Error('planted');
});`;

const allParts = ['a', 'b', 'lint', 'package', 'seeds 1/1', 'sweep 1/2', 'sweep 2/2', 'types', 'year office'];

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
  assert.deepEqual(start({ STOP_IN: 'seeds 1/1', EXIT_IN: 'b' }).result, {
    passed: false,
    ran: ['a', 'b', 'lint', 'package', 'seeds 1/1', 'types', 'year office'],
  });
  assert.deepEqual(start({ STOP_IN: 'sweep 2/2', FAIL_IN: 'b' }).result, {
    passed: false,
    ran: ['b', 'seeds 1/1', 'sweep 1/2', 'sweep 2/2'],
  });
  assert.deepEqual(start({ FAIL_IN: 'sweep 2/2' }).result, { passed: false, ran: ['b', 'sweep 2/2'] });
  const { result, output } = start();
  assert.deepEqual(result, { passed: true, ran: ['sweep 2/2'] });
  for (const name of ['lint', 'package', 'test group 1/2', 'sweep 1/2'])
    assert.ok(output.includes(`skipped, passed before: ${name}`), name);
});

test('test all starts again after an uncommitted change, and test never skips anything', (t) => {
  const { start, write } = createCheckout(t);
  assert.deepEqual(start().result, { passed: true, ran: allParts });
  assert.deepEqual(start({ TIER: '' }).result, { passed: true, ran: ['a', 'b', 'lint', 'package', 'types'] });
  write('notes', 'new');
  assert.deepEqual(start().result, { passed: true, ran: allParts });
});

test('only test all runs the checks of the tools', (t) => {
  const { start, write } = createCheckout(t);
  write('test/tools/explore.test.ts', testFile('explore'));
  assert.deepEqual(start({ TIER: '' }).result, { passed: true, ran: ['a', 'b', 'lint', 'package', 'types'] });
  assert.ok(start().result.ran.includes('explore'));
});

test('a part does not pass if a file changes while it runs', (t) => {
  const { result, output } = createCheckout(t).start({ EDIT_IN: 'sweep 2/2' });
  assert.equal(result.passed, false);
  assert.match(output, /sweep 2\/2 does not count, because files have changed/);
});
