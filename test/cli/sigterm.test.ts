/** Tests the real program on a node whose commands hang. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { ofProcess } from '../adapters/ssh/sshd.ts';
import { bundleProgram } from '../support/bundled-program.ts';

const main = await bundleProgram('src/main.ts');
const folder = mkdtempSync(join(tmpdir(), 'proxroll-end-'));
after(() => rmSync(folder, { recursive: true }));

test(
  'SIGTERM must end a command that only reads, and what it asked the node',
  { skip: process.getuid?.() === 0 ? false : 'only root can put other programs in the place of those of the node', timeout: 15 * 60_000 },
  async () => {
    const begun = join(folder, 'begun');
    writeFileSync(join(folder, 'dpkg-query'), '#!/bin/sh\necho "ii \t9.0.1"\n', { mode: 0o755 });
    writeFileSync(join(folder, 'cat'), `#!/bin/sh\necho $$ >>${begun}\nexec sleep 900\n`, { mode: 0o755 });
    const inPlace = 'mount --bind "$1" /usr/local/sbin && shift && exec "$@"';
    const argv = ['-m', 'sh', '-c', inPlace, 'sh', folder, process.execPath, main, 'check'];
    const program = spawn('unshare', argv, { stdio: 'ignore' });
    const ended = once(program, 'exit');
    while (!existsSync(begun) || readFileSync(begun, 'utf8') === '') {
      assert.equal(program.exitCode, null, 'it ended before it asked anything');
      await delay(20);
    }
    program.kill('SIGTERM');
    assert.deepEqual(await ended, [143, null]);
    const asked = readFileSync(begun, 'utf8').trim().split('\n').map(Number);
    while (asked.some((pid) => ofProcess(pid, 'comm') === 'sleep')) await delay(20);
  },
);
