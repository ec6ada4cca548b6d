import assert from 'node:assert/strict';
import { test } from 'node:test';
import { poolFaults } from '../../../../sim/faults/pool.ts';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import type { SnapshotLeftovers } from '../../../../src/stages/os-patching/snapshot-repair/snapshot-leftovers.ts';
import {
  formatSnapshotRemovalCommands,
  readSnapshotLeftovers,
  recordUnfinishedRollback,
  recoverUnfinishedRollback,
  repairSnapshotLeftovers,
} from '../../../../src/stages/os-patching/snapshot-repair/snapshot-repair.ts';
import type { GuestJobTargetAndState } from '../../../../src/stages/os-patching/guest-tasks/guest-jobs.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { GuestTurn, snapshotName } from '../guest-turn.ts';
import {
  answerForChain,
  chainDiskYaml,
  createStoredGuest,
  failCommand,
  injectFault,
  removeDisk,
  type StoredGuestOptions,
} from '../saved-state/stored-guest.ts';
import { withPlainText } from '../../../support/plain-text.ts';

const repairing = { yes: false, evidence: 'pve2 is repairing the snapshot' };
const countRepairs = (harness: EngineHarness) => harness.countCommands(/ after-cut /);

async function failRollback(times: number): Promise<GuestTurn> {
  const turn = await GuestTurn.create({ guestYaml: 'status: stopped' });
  await turn.takeSnapshot();
  await turn.recordSave();
  turn.guest.failingSnapshotOperations.set('rollback', times);
  await turn.run('roll-back');
  await turn.harness.advance(60_000);
  return turn;
}

function buildTool({ context }: EngineHarness, node: string, job: object = { kind: 'absent' }, vmid = 120): GuestJobTargetAndState {
  const unit = `proxroll-guest-${vmid}-20260301-0400-0a84-0`;
  return { hostShell: getHostShell(context, node), guest: { kind: 'qemu', vmid }, unit, job } as GuestJobTargetAndState;
}

test('removes its own lock and repeats a rollback that has failed halfway', async () => {
  const turn = await failRollback(1);
  assert.deepEqual(await turn.probe('roll-back'), repairing);
  assert.deepEqual(
    turn.harness.listEvents('warned').map(({ headline, advice }) => [headline, advice]),
    [['a snapshot operation on pve2 did not finish and left the guest locked (rollback); removing the stale lock', '']],
  );
  assert.deepEqual([await turn.probeLater('roll-back'), turn.guest.lock], [{ yes: true, detail: snapshotName }, undefined]);
  assert.equal(turn.harness.listEvents('change.made').length, 2);
});

test('leaves the guest locked, and prints how to complete the rollback, if the repair fails too', async () => {
  const turn = await failRollback(2);
  await turn.probe('roll-back');
  await assert.rejects(turn.probeLater('roll-back'), { code: 'rejoin.deadline', message: /and stays locked because/ });
  assert.deepEqual([countRepairs(turn.harness), turn.unfinishedRollback], [1, snapshotName]);
});

test('journals a rollback that an older release began without doing so', async () => {
  const turn = await GuestTurn.create({ guestYaml: 'status: stopped' });
  await turn.takeSnapshot();
  await turn.recordSave();
  turn.guest.lock = 'rollback';
  assert.deepEqual([await turn.probe('roll-back'), turn.unfinishedRollback], [repairing, snapshotName]);
});

test('knows that no disk was touched if its only attempt was refused', async () => {
  const turn = await GuestTurn.create({ attempts: 1, guestYaml: 'status: stopped' });
  await turn.takeSnapshot();
  await turn.recordSave();
  turn.guest.lock = 'backup';
  await turn.run('roll-back');
  await turn.harness.advance(60_000);
  await assert.rejects(turn.probe('roll-back'), (error: { code: string; reason: { headline: string } }) => {
    assert.deepEqual([error.code, error.reason.headline], ['rejoin.deadline', 'vm 120 (shop) could not be rolled back to its snapshot']);
    return true;
  });
  assert.deepEqual([turn.unfinishedRollback, turn.guest.lock], [undefined, 'backup']);
});

