import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listGuestVolumes } from '../../../../sim/cluster/pools.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';
import { proxrollUnitsQuery } from '../../../../src/clients/linux/systemd/systemd.ts';
import { guestOperationUnitName } from '../../../../src/clients/linux/systemd/unit-names.ts';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import { startSystemdJob } from '../../../../src/stages/debian/systemd-job.ts';
import { CopyTracker } from '../../../../src/stages/os-patching/copies/copy-tracker.ts';
import { deleteOwnSnapshot, identifySnapshots, type HostedGuest } from '../../../../src/stages/os-patching/copies/own-snapshots.ts';
import type { ClusterState } from '../../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { BackupTurn, currentRun, title } from '../backup/backup-turn.ts';
import { addBackup, addSnapshot, getGuestFacts, getNightMs, getRun, listChecks, storeCopies } from './recorded-copies.ts';

const getTarget = ({ harness }: BackupTurn): HostedGuest => ({
  hostShell: getHostShell(harness.context, 'pve2'),
  guest: { kind: 'lxc', vmid: 120 },
});

test('forgets a deleted snapshot, and does not own one that is unrecorded or from before a damaged journal', async () => {
  const turn = await BackupTurn.create();
  const deleted = addSnapshot(turn, 4);
  turn.guest.snapshots = ['mine'];
  const tracker = await storeCopies(turn, [addSnapshot(turn, 1), addBackup(turn, 2), addSnapshot(turn, 3), deleted], {
    gapAtMs: getNightMs(2),
  });
  addSnapshot(turn, 5);
  await turn.harness.drive(identifySnapshots(tracker, getTarget(turn)));
  assert.deepEqual(
    tracker.list().map(({ run, state }) => [run, state]),
    [
      [getRun(5), 'unconfirmed'],
      [getRun(1), 'unconfirmed'],
      [getRun(2), 'kept'],
      [getRun(3), 'kept'],
    ],
  );
  assert.match(turn.warnings.join(), /delete it on pve2: pct delsnapshot 120 proxroll-20260205-0400-0000$/);
});

async function prepareDeletion(): Promise<{
  readonly turn: BackupTurn;
  readonly tracker: CopyTracker;
  readonly copy: GuestCopy;
  readonly remove: () => Promise<void>;
}> {
  const turn = await BackupTurn.create({ configYaml: 'deadlines: { rejoin: 1 }' });
  const copy = addSnapshot(turn, 1);
  const tracker = await storeCopies(turn, [copy]);
  return { turn, tracker, copy, remove: () => turn.harness.drive(deleteOwnSnapshot(tracker, copy, getTarget(turn))) };
}

const listUnits = (turn: BackupTurn): Promise<readonly unknown[]> =>
  turn.harness.drive(runQuery(getTarget(turn).hostShell, proxrollUnitsQuery));

test('journals a deletion first, and removes its unit', async () => {
  const { turn, remove } = await prepareDeletion();
  await remove();
  assert.deepEqual([turn.guest.snapshots, listChecks(turn), await listUnits(turn)], [[], ['deleting', 'gone'], []]);
});

test('leaves a locked guest for the next run, also if the lock comes at the last moment', async () => {
  const { turn, remove } = await prepareDeletion();
  turn.guest.lock = 'backup';
  await remove();
  assert.deepEqual([listChecks(turn), turn.harness.changingCommands], [[], []]);
  turn.guest.lock = undefined;
  turn.harness.beforeCommand(/delsnapshot/, () => (turn.guest.lock = 'backup'));
  await remove();
  assert.deepEqual(
    [listChecks(turn), turn.guest.lock, turn.harness.countCommands(/systemd-run/), await listUnits(turn)],
    [['deleting'], 'backup', 1, []],
  );
});

test('unlocks the guest after its own deletion has failed, and leaves the forced deletion to the administrator', async () => {
  const { turn, remove } = await prepareDeletion();
  turn.guest.failingSnapshotOperations.set('snapshot-delete', 1);
  await remove();
  await remove();
  assert.deepEqual(
    [listChecks(turn), turn.guest.lock, turn.guest.snapshots.length],
    [['deleting', 'undeletable', 'undeletable'], undefined, 1],
  );
  assert.match(turn.warnings.join(), /could not be deleted: (?!see the).* --force$/);
});

