import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunContext } from '../../../../../src/engine/context/run-context.ts';
import { createWaitContext } from '../../../../../src/engine/waiting/wait.ts';
import type { Clock } from '../../../../../src/ports/clock.ts';
import { listAwaitedWriters, readSambaWriters, warnOfCutTransfers } from '../../../../../src/stages/pve/discovery/storage/share-writers.ts';
import { EngineHarness } from '../../../../engine/harness.ts';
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

type Action = Parameters<typeof warnOfCutTransfers>[1];

/** Returns a function that asks a guest for its writers, interrupts it, and returns the new warnings. */
async function createInterrupter() {
  const harness = await EngineHarness.create();
  return async (name: string, action: Action, asks?: { smb: boolean; nfs: boolean }, interrupted?: { smb: boolean; nfs: boolean }) => {
    let bytes = 0;
    const host = createAnsweringHost(name, {
      smbstatus: writing,
      established: '0 0 192.0.2.5:2049 192.0.2.7:890\n',
      get nfsd() {
        return `io 0 ${(bytes += 5000)}\n`;
      },
    });
    if (asks !== undefined) await harness.drive(listAwaitedWriters(host, asks, 'update', 0, harness.context));
    harness.events.length = 0;
    await harness.drive(warnOfCutTransfers(name, action, harness.context, interrupted));
    return harness.listEvents('warned').map(({ subject, headline }) => `${subject}: ${headline}`);
  };
}

const [smb, nfs, both] = [
  { smb: true, nfs: false },
  { smb: false, nfs: true },
  { smb: true, nfs: true },
];
const overSmb = 'off what was still being written over SMB: somebody to /srv/film.mkv';
const overNfs = 'may have cut off a transfer over NFS from 192.0.2.7';

for (const [what, action, asks, interrupted, expected] of [
  ['a guest that was never asked', 'shutdown', undefined, undefined, []],
  [
    'a guest with both kinds of writers',
    'shutdown',
    both,
    undefined,
    [`nas: its shutdown has cut ${overSmb}`, `nas: its shutdown ${overNfs}`],
  ],
  ['Samba alone', 'update', both, smb, [`nas: its update may have cut ${overSmb}`]],
  ['the NFS server alone', 'update', both, nfs, [`nas: its update ${overNfs}`]],
] as const)
  test(`names the transfers that the ${action} of ${what} cuts off`, async () =>
    assert.deepEqual(await (await createInterrupter())('nas', action, asks, interrupted), expected));

test('names a cut transfer once for each guest and action, and forgets it afterwards', async () => {
  const interrupt = await createInterrupter();
  assert.deepEqual(await interrupt('nas', 'restart', smb), [`nas: its restart has cut ${overSmb}`]);
  assert.deepEqual(await interrupt('nas', 'move'), []);
  assert.deepEqual(await interrupt('files', 'restart', smb), [`files: its restart has cut ${overSmb}`]);
  assert.deepEqual(await interrupt('nas', 'restart', smb), []);
  assert.deepEqual(await interrupt('nas', 'move', smb), [`nas: its move has cut ${overSmb}`]);
});
