import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunContext } from '../../../../../src/engine/context/run-context.ts';
import { createWaitContext } from '../../../../../src/engine/waiting/wait.ts';
import type { Clock } from '../../../../../src/ports/clock.ts';
import { listAwaitedWriters, readSambaWriters } from '../../../../../src/stages/pve/discovery/storage/share-writers.ts';
import { createAnsweringHost } from '../../../../support/answering-host.ts';

const idle = 'Samba version 4.13\n';
const writing = `${idle}1568  1000  DENY_NONE  0x12019f  RDWR  NONE  /srv  film.mkv  today\n`;

test('reads the tables of an old Samba, but not after another failure', async () => {
  const read = (json: string | number) => readSambaWriters(createAnsweringHost('nas', { 'smbstatus -j': json, smbstatus: writing }));
  assert.deepEqual(await read(idle), { known: true, value: [{ client: 'somebody', file: '/srv/film.mkv' }] });
  assert.deepEqual(await read('{"sessions":{}}'), { known: true, value: [] });
  assert.equal((await read(1)).known, false);
});

test('awaits the writers of each guest up to a limit, which begins again after a break', async () => {
  const perRun = {};
  const listAt = (nowMs: number, smbstatus: string | number = writing, name = 'nas'): Promise<readonly string[]> =>
    listAwaitedWriters(createAnsweringHost(name, { smbstatus }), { smb: true, nfs: false }, 'update', 100, {
      perRun,
      runtime: { ports: { clock: { elapsed: () => nowMs } } },
    } as RunContext);
  assert.deepEqual([await listAt(0), await listAt(100), await listAt(100, writing, 'files')], [['somebody'], [], ['somebody']]);
  assert.deepEqual([await listAt(101, 1), await listAt(102)], [[], ['somebody']]);
});

for (const [what, writesUntilMs, expected] of [
  ['is not awaited while it is idle', 0, [[], [], []]],
  ['is awaited until it has written nothing for a while', 5000, [['192.0.2.7'], ['192.0.2.7'], []]],
  ['is awaited up to the limit', Infinity, [['192.0.2.7'], ['192.0.2.7'], ['192.0.2.7'], []]],
] as const)
  test(`an NFS client ${what}`, async () => {
    let nowMs = 0;
    const clock = { elapsed: () => nowMs, sleep: (ms: number) => Promise.resolve(void (nowMs += ms)) };
    const context = {
      perRun: {},
      ...createWaitContext(clock as unknown as Clock),
      getClusterState: () => ({ guests: { known: false } }),
    } as unknown as RunContext;
    const host = createAnsweringHost('nas', {
      established: '0 0 192.0.2.5:2049 192.0.2.7:890\n',
      get nfsd() {
        return `io 0 ${Math.min(nowMs, writesUntilMs)}\n`;
      },
    });
    for (const clients of expected) {
      assert.deepEqual(await listAwaitedWriters(host, { smb: false, nfs: true }, 'update', 80_000, context), clients);
      nowMs += 30_000;
    }
  });
