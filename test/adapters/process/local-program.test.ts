import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { runLocalProgram } from '../../../src/adapters/process/local-program.ts';

const folder = mkdtempSync(join(tmpdir(), 'proxroll-program-'));
after(() => rmSync(folder, { recursive: true }));

test('returns the exit code and both outputs of a program that fails', async () => {
  const result = await runLocalProgram(['sh', '-c', 'cat; echo oops >&2; exit 3'], { input: 'hello\n' });
  assert.deepEqual(result, { exitCode: 3, stdout: 'hello\n', stderr: 'oops\n' });
});

test('returns the exit code of a program that does not read its input', async () => {
  const result = await runLocalProgram(['sh', '-c', 'exit 75'], { input: 'x'.repeat(1_000_000) });
  assert.deepEqual(result, { exitCode: 75, stdout: '', stderr: '' });
});

test('runs a program in / with a fixed environment', async () => {
  const { stdout } = await runLocalProgram(['sh', '-c', 'echo "$PWD $LC_ALL ${HOME-unset}"']);
  assert.equal(stdout, '/ C unset\n');
});

const failures: readonly [argv: readonly string[], kind: string, message: string][] = [
  [['no-such-program-here'], 'not-found', 'no-such-program-here: the program was not found'],
  [['/etc/passwd'], 'not-started', '/etc/passwd: could not be started (EACCES)'],
  [['echo', 'x'.repeat(200_000)], 'not-started', 'echo: could not be started (E2BIG)'],
  [['sh', '-c', 'kill -TERM $$'], 'killed', 'sh: killed by SIGTERM'],
  [['yes'], 'too-much-output', 'yes: printed more than 4 MiB'],
];
for (const [argv, kind, message] of failures)
  test(`fails with "${message}"`, () => assert.rejects(runLocalProgram(argv), { kind, message }));

function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code ?? '')) return false;
    throw error;
  }
}

test('times out although a child holds the output open, and kills that child', { timeout: 30_000 }, async () => {
  const pidFile = join(folder, 'pid');
  const argv = ['sh', '-c', 'sleep 40 & echo $! >"$1"; echo partial', 'sh', pidFile];
  await assert.rejects(runLocalProgram(argv, { timeoutMs: 1000 }), { kind: 'timeout', message: 'sh: no answer within 1 s' });
  const pid = Number(readFileSync(pidFile, 'utf8'));
  while (isRunning(pid)) await sleep(10);
});

test('installs no SIGTERM handler, which would keep a run from pausing', async () => {
  const added: (string | symbol)[] = [];
  const record = (event: string | symbol) => void added.push(event);
  process.on('newListener', record);
  await runLocalProgram(['true'], { foreground: true }).finally(() => process.off('newListener', record));
  assert.equal(added.includes('SIGTERM'), false);
});
