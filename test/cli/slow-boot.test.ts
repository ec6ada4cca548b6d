/** Tests the real program on a node whose `dpkg-query` gives no answer, as right after a heavily loaded boot. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { bundleProgram } from '../support/bundled-program.ts';

const main = await bundleProgram('src/main.ts');
const skip = process.getuid?.() === 0 ? false : 'only root can put other programs in the place of those of the node';

test('an unreadable version of Proxmox VE refuses a new run, but not one that is to resume', { skip }, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-boot-'));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'proxroll'), { mode: 0o700 });
  writeFileSync(join(folder, 'dpkg-query'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  const inPlace = 'mount --bind "$1" /usr/local/sbin && mount --bind "$1" /var/lib && shift && exec "$@" 2>&1';
  const argv = ['-mn', 'sh', '-c', inPlace, 'sh', folder, process.execPath, main, 'run', '--service'];
  const start = (): string => spawnSync('unshare', argv, { encoding: 'utf8', timeout: 20_000 }).stdout;
  assert.match(start(), /the version of Proxmox VE cannot be read/i);
  writeFileSync(join(folder, 'proxroll/unfinished'), '');
  assert.match(start(), /\/etc\/pve/);
});
