import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { CommandFailedError, mutatingCommand, readOnlyCommand, UnparsableOutputError } from '../../../src/clients/core/command.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { ShellError, type Host, type Shell, type ShellErrorKind } from '../../../src/ports/shell.ts';
import { UnreadableStateError } from '../../../src/engine/errors/transient-errors.ts';
import {
  hostReachableAgainMessage,
  createStuckWarning,
  createUnresponsiveHostWarning,
  getUnresponsiveHostName,
  createUnresponsiveHostPause,
  retractRunWarning,
  wrapShellToAbortQueriesOnStop,
} from '../../../src/engine/waiting/unresponsive-hosts.ts';
import { toRunState, untilReboot, type TimedEvent } from '../../report/run-fixtures.ts';
import { EngineHarness } from '../harness.ts';

const failure = (kind: ShellErrorKind) => new ShellError(kind, 'pve2', ['true'], kind);
const answer = { exitCode: 1, stdout: '', stderr: 'no', tookMs: 1 };

const cases: readonly [error: Error, what: RegExp, next: RegExp][] = [
  [failure('unreachable'), /^pve2 does not answer any more, in the middle of x$/, /^check the console of pve2, then: proxroll resume$/],
  [failure('no-answer'), /^pve2 does not answer any more, /, /^check the console of pve2, /],
  [failure('login'), /^pve2 refused the SSH login, /, /journalctl -u ssh/],
  [failure('host-key'), /^pve2 presents an SSH host key that the cluster does not know, /, /^verify that it is the right machine; /],
  [new CommandFailedError('pve2', ['true'], answer), /^a command failed on pve2, /, /^run it by hand on pve2 /],
  [new UnreadableStateError('pve2: nothing'), /^pve2 returned an unexpected response, /, /^check pve2, then: proxroll resume$/],
];
for (const [error, headline, advice] of cases)
  test(`explains in the pause how the node failed to respond: ${error instanceof ShellError ? error.kind : error.name}`, () => {
    const { code, reason, cause } = createUnresponsiveHostPause('pve2', error, ', in the middle of x');
    assert.equal(code, 'host.silent');
    assert.match(reason.headline, headline);
    assert.match(String(reason.advice), advice);
    assert.equal(reason.evidence, error.message);
    assert.equal(cause, error);
  });

test('points to the sudo rule instead of the SSH log if the login works but sudo refuses', () => {
  const error = new ShellError('login', 'pve2', ['true'], 'sudo: a password is required', { isSudoRefusal: true });
  const { reason } = createUnresponsiveHostPause('pve2', error, '');
  assert.equal(reason.headline, 'pve2 lacks the sudo rule for its SSH user');
  assert.equal(String(reason.advice), 'let that user run every command on pve2 without a password, then: proxroll resume');
});

test('warns about an unreachable node within a minute, but not about a brief interruption', () => {
  const unreachable = failure('unreachable');
  assert.equal(createUnresponsiveHostWarning(unreachable, 20_000, 600_000, ', in the middle of x'), undefined);
  assert.deepEqual(createUnresponsiveHostWarning(unreachable, 45_000, 600_000, ', in the middle of x'), {
    type: 'warned',
    subject: 'pve2',
    headline: 'pve2 does not answer any more, in the middle of x',
    advice: 'check the console of pve2; the run will wait up to 10 min more, then it pauses',
  });
  assert.equal(createUnresponsiveHostWarning(new UnreadableStateError('pve2: nothing'), 600_000, 600_000, ''), undefined);
});

test('blames the node if a guest cannot be reached through it, and otherwise the guest', () => {
  const through = new ShellError('unreachable', 'vm 120 (shop)', ['true'], 'on pve2: no route', { cause: failure('unreachable') });
  assert.equal(getUnresponsiveHostName(through), 'pve2');
  assert.equal(createUnresponsiveHostWarning(through, 45_000, 600_000, '')?.subject, 'pve2');
  assert.equal(
    getUnresponsiveHostName(new ShellError('unreachable', 'vm 120 (shop)', ['true'], 'its agent is not running')),
    'vm 120 (shop)',
  );
  assert.equal(getUnresponsiveHostName(new UnreadableStateError('nobody can say')), undefined);
});

