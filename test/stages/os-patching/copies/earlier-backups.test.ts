import assert from 'node:assert/strict';
import { test } from 'node:test';
import { knownValue, valueOrDefault } from '../../../../src/model/query-result.ts';
import {
  deleteEarlierBackupsHandler,
  deleteUnusedBackups,
  makeRoomForBackup,
} from '../../../../src/stages/os-patching/copies/earlier-backups.ts';
import { node } from '../../../builders/cluster.ts';
import { BackupTurn, buildStep, buildTurnEvents, currentRun, firstRun, hourMs, type TurnSpec } from '../backup/backup-turn.ts';
import {
  addBackup,
  addSnapshot,
  getGuestFacts,
  getNightMs,
  getRun,
  listBackups,
  storeCopies,
  type HeldCopy,
  undeletable,
} from './recorded-copies.ts';

const step = buildStep('drop-backup');
const done = ['look', 'vzdump', 'upgrade', 'restart', 'prove'];

/** An earlier run and the current one have each made a backup and patched the guest. */
async function createTurn(earlierTurn: Partial<TurnSpec> = {}, currentTurn: Partial<TurnSpec> = {}) {
  const turn = await BackupTurn.create();
  const earlier = turn.addBackup(48 * hourMs, firstRun);
  const latest = turn.addBackup(hourMs, currentRun);
  await turn.addRun(firstRun, buildTurnEvents({ done, volume: earlier, end: {}, ...earlierTurn }));
  await turn.harness.record(...buildTurnEvents({ done, volume: latest, ...currentTurn }));
  const run = (context = turn.harness.context) => turn.harness.drive(deleteEarlierBackupsHandler.run(step, {}, context));
  return { turn, earlier, latest, run };
}

test("deletes the earlier run's backup and the run's own first one, and is done only then", async () => {
  const { turn, latest, run } = await createTurn();
  const probe = () => turn.harness.drive(deleteEarlierBackupsHandler.probe(step, {}, turn.harness.context));
  turn.addBackup(30 * hourMs, currentRun);
  assert.deepEqual(await probe(), { yes: false, evidence: 'it was interrupted', again: true });
  await run();
  assert.deepEqual([await probe(), turn.volumes, turn.warnings], [{ yes: true }, [latest], []]);
});

test("keeps the backups that are protected, of another kind or the user's, without a warning", async () => {
  const { turn, latest, run } = await createTurn();
  const kept = [
    turn.addBackup(47 * hourMs),
    turn.addBackup(46 * hourMs, currentRun, { isProtected: true }),
    turn.addBackup(45 * hourMs, currentRun, { kind: 'qemu' }),
  ];
  await run();
  assert.deepEqual([new Set(turn.volumes), turn.warnings], [new Set([...kept, latest]), []]);
});

test('keeps the backups from before the guest was created', async () => {
  const { turn, run } = await createTurn();
  const createdAt = (atMs: number) => [node('pve2', { facts: { vmidChanges: [{ vmid: 120, atMs }] } })];
  await run(turn.withCluster(({ takenAtMs }) => ({ nodes: createdAt(takenAtMs - 24 * hourMs) })));
  assert.equal(turn.volumes.length, 2);
});

test('deletes nothing if the turn has no backup step', async () => {
  const { turn, run } = await createTurn({}, { done: ['look', 'upgrade', 'prove'] });
  await run();
  assert.deepEqual([turn.volumes.length, turn.warnings], [2, []]);
});

test('deletes nothing if the storage no longer lists the new backup', async () => {
  const { turn, earlier, run } = await createTurn();
  const { backups } = turn.harness.world;
  backups.discard(backups.all.at(-1) ?? assert.fail('no backup'));
  await run();
  assert.deepEqual([turn.volumes, turn.warnings], [[earlier], []]);
});

test("deletes nothing if the turn has relied on the user's backup", async () => {
  const { turn, run } = await createTurn();
  Object.assign(turn.harness.world.backups.all.at(-1) ?? {}, { notes: 'media' });
  await run();
  assert.equal(turn.volumes.length, 2);
});

for (const [what, end] of [
  ['has failed', { failed: true }],
  ['has left a restart', { left: ['it needs a restart'] }],
] as const)
  test(`keeps the backup of a turn that ${what} until the end of the run`, async () => {
    const { turn, run } = await createTurn({ end });
    await run();
    assert.deepEqual([turn.volumes.length, turn.warnings], [2, []]);
  });

for (const [command, warning] of [
  [/pvesh get .*content/, /^cannot look for its earlier backups on storage nas: /],
  [/pvesm free/, /^backup nas:\S+ could not be deleted: .*not online/s],
] as const)
  test(`only warns if the storage goes offline before ${command.source}`, async () => {
    const { turn, run } = await createTurn();
    turn.harness.beforeCommand(command, () => turn.harness.world.node('pve2').missingStorages.add('nas'));
    await run();
    assert.match(turn.warnings.join(), warning);
  });

