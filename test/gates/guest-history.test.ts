import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeEarlierBackup, listRestorableTurns, type GuestTurn } from '../../src/gates/guest-history.ts';

const backup = { storage: 'usb', node: 'pve1', leftOut: [] };

function turn(run: string, outcome: GuestTurn['outcome'], volume?: string): GuestTurn {
  return { run, outcome, ...(volume === undefined ? {} : { backup: { ...backup, volume } }) };
}

const judge = (turns: readonly GuestTurn[] | undefined, hasLostNothing = true) =>
  judgeEarlierBackup('a', 'first', turns, () => hasLostNothing).kind;
const [made, current] = [turn('first', 'verified', 'a'), turn('current', 'work-left', 'z')];

test('an earlier backup is deleted only if the journal of its run confirms it', () => {
  assert.equal(judge([made, current], false), 'delete');
  assert.equal(judge([{ run: 'first', outcome: 'unchanged', backup }, turn('second', 'verified', 'a'), current]), 'delete');
  assert.equal(judge(undefined), 'keep');
  assert.equal(judge([turn('second', 'verified', 'a'), current]), 'keep');
  assert.equal(judge([turn('first', 'verified', 'b'), current]), 'keep');
  assert.equal(judge([turn('first', 'verified'), current]), 'keep');
});

test('an earlier backup is kept if any turn since has failed, or none was verified', () => {
  assert.equal(judge([turn('first', 'failed', 'a'), current]), 'keep');
  for (const volume of ['a', 'b', undefined]) assert.equal(judge([made, turn('second', 'failed', volume), current]), 'keep');
  assert.equal(judge([turn('first', 'unchanged', 'a'), turn('current', 'verified', 'z')]), 'keep');
});

test('an earlier backup is kept until the remaining work is verified without a loss', () => {
  const [first, restart] = [turn('first', 'work-left', 'a'), turn('second', 'verified')];
  assert.equal(judge([first, current]), 'keep');
  assert.equal(judge([first, restart, current]), 'delete');
  assert.equal(judge([first, restart, current], false), 'keep');
});

test('the newest backup and the first one since the guest was fully verified are worth restoring', () => {
  const list = (...turns: readonly GuestTurn[]) => listRestorableTurns(turns).map(({ run }) => run);
  assert.deepEqual(list(made, turn('2', 'failed')), []);
  assert.deepEqual(list(made, turn('2', 'failed', 'b')), ['2']);
  assert.deepEqual(list(turn('1', 'work-left', 'a'), turn('2', 'failed')), ['1']);
  assert.deepEqual(list(turn('1', 'failed', 'a'), turn('2', 'failed', 'a')), ['1']);
  assert.deepEqual(list(turn('1', 'failed', 'a'), turn('2', 'failed', 'b'), turn('3', 'failed', 'c')), ['3', '1']);
});

test('the backup of a turn that changed nothing is not offered', () =>
  assert.deepEqual(listRestorableTurns([turn('1', 'unchanged', 'a'), turn('2', 'failed')]), []));

for (const [turns, why] of [
  [undefined, 'the journals on this node do not confirm that it is no longer needed'],
  [[made, turn('second', 'failed'), current], "the guest's update in run second did not succeed"],
  [[made], 'the guest was not verified between that backup and the new one'],
  [[turn('first', 'work-left', 'a'), current], 'the work that run first left for the guest has not been verified'],
] as const)
  test(`keeps an earlier backup because ${why}`, () =>
    assert.deepEqual(
      judgeEarlierBackup('a', 'first', turns, () => true),
      { kind: 'keep', why },
    ));
