import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunContext } from '../../../../../src/engine/context/run-context.ts';
import { listAwaitedWriters, readSambaWriters } from '../../../../../src/stages/pve/discovery/storage/samba-writers.ts';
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
    listAwaitedWriters(createAnsweringHost(name, { smbstatus }), 'update', 100, {
      perRun,
      runtime: { ports: { clock: { elapsed: () => nowMs } } },
    } as RunContext);
  assert.deepEqual([await listAt(0), await listAt(100), await listAt(100, writing, 'files')], [['somebody'], [], ['somebody']]);
  assert.deepEqual([await listAt(101, 1), await listAt(102)], [[], ['somebody']]);
});
