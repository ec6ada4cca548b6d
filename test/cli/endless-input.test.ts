/** Tests the real program with an input file that never ends. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

const loader = new URL('../plain.mjs', import.meta.url).href;
const main = fileURLToPath(new URL('../../src/main.ts', import.meta.url));

for (const [args, message] of [
  [['-c', '/dev/zero', 'config', 'check'], /\/dev\/zero is larger than 1 MiB/],
  [['rehearse', '--scenario', '/dev/zero'], /\/dev\/zero could not be read\s+seen: it is larger than 64 MiB/],
] as const)
  test(`refuses proxroll ${args.join(' ')}`, () => {
    const { status, stdout, stderr } = spawnSync(process.execPath, ['--import', loader, main, ...args], { encoding: 'utf8' });
    assert.match(stdout + stderr, message);
    assert.equal(status, 2);
  });
