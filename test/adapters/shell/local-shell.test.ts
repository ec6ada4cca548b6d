import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { createLocalShell } from '../../../src/adapters/shell/local-shell.ts';
import { createSystemClock } from '../../../src/adapters/process/system-clock.ts';
import { ShellError } from '../../../src/ports/shell.ts';
import type { Argv, ShellCommand, Host } from '../../../src/ports/shell.ts';
import { generousTimeoutMs, ManualClock, waitUntil } from '../manual-clock.ts';
import { ofProcess } from '../ssh/sshd.ts';

const shell = createLocalShell({ clock: createSystemClock() });
const host: Host = { name: 'pve1', own: true };
const folder = mkdtempSync(join(tmpdir(), 'proxroll-local-'));
after(() => rmSync(folder, { recursive: true }));
const reads = (...argv: Argv): ShellCommand => ({ argv, deadlineMs: generousTimeoutMs, effect: 'reads' });

async function noAnswer(call: Promise<unknown>): Promise<ShellError> {
  const error = await call.then(
    () => assert.fail('it answered'),
    (caught: unknown) => caught,
  );
  assert.ok(error instanceof ShellError, String(error));
  assert.equal(error.kind, 'no-answer');
  return error;
}

function isAlive(pid: number): boolean {
  // A zombie counts as dead, because it only waits for a parent other than us to reap it.
  const stat = ofProcess(pid, 'stat');
  return stat !== '' && !/\) [ZX] /.test(stat);
}

for (const code of [0, 1, 127, 255])
  test(`exit code ${code} is an answer`, async () => {
    const answer = await shell.run(host, reads('sh', '-c', `echo out; echo err >&2; exit ${code}`));
    assert.deepEqual({ ...answer, tookMs: 0 }, { exitCode: code, stdout: 'out\n', stderr: 'err\n', tookMs: 0 });
  });

test('a missing program exits 127', async () => {
  const answer = await shell.run(host, reads('proxroll-no-such-program'));
  assert.deepEqual([answer.exitCode, answer.stderr], [127, 'proxroll-no-such-program: not found\n']);
});

test('a file that is not executable exits 126', async () => {
  const file = join(folder, 'plain');
  writeFileSync(file, 'text', { mode: 0o600 });
  assert.equal((await shell.run(host, reads(file))).exitCode, 126);
});

test('arguments arrive as they were', async () => {
  const hostile = ['', ' a ', "it's", '$HOME', '*', '\n', 'ü€𝄞'];
  assert.deepEqual((await shell.run(host, reads('printf', '%s\\0', ...hostile))).stdout.split('\0').slice(0, -1), hostile);
});

test('stdin arrives whole, and is empty unless given', async () => {
  const stdin = 'secret ü\n'.repeat(200_000);
  assert.equal((await shell.run(host, { ...reads('cat'), stdin })).stdout, stdin);
  assert.equal((await shell.run(host, reads('cat'))).stdout, '');
  assert.equal((await shell.run(host, { ...reads('cat'), stdin: '' })).stdout, '');
});

test('returns the result of a command that does not read stdin', async () => {
  assert.equal((await shell.run(host, { ...reads('true'), stdin: 'x'.repeat(4_000_000) })).exitCode, 0);
});

test('output of 1 MiB arrives whole, and bytes that are no text are marked', async () => {
  assert.equal((await shell.run(host, reads('head', '-c', '1048577', '/dev/zero'))).stdout.length, 1_048_577);
  assert.equal((await shell.run(host, reads('printf', 'a\\377€\\n'))).stdout, 'a\ufffd€\n');
});

test('the environment is ours alone: language C, no terminal, system programs', async () => {
  const { stdout } = await shell.run(host, reads('env'));
  assert.deepEqual(stdout.trim().split('\n').sort(), [
    'LC_ALL=C',
    'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    'TERM=dumb',
  ]);
});

test('runs a child in its own session so that ^C does not reach it', async () => {
  const { stdout } = await shell.run(host, reads('ps', '-o', 'pid=,pgid=,sid=', '-C', 'ps'));
  assert.match(stdout, /^ *(\d+) +\1 +\1$/m);
});

test('stops a command that exceeds the output limit and reports it', async () => {
  const error = await noAnswer(shell.run(host, { ...reads('yes'), maxOutputBytes: 100_000 }));
  assert.match(error.message, /printed more than 100000 bytes/);
});

test('output of exactly the allowed length is an answer', async () => {
  assert.equal((await shell.run(host, { ...reads('head', '-c', '1000', '/dev/zero'), maxOutputBytes: 1000 })).stdout.length, 1000);
});

