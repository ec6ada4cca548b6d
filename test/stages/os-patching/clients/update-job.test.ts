import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import * as fc from 'fast-check';
import { createSystemClock } from '../../../../src/adapters/process/system-clock.ts';
import { createLocalShell } from '../../../../src/adapters/shell/local-shell.ts';
import { runCommandOrThrow, UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';
import { startUpdateJobCommand, updateJobStateQuery } from '../../../../src/stages/os-patching/clients/update-job.ts';
import { said } from '../../../clients/command-results.ts';
import { assertProperty } from '../../../support/property.ts';

const here = { shell: createLocalShell({ clock: createSystemClock() }), host: { name: 'here', own: true } };
const skip = existsSync('/run/systemd/system') && process.getuid?.() !== 0 ? 'only root may start a systemd unit' : false;

function createJobs(folder: string) {
  const parent = join(folder, 'jobs');
  // The name of a job's unit contains the run id, so tests that run at the same time need different ids.
  const toRunId = (name: string) => `${folder.slice(-6)}-${name}`;
  const read = (name: string) => runQuery(here, updateJobStateQuery(toRunId(name), parent));
  return {
    folder,
    parent,
    toRunId,
    read,
    start: (name: string, command: string, timeoutS = 600) =>
      runCommandOrThrow(here, startUpdateJobCommand({ run: toRunId(name), command, timeoutS }, parent)),
    waitForEnd: async (name: string) => {
      while ((await read(name)).kind === 'working') await delay(200);
      return read(name);
    },
  };
}

function testWithJobs(title: string, body: (jobs: ReturnType<typeof createJobs>) => Promise<void>): void {
  test(title, async () => {
    const folder = await mkdtemp(join(tmpdir(), 'proxroll-update-'));
    try {
      await body(createJobs(folder));
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  });
}

async function isAlive(pidFile: string): Promise<boolean> {
  const pid = (await readFile(pidFile, 'utf8')).trim();
  return (await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')) !== '';
}

describe('the job of an update command', { skip, concurrency: true }, () => {
  testWithJobs('runs the command once and unchanged, without input, and stops at its first failure', async ({ folder, ...jobs }) => {
    const command = `echo once >>${folder}/runs\ncat; echo '$$ %n "a"' "\${HOME}" >&2; umask\nsh -c 'exit 114'\necho not reached`;
    assert.deepEqual(await jobs.read('a'), { kind: 'absent' });
    await Promise.all([jobs.start('a', command), jobs.start('a', command).catch(() => 'systemd refuses a second unit')]);
    assert.deepEqual(await jobs.waitForEnd('a'), { kind: 'exited', exitCode: 114, output: ['$$ %n "a" /root', '0022'] });
    await jobs.start('a', command);
    await jobs.waitForEnd('a');
    assert.equal(await readFile(`${folder}/runs`, 'utf8'), 'once\n');
  });

  testWithJobs('stops a command and its children at the timeout, and keeps its output', async ({ folder, start, waitForEnd }) => {
    await start('a', `sleep 600 & echo $! >${folder}/child; echo waiting; wait`, 3);
    assert.deepEqual(await waitForEnd('a'), { kind: 'timed-out', output: ['waiting'] });
    assert.equal(await isAlive(`${folder}/child`), false);
  });

  testWithJobs('lets a command that is still working go on beyond the timeout', async ({ start, waitForEnd }) => {
    await start('a', 'end=$(($(date +%s) + 5)); while [ $(date +%s) -lt $end ]; do seq 100000 >/dev/null; done; echo built', 2);
    assert.deepEqual(await waitForEnd('a'), { kind: 'exited', exitCode: 0, output: ['built'] });
  });

  testWithJobs('ends although a daemon keeps its output open, and leaves the daemon running', async ({ folder, start, waitForEnd }) => {
    await start('a', `while [ -d ${folder} ]; do sleep 1; done & echo $! >${folder}/daemon; echo started`);
    assert.deepEqual(await waitForEnd('a'), { kind: 'exited', exitCode: 0, output: ['started'] });
    assert.equal(await isAlive(`${folder}/daemon`), true);
  });

  testWithJobs('keeps only the end of a flood of output', async ({ parent, toRunId, start, waitForEnd }) => {
    await start('a', 'seq 200000');
    const job = await waitForEnd('a');
    assert.deepEqual('output' in job && [job.output[0], job.output.at(-1)], ['190639', '200000']);
    assert.equal((await readFile(join(parent, toRunId('a'), 'log'))).length, 65_536);
  });

  testWithJobs("does not start beside an earlier run's job, and removes that job's files later", async ({ folder, parent, ...jobs }) => {
    await jobs.start('old', `until [ -e ${folder}/go ]; do sleep 1; done`);
    await jobs.start('new', 'true');
    assert.deepEqual(await jobs.read('new'), { kind: 'blocked' });
    await writeFile(`${folder}/go`, '');
    await jobs.waitForEnd('old');
    await jobs.start('new', 'true');
    assert.deepEqual(await jobs.waitForEnd('new'), { kind: 'exited', exitCode: 0, output: [] });
    assert.deepEqual(await readdir(parent), [jobs.toRunId('new')]);
  });

  testWithJobs('reports a job as interrupted if another process has its ID, and does not repeat it', async ({ parent, ...jobs }) => {
    await mkdir(join(parent, jobs.toRunId('a')), { recursive: true });
    await symlink(`${process.pid}`, join(parent, jobs.toRunId('a'), 'pid'));
    await jobs.start('a', 'echo again');
    assert.deepEqual(await jobs.read('a'), { kind: 'interrupted', output: [] });
  });
});

const parse = (text: string) => updateJobStateQuery('run').parse(said(text), 'wiki');

test('removes colours, redrawn progress and secrets from the output', () => {
  assert.deepEqual(parse('exited 0\n\u001b[1;32mok\u001b[m\r\n10 %\r50 %\r100 %\n\ntoken=\u001b[1mabc\u001b[m\nbell\u0007\n'), {
    kind: 'exited',
    exitCode: 0,
    output: ['ok', '100 %', 'token=[secret]', 'bell'],
  });
});

test('refuses a state that it does not know', () => {
  for (const text of ['', 'exited', 'exited -1', 'exited 0 ', 'done\nexited 0']) assert.throws(() => parse(text), UnparsableOutputError);
});

test('takes the result from the first line only, and returns any output as short lines of plain text', () => {
  assertProperty(
    fc.property(fc.array(fc.oneof(fc.string({ unit: 'binary' }), fc.constantFrom('exited 0', 'x'.repeat(900), '\u001b['))), (lines) => {
      const job = parse(`exited 1\n${lines.join('\n')}`);
      assert.ok(job.kind === 'exited' && job.exitCode === 1);
      for (const line of job.output) assert.match(line, /^\P{Cc}{1,500}$/u);
    }),
  );
});
