import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseRetention, selectPrunedBackups } from '../../../sim/cluster/retention.ts';
import type { BackupFaultKind } from '../../../sim/guests/guest.ts';
import { GiB, type GuestSpec, type StorageSpec } from '../../../sim/world/spec.ts';
import { createTestWorld } from '../test-world.ts';

const dayMs = 86_400_000;
const vzdump = 'vzdump 120 --storage nas --mode snapshot --compress zstd';

interface Volume {
  readonly volid: string;
  readonly size: number;
  readonly notes?: string;
}

/** Container 120 has a bind mount, and by default no backup. */
function setUp(guest: Partial<GuestSpec> = {}, nas: StorageSpec = {}) {
  const config = { mp0: '/tank/media,mp=/media' };
  const site = createTestWorld({
    nodes: { pve1: {}, pve2: {}, pve3: {} },
    storages: { thin: { type: 'lvmthin', content: 'rootdir' }, fast: { type: 'btrfs', content: 'rootdir' }, nas: { type: 'nfs', ...nas } },
    guests: { 120: { kind: 'lxc', name: 'media', on: 'pve1', storage: 'thin', config, backup: 'none', ...guest }, 121: { on: 'pve1' } },
  });
  const { world, clock } = site;
  return {
    ...site,
    guest: world.guest(120),
    list: (): Promise<readonly Volume[]> => site.json('pve1', 'pvesh get /nodes/pve1/storage/nas/content --output-format json --vmid 120'),
    start: (command = vzdump) => site.run('pve1', `systemd-run --unit=dump -- ${command}`),
    wait: (ms: number) => clock.drive(new Promise<void>((resolve) => world.timers.after(ms, resolve))),
  };
}

test('backs up a running container without its bind mount, and lists the archive with its notes', async () => {
  const { run, list, guest, told } = setUp();
  const { exitCode, stdout } = await run('pve1', `${vzdump} --notes-template {{guestname}}-on-{{node}}`);
  assert.equal(exitCode, 0);
  assert.match(stdout, /backup mode: snapshot\n[^]*excluding bind mount point mp0 \('\/media'\)/);
  const [volume] = await list();
  assert.match(volume?.volid ?? '', /^nas:backup\/vzdump-lxc-120-[\d_]+-[\d_]+\.tar\.zst$/);
  assert.deepEqual([volume?.notes, volume?.size], ['media-on-pve1', GiB]);
  assert.deepEqual([guest.lock, guest.snapshots], [undefined, []]);
  assert.deepEqual(
    told().filter((line) => !line.includes('locked')),
    ['ct 120 backup to nas begins', 'ct 120 backup to nas ends'],
  );
});

for (const [what, guest, isFrozen] of [
  ['its root disk', { storage: 'local' }, true],
  ['a volume in the backup', { config: { mp0: '/tank,mp=/a', mp1: 'local:120/b.raw,mp=/b,backup=1,size=8G' } }, true],
  ['a volume that is left out', { config: { mp0: '/tank,mp=/a', mp1: 'local:120/b.raw,mp=/b,size=8G' } }, false],
] as const)
  test(`${isFrozen ? 'freezes' : 'does not freeze'} a container if ${what} has no snapshots`, async () => {
    const { run, told } = setUp(guest);
    assert.equal((await run('pve1', vzdump)).exitCode, 0);
    assert.equal(told().includes('ct 120 is frozen for its backup'), isFrozen);
  });

const otherBackups = [1, 2, 3].map((days) => ({ storage: 'nas', ageMs: days * dayMs, notes: `day ${days}`, protected: days === 3 }));
for (const [options, exitCode, notes] of [
  ['', 0, ['day 1', 'day 3', undefined]],
  [' --remove 0', 255, ['day 1', 'day 2', 'day 3']],
  [' --prune-backups keep-all=1', 0, ['day 1', 'day 2', 'day 3', undefined]],
] as const)
  test(`a storage that keeps two backups has ${notes.length} after vzdump${options}, one of them protected`, async () => {
    const { run, list } = setUp({ otherBackups }, { pruneBackups: 'keep-last=2' });
    assert.equal((await run('pve1', `${vzdump}${options}`)).exitCode, exitCode);
    assert.deepEqual(
      (await list()).map((volume) => volume.notes),
      notes,
    );
  });

test('a retention option skips the periods that an earlier one has covered', () => {
  const times = ['03-04T20', '03-04T08', '03-03T20', '03-03T08', '03-02T08', '03-01T08', '02-28T08', '02-20T08'];
  const backups = times.map((time) => ({ time, atMs: Date.parse(`2026-${time}:00:00Z`) }));
  const pruned = selectPrunedBackups(backups, parseRetention('keep-weekly=1,keep-daily=1,keep-last=1'));
  assert.deepEqual(
    pruned.map(({ time }) => time),
    ['03-04T08', '03-03T08', '03-02T08', '02-28T08', '02-20T08'],
  );
});

test('deletes a backup unless it is protected, and exits with 0 either way', async () => {
  const { run, list } = setUp({ otherBackups });
  const codes = [];
  for (const { volid } of await list()) codes.push((await run('pve1', `pvesm free ${volid}`)).exitCode);
  assert.deepEqual(codes, [0, 0, 0]);
  assert.equal((await list()).length, 1);
});

