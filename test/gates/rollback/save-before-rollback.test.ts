import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findSecondSnapshotObstacle } from '../../../src/gates/rollback/rollback-storage.ts';
import {
  canRollBackPastSnapshot,
  estimateBackupS,
  findSaveGap,
  type SaveProgress,
} from '../../../src/gates/rollback/save-before-rollback.ts';
import type { AssessedSave } from '../../../src/model/plan/rollback-save.ts';
import { knownValue } from '../../../src/model/query-result.ts';
import { mib } from '../../../src/model/text/format.ts';

const backup = { kind: 'backup', storage: 'usb', leftOut: [], usuallyS: 600 } as const;

test('a second snapshot needs a storage that can roll back past it', () => {
  const plugins = ['lvmthin', 'rbd', 'btrfs', 'dir', 'nfs', 'cifs', 'glusterfs', 'zfspool', 'zfs', 'lvm', 'drbd'];
  assert.deepEqual(
    plugins.filter((plugin) => !canRollBackPastSnapshot(plugin, false)),
    ['zfspool', 'zfs', 'lvm', 'drbd'],
  );
  assert.equal(canRollBackPastSnapshot('dir', true), false);
});

const planned = (save: AssessedSave): SaveProgress => ({ state: 'planned', save, limitMs: 600_000 });
const made = { state: 'made', leftOut: [], hasGuestRunSince: false } as const;

test('opens for a save that is complete, ends in time, and is current', () => {
  for (const progress of [planned({ kind: 'snapshot' }), planned(backup), made])
    assert.equal(findSaveGap(progress, { isWaived: false }), undefined);
});

for (const [progress, why, remedy] of [
  [
    planned({ ...backup, usuallyS: 601 }),
    'its backup would take more than 10 min, and keep it down for at least 10 min 1 s',
    'to allow that, set deadlines.drain to at least 60',
  ],
  [planned({ ...backup, leftOut: ['mp0'] }), 'its backup would lack mp0', 'include that in its backups'],
  [planned({ kind: 'none', why: 'usb is full', remedy: 'free space on usb' }), 'usb is full', 'free space on usb'],
  [planned({ kind: 'none', why: 'you have chosen --no-save', isDeclined: true }), 'you have chosen --no-save', 'fix the cause'],
  [{ ...made, leftOut: ['mp0', 'mp1'] }, 'its backup lacks mp0 and mp1', 'include those in its backups'],
  [{ ...made, hasGuestRunSince: true }, 'it has been started again, and what it has written since is not saved', undefined],
  [{ state: 'missing' }, 'nothing has saved its present state', undefined],
] as const)
  test(`opens only for the request's own waiver if ${why}`, () => {
    const gap = findSaveGap(progress, { isWaived: false });
    assert.deepEqual([gap?.why, gap?.remedy], [why, remedy]);
    assert.equal(findSaveGap(progress, { isWaived: true }), undefined);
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
    assert.equal(obstacle, fits ? undefined : 'storage thin on pve1 has no space for a second snapshot');
  });
