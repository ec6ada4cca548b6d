import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { snapshotTreeQuery } from '../../../../src/stages/os-patching/clients/guest-snapshots.ts';
import { restoredArchiveQuery, snapshotTasksQuery } from '../../../../src/stages/os-patching/clients/snapshot-history.ts';
import { parsed } from '../../../clients/command-results.ts';
import { assertProperty } from '../../../support/property.ts';

test('lists the snapshot tasks that have succeeded', () => {
  const text = [
    'UPID:pve1:000003E8:00000BB8:00000010:vzsnapshot:110:root@pam: 00000011 OK',
    "UPID:pve1:000003E9:00000BB9:00000020:vzrollback:110:ada@pve: 00000021 can't rollback, 'a' is not most recent snapshot on 'zfs:subvol-110-disk-0'",
    'UPID:pve1:000003EA:00000BBA:00000030:qmrollback:111:ada@pve!ci: 00000031 WARNINGS: 1',
    'UPID:pve1:000003EB:00000BBB:00000040:qmdelsnapshot:111:root@pam: 00000041 OK',
  ].join('\n');
  assert.deepEqual(parsed(snapshotTasksQuery, text), [
    { vmid: 110, action: 'snapshot', atMs: 16_000 },
    { vmid: 111, action: 'rollback', atMs: 48_000 },
    { vmid: 111, action: 'delsnapshot', atMs: 64_000 },
  ]);
});

test('reads the parent of the guest and of each snapshot, whatever their descriptions say', () => {
  const name = fc.stringMatching(/^[a-z][\w-]{1,20}$/);
  const parent = fc.option(name, { nil: undefined });
  const snapshots = fc.array(fc.record({ name, parent, atMs: fc.nat().map((atS) => atS * 1000) }, { noNullPrototype: true }));
  const format = (value: string | undefined): string => `#parent: x\ncores: 1\n${value === undefined ? '' : `parent: ${value}\n`}`;
  assertProperty(
    fc.property(parent, snapshots, (current, all) => {
      const sections = all.map((one) => `\n[${one.name}]\n${format(one.parent)}snaptime: ${one.atMs / 1000}\n`);
      const text = `${format(current)}\n[PENDING]\ncores: 2\n${sections.join('')}`;
      assert.deepEqual(parsed(snapshotTreeQuery('pve1', { kind: 'qemu', vmid: 111 }), text), { parent: current, snapshots: all });
    }),
  );
});

test('finds the backup in the log of each kind of restore', () => {
  const upid = 'UPID:pve1:000003E8:00000BB8:6596A41F:vzrestore:110:root@pam:';
  assert.deepEqual(parsed(snapshotTasksQuery, `${upid} 6596A420 OK`), [{ vmid: 110, action: 'restore', atMs: 1_704_371_231_000, upid }]);
  assert.equal(restoredArchiveQuery(upid).command.argv.at(-1), `/var/log/pve/tasks/F/${upid}`);
  const lines = [
    "restoring 'local:backup/vzdump-lxc-110-2026_03_02-03_00_05.tar.zst' now..",
    'restore vma archive: zstd -q -d -c /var/lib/vz/dump/vzdump-qemu-110-2026_03_02-03_00_05.vma.zst | vma extract -v',
    "repository: 'root@pam@pbs:store', snapshot: 'vm/110/2026-03-02T03:00:05Z'",
    "restoring '/root/renamed.tar' now..",
  ];
  assert.deepEqual(
    lines.map((line) => parsed(restoredArchiveQuery(upid), line)),
    ['vzdump-lxc-110-2026_03_02-03_00_05.tar.zst', 'vzdump-qemu-110-2026_03_02-03_00_05.vma.zst', 'vm/110/2026-03-02T03:00:05Z', undefined],
  );
});
