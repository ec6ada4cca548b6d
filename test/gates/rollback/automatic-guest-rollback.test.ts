import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decideRollback,
  isDamageUnchanged,
  isGuestFailureCausedByUpgrade,
  isStartFailureCausedByUpgrade,
  type RollbackDecisionInput,
  type RollbackRefusal,
} from '../../../src/gates/rollback/automatic-guest-rollback.ts';
import { pauseCodes } from '../../../src/model/run/pause.ts';

const prompt: RollbackDecisionInput = {
  setting: true,
  isSnapshotOfThisRun: true,
  snapshotAge: { ms: 120_000, isCertain: true },
  isCausedByUpgrade: true,
};

for (const ms of [0, 120_000, 1_800_000])
  test(`allows a rollback ${ms} ms after the snapshot`, () => {
    assert.deepEqual(decideRollback({ ...prompt, snapshotAge: { ms, isCertain: true } }), { allowed: true });
  });

const refusals: readonly (readonly [title: string, facts: Partial<RollbackDecisionInput>, reason: RollbackRefusal])[] = [
  ['with snapshot: keep', { setting: 'keep' }, 'not-enabled'],
  ['with snapshot: false', { setting: false }, 'not-enabled'],
  ['of a guest whose update command no check can judge', { lacksChecks: true }, 'no-checks'],
  ["of a server with the data of others, which only a group's entry asks for", { isLeftToOwner: true }, 'left-to-owner'],
  ['of a guest that somebody would have to unlock', { isLockedOut: true }, 'locked-out'],
  ['to the snapshot of an earlier run', { isSnapshotOfThisRun: false }, 'foreign-snapshot'],
  ['for a failure that the upgrade did not cause', { isCausedByUpgrade: false }, 'other-cause'],
  ['just over 30 minutes after the snapshot', { snapshotAge: { ms: 1_800_001, isCertain: true } }, 'too-old'],
  ['a week after the snapshot', { snapshotAge: { ms: 604_800_000, isCertain: true } }, 'too-old'],
  ['when the age is missing', { snapshotAge: undefined }, 'age-unknown'],
  ['when the age is uncertain, however young the snapshot seems', { snapshotAge: { ms: 1000, isCertain: false } }, 'age-unknown'],
];
for (const [title, facts, reason] of refusals)
  test(`refuses a rollback ${title}`, () => {
    assert.deepEqual(decideRollback({ ...prompt, ...facts }), { allowed: false, reason });
  });

test('blames the upgrade only for broken packages, a failed restart and a failed verification', () => {
  assert.deepEqual(
    pauseCodes.filter((code) => isGuestFailureCausedByUpgrade({ code, hasUpgradeStarted: true, isVerified: false })),
    ['upgrade.failed', 'upgrade.incomplete', 'reboot.deadline', 'rejoin.deadline'],
  );
});

test('does not blame an upgrade that never started', () => {
  assert.equal(isGuestFailureCausedByUpgrade({ code: 'rejoin.deadline', hasUpgradeStarted: false, isVerified: false }), false);
});

test('does not blame the upgrade for a failure after the guest was verified', () => {
  assert.equal(isGuestFailureCausedByUpgrade({ code: 'rejoin.deadline', hasUpgradeStarted: true, isVerified: true }), false);
});

test('does not blame the upgrade if a storage under the guest was full or unhealthy', () => {
  assert.equal(
    isGuestFailureCausedByUpgrade({ code: 'upgrade.failed', hasUpgradeStarted: true, isVerified: false, isHostFault: true }),
    false,
  );
});

test('blames the upgrade for a failed start only in a container whose node has no known problem', () => {
  const container = { kind: 'lxc', namesHostProblem: false, areStoragesActive: true } as const;
  assert.equal(isStartFailureCausedByUpgrade(container), true);
  assert.equal(isStartFailureCausedByUpgrade({ ...container, kind: 'qemu' }), false);
  assert.equal(isStartFailureCausedByUpgrade({ ...container, namesHostProblem: true }), false);
  assert.equal(isStartFailureCausedByUpgrade({ ...container, areStoragesActive: false }), false);
});

test('allows a rollback with snapshot: if-possible', () =>
  assert.deepEqual(decideRollback({ ...prompt, setting: 'if-possible', lacksChecks: false }), { allowed: true }));

for (const [before, after, expected] of [
  [['a'], ['a'], true],
  [['a'], ['b', 'a'], true],
  [['a', 'b'], ['a'], false],
  [['a'], ['b'], false],
  [[], ['a'], false],
] as const)
  test(`${expected ? 'clears' : 'blames'} an update if a rollback turns the damage [${before.join()}] into [${after.join()}]`, () =>
    assert.equal(isDamageUnchanged(before, after), expected));
