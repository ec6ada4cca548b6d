import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunContext } from '../../../../../src/engine/context/run-context.ts';
import { createWaitContext } from '../../../../../src/engine/waiting/wait.ts';
import type { Clock } from '../../../../../src/ports/clock.ts';
import { readSambaWriters, readShareWriters } from '../../../../../src/stages/pve/discovery/storage/share-writers.ts';
import { createAnsweringHost } from '../../../../support/answering-host.ts';

const idle = 'Samba version 4.13\n';
const writing = `${idle}1568  1000  DENY_NONE  0x12019f  RDWR  NONE  /srv  film.mkv  today\n`;

test('reads the tables of an old Samba, but not after another failure', async () => {
  const read = (json: string | number) => readSambaWriters(createAnsweringHost('nas', { 'smbstatus -j': json, smbstatus: writing }));
  assert.deepEqual(await read(idle), { known: true, value: [{ client: 'somebody', file: '/srv/film.mkv' }] });
  assert.deepEqual(await read('{"sessions":{}}'), { known: true, value: [] });
  assert.equal((await read(1)).known, false);
});

for (const [what, answers, expected] of [
  ['a file that is being written counts', { smbstatus: writing, find: '' }, [{ client: 'somebody', file: '/srv/film.mkv' }]],
  [
    'a file that was left open does not count',
    { smbstatus: writing, 'find -L /srv/film.mkv -maxdepth 0 -cmin +30': '/srv/film.mkv\n' },
    [],
  ],
  ['a file whose age cannot be read counts', { smbstatus: writing, find: 1 }, [{ client: 'somebody', file: '/srv/film.mkv' }]],
  ['a server that cannot be asked is not idle', { smbstatus: 1 }, 'unknown'],
] as const)
  test(what, async () => {
    const writers = await readShareWriters(createAnsweringHost('nas', answers), { smb: true, nfs: false }, {} as RunContext);
    assert.deepEqual(writers.known ? writers.value : 'unknown', expected);
  });

for (const [what, writesUntilMs, expected] of [
  ['is not awaited while it is idle', 0, [[], [], []]],
  ['is awaited until it has written nothing for a while', 5000, [['192.0.2.7'], ['192.0.2.7'], []]],
  ['is awaited for as long as it writes', Infinity, [['192.0.2.7'], ['192.0.2.7'], ['192.0.2.7'], ['192.0.2.7']]],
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
      const writers = await readShareWriters(host, { smb: false, nfs: true }, context);
      assert.deepEqual(writers.known && writers.value.map(({ client }) => client), clients);
      nowMs += 30_000;
    }
  });
