/** Runs the shared shell as a child of this test, in place of a transient unit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createSystemClock, createSystemRandom } from '../../../src/adapters/process/system-clock.ts';
import { createLocalShell } from '../../../src/adapters/shell/local-shell.ts';
import { createSharedUnitRunner } from '../../../src/adapters/shell/shared-units.ts';
import { wrapToRunOutsideSandbox } from '../../../src/clients/linux/systemd/sandbox.ts';
import type { Argv, ShellCommand } from '../../../src/ports/shell.ts';

const clock = createSystemClock();
const host = { name: 'pve1', own: true };
const createRunner = (shell: Argv = ['sh', '-c', 'SHARED=yes sh; :']) => createSharedUnitRunner(shell, clock, createSystemRandom());
const createShell = () => createLocalShell({ clock, tryFirst: createRunner() });
const inUnit = (argv: Argv, more: Partial<ShellCommand> = {}): ShellCommand => ({
  argv: wrapToRunOutsideSandbox(argv, 30),
  effect: 'reads',
  deadlineMs: 20_000,
  ...more,
});

test('returns each command’s own output and exit code, and passes its arguments and input unchanged', async () => {
  const shell = createShell();
  const words = ['$HOME', '$$', "it's", '`id`', 'two\nlines', '%s', '', 'ü\\n', '--'];
  const results = [
    await shell.run(host, inUnit(['sh', '-c', 'printf "[%s]" "$@"; printf "$SHARED" >&2; exit 3', 'sh', ...words])),
    await shell.run(host, inUnit(['cat'], { stdin: words.join(' ') })),
    await shell.run(host, inUnit(['cat'])),
  ];
  assert.deepEqual(
    results.map(({ exitCode, stdout, stderr }) => [exitCode, stdout, stderr]),
    [
      [3, words.map((word) => `[${word}]`).join(''), 'yes'],
      [0, words.join(' '), ''],
      [0, '', ''],
    ],
  );
});

test('runs commands that follow each other in one shell, and simultaneous ones in several', async () => {
  const run = createRunner(['sh', '-c', 'SHARED=$$ sh; :']);
  const identify = async (): Promise<string | undefined> => (await run(inUnit(['printenv', 'SHARED'])))?.stdout;
  const [first, second] = [await identify(), await identify()];
  assert.match(first ?? '', /^\d+\n$/);
  assert.equal(second, first);
  assert.equal(new Set(await Promise.all([identify(), identify(), identify()])).size, 3);
});

test('ends the program that has started the shell, and goes on using the shell', async () => {
  const run = createRunner(['sh', '-c', 'STARTER=$$ sh; :']);
  const first = await run(inUnit(['sh', '-c', 'while kill -0 $STARTER 2>/dev/null; do sleep 0.05; done; echo $STARTER']));
  assert.throws(() => process.kill(Number(first?.stdout), 0), { code: 'ESRCH' });
  assert.equal((await run(inUnit(['printenv', 'STARTER'])))?.stdout, first?.stdout);
});

test('lets no process that a command leaves behind write into the next answer', async () => {
  const shell = createShell();
  const script = '(sleep 0.2; for fd in 1 2 3 4 5; do eval "echo late >&$fd"; done 2>/dev/null) &';
  const first = await shell.run(host, inUnit(['sh', '-c', script]));
  const next = await shell.run(host, inUnit(['sleep', '0.4']));
  assert.deepEqual([first.stdout, next.stdout, next.stderr], ['late\n', '', '']);
});

test('gives up a command that hangs or prints too much, and answers the next one correctly', async () => {
  const shell = createShell();
  await assert.rejects(shell.run(host, inUnit(['sh', '-c', 'sleep 0.5; echo late'], { deadlineMs: 100 })), /no answer within/);
  await assert.rejects(shell.run(host, inUnit(['seq', '100000'], { maxOutputBytes: 1000 })), /printed more than 1000 bytes/);
  assert.equal((await shell.run(host, inUnit(['sh', '-c', 'sleep 0.6; echo next']))).stdout, 'next\n');
});

test('declines changes and unwrapped commands, and a command whose shell cannot start or dies', async () => {
  assert.equal(await createRunner()(inUnit(['true'], { effect: 'changes' })), undefined);
  assert.equal(await createRunner()(inUnit(['true'], { argv: ['true'] })), undefined);
  for (const shell of [['false'], ['/missing'], ['sh', '-c', 'read -r line']] as const)
    assert.equal(await createRunner(shell)(inUnit(['true'])), undefined);
});
