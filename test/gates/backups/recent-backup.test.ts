import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createBackupChecker, formatBackupAdvice } from '../../../src/gates/backups/recent-backup.ts';
import type { BackupAttempt, BackupListing, StoredBackup } from '../../../src/model/guests/backup.ts';
import type { GuestKind } from '../../../src/model/guests/guest.ts';
import type { HostFacts, NodeFacts } from '../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { guest, node, storage } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const takenAtMs = Date.UTC(2026, 11, 25);
const ago = (hours: number) => takenAtMs - hours * 3_600_000;
const backup = (hours: number, kind: GuestKind = 'qemu', vmid = 101): StoredBackup => ({ vmid, kind, atMs: ago(hours) });
const log = (hours: number, made: boolean, kind: GuestKind = 'qemu'): BackupAttempt => ({ ...backup(hours, kind), made });
const holds = (...backups: readonly StoredBackup[]): BackupListing => ({ storage: 'pbs', backups: knownValue(backups) });
const logs = (...attempts: readonly BackupAttempt[]): Partial<HostFacts> => ({ backups: knownValue(attempts) });
const offline: BackupListing = { storage: 'usb', backups: unknownValue('usb is off') };
const silent: NodeFacts = { ...node('pve3'), host: { answered: false, code: 'no-answer', why: 'timeout' } };

interface Case {
  readonly listings?: readonly BackupListing[];
  readonly facts?: Partial<HostFacts>;
  readonly others?: readonly NodeFacts[];
  readonly vm?: Parameters<typeof guest>[1];
}

/** The guest is VM 101 on pve1, and the facts are those of pve2. */
function testVerdicts(newest: string, rows: readonly (readonly [title: string, given: Case, expected: string])[]): void {
  for (const [title, { listings, facts = {}, others = [], vm }, expected] of rows)
    test(`backups.newest ${newest}: ${title}`, () => {
      const nodes = [node('pve1'), node('pve2', { facts }), ...others];
      const state = { takenAtMs, nodes, ...(listings === undefined ? {} : { backupListings: listings }) };
      const verdict = createBackupChecker(state, { backups: { newest } })(guest(101, vm));
      assert.equal(Object.values(verdict).join(': '), expected);
    });
}

testVerdicts('2d', [
  ['accepts a backup exactly as old as the limit', { listings: [holds(backup(48))] }, 'ok'],
  ['refuses an older backup', { listings: [holds(backup(49))] }, 'missing: the newest is 2 d 1 h old'],
  ['takes the newest of several storages', { listings: [holds(backup(3)), holds(backup(90))] }, 'ok'],
  ['refuses a backup that only a log knows', { listings: [holds()], facts: logs(log(3, true)) }, 'missing: none was found'],
  ['refuses a backup of another kind', { listings: [holds(backup(3, 'lxc'))] }, 'missing: none was found'],
  ['refuses a backup of another VMID', { listings: [holds(backup(3, 'qemu', 102))] }, 'missing: none was found'],
  [
    'refuses a backup older than the VM',
    { listings: [holds(backup(3))], vm: { configFacts: { createdAtMs: ago(2) } } },
    'missing: none was found',
  ],
  ['accepts a backup as old as the VM', { listings: [holds(backup(3))], vm: { configFacts: { createdAtMs: ago(3) } } }, 'ok'],
  [
    'refuses a backup from before the VMID was last reused',
    { listings: [holds(backup(3))], facts: { vmidChanges: [9, 2].map((hours) => ({ vmid: 101, atMs: ago(hours) })) } },
    'missing: none was found',
  ],
  [
    'accepts a backup from after the VMID was reused',
    { listings: [holds(backup(3))], facts: { vmidChanges: [{ vmid: 101, atMs: ago(9) }] } },
    'ok',
  ],
  ['ignores the reuse of another VMID', { listings: [holds(backup(3))], facts: { vmidChanges: [{ vmid: 102, atMs: ago(2) }] } }, 'ok'],
  ['judges a guest whose configuration is unreadable', { listings: [holds(backup(3))], vm: { config: unknownValue('damaged') } }, 'ok'],
  ['refuses after a later failure', { listings: [holds(backup(3))], facts: logs(log(2, false)) }, 'missing: the last one failed'],
  [
    'refuses after a later failed task, which has no kind',
    { listings: [holds(backup(3))], facts: logs({ vmid: 101, atMs: ago(2), made: false }) },
    'missing: the last one failed',
  ],
  ['ignores a failure that is not later', { listings: [holds(backup(3))], facts: logs(log(3, false)) }, 'ok'],
  ['ignores a failure of another kind', { listings: [holds(backup(3))], facts: logs(log(2, false, 'lxc')) }, 'ok'],
  ['does not take the end of a backup for a failure', { listings: [holds(backup(3))], facts: logs(log(2, true)) }, 'ok'],
  ['is unknown when a storage is unreadable', { listings: [holds(backup(90)), offline] }, 'unknown: usb is off'],
  ['ignores an unreadable storage when another has the backup', { listings: [offline, holds(backup(3))] }, 'ok'],
  ['is unknown when no storage was asked', { facts: logs(log(3, true)) }, 'unknown: the storages were not queried'],
  ['does not count a running backup', { listings: [holds()], vm: { lock: 'backup' } }, 'running: one is being made'],
  [
    'does not take a running backup for a failure',
    { listings: [holds(backup(3))], facts: logs(log(0, false)), vm: { lock: 'backup' } },
    'ok',
  ],
  ['needs no backup of a stopped guest', { listings: [], vm: { status: knownValue({ kind: 'stopped' }) } }, 'ok'],
  ['needs no backup of a template', { listings: [], vm: { template: true } }, 'ok'],
  [
    'needs a backup of a guest in an unknown state',
    { listings: [], vm: { status: unknownValue('no metrics') } },
    'missing: none was found',
  ],
]);

