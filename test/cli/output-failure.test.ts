/** Tests what the real program does when its output cannot be written. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { bundleProgram } from '../support/bundled-program.ts';

const main = await bundleProgram('src/main.ts');
const program = `${process.execPath} ${main} config show --all`;

function inShell(line: string): { readonly exit: number | null; readonly out: string; readonly err: string } {
  const { status, stdout, stderr } = spawnSync('bash', ['-o', 'pipefail', '-c', line], { encoding: 'utf8' });
  return { exit: status, out: stdout, err: stderr };
}

test('fails with a message when the output does not fit on the disk', () => {
  const { exit, err } = inShell(`${program} > /dev/full`);
  assert.equal(exit, 2, err);
  assert.match(err, /^proxroll: the output could not be written completely\n {4}seen: ENOSPC[^\n]*\n {4}next: /);
});

test('does not fail when the reader closes the pipe', () => {
  const { exit, out, err } = inShell(`${program} | head -1`);
  assert.deepEqual({ exit, err }, { exit: 0, err: '' });
  assert.match(out, /^\w+: .*\n$/);
});
