import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { CommandBatchOutputParser, type CommandResultWithoutDuration } from '../../../src/adapters/shell/marked-output.ts';
import { buildCommandBatchScript, buildSingleCommandScript, findSudoRefusal } from '../../../src/adapters/shell/remote-script.ts';
import type { Argv, ShellCommand } from '../../../src/ports/shell.ts';
import { generousTimeoutMs } from '../manual-clock.ts';

const MARK = 'proxroll-00';
const reads = (...argv: Argv): ShellCommand => ({ argv, deadlineMs: generousTimeoutMs, effect: 'reads' });
const three = [reads('a'), reads('b'), reads('c')].map((command) => ({ ...command, maxOutputBytes: 1000 }));

/** Parses all results from this output, fed to the parser in chunks of equal length. */
function answers(
  stdout: string,
  stderr: string,
  piece: number,
  output = new CommandBatchOutputParser(MARK, three),
): readonly CommandResultWithoutDuration[] {
  const found: CommandResultWithoutDuration[] = [];
  const push = (stream: 'stdout' | 'stderr', bytes: Buffer): void => {
    for (let at = 0; at < bytes.length; at += piece) found.push(...output.push(stream, bytes.subarray(at, at + piece)));
  };
  push('stdout', Buffer.from(stdout));
  push('stderr', Buffer.from(stderr));
  return found;
}

test('answers are the same wherever the network cuts them', () => {
  const stdout = `Welcome\n${MARK} 0\n€\n${MARK} 0\n${MARK} 3\n${MARK.slice(0, 5)}${MARK} 127\n`;
  const stderr = `${MARK} 0\n${MARK} 0\n\n\n${MARK} 3\nno newline${MARK} 127\n`;
  const expected: readonly CommandResultWithoutDuration[] = [
    { exitCode: 0, stdout: '€\n', stderr: '' },
    { exitCode: 3, stdout: '', stderr: '\n\n' },
    { exitCode: 127, stdout: MARK.slice(0, 5), stderr: 'no newline' },
  ];
  for (let piece = 1; piece <= stdout.length; piece += 1) assert.deepEqual(answers(stdout, stderr, piece), expected, `pieces of ${piece}`);
});

test('withholds a result until both outputs are complete', () => {
  assert.deepEqual(answers(`${MARK} 0\nfour${MARK} 0\n`, `${MARK} 0\n`, 100), []);
  assert.deepEqual(answers(`${MARK} 0\nfour${MARK}`, `${MARK} 0\n${MARK} 0\n`, 100), []);
});

test('accepts output exactly at the limit, and rejects one more byte without buffering it', () => {
  for (const piece of [1, 7, 5000]) {
    const output = new CommandBatchOutputParser(MARK, three);
    const text = `${MARK} 0\n${'x'.repeat(1000)}${MARK} 0\n${'y'.repeat(1001)}${MARK} 0\n`;
    assert.deepEqual(
      answers(text, `${MARK} 0\n${MARK} 0\n${MARK} 0\n`, piece, output).map(({ stdout }) => stdout.length),
      [1000],
    );
    assert.ok(output.tooLong);
  }
});

test('keeps the result delimiter out of process listings', () => {
  const script = buildCommandBatchScript([reads('ps', '-ww', '-e', '-o', 'args'), reads('echo', 'last')], 'none');
  const { stdout, stderr } = spawnSync('sh', ['-c', script], { input: `${MARK}\n`, encoding: 'utf8' });
  const [processes, last] = answers(stdout, stderr, 1000, new CommandBatchOutputParser(MARK, [reads('ps'), reads('echo')]));
  assert.match(processes?.stdout ?? '', /ps -ww -e -o args[^]*echo last/);
  assert.doesNotMatch(processes?.stdout ?? '', new RegExp(MARK));
  assert.equal(last?.stdout, 'last\n');
});

test('kills a command on its host at the deadline, even after the caller has gone', () => {
  const command = { ...reads('sh', '-c', 'sleep 400 & sleep 400; echo late'), deadlineMs: -4000 };
  const { stdout, stderr } = spawnSync('sh', ['-c', buildCommandBatchScript([command, reads('echo', 'next')], 'none')], {
    input: `${MARK}\n`,
    encoding: 'utf8',
    timeout: generousTimeoutMs,
  });
  const [late, next] = answers(stdout, stderr, 1000);
  assert.deepEqual([late?.exitCode, late?.failure, next?.stdout], [137, 'the command was killed by SIGKILL', 'next\n']);
});

for (const line of [
  'sudo: a password is required',
  'sudo: interactive authentication is required',
  "sudo: I'm sorry ops. I'm afraid I can't do that",
  "sudo-rs: I'm sorry ops. I'm afraid I can't do that",
  'sudo: a terminal is required to read the password; either use the -S option',
  'sudo: sorry, you must have a tty to run sudo',
  'sudo: required, but not installed',
  'Sorry, user ops is not allowed to execute ‘/usr/bin/cat /x’ as root on pve2.',
  'Sorry, user ops may not run sudo on pve2.',
  'ops is not in the sudoers file.',
])
  test(`"${line.slice(0, 45)}" is a refusal of sudo`, () => {
    assert.equal(findSudoRefusal(1, `sudo: unable to resolve host pve2: Name or service not known\n${line}\n`), line);
    assert.equal(findSudoRefusal(0, line), undefined);
  });

for (const line of ['cat: /x: No such file or directory', 'sudo: unable to resolve host pve2: Name or service not known', ''])
  test(`"${line.slice(0, 45)}" is an answer of the command`, () => {
    assert.equal(findSudoRefusal(1, line), undefined);
  });

test('only an optional command has timed out if it exits with 124, as under the timeout of uutils', () => {
  const markers = [0, 124, 124].map((code) => `${MARK} ${code}\n`).join('');
  const output = new CommandBatchOutputParser(MARK, [{ ...reads('a'), isOptional: true }, reads('b')]);
  assert.deepEqual(
    answers(markers, markers, 100, output).map(({ failure }) => failure),
    ['the command timed out', undefined],
  );
});

test('refuses to send an argument with a NUL byte', () => {
  assert.throws(() => buildSingleCommandScript(reads('cat', 'a\0b'), 'none', MARK), /NUL byte/);
  assert.throws(() => buildCommandBatchScript([reads('cat', 'a\0b')], 'sudo'), /NUL byte/);
});
