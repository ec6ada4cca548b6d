import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachineStepHandler } from '../../../src/engine/context/step-handler.ts';
import { unknownValue } from '../../../src/model/query-result.ts';
import { withWriterCheckBeforeRollback, withWriterWait } from '../../../src/stages/guests/file-server-clients.ts';
import { packageSet } from '../../builders/cluster.ts';
import { GuestTurn, handlers } from '../os-patching/guest-turn.ts';

const { waitUntilReady: _wait, dependencies: _dependencies, ...plain } = handlers.start;
const file = { service_path: '/srv', filename: 'film.mkv', opens: { 1: { server_id: { pid: '7' }, access_mask: { WRITE_DATA: true } } } };
const writing = { kind: 'exits', exitCode: 0, stdout: JSON.stringify({ sessions: {}, open_files: { film: file } }), stderr: '' } as const;

/** A client writes during this number of queries. */
async function createServer(times: number, port = 445): Promise<GuestTurn> {
  const turn = await GuestTurn.create({ kind: 'lxc' });
  await turn.harness.finishStep(turn.buildStep('look'), undefined, { ports: [`0.0.0.0:${port}`] });
  if (times > 0) turn.harness.faults.arm({ command: 'smbstatus', times, does: writing });
  // Any step of the guest registers its host.
  await turn.probe('start');
  return turn;
}

function wait(turn: GuestTurn, handler: MachineStepHandler = plain): Promise<boolean | undefined> {
  return turn.harness.drive(Promise.resolve(withWriterWait(handler).waitUntilReady?.(turn.buildStep('upgrade'), turn.harness.context)));
}

for (const [what, times, port, hasWaited, minutes] of [
  ['no writer', 0, 445, false, 0],
  ['a brief writer', 2, 445, true, 0],
  ['a writer that never ends', Infinity, 445, true, 10],
  ['a guest without Samba', Infinity, 80, false, 0],
] as const)
  test(`an update ${hasWaited ? 'waits' : 'does not wait'} with ${what}`, async () => {
    const turn = await createServer(times, port);
    assert.deepEqual([await wait(turn), Math.floor(turn.harness.elapsedMs / 60_000)], [hasWaited, minutes]);
  });

test('a step that has begun has only its own wait', async () => {
  const turn = await createServer(1);
  await turn.harness.startStep(turn.buildStep('upgrade'));
  assert.deepEqual([await wait(turn), await wait(turn, { ...plain, waitUntilReady: () => Promise.resolve(true) })], [false, true]);
});

for (const times of [1, Infinity])
  test(`waits for a guest that ${times === 1 ? 'is located late' : 'cannot be located'}`, async () => {
    const turn = await createServer(0);
    turn.harness.faults.arm({ command: '.vmlist', times, does: { kind: 'fails', as: 'no-answer', when: 'before' } });
    assert.deepEqual([await wait(turn), turn.harness.countCommands(/smbstatus/)], [true, times === 1 ? 1 : 0]);
  });

test('only a known writer stands in the way of a rollback', async () => {
  const read = (turn: GuestTurn, handler: MachineStepHandler = plain) =>
    turn.harness.drive(
      Promise.resolve(withWriterCheckBeforeRollback(handler).dependencies?.(turn.buildStep('shut-down'), {}, turn.harness.context)),
    );
  const clients = (...activities: readonly string[]) => ({ known: true, value: { kind: 'clients-since-snapshot', activities } });
  const [turn, other] = [await createServer(1), unknownValue('no quorum')];
  assert.deepEqual(await read(turn), [clients('somebody is writing to /srv/film.mkv')]);
  turn.harness.faults.arm({ command: 'smbstatus', does: { ...writing, exitCode: 1 } });
  assert.deepEqual(await read(turn, { ...plain, dependencies: () => Promise.resolve([other]) }), [other, clients()]);
  assert.deepEqual(await read(await createServer(1, 80)), []);
});

test('leaves three quarters of the remaining time to the other guests', async () => {
  const turn = await createServer(Infinity);
  const { config } = turn.harness.runtime;
  Object.assign(turn.harness.runtime, { config: { ...config, deadlines: { ...config.deadlines, run: 8 } } });
  await wait(turn);
  assert.equal(Math.round(turn.harness.elapsedMs / 60_000), 2);
});

test('does not go ahead if the process is stopped during the wait', async () => {
  const turn = await createServer(Infinity);
  turn.harness.after(10_000, () => turn.harness.stop());
  await assert.rejects(wait(turn), { name: 'ProcessStoppedError' });
});

for (const [name, packages, isPostponed] of [
  ['restart', undefined, true],
  ['update-app', undefined, true],
  ['upgrade', ['nano', 'samba'], true],
  ['upgrade', ['nfs-kernel-server'], false],
  ['upgrade', ['nano'], false],
] as const)
  test(`an endless SMB writer ${isPostponed ? 'postpones' : 'only delays'} the step ${name} ${packages?.join(' and ') ?? ''}`, async () => {
    const turn = await createServer(Infinity);
    const step = { ...turn.buildStep(name), ...(packages && { set: packageSet(...packages) }) };
    const waiting = turn.harness.drive(Promise.resolve(withWriterWait(plain).waitUntilReady?.(step, turn.harness.context)));
    if (isPostponed) await assert.rejects(waiting, /somebody is writing to \/srv\/film.mkv.* --accept \d+\/clients/);
    else assert.equal(await waiting, true);
  });

test('a client that is writing over NFS stands in the way of a rollback', async () => {
  const turn = await createServer(0, 2049);
  const { harness } = turn;
  harness.faults.arm({ command: 'sport = :2049', does: { ...writing, stdout: '0 0 192.0.2.5:2049 192.0.2.7:890\n' } });
  for (const bytes of [0, 5000]) harness.faults.arm({ command: 'rpc/nfsd', does: { ...writing, stdout: `io 0 ${bytes}\n` } });
  const read = withWriterCheckBeforeRollback(plain).dependencies?.(turn.buildStep('shut-down'), {}, harness.context);
  assert.deepEqual(await harness.drive(Promise.resolve(read)), [
    { known: true, value: { kind: 'clients-since-snapshot', activities: ['192.0.2.7 is writing over NFS'] } },
  ]);
});