test('refuses a protected backup at the limit of the storage, until another loses its protection', async () => {
  const { run, list } = setUp({ otherBackups }, { maxProtectedBackups: 1 });
  const [first, , third] = (await list()).map(({ volid }) => `pvesh set /nodes/pve1/storage/nas/content/${volid} --protected`);
  assert.match((await run('pve1', `${vzdump} --protected 1`)).stdout, /protected backups per guest is limited to 1/);
  assert.deepEqual([(await run('pve1', `${first} 1`)).exitCode, (await run('pve1', `${third} 0`)).exitCode], [255, 0]);
  assert.equal((await run('pve1', `${vzdump} --protected 1`)).exitCode, 0);
});

test('a prune job ignores protected backups', async () => {
  const { world, list } = setUp({ otherBackups });
  world.backups.prune('nas', 'pve1', 'keep-last=1');
  assert.deepEqual(
    (await list()).map(({ notes }) => notes),
    ['day 1', 'day 3'],
  );
});

test('fails for a Btrfs subvolume and leaves its snapshot, as pve-container 6.1.10 did', async () => {
  const { run, list, guest } = setUp({ config: { rootfs: 'fast:120/subvol-120-disk-0.subvol,size=0T' } });
  const { exitCode, stdout } = await run('pve1', vzdump);
  assert.match(stdout, /ERROR: Backup of VM 120 failed - cannot mount subvol snapshots for storage type 'btrfs'\n/);
  assert.deepEqual([exitCode, await list(), guest.lock, guest.snapshots], [255, [], undefined, ['vzdump']]);
});

test('succeeds without a task or a backup for a guest on another node', async () => {
  const { run, list, world } = setUp();
  assert.deepEqual(await run('pve2', vzdump), { exitCode: 0, stdout: '', stderr: '' });
  assert.deepEqual([world.tasks.all, await list()], [[], []]);
});

test('waits for another vzdump on its node, but no longer than --lockwait', async () => {
  const { run, start } = setUp({ backupMs: 600_000 });
  await start();
  assert.match((await run('pve1', 'vzdump 121 --lockwait 5')).stderr, /can't acquire lock .* got timeout/);
  assert.match((await run('pve1', 'vzdump 121')).stdout, /got global lock[^]*finished successfully/);
});

test('a full storage fails the backup and gets its space back, and an offline one fails it at once', async () => {
  const { run, list, world, guest } = setUp({}, { totalBytes: 10 * GiB, usedBytes: 9.5 * GiB });
  assert.match((await run('pve1', vzdump)).stdout, /failed - .*No space left on device/);
  assert.deepEqual([await list(), guest.lock, world.storages.getUsage('nas', world.node('pve2')).usedBytes], [[], undefined, 9.5 * GiB]);
  world.node('pve1').missingStorages.add('nas');
  assert.match((await run('pve1', vzdump)).stderr, /could not activate storage 'nas'/);
});

test('a backup server lists an unfinished backup with the size 1', async () => {
  const { start, wait, list } = setUp({}, { type: 'pbs' });
  await start();
  await wait(20_000);
  assert.deepEqual(
    (await list()).map(({ volid, size }) => [volid.slice(0, 18), size]),
    [['nas:backup/ct/120/', 1]],
  );
});

const outcomes: Readonly<Record<BackupFaultKind, readonly [status: string | undefined, lock: string | undefined]>> = {
  fails: ['job errors', undefined],
  hangs: [undefined, 'backup'],
  'is-killed': ['unexpected status', 'backup'],
  vanishes: ['OK', undefined],
};
for (const [fault, outcome] of Object.entries(outcomes))
  test(`a backup that ${fault} leaves no archive`, async () => {
    const { start, wait, list, guest, world } = setUp();
    guest.backupFaults.push(fault as BackupFaultKind);
    await start();
    await wait(dayMs);
    assert.deepEqual([world.tasks.all[0]?.status, guest.lock, await list()], [...outcome, []]);
  });

for (const command of ['systemctl stop dump', 'vzdump --stop 1', 'systemctl reboot'])
  test(`${command} ends a backup, which removes its lock and its snapshot`, async () => {
    const { start, wait, run, list, guest, world } = setUp();
    await start();
    await wait(20_000);
    await run('pve1', command);
    await wait(1_000);
    assert.deepEqual([world.tasks.all[0]?.status, guest.lock, guest.snapshots], ['interrupted by signal', undefined, []]);
    await wait(600_000);
    assert.deepEqual(await list(), []);
  });

for (const [afterMs, lock, archives] of [
  [1_000, 'snapshot', 0],
  [20_000, undefined, 0],
  [44_000, 'snapshot-delete', 1],
] as const)
  test(`a power failure after ${afterMs} ms leaves the snapshot, and after the boot ${lock === undefined ? 'no lock' : `the lock ${lock}`}`, async () => {
    const { start, wait, list, guest, world } = setUp();
    await start();
    await wait(afterMs);
    world.boot.cutPower(world.node('pve1'), 'power', true);
    await wait(600_000);
    assert.deepEqual([guest.snapshots, guest.lock, guest.up, (await list()).length], [['vzdump'], lock, lock === undefined, archives]);
  });

test('restores a backup only to a free VMID, unless it is forced', async () => {
  const { run, list, world } = setUp({ otherBackups });
  const volid = (await list())[0]?.volid ?? '';
  assert.equal((await run('pve1', `pct restore 120 ${volid} --storage thin`)).exitCode, 255);
  assert.equal((await run('pve1', `pct restore 900 ${volid} --storage thin`)).exitCode, 0);
  assert.equal(world.guest(900).status, 'stopped');
});