for (const hasOtherChecks of [false, true])
  test(`keeps the lock of a deletion that somebody else has begun${hasOtherChecks ? ', even after deleting another snapshot' : ''}`, async () => {
    const { turn, tracker, copy, remove } = await prepareDeletion();
    if (hasOtherChecks) {
      await turn.harness.drive(tracker.record({ ...copy, name: 'other' }, 'deleting'));
      await turn.harness.drive(tracker.record(copy, 'unchecked'));
    }
    turn.guest.failingSnapshotOperations.set('snapshot-delete', 1);
    await assert.rejects(turn.harness.runByHand('pve2', 'pct', 'delsnapshot', '120', `proxroll-${getRun(1)}`));
    await remove();
    assert.deepEqual([turn.guest.lock, turn.harness.changingCommands], ['snapshot-delete', []]);
    assert.match(turn.warnings.join(), /could not be deleted: see the guest's task log.*pct unlock 120/);
  });

test('deletes nothing while an earlier job of the guest keeps running', async () => {
  const { turn, remove } = await prepareDeletion();
  turn.guest.shutdownMs = 'never';
  await turn.harness.drive(
    startSystemdJob(getTarget(turn).hostShell, guestOperationUnitName(120, currentRun, 0), ['pct', 'shutdown', '120', '--timeout', '600']),
  );
  await assert.rejects(remove(), /pve2 is still running a task/);
  assert.deepEqual(listChecks(turn), []);
});

for (const [what, ageHours, other, cause, isReported] of [
  ['that replication still needs', 59, 'mine', 'base', false],
  ['that replication has needed for days', 61, 'mine', 'base', true],
  ['that replication needs beside a second one', 1, `proxroll-${currentRun}`, 'base', true],
  ['whose sync has not ended for days', 61, 'mine', 'sync', true],
] as const)
  test(`${isReported ? 'reports' : 'quietly keeps'} a snapshot ${what}`, async () => {
    const turn = await BackupTurn.create({ guestYaml: 'replicas: { pve3: { age: 5m } }' });
    const { guest, harness } = turn;
    guest.snapshots = [other];
    const copy = addSnapshot(turn, 1, { atMs: harness.clock.now() - ageHours * 3_600_000 });
    guest[cause === 'base' ? 'replicationBaseLostAtMs' : 'replicatesUntilMs'] = harness.clock.now() + 3_600_000;
    await harness.drive(deleteOwnSnapshot(await storeCopies(turn, [copy]), copy, getTarget(turn)));
    assert.deepEqual([guest.snapshots.length, Math.floor(harness.elapsedMs / 60_000)], [2, cause === 'sync' ? 10 : 0]);
    assert.deepEqual(
      turn.warnings.map((warning) => warning.endsWith('on pve2: pvesr status')),
      isReported ? [true] : [],
    );
  });

const timed = { retention: { reason: 'verified-update', untilMs: getNightMs(4) } } as const;

interface StoppedCase {
  readonly copy?: Parameters<typeof addSnapshot>[2];
  readonly isDiskMissing?: true;
  readonly cluster?: (turn: BackupTurn) => Partial<ClusterState>;
}

const stoppedCases: readonly (readonly [what: string, isDeleted: boolean, StoppedCase])[] = [
  ['whose disks exist', true, {}],
  ['that does not stay for a fixed time', false, { copy: {} }],
  ['that is damaged', false, { copy: { ...timed, heldFor: 'failure' } }],
  ['whose disk is missing', false, { isDiskMissing: true }],
  ['that is not listed', false, { cluster: () => ({ guests: knownValue([]) }) }],
  [
    'whose configuration is unknown',
    false,
    { cluster: (turn) => ({ guests: knownValue([{ ...getGuestFacts(turn), config: unknownValue('no answer') }]) }) },
  ],
  ['whose storages are unknown', false, { cluster: () => ({ storages: unknownValue('no answer') }) }],
];
for (const [what, isDeleted, { copy: fields = timed, isDiskMissing, cluster = () => ({}) }] of stoppedCases)
  test(`${isDeleted ? 'deletes' : 'keeps'} the snapshot of a stopped guest ${what}`, async () => {
    const turn = await BackupTurn.create({ disk: 'thin', guestYaml: 'status: stopped' });
    const { harness, guest } = turn;
    const copy = { ...addSnapshot(turn, 1), ...fields };
    guest.snapshots = [];
    await harness.runByHand('pve2', 'pct', 'snapshot', '120', `proxroll-${getRun(1)}`);
    if (isDiskMissing) (listGuestVolumes(harness.world, guest)[0] ?? assert.fail()).volume.missingFor = copy.name;
    await storeCopies(turn, [copy]);
    const context = turn.withCluster(() => cluster(turn));
    await harness.drive(deleteOwnSnapshot(await harness.drive(CopyTracker.open(title, context)), copy, getTarget(turn)));
    assert.deepEqual([guest.snapshots.length, listChecks(turn)], isDeleted ? [0, ['deleting', 'gone']] : [1, []]);
  });

for (const [what, fields, warnings] of [
  ['does not count', timed, 0],
  ['counts', {}, 1],
] as const)
  test(`a second snapshot ${what} against a refused deletion if it ${warnings === 0 ? 'stays for a fixed time' : 'has no end'}`, async () => {
    const turn = await BackupTurn.create({ guestYaml: 'replicas: { pve3: { age: 5m } }' });
    const { guest, harness } = turn;
    const copy = addSnapshot(turn, 1, { atMs: harness.clock.now() });
    guest.replicationBaseLostAtMs = harness.clock.now() + 3_600_000;
    const tracker = await storeCopies(turn, [copy, addSnapshot(turn, 2, fields), addSnapshot(turn, 3, timed)]);
    await harness.drive(deleteOwnSnapshot(tracker, copy, getTarget(turn)));
    assert.deepEqual([guest.snapshots.length, turn.warnings.length], [3, warnings]);
  });
