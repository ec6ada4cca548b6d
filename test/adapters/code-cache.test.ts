/** Runs the real launcher with a tiny program. A mismatched cache would run the old code, or crash V8. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { buildSync } from 'esbuild';

const [launcher] = buildSync({
  entryPoints: [fileURLToPath(new URL('../../src/launcher.ts', import.meta.url))],
  bundle: true,
  platform: 'node',
  write: false,
}).outputFiles;

/** This preloaded script prints whether V8 was given cached code, and accepted it. */
const observer = `const vm = require('node:vm');
vm.Script = class extends vm.Script {
  constructor(...args) { super(...args); console.log(this.cachedDataRejected === false ? 'cached' : 'compiled'); }
};`;

function install(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-cache-'));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'observer.cjs'), observer);
  writeFileSync(join(folder, 'proxroll.cjs'), launcher?.text ?? '');
  const writeProgram = (body: string) => writeFileSync(join(folder, 'program.js'), `(async function(require){${body}})`);
  const run = (...args: readonly string[]) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, ['-r', './observer.cjs', 'proxroll.cjs', ...args], { cwd: folder });
    return `${status} ${String(stdout)}${String(stderr)}`.replaceAll('\n', ' ').trim();
  };
  writeProgram('console.log("old");process.exit()');
  return { folder, cache: join(folder, 'program.cache'), writeProgram, run };
}

test('starts without a cache, and uses one once it is written', (t) => {
  const { run, cache } = install(t);
  assert.equal(run(), '0 compiled old');
  const umask = process.umask(0);
  t.after(() => process.umask(umask));
  run('--write-code-cache');
  assert.equal(statSync(cache).mode & 0o777, 0o644);
  assert.equal(run(), '0 cached old');
  assert.equal(run('run', '--service'), '0 compiled old');
});

test('ignores the cache of another program with the same length', (t) => {
  const { run, writeProgram } = install(t);
  run('--write-code-cache');
  writeProgram('console.log("new");process.exit()');
  assert.equal(run(), '0 compiled new');
});

test('ignores a cache that is empty, truncated, changed, or writable for others', (t) => {
  const { run, cache } = install(t);
  run('--write-code-cache');
  const intact = readFileSync(cache);
  const changed = Buffer.from(intact.toString('latin1').replace('old', 'bad'), 'latin1');
  assert.notDeepEqual(changed, intact);
  for (const content of [Buffer.alloc(0), intact.subarray(0, -8), changed]) {
    writeFileSync(cache, content);
    assert.equal(run(), '0 compiled old');
  }
  writeFileSync(cache, intact);
  assert.equal(run(), '0 cached old');
  chmodSync(cache, 0o664);
  assert.equal(run(), '0 compiled old');
});

test('reports a cache that cannot be written, leaves no temporary file, and still starts', (t) => {
  const { run, cache, folder } = install(t);
  mkdirSync(cache);
  assert.match(run('--write-code-cache'), /^1 .*the code cache could not be written: .*EISDIR/);
  assert.deepEqual(readdirSync(folder).sort(), ['observer.cjs', 'program.cache', 'program.js', 'proxroll.cjs']);
  assert.equal(run(), '0 compiled old');
});

test('a running program keeps its code when an upgrade replaces its files', (t) => {
  const { run, writeProgram } = install(t);
  const upgrade = 'for (const name of ["program.js", "program.cache"]) require("node:fs").writeFileSync(name, "new")';
  writeProgram(`function late() { console.log("old") } if (process.argv[2] === "upgrade") { ${upgrade}; late() } process.exit()`);
  run('--write-code-cache');
  assert.equal(run('upgrade'), '0 cached old');
});

test('a program that throws or stalls does not exit with 0', (t) => {
  const { run, writeProgram } = install(t);
  writeProgram('throw new Error("broken")');
  assert.match(run(), /^1 .*Error: broken/);
  writeProgram('await new Promise(() => {})');
  assert.equal(run(), '13 compiled');
});
