import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import type { SnapshotLeftovers } from '../../../../src/stages/os-patching/snapshot-repair/snapshot-leftovers.ts';
import {
  formatSnapshotRemovalCommands,
  readSnapshotLeftovers,
  repairSnapshotLeftovers,
} from '../../../../src/stages/os-patching/snapshot-repair/snapshot-repair.ts';
import type { GuestJobTargetAndState } from '../../../../src/stages/os-patching/guest-tasks/guest-jobs.ts';
import { EngineHarness } from '../../../engine/harness.ts';
import { GuestTurn, snapshotName } from '../guest-turn.ts';
import { withPlainText } from '../../../support/plain-text.ts';

const repairing = { yes: false, evidence: 'pve2 is repairing the snapshot' };
const countRepairs = (harness: EngineHarness) => harness.countCommands(/ after-cut /);

async function failRollback(times: number): Promise<GuestTurn> {
  const turn = await GuestTurn.create();
  await turn.takeSnapshot();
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
  turn.guest.lock = 'rollback';
  assert.deepEqual([await turn.probe('roll-back'), turn.unfinishedRollback], [repairing, snapshotName]);
});

test('knows that no disk was touched if its only attempt was refused', async () => {
  const turn = await GuestTurn.create({ attempts: 1, guestYaml: 'status: stopped' });
  await turn.takeSnapshot();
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
