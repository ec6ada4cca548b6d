import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLocalShell } from '../../../../src/adapters/shell/local-shell.ts';
import { createSystemClock } from '../../../../src/adapters/process/system-clock.ts';
import { CommandFailedError, runCommandOrThrow } from '../../../../src/clients/core/command.ts';
import {
  removeDetachedJobCommand,
  detachedJobLogQuery,
  detachedJobStateQuery,
  startDetachedJobCommand,
} from '../../../../src/stages/os-patching/clients/detached-job.ts';
import { runQuery } from '../../../../src/clients/core/query.ts';

const at = { shell: createLocalShell({ clock: createSystemClock() }), host: { name: 'here', own: true } };
const skip = process.getuid?.() === 0 ? false : 'only root may write below /run';

test('follows a job without systemd to its end and keeps its output', { skip }, async () => {
  const name = `proxroll-test-${process.pid}`;
  try {
    assert.deepEqual(await runQuery(at, detachedJobStateQuery(name)), { kind: 'absent' });
    // The job ends only after this test has seen it running.
    const word = 'two words; $HOME "and" more';
    await runCommandOrThrow(
      at,
      startDetachedJobCommand(name, [
        'sh',
        '-c',
        'echo "$1"; until [ -e "$2" ]; do sleep 0.05; done; exit 3',
        'x',
        word,
        `/run/${name}/go`,
      ]),
    );
    assert.deepEqual(await runQuery(at, detachedJobStateQuery(name)), { kind: 'working' });
    await assert.rejects(runCommandOrThrow(at, startDetachedJobCommand(name, ['true'])), CommandFailedError);
    await runCommandOrThrow(at, { argv: ['touch', `/run/${name}/go`], deadlineMs: 5000, effect: 'changes' });
    const clock = createSystemClock();
    let state = await runQuery(at, detachedJobStateQuery(name));
    for (
      const end = clock.elapsed() + 30_000;
      state.kind === 'working' && clock.elapsed() < end;
      state = await runQuery(at, detachedJobStateQuery(name))
    )
      await clock.sleep(20);
    assert.deepEqual(state, { kind: 'ended', exitCode: 3 });
    assert.equal(await runQuery(at, detachedJobLogQuery(name)), `${word}\n`);
  } finally {
    await runCommandOrThrow(at, removeDetachedJobCommand(name));
  }
  assert.deepEqual(await runQuery(at, detachedJobStateQuery(name)), { kind: 'absent' });
});

test('returns the end of a very long job log', { skip }, async () => {
  const name = `proxroll-test-long-${process.pid}`;
  const noise = 'noise '.repeat(50);
  const clock = createSystemClock();
  try {
    await runCommandOrThrow(
      at,
      startDetachedJobCommand(name, ['sh', '-c', 'yes "$1" | head -c 9000000; echo; echo the reason; exit 3', 'x', noise]),
    );
    for (const end = clock.elapsed() + 30_000; clock.elapsed() < end; await clock.sleep(20))
      if ((await runQuery(at, detachedJobStateQuery(name))).kind === 'ended') break;
    const log = await runQuery(at, detachedJobLogQuery(name));
    assert.ok(log.startsWith(`${noise}\n`) && log.endsWith('\nthe reason\n'));
  } finally {
    await runCommandOrThrow(at, removeDetachedJobCommand(name));
  }
});