testVerdicts('any', [
  ['accepts a log of 8 days', { facts: logs(log(192, true)) }, 'ok'],
  ['refuses an older log', { facts: logs(log(193, true)) }, 'missing: the newest is 8 d 1 h old'],
  ['ignores an old log of another kind', { facts: logs(log(3, true), log(9000, true, 'lxc')) }, 'ok'],
  ['does not let another kind hide a failure', { facts: logs(log(3, false), log(2, true, 'lxc')) }, 'missing: the last one failed'],
  ['ignores the storages', { listings: [offline, holds(backup(3))] }, 'missing: none was found'],
  ['is unknown when logs are unreadable', { facts: { backups: unknownValue('I/O error') } }, 'unknown: I/O error'],
  ['is unknown when a node does not answer', { others: [silent] }, 'unknown: pve3 does not answer'],
  ['ignores such a node when another has the log', { others: [silent], facts: logs(log(3, true)) }, 'ok'],
]);

const forBackups = { content: ['backup'] };
const [local, usb, nfs] = [storage('pve1', 'local', forBackups), storage('pve1', 'usb', forBackups), storage('pve1', 'nfs', forBackups)];
const unusable = [storage('pve2', 'nfs', forBackups), storage('pve1', 'nfs'), { ...nfs, available: false }];

for (const [what, storages, advice] of [
  ['a shared storage', knownValue([local, usb, nfs]), 'on pve1: vzdump 101 --storage nfs'],
  ['another storage than the root file system', knownValue([local, usb]), 'on pve1: vzdump 101 --storage usb'],
  [
    'the root file system if nothing else is usable',
    knownValue([...unusable, local]),
    "on pve1: vzdump 101 --storage local, if that fits beside the node's own files (300 GiB are free)",
  ],
  [
    'a new storage if none is known',
    unknownValue('no answer'),
    'on pve1: vzdump 101 --storage STORAGE, after giving pve1 a storage for backups',
  ],
] as const)
  test(`advises a backup to ${what}`, () =>
    assert.equal(withPlainText(formatBackupAdvice('missing', [guest(101)], { storages, tasks: knownValue([]) })), advice));

test('advises a backup to a nearly full storage only if there is no other', () => {
  const full = { ...nfs, capacity: { totalBytes: 1e11, freeBytes: 5e8 } };
  const advise = (...rows: readonly (typeof nfs)[]): string =>
    String(formatBackupAdvice('missing', [guest(101)], { storages: knownValue(rows), tasks: knownValue([]) }));
  assert.equal(advise(full, { ...local, storage: 'usb' }), 'on pve1: vzdump 101 --storage usb');
  assert.equal(advise(full), 'on pve1: vzdump 101 --storage nfs');
});

test('advises a backup to the storage that is to be repaired, rather than to the root file system', () => {
  const advise = (listing: { readonly storage: string; readonly node?: string }): string =>
    String(
      formatBackupAdvice('unknown', [guest(101)], {
        storages: knownValue([local, { ...nfs, available: false }]),
        tasks: knownValue([]),
        backupListings: [{ ...listing, backups: unknownValue('it is not available') }],
      }),
    );
  assert.equal(
    advise({ storage: 'nfs' }),
    'make that storage available; if there is still no recent backup, make one on pve1: vzdump 101 --storage nfs',
  );
  assert.match(advise({ storage: 'nfs', node: 'pve2' }), /--storage local, if that fits/);
});

test('advises one command for each node, and only to wait if a backup is running', () => {
  const guests = [guest(101), guest(102, { node: 'pve2' }), guest(103)];
  const task = { upid: 'UPID:pve2', node: 'pve2', type: 'vzdump', id: '102', user: 'root@pam', startedAtS: 0 };
  const cluster = { storages: knownValue([nfs, { ...nfs, node: 'pve2' }]), tasks: knownValue([task]) };
  assert.equal(
    String(formatBackupAdvice('unknown', guests, cluster)),
    'make that storage available; if there is still no recent backup, make one on pve1: vzdump 101 103 --storage nfs; on pve2: vzdump 102 --storage nfs',
  );
  assert.equal(formatBackupAdvice('running', guests, cluster), 'wait until the backup has finished');
  assert.equal(
    formatBackupAdvice('running', guests, { ...cluster, tasks: unknownValue('no answer') }),
    'wait until the backup has finished',
  );
  assert.equal(
    String(
      formatBackupAdvice('running', [guest(101)], { ...cluster, tasks: knownValue([task, { ...task, node: 'pve1', type: 'qmstart' }]) }),
    ),
    'make sure that no backup is running, then on pve1: qm unlock 101; on pve1: vzdump 101 --storage nfs',
  );
});

test('distinguishes a running backup from the lock that an interrupted one has left', () => {
  const judge = (...types: readonly string[]) => {
    const tasks = knownValue(types.map((type) => ({ upid: '', node: 'pve1', type, id: '', user: '', startedAtS: 0 })));
    return createBackupChecker({ takenAtMs, nodes: [], tasks }, { backups: { newest: '2d' } })(guest(101, { lock: 'backup' }));
  };
  assert.deepEqual(judge('qmstart', 'vzdump'), { kind: 'running', why: 'one is being made' });
  assert.deepEqual(judge(), { kind: 'running', why: 'it is locked for one, but no backup task is running' });
});
