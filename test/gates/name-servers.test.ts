import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findNameServerBlocker, type OtherNameServer } from '../../src/gates/name-servers.ts';

type Server = Omit<OtherNameServer, 'address'>;

const cases: readonly (readonly [title: string, others: readonly Server[], expected: 'proceed' | 'wait' | 'refuse'])[] = [
  ['there is no other', [], 'proceed'],
  ['the other answers', [{ activity: 'restarted' }], 'proceed'],
  ['the other answers, but is about to be moved', [{ activity: 'moving' }], 'wait'],
  ['the other is dead', [{ activity: 'none', silentForMs: 0 }], 'proceed'],
  ['the other is shut down for the same reboot', [{ activity: 'stopping', silentForMs: 0 }], 'proceed'],
  ['the other has yet to be started', [{ activity: 'awaiting-start', silentForMs: 0 }], 'wait'],
  ['the other is booting', [{ activity: 'restarted', silentForMs: 179_999 }], 'wait'],
  ['the other has not answered for three minutes', [{ activity: 'restarted', silentForMs: 180_000 }], 'proceed'],
  ['the other failed to start', [{ activity: 'stranded', silentForMs: 0 }], 'refuse'],
  ['one is being moved and a third answers', [{ activity: 'moving' }, { activity: 'none' }], 'proceed'],
  ['one is being moved and a third is shutting down', [{ activity: 'moving' }, { activity: 'stopping' }], 'wait'],
  ['one failed to start and a third is being moved', [{ activity: 'stranded', silentForMs: 0 }, { activity: 'moving' }], 'wait'],
];

for (const [title, others, expected] of cases)
  test(`the verdict on interrupting a name server is "${expected}" if ${title}`, () => {
    const blocker = findNameServerBlocker(others.map((other, index) => ({ address: `192.0.2.${index + 1}`, ...other })));
    assert.equal(blocker === undefined ? 'proceed' : blocker.transient ? 'wait' : 'refuse', expected);
  });