test('gives no result for a command killed by a signal', async () => {
  assert.match((await noAnswer(shell.run(host, reads('sh', '-c', 'kill -KILL $$')))).message, /killed by SIGKILL/);
});

/**
 * Runs a command until it has written process ids into `file`, lets its deadline pass, and waits until the shell has sent the first signal.
 *
 * @returns also `finish`, which lets the time until the second signal pass, and returns the shell's error.
 */
async function runIntoDeadline(file: string, ...argv: Argv) {
  const clock = new ManualClock();
  const error = noAnswer(createLocalShell({ clock }).run(host, { ...reads(...argv), deadlineMs: 1_000 }));
  let hasEnded = false;
  void error.then(() => (hasEnded = true));
  await waitUntil(() => existsSync(file) && readFileSync(file, 'utf8').endsWith('\n'));
  clock.advance(1_000);
  await waitUntil(() => hasEnded || clock.startedTimers === 2);
  const pids = readFileSync(file, 'utf8').trim().split(' ').map(Number);
  return { pids, finish: () => (clock.advance(2_000), error) };
}

test('kills a command and its children at the deadline, even if they ignore the first signal', async () => {
  const file = join(folder, 'pids');
  const { pids, finish } = await runIntoDeadline(file, 'sh', '-c', `trap '' TERM; sleep 300 & echo $$ $! >${file}; wait; sleep 300`);
  assert.deepEqual(pids.map(isAlive), [true, true]);
  assert.match((await finish()).message, /no answer within 1 s/);
  await waitUntil(() => !pids.some(isAlive));
});

test('does not force-kill a command that exits on request', async () => {
  const [file, output] = [join(folder, 'polite'), join(folder, 'said')];
  const script = `trap 'echo bye >${output}; exit' TERM; sleep 300 & echo $$ >${file}; wait`;
  const { pids, finish } = await runIntoDeadline(file, 'sh', '-c', script);
  await waitUntil(() => !pids.some(isAlive));
  await finish();
  assert.equal(readFileSync(output, 'utf8'), 'bye\n');
});

test('a daemon that keeps the output open does not keep us waiting past the deadline', async () => {
  const file = join(folder, 'daemon');
  const { pids, finish } = await runIntoDeadline(file, 'setsid', 'sh', '-c', `echo $$ >${file}; exec sleep 300`);
  await finish();
  assert.deepEqual(pids.map(isAlive), [true]);
  for (const pid of pids) process.kill(pid, 'SIGKILL');
});

test('returns batch results in order and continues after a failed, missing or killed command', async () => {
  const answers = await shell.runAll(host, [
    reads('echo', 'one'),
    reads('false'),
    reads('proxroll-no-such-program'),
    reads('sh', '-c', 'kill -KILL $$'),
    reads('echo', 'last'),
  ]);
  assert.deepEqual(
    answers.map(({ exitCode, stdout }) => [exitCode, stdout]),
    [
      [0, 'one\n'],
      [1, ''],
      [127, ''],
      [137, ''],
      [0, 'last\n'],
    ],
  );
});

test('an optional command of a batch fails alone at its deadline', async () => {
  const [blocked, next] = await shell.runAll(host, [{ ...reads('sleep', '600'), deadlineMs: 100, isOptional: true }, reads('echo', 'b')]);
  assert.match(blocked?.failure ?? '', /^no answer within/);
  assert.equal(next?.stdout, 'b\n');
});

test('rejects a batch command that changes something or needs stdin', async () => {
  await assert.rejects(shell.runAll(host, [{ argv: ['true'], deadlineMs: 1000, effect: 'changes' }]), TypeError);
  await assert.rejects(shell.runAll(host, [{ ...reads('cat'), stdin: 'x' }]), TypeError);
});

test('it works although the folder we were started in is gone', () => {
  const gone = mkdtempSync(join(tmpdir(), 'proxroll-gone-'));
  const modules = (name: string): string => new URL(`../../../src/adapters/${name}.ts`, import.meta.url).pathname;
  const program = `
    import { rmdirSync } from 'node:fs';
    import { createLocalShell } from '${modules('shell/local-shell')}';
    import { createSystemClock } from '${modules('process/system-clock')}';
    rmdirSync('${gone}');
    const answer = await createLocalShell({ clock: createSystemClock() }).run({ name: 'pve1', own: true }, { argv: ['pwd'], deadlineMs: ${generousTimeoutMs}, effect: 'reads' });
    process.stdout.write(answer.stdout);
  `;
  const file = join(folder, 'gone.mts');
  writeFileSync(file, program);
  const tsx = import.meta.resolve?.('tsx') ?? 'tsx';
  assert.equal(execFileSync(process.execPath, ['--import', tsx, file], { cwd: gone, encoding: 'utf8' }), '/\n');
});
