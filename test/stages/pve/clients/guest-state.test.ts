import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { guestStateQuery } from '../../../../src/stages/pve/clients/guest-state.ts';

let folder = '';
before(() => {
  folder = mkdtempSync(join(tmpdir(), 'proxroll-state-'));
  writeFileSync(join(folder, 'qm'), '#!/bin/sh\necho "qmpstatus: stopped"\n');
  chmodSync(join(folder, 'qm'), 0o755);
  for (const vmid of [101, 102]) writeFileSync(join(folder, `${vmid}.conf`), 'cores: 2\nlock: migrate\n[before]\nlock: snapshot\n');
});
after(() => rmSync(folder, { recursive: true }));

/** Runs the real Perl script against files in this folder. */
async function stateOf(vmid: number) {
  const query = guestStateQuery({ kind: 'qemu', vmid });
  const [perl, ...words] = query.command.argv.map((word) => word.replace(/\/(etc\/pve|run)\/qemu-server/g, folder));
  const program = spawn(perl ?? '', words, { env: { ...process.env, PATH: `${folder}:${process.env['PATH'] ?? ''}` } });
  let stdout = '';
  program.stdout.on('data', (part: Buffer) => (stdout += part.toString()));
  const [exitCode] = (await once(program, 'close')) as [number];
  return query.parse({ exitCode, stdout, stderr: '', tookMs: 0 }, 'pve1');
}

test('queries a running VM through its monitor, and ignores unrelated output', async () => {
  const monitor = createServer((client) => {
    client.write('{"QMP": {"version": {}, "capabilities": []}}\n');
    client.once('data', () =>
      client.write(
        '{"return": {}}\n{"event": "JOB_STATUS_CHANGE", "data": {"status": "running"}}\n{"return": {"status": "io-error", "running": false}}\n',
      ),
    );
  }).listen(join(folder, '101.qmp'));
  await once(monitor, 'listening');
  try {
    assert.deepEqual(await stateOf(101), { kind: 'here', status: { kind: 'odd', word: 'io-error' }, lock: 'migrate' });
  } finally {
    monitor.close();
  }
});

test('falls back to qm for a VM without a monitor', async () => {
  assert.deepEqual(await stateOf(102), { kind: 'here', status: { kind: 'stopped' } });
});
