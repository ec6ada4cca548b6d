import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import { UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import { storedBackupsQuery } from '../../../../src/stages/pve/clients/stored-backups.ts';
import { parsed } from '../../../clients/command-results.ts';

const query = storedBackupsQuery('pve2', 'local');
const archive = {
  volid: 'local:backup/vzdump-lxc-110-2026_12_18-16_38_23.tar.zst',
  subtype: 'lxc',
  vmid: 110,
  ctime: 1_797_611_903,
  size: 1_110_203,
};
const snapshot = { volid: 'pbs:backup/vm/101/2026-12-18T16:38:23Z', subtype: 'qemu', vmid: '101', ctime: 1_797_611_903, size: 4096 };
const list = (...rows: readonly object[]) => parsed(query, JSON.stringify(rows));

test('asks the given node for the backups on one storage', () => {
  assert.equal(query.command.argv.join(' '), 'pvesh get /nodes/pve2/storage/local/content --output-format json --content backup');
});

test('reads archives and snapshots of a backup server', () => {
  assert.deepEqual(list(archive, { ...snapshot, verification: { state: 'ok', upid: 'UPID:pbs' } }), [
    { kind: 'lxc', vmid: 110, atMs: 1_797_611_903_000 },
    { kind: 'qemu', vmid: 101, atMs: 1_797_611_903_000 },
  ]);
});

const unusable: Readonly<Record<string, object>> = {
  'an unfinished snapshot': { ...snapshot, size: 1 },
  'an empty archive': { ...archive, size: 0 },
  'a snapshot that failed verification': { ...snapshot, verification: { state: 'failed' } },
  'a renamed archive': { ...archive, volid: 'local:backup/vzdump-lxc-110-before-upgrade.tar.zst' },
  'an archive of unknown kind': { ...archive, volid: 'local:backup/copy-110-1.tar', subtype: 'unknown' },
  'a volume without a VMID': { ...snapshot, vmid: undefined },
  'a volume without a time': { ...snapshot, ctime: undefined },
};
for (const [name, row] of Object.entries(unusable)) test(`ignores ${name}`, () => assert.deepEqual(list(row), []));

test('never takes a truncated listing for a shorter one', () => {
  const text = JSON.stringify([archive, snapshot]);
  const chance = new SeededRandom(7).stream('cut');
  for (let trial = 0; trial < 100; trial++)
    assert.throws(() => parsed(query, text.slice(0, chance.int(text.length))), UnparsableOutputError);
});
