/** Runs the wait script in a real shell, with a fake `systemctl` that reports a process of this test. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { waitForUnitQuery } from '../../../../src/clients/linux/systemd/systemd.ts';
import { parsed } from '../../command-results.ts';

function waitedFor(mainPid: string, t: TestContext): 'ended' | 'at-work' | 'unknown' {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-unit-end-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const systemctl = join(folder, 'systemctl');
  writeFileSync(systemctl, `#!/bin/sh\n[ "$*" = 'show u --property=MainPID --value' ] && echo ${mainPid}\n`);
  chmodSync(systemctl, 0o755);
  const query = waitForUnitQuery('u');
  const [program, ...args] = query.command.argv;
  const { status, stdout } = spawnSync(program, args, { env: { PATH: `${folder}:${process.env['PATH'] ?? ''}` }, encoding: 'utf8' });
  return parsed(query, stdout, { exitCode: status ?? -1 });
}

test('reports that a unit has finished only after its process exits', (t) => {
  // The process must not be our child, which would remain as a zombie. Under systemd it would be reaped.
  const pid = Number(spawnSync('sh', ['-c', 'sleep 0.5 >/dev/null 2>&1 & echo $!'], { encoding: 'utf8' }).stdout);
  assert.equal(waitedFor(String(pid), t), 'ended');
  assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
});

test('does not wait for a unit that has no process or cannot be queried', (t) => {
  assert.equal(waitedFor('0', t), 'unknown');
  assert.equal(waitedFor('', t), 'unknown');
});

test('does not treat a unit that is still running after a minute as finished', () =>
  assert.equal(parsed(waitForUnitQuery('u'), '', { exitCode: 124 }), 'at-work'));