for (const [job, kind] of [
  [{ kind: 'failed', log: 'VM is locked (rollback)' }, 'none'],
  [{ kind: 'failed', log: 'I/O error' }, 'repairable'],
] as const)
  test(`finds ${kind === 'none' ? 'no' : 'a'} lock of its own after the error "${job.log}"`, async () => {
    const { harness } = await GuestTurn.create({ guestYaml: 'status: stopped, lock: rollback' });
    assert.equal((await harness.drive(readSnapshotLeftovers(buildTool(harness, 'pve2', job), snapshotName, 'rollback'))).kind, kind);
  });

const incomplete: SnapshotLeftovers = { kind: 'repairable', repair: 'remove' };

test('waits for quorum and for the tasks of the guest, and repeats a repair whose result is unknown', async () => {
  const turn = await GuestTurn.create();
  const { harness } = turn;
  const { world } = harness;
  const repair = () =>
    harness.drive(
      repairSnapshotLeftovers(turn.buildStep('snapshot'), buildTool(harness, 'pve2'), snapshotName, incomplete, harness.context),
    );
  world.corosync.leave(world.node('pve2'), 0);
  await harness.advance(1000);
  assert.deepEqual(await repair(), { yes: false, evidence: 'pve2 has no quorum yet' });
  world.corosync.join(world.node('pve2'), 0);
  world.tasks.start(world.node('pve2'), 'qmstart', '121');
  const task = world.tasks.start(world.node('pve2'), 'vzdump', '120');
  await harness.advance(20_000);
  assert.deepEqual(await repair(), { yes: false, evidence: 'another task is running for vm 120 (shop) (vzdump on pve2)' });
  world.tasks.end(task, 'OK');
  await harness.advance(20_000);
  assert.deepEqual([await repair(), await repair()], [repairing, repairing]);
  assert.match(harness.listEvents('warned')[0]?.headline ?? '', /incomplete; deleting it$/);
});

test('needs no quorum on a node that is not part of a cluster', async () => {
  const step = (await GuestTurn.create()).buildStep('snapshot');
  const harness = await EngineHarness.fromScenario('world: lone-node');
  await harness.drive(repairSnapshotLeftovers(step, buildTool(harness, 'pve1', undefined, 101), snapshotName, incomplete, harness.context));
  assert.equal(countRepairs(harness), 1);
});

const removals: readonly [leftovers: SnapshotLeftovers, commands: string][] = [
  [{ kind: 'none' }, 'pct delsnapshot 120 before'],
  [{ kind: 'manual' }, 'pct delsnapshot 120 before --force'],
  [incomplete, 'pct delsnapshot 120 before --force'],
  [{ kind: 'repairable', repair: 'unlock', ownLock: 'snapshot' }, 'pct unlock 120; pct delsnapshot 120 before --force'],
];
for (const [leftovers, commands] of removals)
  test(`advises "${commands}" for the leftovers ${JSON.stringify(leftovers)}`, () => {
    assert.equal(withPlainText(formatSnapshotRemovalCommands({ kind: 'lxc', vmid: 120 }, 'before', leftovers)), commands);
  });

/** The VM is stopped and locked, in the middle of its rollback. */
async function interruptRollback(options: StoredGuestOptions = {}, assertSaved = (): Promise<void> => Promise.resolve()) {
  const turn = await createStoredGuest({ kind: 'qemu', guestYaml: 'status: stopped', ...options });
  const [{ harness }, step] = [turn, turn.buildStep('roll-back')];
  await turn.takeSnapshot();
  await harness.drive(recordUnfinishedRollback(step, snapshotName, harness.context));
  turn.guest.lock = 'rollback';
  return {
    turn,
    recover: async (job?: object) =>
      withPlainText(
        await harness.drive(recoverUnfinishedRollback(step, buildTool(harness, 'pve2', job), snapshotName, harness.context, assertSaved)),
      ) as Readonly<Record<string, unknown>> | undefined,
    /** What each entry of the journal has said about missing disks. */
    listJournaledDisks: () =>
      harness.listEvents('change.made').map(({ change }) => ('missingDisks' in change ? change.missingDisks : 'none')),
  };
}

const failedJob = { kind: 'failed', log: 'I/O error', cause: 'I/O error' };
const fillPool = (turn: GuestTurn, percent: number): void =>
  injectFault(turn, poolFaults.isUsedTo('thin', 'pve2', percent, percent === 100));