test('keeps the backups of a guest that is not in the list of guests', async () => {
  const { turn, run } = await createTurn();
  await run(
    turn.withCluster(({ guests }) => ({ guests: knownValue(guests.known ? guests.value.filter(({ vmid }) => vmid !== 120) : []) })),
  );
  assert.equal(turn.volumes.length, 2);
});

test('names the guest if the deletion takes too long', () => {
  const { traits, onTimeout } = deleteEarlierBackupsHandler;
  const { code, reason } = onTimeout(step, 'e');
  assert.deepEqual(
    [traits.deadlineKeys, traits.attempts, code, reason.headline],
    [['rejoin'], 'other', 'clean-up.failed', 'the earlier backup of ct 120 (media) was not deleted in time'],
  );
});

for (const [lastTurnOn, count] of [
  [undefined, 2],
  [1, 2],
  [2, 3],
] as const)
  test(`${count === 2 ? 'deletes' : 'keeps'} the backup of night 2 before the upgrade if the last turn was on night ${lastTurnOn ?? 'none'}`, async () => {
    const turn = await BackupTurn.create();
    turn.addBackup(hourMs);
    const lastTurn = lastTurnOn && ({ run: getRun(lastTurnOn), atMs: getNightMs(lastTurnOn), result: 'verified' } as const);
    await storeCopies(turn, [addBackup(turn, 2), addBackup(turn, 3)], { lastTurn });
    await turn.harness.drive(deleteUnusedBackups(step, (await listBackups(turn)).volumes, turn.harness.context));
    assert.equal(turn.volumes.length, count);
  });

async function makeRoom(turn: BackupTurn, storages = valueOrDefault(turn.harness.context.getClusterState().storages, [])): Promise<string> {
  return (
    (
      await turn.harness.drive(
        makeRoomForBackup(turn.step, { storage: 'nas', purpose: 'update' }, { guest: getGuestFacts(turn), storages }, turn.harness.context),
      )
    )?.why ?? ''
  );
}

const [mine, held] = [{ state: 'foreign' }, { heldFor: 'failure' }] as const;
const shortages: readonly (readonly [
  what: string,
  limit: number,
  copies: readonly Partial<HeldCopy>[],
  left: readonly number[],
  hasRoom: boolean,
])[] = [
  ['keeps its last backup while there is room', 2, [{}, {}], [2], true],
  ['gives up its last backup', 2, [mine, {}], [1], true],
  ['gives up its only backup', 1, [{}], [], true],
  ['gives up the newer of two backups', 2, [{ heldFor: 'restart' }, {}], [1], true],
  ['keeps the backup from before a failure', 1, [held], [1], false],
  ['keeps a backup that it cannot confirm', 1, [{ state: 'unconfirmed' }], [1], false],
  ['keeps a backup whose place would not be enough', 1, [mine, {}], [1, 2], false],
];
for (const [what, limit, fields, left, hasRoom] of shortages)
  test(`${what} if the storage protects at most ${limit}`, async () => {
    const turn = await BackupTurn.create({ storageYaml: `content: backup, max-protected-backups: ${limit}` });
    const copies = fields.map((own, index) => addBackup(turn, index + 1, own, own === mine ? { notes: 'mine' } : {}));
    await storeCopies(turn, [...copies, addSnapshot(turn, 5, { isObsolete: true })]);
    assert.match(await makeRoom(turn), hasRoom ? /^$/ : /no further protected backup/);
    assert.deepEqual(
      turn.volumes,
      left.map((night) => copies[night - 1]?.name),
    );
  });

test('without a limit, deletes nothing before the new backup exists', async () => {
  const turn = await BackupTurn.create();
  await storeCopies(turn, [addBackup(turn, 1), addBackup(turn, 2)]);
  assert.deepEqual([await makeRoom(turn), await makeRoom(turn, []), turn.volumes.length], ['', '', 2]);
});

for (const isStillStuck of [true, false])
  test(`${isStillStuck ? 'refuses' : 'allows'} a third backup if an undeletable one ${isStillStuck ? 'stays' : 'goes'} at the next attempt`, async () => {
    const turn = await BackupTurn.create();
    await storeCopies(turn, [addBackup(turn, 1, undeletable), addBackup(turn, 2)]);
    if (isStillStuck)
      turn.harness.faults.arm({ command: 'pvesm free', does: { kind: 'exits', exitCode: 0, stdout: '', stderr: 'denied' } });
    assert.match(await makeRoom(turn, isStillStuck ? undefined : []), isStillStuck ? /would pile up/ : /^$/);
  });

for (const corruptNight of [1, 2])
  test(`makes room by giving up the corrupt backup of night ${corruptNight}`, async () => {
    const turn = await BackupTurn.create({ storageYaml: 'content: backup, max-protected-backups: 2' });
    const copies = [1, 2].map((night) => addBackup(turn, night, {}, { isCorrupt: night === corruptNight }));
    await storeCopies(turn, copies);
    const onItsNode = valueOrDefault(turn.harness.context.getClusterState().storages, []).filter(
      (row) => row.node === 'pve2' || row.storage !== 'nas',
    );
    assert.deepEqual([await makeRoom(turn, onItsNode), turn.volumes], ['', [copies[2 - corruptNight]?.name]]);
  });
