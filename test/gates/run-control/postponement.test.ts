import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayPostponeRun, needsUndo, type InterruptedRun } from '../../../src/gates/run-control/postponement.ts';
import type { PauseCode } from '../../../src/model/run/pause.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';

const run: InterruptedRun = {
  isUnattended: true,
  changedNodes: [],
  unverifiedNodes: [],
  temporaryChanges: [],
  awaitsReview: false,
  wasLastHookAfter: false,
};
const guest = { vmid: 101, guest: 'qemu', title: 'vm 101 (web)' } as const;
const cases: readonly (readonly [string, PauseCode, Partial<InterruptedRun>, boolean])[] = [
  ['an untouched node that is down', 'check.blocked', { changedNodes: ['pve2'] }, true],
  ['an obstacle, if a person has started it', 'refresh.failed', { isUnattended: false }, false],
  ['a failed upgrade', 'upgrade.failed', {}, false],
  ['a request', 'asked', {}, false],
  ['a closed window', 'window.closed', {}, false],
  ['an obstacle while a node is unverified', 'check.blocked', { unverifiedNodes: ['pve2'] }, false],
  ['a patched node that is down', 'host.silent', { changedNodes: ['pve3'] }, false],
  ['a lost node in its HA maintenance', 'host.silent', { temporaryChanges: [{ kind: 'ha-maintenance', node: 'pve3' }] }, false],
  [
    'a lost node that has its guest',
    'host.silent',
    { temporaryChanges: [{ kind: 'guest-moved', ...guest, home: 'pve2', to: 'pve3' }] },
    false,
  ],
  [
    'a lost node whose guest it has stopped',
    'host.silent',
    { temporaryChanges: [{ kind: 'guest-stopped', ...guest, home: 'pve3' }] },
    false,
  ],
  ['a hold after the first node', 'cluster.held', { awaitsReview: true, changedNodes: ['pve2'] }, true],
  ['a failed before hook', 'hook.failed', {}, true],
  ['a failed after hook', 'hook.failed', { wasLastHookAfter: true }, false],
  ['an obstacle that follows an after hook', 'check.blocked', { wasLastHookAfter: true }, true],
  ['an obstacle before the first node', 'fetch.failed', { awaitsReview: true }, true],
  ['an obstacle before the review of the first node', 'check.blocked', { awaitsReview: true, changedNodes: ['pve2'] }, false],
];

for (const [cause, code, facts, ends] of cases)
  test(`a run ${ends ? 'ends' : 'pauses'} at ${cause}`, () => {
    assert.equal(mayPostponeRun(code, { headline: '', evidence: '', advice: '', suspects: ['pve3', 'pve4'] }, { ...run, ...facts }), ends);
  });

test('a run may end with an open hook, a silence or an ignored shutdown, but not with a stopped guest', () => {
  const stopped = { kind: 'guest-stopped', ...guest, home: 'pve3' };
  const changes = [{ kind: 'hook' }, { kind: 'silence' }, { ...stopped, askedAtMs: 1 }, stopped] as TemporaryChange[];
  assert.deepEqual(changes.map(needsUndo), [false, false, false, true]);
});
