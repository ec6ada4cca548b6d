/** Runs `share/watch-web-inputs` behind a socket, as systemd does, and asks it through the web server's client. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { createLineClient } from '../../src/adapters/network/line-socket.ts';

function createFolder(context: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-watch-'));
  context.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function listen(context: TestContext, path: string, onConnection: (socket: Socket) => void): Promise<void> {
  const server = createServer((socket) => {
    context.after(() => void socket.destroy());
    onConnection(socket);
  });
  context.after(() => void server.close());
  await new Promise<void>((resolve) => server.listen(path, resolve));
}

test('each edit of the configuration, a hold file or the timer changes its version at once', async (context) => {
  const folder = createFolder(context);
  const write = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o755 });
  write('watch', readFileSync(new URL('../../share/watch-web-inputs', import.meta.url), 'utf8').replaceAll('/etc/proxroll', folder));
  write('systemctl', `#!/bin/sh\nif [ "$1" = show ]; then cat ${folder}/timer; else echo "$@" >${folder}/started; fi\n`);
  write('timer', 'ActiveState=inactive');
  const env = { PATH: `${folder}:${process.env['PATH']}` };
  await listen(context, join(folder, 'socket'), (socket) => {
    const watcher = spawn(join(folder, 'watch'), { env });
    socket.once('close', () => watcher.stdin.end()).pipe(watcher.stdin);
    watcher.stdout.pipe(socket);
  });
  const ask = createLineClient(join(folder, 'socket'), 60_000);
  const listChanged = async (change: () => void): Promise<readonly boolean[] | undefined> => {
    const before = (await ask('read'))?.split(' ');
    change();
    return (await ask('read'))?.split(' ').map((version, index) => version !== before?.[index]);
  };
  assert.deepEqual(await listChanged(() => write('unrelated', '')), [false, false]);
  assert.deepEqual(await listChanged(() => write('config.yaml', 'a')), [true, false]);
  assert.deepEqual(await listChanged(() => write('config.yaml', 'b')), [true, false]);
  assert.deepEqual(await listChanged(() => write('maintenance', '')), [false, true]);
  assert.deepEqual(await listChanged(() => write('hold', 'new disk')), [false, true]);
  assert.deepEqual(await listChanged(() => rmSync(join(folder, 'hold'))), [false, true]);
  assert.deepEqual(await listChanged(() => write('timer', 'ActiveState=active')), [false, true]);
  const passed = execFileSync(join(folder, 'watch'), ['echo', 'summarize'], { env, encoding: 'utf8' });
  assert.equal(passed, `summarize ${await ask('renew')}\n`);
  assert.equal(readFileSync(join(folder, 'started'), 'utf8'), 'start --no-block proxroll-page-status.service\n');
});

test('the client has no answer without a listener or from a silent one, and connects again', async (context) => {
  const path = join(createFolder(context), 'socket');
  const ask = createLineClient(path, 60_000);
  assert.equal(await ask('one'), undefined);
  await listen(context, path, (socket) => socket.pipe(socket));
  assert.deepEqual(await Promise.all([ask('two'), ask('three')]), ['two', 'three']);
  await listen(context, `${path}-silent`, () => undefined);
  assert.equal(await createLineClient(`${path}-silent`, 10)('four'), undefined);
});