const completion = `qm unlock 120; qm rollback 120 ${snapshotName} && qm start 120`;

test('does not repeat a rollback on a full pool, where that would remove a disk', async () => {
  const { turn, recover, listJournaledDisks } = await interruptRollback();
  fillPool(turn, 100);
  const { yes, evidence, advice, afterMs } = (await recover()) ?? {};
  assert.deepEqual([yes, afterMs, listJournaledDisks(), countRepairs(turn.harness)], [false, 15_000, ['none'], 0]);
  assert.equal(evidence, 'storage thin on pve2 is full');
  assert.match(String(advice), new RegExp(`^(?!fix the cause).+; then on pve2: ${completion}$`));
});

test('does not repeat a rollback that would reset what nothing has saved', async () => {
  const { turn, recover } = await interruptRollback({}, () => Promise.reject(new Error('unsaved')));
  await assert.rejects(recover(), /unsaved/);
  assert.equal(countRepairs(turn.harness), 0);
});

test('does not repeat a rollback while its pool cannot be read', async () => {
  const { turn, recover } = await interruptRollback();
  failCommand(turn, 'data_percent');
  assert.equal((await recover())?.['advice'], `fix the cause; then on pve2: ${completion}`);
});

test('warns once of a disk that cannot be recreated, and recreates it when the pool has room', async () => {
  const { turn, recover, listJournaledDisks } = await interruptRollback();
  const { harness } = turn;
  removeDisk(turn, snapshotName);
  fillPool(turn, 100);
  await recover();
  const { yes, evidence, advice } = (await recover()) ?? {};
  assert.match(String(evidence), /^pve\/vm-120-disk-0 exists only as snapshot /);
  assert.match(String(advice), /^do not delete that snapshot; .* lvcreate -kn -n vm-120-disk-0 /);
  assert.deepEqual([yes, harness.listEvents('warned').map(({ headline, isWait }) => [headline, isWait])], [false, [[evidence, true]]]);
  assert.deepEqual(listJournaledDisks(), ['none', ['pve/vm-120-disk-0']]);
  fillPool(turn, 50);
  assert.deepEqual([await recover(), harness.countCommands(/^pve2: lvcreate/)], [repairing, 1]);
  assert.deepEqual([listJournaledDisks(), turn.unfinishedRollback], [['none', ['pve/vm-120-disk-0'], 'none'], snapshotName]);
});

test('repeats a repair that may have failed only for a missing disk', async () => {
  const { turn } = await interruptRollback();
  await turn.recordSave();
  turn.guest.failingSnapshotOperations.set('rollback', 1);
  await turn.probe('roll-back');
  await turn.harness.advance(60_000);
  removeDisk(turn, snapshotName);
  assert.deepEqual([await turn.probe('roll-back'), countRepairs(turn.harness)], [repairing, 2]);
});

test('looks for missing disks after somebody has unlocked the guest, but not if its job was refused', async () => {
  const { turn, recover } = await interruptRollback();
  turn.guest.lock = undefined;
  removeDisk(turn, snapshotName);
  await assert.rejects(recover(failedJob), /and stays stopped because only some of its disks/);
  assert.equal(turn.harness.countCommands(/^pve2: lvcreate/), 0);
  assert.deepEqual([await recover(), turn.harness.countCommands(/^pve2: lvcreate/)], [undefined, 1]);
});

for (const lacksThinDisk of [false, true])
  test(`leaves a missing disk of a volume chain${lacksThinDisk ? ' and one of a thin pool' : ''} to the administrator`, async () => {
    const { turn, recover, listJournaledDisks } = await interruptRollback({ vmConfigYaml: chainDiskYaml });
    answerForChain(turn, [`snap-${snapshotName}-vm-120-disk-1.qcow2`]);
    if (lacksThinDisk) removeDisk(turn, snapshotName);
    await assert.rejects(recover(), {
      code: 'rejoin.deadline',
      message: /stays stopped, because its rollback has removed a disk.*vm-120-disk-1.qcow2/s,
    });
    assert.deepEqual(listJournaledDisks(), ['none', lacksThinDisk ? ['pve/vm-120-disk-0'] : 'none']);
    assert.deepEqual([turn.unfinishedRollback, turn.harness.changingCommands], [snapshotName, []]);
  });
