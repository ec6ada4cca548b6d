import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findSecondSnapshotObstacle } from '../../../src/gates/rollback/rollback-storage.ts';
import { canRollBackPastSnapshot, decideAutomaticSave, estimateBackupS } from '../../../src/gates/rollback/save-before-rollback.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { mib } from '../../../src/model/text/format.ts';

const written = { kind: 'written', evidence: 'it has written to /a.db' } as const;
const backup = { kind: 'backup', storage: 'usb', leftOut: [], usuallyS: 600 } as const;

test('a second snapshot needs a storage that can roll back past it', () => {
  const plugins = ['lvmthin', 'rbd', 'btrfs', 'dir', 'nfs', 'cifs', 'glusterfs', 'zfspool', 'zfs', 'lvm', 'drbd'];
  assert.deepEqual(
    plugins.filter((plugin) => !canRollBackPastSnapshot(plugin, false)),
    ['zfspool', 'zfs', 'lvm', 'drbd'],
  );
  assert.equal(canRollBackPastSnapshot('dir', true), false);
});

test('a save that can begin must succeed, unless it is waived', () => {
  assert.deepEqual(decideAutomaticSave(backup, written), { allowed: true, save: backup, isRequired: true });
  assert.deepEqual(decideAutomaticSave(backup, 'waived'), { allowed: true, save: backup, isRequired: false });
  assert.deepEqual(decideAutomaticSave(backup, { kind: 'idle' }), { allowed: true, save: backup, isRequired: true });
});

test('a guest without database writes goes back even if no save can begin', () => {
  const save = { kind: 'none', why: 'usb is full' } as const;
  assert.deepEqual(decideAutomaticSave(save, { kind: 'idle' }), { allowed: true, save, isRequired: false });
});

for (const [save, why] of [
  [{ ...backup, usuallyS: 601 }, 'its backup would take more than 10 min'],
  [{ ...backup, leftOut: ['mp0'] }, 'its backup would lack mp0'],
  [{ kind: 'none', why: 'usb is full' }, 'usb is full'],
] as const)
  test(`a written database prevents the rollback if ${why}`, () => {
    const refusal = { allowed: false, why: `it has written to /a.db, and that cannot be saved because ${why}` };
    assert.deepEqual(decideAutomaticSave(save, written), refusal);
    assert.equal(decideAutomaticSave(save, 'waived').allowed, true);
  });

test('a second snapshot saves a written database', () => {
  const save = { kind: 'snapshot' } as const;
  assert.deepEqual(decideAutomaticSave(save, written), { allowed: true, save, isRequired: true });
});

test('estimates a backup by its data', () => assert.equal(estimateBackupS(2001 * mib), 11));

for (const [freeMib, metadataPercent, thresholdPercent, fits] of [
  [600, 10, 100, true],
  [400, 10, 100, false],
  [2600, 10, 80, true],
  [2400, 10, 80, false],
  [5000, 71, 100, true],
  [5000, 73, 100, false],
] as const)
  test(`a second snapshot ${fits ? 'fits' : 'does not fit'} with ${freeMib} MiB, ${metadataPercent} % of metadata and a threshold of ${thresholdPercent}`, () => {
    const condition = knownValue({ kind: 'thin', name: 'pve/data', freeBytes: freeMib * mib, metadataPercent, health: '' } as const);
    const limits = { sizeBytes: 10_000 * mib, metadataBytes: 8 * mib, thresholdPercent };
    const obstacle = findSecondSnapshotObstacle({ node: 'pve1', storage: 'thin', condition }, limits, 2);
    assert.equal(obstacle, fits ? undefined : 'storage thin on pve1 has no room for a second snapshot');
  });
