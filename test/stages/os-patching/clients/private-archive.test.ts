import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { test, type TestContext } from 'node:test';
import { formatArchiveHook, writeArchiveHookScript } from '../../../../src/stages/os-patching/clients/private-archive.ts';

function installHook(t: TestContext) {
  const folder = mkdtempSync(`${tmpdir()}/archive-hook-`);
  t.after(() => rmSync(folder, { recursive: true }));
  const hook = `${folder}/hook`;
  assert.equal(spawnSync('sh', ['-c', writeArchiveHookScript, 'archive-hook', hook, formatArchiveHook(`${folder}/vzdump.conf`)]).status, 0);
  // vzdump clears the environment.
  const call = (phase: string, env: Record<string, string> = {}) => spawnSync(hook, [phase, 'snapshot', '100'], { env }).status;
  return { folder, hook, call };
}

test('creates the unfinished archive for its owner alone, and removes itself with the job', (t) => {
  const { folder, hook, call } = installHook(t);
  assert.equal(call('backup-start', { TARGET: `${folder}/vzdump-lxc-100-2026_03_02-06_00_00.tar.zst` }), 0);
  const archive = `${folder}/vzdump-lxc-100-2026_03_02-06_00_00.tar.dat`;
  writeFileSync(archive, 'data', { mode: 0o644 });
  assert.equal(statSync(archive).mode & 0o777, 0o600);
  assert.deepEqual([call('job-end'), existsSync(hook)], [0, false]);
});

test('creates nothing for a backup server, and fails if the archive cannot be created', (t) => {
  const { folder, call } = installHook(t);
  assert.equal(call('backup-start', { TARGET: 'ct/100/2026-03-02T06:00:00Z' }), 0);
  assert.notEqual(call('backup-start', { TARGET: `${folder}/missing/vzdump.tar.zst` }), 0);
});

test('calls the hook script of vzdump.conf, and passes its failure on', (t) => {
  const { folder, call } = installHook(t);
  writeFileSync(`${folder}/vzdump.conf`, `#script: FILENAME\nscript: ${folder}/own hook \n`);
  writeFileSync(`${folder}/own hook`, `#!/bin/sh\necho "$* $STOREID" >${folder}/called\nexit 3\n`, { mode: 0o755 });
  assert.equal(call('pre-stop', { STOREID: 'usb' }), 3);
  assert.equal(readFileSync(`${folder}/called`, 'utf8'), 'pre-stop snapshot 100 usb\n');
});
