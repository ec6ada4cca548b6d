import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CommandFailedError } from '../../../src/clients/core/command.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { ShellError, type ShellErrorKind } from '../../../src/ports/shell.ts';
import { UnreadableStateError } from '../../../src/engine/steps/transient-errors.ts';
import {
  hostReachableAgainMessage,
  createUnresponsiveHostWarning,
  getUnresponsiveHostName,
  createUnresponsiveHostPause,
  retractRunWarning,
} from '../../../src/engine/steps/unresponsive-hosts.ts';
import { toRunState, untilReboot, type TimedEvent } from '../../report/run-fixtures.ts';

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
for (const [error, what, next] of cases)
  test(`explains in the pause how the node failed to respond: ${error instanceof ShellError ? error.kind : error.name}`, () => {
    const { code, reason } = createUnresponsiveHostPause('pve2', error, ', in the middle of x');
    assert.equal(code, 'host.silent');
    assert.match(reason.what, what);
    assert.match(reason.next, next);
    assert.equal(reason.seen, error.message);
  });

test('warns about an unreachable node within a minute, but not about a brief interruption', () => {
  const unreachable = failure('unreachable');
  assert.equal(createUnresponsiveHostWarning(unreachable, 20_000, 600_000, ', in the middle of x'), undefined);
  assert.deepEqual(createUnresponsiveHostWarning(unreachable, 45_000, 600_000, ', in the middle of x'), {
    type: 'warned',
    subject: 'pve2',
    what: 'pve2 does not answer any more, in the middle of x',
    next: 'check the console of pve2; the run will wait up to 10 min more, then it pauses',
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
  const events: RunEvent[] = [unreachable, { ...unreachable, what: 'another thing' }];
  await retractRunWarning(unreachable, hostReachableAgainMessage, { record: (event) => Promise.resolve(void events.push(event)) });
  const { warnings } = toRunState([...untilReboot, ...events.map((event): TimedEvent => [800, event])]);
  assert.deepEqual(
    warnings.map(({ what }) => what),
    ['another thing'],
  );
});
