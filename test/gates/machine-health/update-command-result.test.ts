import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asksForDebian13, hasSurvivedFailedCommand, judgeUpdateCommand } from '../../../src/gates/machine-health/update-command-result.ts';

const judgeExit = (exitCode: number) => judgeUpdateCommand({ kind: 'exited', exitCode });

test('concludes from exit code 0 only that the command ran', () => {
  assert.deepEqual(judgeExit(0), { kind: 'ran' });
});

test('treats the documented exit codes as an update that was declined', () => {
  assert.deepEqual([75, 113, 114].map(judgeExit), [
    { kind: 'declined', why: 'exit code 75: it cannot update for now' },
    { kind: 'declined', why: 'exit code 113: too little CPU or memory' },
    { kind: 'declined', why: 'exit code 114: too little disk space' },
  ]);
});

test('treats every other exit code as a failure', () => {
  assert.deepEqual(judgeExit(1), { kind: 'failed', why: 'exit code 1' });
  for (const exitCode of [2, 74, 76, 112, 115, 127, 137, 255]) assert.equal(judgeExit(exitCode).kind, 'failed');
});

test('treats a command that did not end by itself as a failure', () => {
  assert.deepEqual(judgeUpdateCommand({ kind: 'timed-out' }), {
    kind: 'failed',
    why: 'it made no progress within its time limit (deadlines.update) and was stopped',
  });
  assert.deepEqual(judgeUpdateCommand({ kind: 'interrupted' }), {
    kind: 'failed',
    why: 'it was interrupted, for example by a restart or a full disk',
  });
});

const startFailures = [
  ['pihol -up', 127, ['/job/command: 1: pihol: not found'], 'declined'],
  ['pihol; true', 127, ['/job/command: line 1: pihol: command not found'], 'declined'],
  [' /opt/up', 127, ['/job/command: line 1: /opt/up: No such file or directory'], 'declined'],
  ['/opt/up', 126, ['/job/command: 1: /opt/up: Permission denied'], 'declined'],
  ['unpack; migrate', 127, ['/job/command: 1: migrate: not found'], 'failed'],
  ['update', 127, ['/usr/bin/update: 1: update: not found'], 'failed'],
  ['pihol || other', 127, ['/job/command: 1: pihol: not found', 'half done'], 'failed'],
  ['pihol || other', 1, ['/job/command: 1: pihol: not found'], 'failed'],
  ['update', 127, ['half done'], 'failed'],
  ['pihol', 127, ['/job/command: 1: pihol: not found, so the old version was removed'], 'failed'],
] as const;
test("concludes that nothing has run only if the shell could not start the command's first program", () => {
  for (const [command, exitCode, output, kind] of startFailures)
    assert.equal(judgeUpdateCommand({ kind: 'exited', exitCode, output }, command).kind, kind, `${command}: ${exitCode}`);
});

test('says that the program could not be started', () => {
  assert.deepEqual(judgeUpdateCommand({ kind: 'exited', exitCode: 127, output: ['/job/command: 1: pihol: not found'] }, 'pihol'), {
    kind: 'declined',
    why: 'exit code 127: its program is missing or not executable',
  });
});

for (const [exitCode, line, ifLast, otherwise] of [
  [0, 'nothing was changed', 'unchanged', 'ran'],
  [75, 'the rest was updated', 'partial', 'declined'],
] as const)
  test(`believes "${line}" only as the last line of a command that has not failed`, () => {
    assert.equal(judgeUpdateCommand({ kind: 'exited', exitCode, output: ['one', 'two', line] }).kind, ifLast);
    assert.equal(judgeUpdateCommand({ kind: 'exited', exitCode, output: ['one', line, 'three'] }).kind, otherwise);
    assert.equal(judgeUpdateCommand({ kind: 'exited', exitCode: 1, output: [line] }).kind, 'failed');
  });

test('a machine has survived its command only if that has failed and no damage is open', () => {
  const fault = { cause: '', advice: [], sinceMs: 0, run: 'r', copies: [], title: 'pbs' };
  const others = [
    { ...fault, work: 'packages', result: 'failed' },
    { ...fault, work: 'command', result: 'skipped' },
  ] as const;
  const record = { title: 'pbs', unfinished: [...others, { ...fault, work: 'command', result: 'failed' }] } as const;
  assert.equal(hasSurvivedFailedCommand(record), true);
  assert.equal(hasSurvivedFailedCommand({ ...record, unverified: [{ ...fault, verdict: 'unknown' }] }), false);
  for (const other of [undefined, { title: 'pbs' }, { title: 'pbs', unfinished: others }])
    assert.equal(hasSurvivedFailedCommand(other), false);
});

test('recognises a script that refuses Debian 12', () => {
  assert.deepEqual([['checking', 'Please upgrade your LXC to Debian Trixie'], ['checking']].map(asksForDebian13), [true, false]);
});
