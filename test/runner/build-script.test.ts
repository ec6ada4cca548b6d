/** Tests what `./build.sh test` prints, with stand-ins for its phases. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const buildScript = fileURLToPath(new URL('../../build.sh', import.meta.url));

const driver = `source "$1"
logs=$2/logs progress_seconds=0.1
for name in check_style check_package check_types lab begin_checkpoints run_tool; do eval "$name() { true; }"; done
exec > >(tee "$OUT") 2>&1 3>&1
export BUILD_PID=$$
"\${@:3}"`;

/**
 * @param testRunner The shell script that stands in for `node test/all.mjs`.
 * @param tier The function of `build.sh` to call, with its arguments.
 */
function runBuildTests(testRunner: string, timeout = '60', tier = ['test_slow']): { readonly status: number | null; readonly out: string } {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-build-'));
  try {
    writeFileSync(join(folder, 'node'), `#!/bin/sh\n${testRunner}\n`, { mode: 0o755 });
    const env = { PATH: `${folder}:${process.env['PATH'] ?? ''}`, OUT: join(folder, 'out'), PROXROLL_TEST_TIMEOUT: timeout };
    // The output is complete only when every process has closed it, so one that is left behind fails the test.
    const { status, stdout, error } = spawnSync('bash', ['-c', driver, 'bash', buildScript, folder, ...tier], {
      env,
      encoding: 'utf8',
      timeout: 50_000,
    });
    assert.equal(error, undefined);
    return { status, out: stdout };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

test('shows the running phases, the number of tests so far, and the end of each phase', () => {
  const { status, out } = runBuildTests(
    'printf "✔ a\\n  ✔ b\\n✔ end of test/a.test.ts\\n"; until grep -q "2 passed" "$OUT"; do sleep 0.1; done; printf "ℹ pass 2\\nℹ fail 0\\n"',
  );
  assert.match(out, /^ {2}\dm\d\ds running: .*tests \(2 passed, 0 failed so far\)$/m);
  assert.match(out, /^package ok after \dm\d\ds$/m);
  assert.match(out, /\n2 passed, 0 failed\n$/);
  assert.doesNotMatch(out, /timeout/);
  assert.equal(status, 0);
});

test('says that the tests ended by their timeout, and how to allow more time', () => {
  const { status, out } = runBuildTests('echo "✔ a"; exec sleep 40', '2');
  assert.match(out, /set PROXROLL_TEST_TIMEOUT/);
  assert.match(out, /^ {2}tests +[\d.]+ s {2}FAILED: ended by its timeout$/m);
  assert.match(
    out,
    /\nthe tests ended by their timeout of 0m02s, after 1 had passed; the totals are incomplete\n0 passed, 1 failed\nto repeat/,
  );
  assert.equal(status, 1);
});

test('does not blame the timeout if the tests were killed before it', () => {
  const { status, out } = runBuildTests('exit 137');
  assert.match(out, /^ {2}tests +[\d.]+ s {2}FAILED$/m);
  assert.doesNotMatch(out, /timeout/);
  assert.equal(status, 1);
});

for (const signal of ['TERM', 'KILL'])
  test(`stops the tests when it gets SIG${signal} itself`, () => {
    const stopBuild = `echo "✔ a"; until grep -q "1 passed" "$OUT"; do sleep 0.1; done; kill -${signal} "$BUILD_PID"`;
    const { out } = runBuildTests(`trap 'echo stopped >&3; exit' TERM; sleep 40 & ${stopBuild}; wait; echo finished >&3`);
    assert.match(out, /^stopped$/m);
  });

test('keeps a second run out of its logs', () => {
  assert.match(runBuildTests('flock --nonblock "${OUT%/*}/logs/lock" true || echo locked >&3').out, /^locked$/m);
});

test('refuses a timeout that is not a number of seconds', () => {
  assert.deepEqual(runBuildTests('true', '2h'), { status: 2, out: 'PROXROLL_TEST_TIMEOUT must be a number of seconds, not 2h\n' });
});

test('the quick tier runs only lint, types and the selected tests, and ends with the totals', () => {
  const testRunner = 'echo "arguments: $*" >&3; printf "ℹ pass 2\\nℹ fail 0\\n"';
  const { status, out } = runBuildTests(testRunner, '60', ['test_quick']);
  assert.match(out, /^arguments: test\/all\.mjs --quick$/m);
  assert.match(out, /\n\n {2}lint +[\d.]+ s {2}ok\n {2}types +[\d.]+ s {2}ok\n {2}tests +[\d.]+ s {2}ok\n\n2 passed, 0 failed\n$/);
  assert.equal(status, 0);
});

test('the quick tier fails if a test does', () => {
  const { status, out } = runBuildTests('printf "ℹ pass 2\\nℹ fail 1\\n✖ failing tests:\\n✖ b\\n"; exit 1', '60', ['test_quick']);
  assert.match(out, /\n {2}failed: b\n2 passed, 1 failed\nto repeat only what has failed:\n {4}\.\/build\.sh test failed\n$/);
  assert.equal(status, 1);
});

test('the full tier selects no test files', () => {
  const { out } = runBuildTests('echo "arguments: $*" >&3', '60', ['test_all']);
  assert.match(out, /^arguments: test\/all\.mjs$/m);
});

test('the slow tier runs the other test files, the package and the lab', () => {
  const { out } = runBuildTests('echo "arguments: $*" >&3');
  assert.match(out, /^arguments: test\/all\.mjs --slow$/m);
  assert.deepEqual(out.match(/(?<=^ {2})[a-z]+(?= +[\d.-]+ )/gm)?.sort(), ['lab', 'package', 'tests']);
});

for (const words of [['fast'], ['all', 'quick']])
  test(`\`test ${words.join(' ')}\` is a usage error`, () => {
    const { status, stdout, stderr } = spawnSync(buildScript, ['test', ...words], { encoding: 'utf8', timeout: 50_000 });
    assert.match(stderr, /^ {2}\.\/build\.sh test slow /m);
    assert.deepEqual([status, stdout], [2, '']);
  });