test('withdraws only the matching warning when the node responds again', async () => {
  const unreachable = createUnresponsiveHostWarning(failure('unreachable'), 45_000, 600_000, '');
  assert.ok(unreachable);
  const events: RunEvent[] = [unreachable, { ...unreachable, headline: 'another thing' }];
  await retractRunWarning(unreachable, hostReachableAgainMessage, { record: (event) => Promise.resolve(void events.push(event)) });
  const { warnings } = toRunState([...untilReboot, ...events.map((event): TimedEvent => [800, event])]);
  assert.deepEqual(
    warnings.map(({ headline }) => headline),
    ['another thing'],
  );
});

test('blames the host of a failed or unparsable command', () => {
  assert.equal(getUnresponsiveHostName(new CommandFailedError('pve3', ['true'], answer)), 'pve3');
  assert.equal(getUnresponsiveHostName(new UnparsableOutputError('pve3', 'uname', 'the kernel', 'nothing')), 'pve3');
});

test('warns as soon as a node has been unreachable for 30 s', () =>
  assert.equal(createUnresponsiveHostWarning(failure('unreachable'), 30_000, 600_000, '')?.subject, 'pve2'));

test('journals a retraction without advice, and none if there was no warning', async () => {
  const harness = await EngineHarness.create();
  await harness.drive(retractRunWarning(undefined, 'it is back', harness.context));
  await harness.drive(
    retractRunWarning({ type: 'warned', subject: 'pve2', headline: 'it is gone', advice: 'wait' }, 'it is back', harness.context),
  );
  assert.deepEqual(harness.events, [{ type: 'warned', subject: 'pve2', headline: 'it is back', advice: '', takesBack: 'it is gone' }]);
});

const pve2: Host = { name: 'pve2', own: false };
const query = readOnlyCommand(600_000, 'uname', '-r');

/** Returns a shell on which every command takes a minute, and whose process is stopped at the given time. */
function createSlowShell(stopAtMs: number) {
  const clock = new VirtualClock();
  const stop = new AbortController();
  const disconnected: string[] = [];
  const inner: Shell = {
    run: () => clock.sleep(60_000).then(() => answer),
    runAll: (_host, commands) => clock.sleep(60_000).then(() => commands.map(() => answer)),
    disconnect: ({ name }) => Promise.resolve(void disconnected.push(name)),
  };
  const shell = wrapShellToAbortQueriesOnStop(inner, stop.signal, clock);
  if (stopAtMs === 0) stop.abort();
  else clock.after(stopAtMs, () => stop.abort());
  return { clock, shell, disconnected };
}

for (const [method, call] of [
  ['run', (shell: Shell): Promise<unknown> => shell.run(pve2, query)],
  ['runAll', (shell: Shell): Promise<unknown> => shell.runAll(pve2, [query])],
] as const)
  for (const stopAtMs of [0, 20_000])
    test(`aborts a query of ${method} ten seconds after a stop at ${stopAtMs} ms`, async () => {
      const { clock, shell } = createSlowShell(stopAtMs);
      await assert.rejects(clock.drive(call(shell)), { name: 'ShellError', kind: 'no-answer', host: 'pve2' });
      assert.equal(clock.elapsed(), stopAtMs + 10_000);
    });

for (const stopAtMs of [55_000, 65_000])
  test(`returns the result of a query and leaves no timer behind, with a stop at ${stopAtMs} ms`, async () => {
    const { clock, shell } = createSlowShell(stopAtMs);
    const result = shell.run(pve2, query);
    await clock.pass(stopAtMs + 6000);
    assert.deepEqual([await result, clock.waiting], [answer, 0]);
  });

test('never aborts a change, and passes on an empty batch and a disconnect', async () => {
  const { clock, shell, disconnected } = createSlowShell(0);
  assert.equal(await clock.drive(shell.run(pve2, mutatingCommand(600_000, 'reboot'))), answer);
  assert.deepEqual(await clock.drive(shell.runAll(pve2, [])), []);
  await shell.disconnect(pve2);
  assert.deepEqual(disconnected, ['pve2']);
});

test('warns about an error once it has persisted for five minutes', () => {
  assert.equal(createStuckWarning('pve2', 'no HA status', 299_999, 600_000), undefined);
  assert.deepEqual(createStuckWarning('pve2', 'no HA status', 300_000, 600_000), {
    type: 'warned',
    subject: 'pve2',
    headline: 'no progress for 5 min: no HA status',
    advice: 'investigate the error; the run will pause if the error persists for another 10 min',
  });
  assert.match(String(createStuckWarning('pve2', 'no HA status', 300_000, Infinity)?.advice ?? ''), /will wait until the error clears$/);
});
