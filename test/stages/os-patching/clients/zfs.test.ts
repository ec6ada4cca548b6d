import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import { zfsSnapshotsQuery, zfsUsedReservationQuery } from '../../../../src/stages/os-patching/clients/zfs.ts';
import { parsed } from '../../../clients/command-results.ts';

const dataset = 'rpool/data/subvol-113-disk-0';

test('lists snapshots in the order of their creation', () => {
  const text = `${dataset}@zfs-auto-snap_frequent-2026-12-31-1830\n${dataset}@__replicate_113-0_1798742108__\n`;
  assert.deepEqual(parsed(zfsSnapshotsQuery(dataset), text), [
    { dataset, name: 'zfs-auto-snap_frequent-2026-12-31-1830' },
    { dataset, name: '__replicate_113-0_1798742108__' },
  ]);
});

test('refuses a name that would change the meaning of a printed command', () => {
  assert.throws(() => parsed(zfsSnapshotsQuery(dataset), 'rpool; reboot@x\n'), UnparsableOutputError);
});

test('reads the used part of a reservation', () => {
  const read = (reserved: string, unused: string): number =>
    parsed(zfsUsedReservationQuery(dataset), `${dataset}\trefreservation\t${reserved}\n${dataset}\tusedbyrefreservation\t${unused}\n`);
  assert.deepEqual([read('1000', '300'), read('0', '0'), read('none', '0')], [700, 0, 0]);
  assert.throws(() => read('10G', '3G'), UnparsableOutputError);
});
