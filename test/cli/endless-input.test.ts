/** Tests the real program with an input file that never ends. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { bundleProgram } from '../support/bundled-program.ts';

const main = await bundleProgram('src/main.ts');

for (const [args, message] of [
  [['-c', '/dev/zero', 'config', 'check'], /\/dev\/zero is larger than 1 MiB/],
  [['rehearse', '--scenario', '/dev/zero'], /\/dev\/zero could not be read\s+seen: it is larger than 64 MiB/],
] as const)
  test(`refuses proxroll ${args.join(' ')}`, () => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [main, ...args], { encoding: 'utf8' });
    assert.match(stdout + stderr, message);
    assert.equal(status, 2);
  });
