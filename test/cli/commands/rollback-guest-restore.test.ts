/** Tests `proxroll rollback GUEST` for a guest that has only a backup, through the real command line and service. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { GiB } from '../../../sim/world/spec.ts';
import { bindMount, firewallPath, patchOvernight } from './restore-site.ts';

test('repairs a container with a bind mount by the command in its message, and leaves its other volumes alone', async () => {
  const config = {
    ...bindMount,
    mp1: 'zfs:subvol-110-disk-1,mp=/cache,size=10000G',
    mp2: 'zfs:subvol-200-disk-0,mp=/b,size=1G',
    unused0: 'zfs:subvol-110-disk-2',
  };
  const { site, guest, call, observe } = await patchOvernight({ config });
  const before = observe();
  const [command = ''] = /rollback 110 --snapshot usb:\S+/.exec(await call('status --verbose')) ?? [];
  assert.match(await call('status'), /to undo the update .* proxroll rollback 110 --snapshot \S+:backup\/vzdump-/i);
  assert.doesNotMatch(await call('status --verbose'), /NEW_VMID/);
  const plan = await call('rollback films --dry-run', 0);
  assert.match(plan, /goes back to backup usb:backup\/.* restores rootfs to new volumes/);
  assert.match(plan, /mp0 \(\/mnt\/media\), mp1 \(zfs:subvol-110-disk-1\), .* does not go back/);
  assert.match(plan, /its present state is backed up to usb/);
  assert.doesNotMatch(plan, /that backup lacks/);
  assert.deepEqual(observe(), before);
  guest.set('memory', '64');
  assert.match(await call(`${command} --yes`, 0), /was rolled back to its state of .* back to its backup from 2026-03-02 03:00 UTC/);
  assert.deepEqual(observe(), {
    ...before,
    hasUpdate: false,
    config: before.config.replace('subvol-110-disk-0', 'subvol-110-disk-3'),
    volumes: ['zfs:subvol-110-disk-1', 'zfs:subvol-110-disk-2', 'zfs:subvol-110-disk-3'],
  });
  assert.doesNotMatch(await call('status --verbose'), /needs repair/);
  assert.match(await call('rollback films --yes', 3), /has already been rolled back/);
  await site.passNights();
  assert.equal(observe().hasUpdate, false);
});

for (const [title, spec, storage] of [
  ['a container from a backup server', { storage: 'thin' }, 'pbs'],
  ['a VM', { kind: 'qemu', storage: 'thin', withoutSnapshots: true, config: { agent: '1', scsi1: '/dev/sdb,backup=0' } }, 'usb'],
] as const)
  test(`restores ${title} with its earlier configuration, and saves it in a backup`, async () => {
    const { world, call, observe } = await patchOvernight(spec, { storage });
    const before = observe();
    await call('rollback 110 --yes', 0);
    assert.deepEqual(observe(), {
      ...before,
      hasUpdate: false,
      config: before.config.replace('disk-0', 'disk-1'),
      volumes: ['thin:vm-110-disk-1'],
    });
    assert.equal(world.backups.all.filter(({ notes }) => notes?.startsWith('before the rollback')).length, 1);
  });

test('gives a guest no firewall rules that only its backup has', async () => {
  const { world, node, call, observe } = await patchOvernight();
  world.pmxcfs.remove(node, firewallPath);
  await call('rollback 110 --yes', 0);
  assert.equal(observe().firewall, undefined);
});

test('returns a verified guest to its backup, also after a failed attempt', async () => {
  const { guest, call, observe } = await patchOvernight({}, { breaks: false });
  guest.restoreFaults.push('is-killed');
  await call('rollback 110 --yes', 6);
  assert.match(await call('rollback 110 --yes', 0), /was rolled back to its state of .* back to its backup from 2026-03-02 03:00 UTC/);
  assert.equal(observe().hasUpdate, false);
});

test('undoes only the second of two sound updates on one day', async () => {
  const { guest, call, observe } = await patchOvernight({}, { breaks: false });
  assert.ok(guest.inside);
  publishPackages(guest.inside, [{ name: 'nginx', from: '1', to: '2' }]);
  await call('run 110 --now --yes', 0);
  assert.match(await call('rollback 110 --yes', 0), /from before its last update/);
  assert.equal(observe().hasUpdate, true);
});

for (const option of ['', ' --no-save'])
  for (const [fault, cause] of [
    ['is-truncated', /premature end/],
    ['is-killed', /could not be restored/],
    ['hangs', /did not finish within 2 h/],
  ] as const)
    test(`keeps the present guest if the restore ${fault}${option}, and succeeds when asked again`, async () => {
      const { guest, call, observe } = await patchOvernight();
      const before = observe();
      guest.restoreFaults.push(fault);
      assert.match(await call(`rollback 110 --yes${option}`), cause);
      assert.deepEqual(observe(), before);
      await call(`rollback 110 --yes${option}`, 0);
      assert.equal(observe().hasUpdate, false);
    });

for (const [title, spec] of [
  ['guest', {}],
  ['HA guest', { ha: { state: 'started' } }],
] as const)
  test(`says why a restore has failed, and does not call the ${title} down that runs again`, async () => {
    const { site, guest, call } = await patchOvernight(spec, { breaks: false });
    guest.restoreFaults.push('is-killed', 'is-truncated');
    await call('rollback 110 --yes', 6);
    const result = await call('rollback 110 --yes', 6);
    const mail = JSON.stringify(site.messages.at(-1));
    for (const text of [result, mail, await call('status', 6), await call('report')]) {
      assert.match(text, /films was not rolled back.*could not be restored.*premature end/);
      assert.match(text, /It was started again with its present data.*Its state from before the attempt is saved/);
      assert.match(text, /If the backup is damaged, restore another one/);
      assert.doesNotMatch(text, /films is down|is not running|could not be updated|To undo the update/);
    }
    await call('rollback 110 --yes', 0);
    assert.doesNotMatch(await call('status'), /was not rolled back/);
  });

test('a guest that was broken before its failed restore keeps that problem', async () => {
  const { guest, call } = await patchOvernight();
  guest.restoreFaults.push('is-truncated');
  assert.match(await call('rollback 110 --yes', 6), /films was not rolled back.*It was started again with its present data/);
  const status = await call('status', 6);
  assert.match(status, /films is down after its update .* service films.service is not running/);
  assert.match(status, /Its rollback has failed.*premature end.*If the backup is damaged, restore another one/);
});

test('a guest that does not start after its failed restore is down', async () => {
  const { guest, call, onRestore } = await patchOvernight({}, { breaks: false });
  guest.restoreFaults.push('is-truncated');
  onRestore(1000, () => void (guest.failsToStart = true));
  for (const text of [await call('rollback 110 --yes', 6), await call('status', 6)]) {
    assert.match(text, /films is down/);
    assert.doesNotMatch(text, /started again with|It was started again|To undo the update/);
  }
  assert.equal(guest.up, false);
  assert.match(await call('report'), /premature end/);
});

test('stops a restore before it fills the pool', async () => {
  const { world, node, call, observe, onRestore } = await patchOvernight({ storage: 'thin', backupMs: 160_000 });
  const before = observe();
  onRestore(1000, () => world.storages.write('thin', node, world.storages.getFreeBytes('thin', node) - 1.5 * GiB));
  assert.match(await call('rollback 110 --yes'), /storage thin on pve1 was almost full/);
  assert.deepEqual(observe(), before);
  assert.equal(Math.round(world.storages.getFreeBytes('thin', node) / 2 ** 20), 1536);
});

/** The restore ends halfway between two polls of its storage, so that only the check after it can see the full storage. */
const restoreMs = 42_500;

for (const [title, freesAfterMs, cause] of [
  ['is still full', undefined, /storage files on pve1 has filled up/],
  ['has room again', 2, /has logged "I\/O error, dev loop0"/],
] as const)
  test(`does not trust a restore that succeeds although its storage has filled up and ${title}`, async () => {
    const { world, node, call, observe, onRestore } = await patchOvernight({ storage: 'files', backupMs: restoreMs });
    const before = observe();
    let takenBytes = 0;
    onRestore(restoreMs - 1, () => world.storages.write('files', node, (takenBytes = world.storages.getFreeBytes('files', node))));
    if (freesAfterMs !== undefined) onRestore(restoreMs - 1 + freesAfterMs, () => world.storages.write('files', node, -takenBytes));
    assert.match(await call('rollback 110 --yes'), cause);
    assert.deepEqual(observe(), before);
  });

test('names a replaced volume that it cannot delete', async () => {
  const { world, call, observe } = await patchOvernight();
  Object.assign(world.storages.find('zfs') ?? {}, { refusesDeletion: true });
  await call('rollback 110 --yes');
  assert.match(await call('report'), /pvesm free zfs:subvol-110-disk-0/);
  assert.deepEqual([observe().isUp, observe().hasUpdate], [true, false]);
});

test('deletes nothing if somebody gives the guest other disks during its restore', async () => {
  const { world, node, guest, call, observe } = await patchOvernight();
  world.log.listen(({ event }) => {
    if (event.type === 'restore.began')
      world.timers.after(40_001, () => world.pmxcfs.write(node, guest.configPath, 'rootfs: thin:vm-110-disk-5,size=1G\n'));
  });
  assert.match(await call('rollback 110 --yes'), /none of its disks was deleted.*mv \/etc\/pve\/priv\/proxroll-restore-110.conf/);
  assert.deepEqual(observe().volumes, ['thin:vm-110-disk-5', 'zfs:subvol-110-disk-0', 'zfs:subvol-110-disk-1']);
});

type Site = Awaited<ReturnType<typeof patchOvernight>>;
const refusals: readonly (readonly [string, (site: Site) => unknown, RegExp])[] = [
  [
    'a pool without room',
    ({ world, node }) => world.storages.write('zfs', node, world.storages.getFreeBytes('zfs', node) - 2 * GiB),
    /has 2.* GiB free, and needs 3/,
  ],
  ['a protected guest', ({ guest }) => (guest.set('protection', '1'), guest.applyPendingConfig()), /pct set 110 --protection 0/],
  ["the owner's snapshot", ({ guest }) => (guest.snapshots = ['mine']), /destroy its snapshots: mine/],
  ["another tool's ZFS snapshot", ({ guest }) => (guest.externalSnapshots = [{ name: 'daily', newerThan: [] }]), /subvol-110-disk-0@daily/],
  ['excluded paths', ({ node }) => node.files.set('/etc/vzdump.conf', 'exclude-path: /srv\n'), /those files would be lost/],
];
for (const [title, prepare, expected] of refusals)
  test(`refuses ${title} before the guest stops, and says how to restore it as a new guest`, async () => {
    const site = await patchOvernight();
    prepare(site);
    const [before, stops] = [site.observe(), site.guest.interruptions.length];
    const refusal = await site.call('rollback 110 --yes', 3);
    assert.match(refusal, expected);
    assert.match(refusal, /the copy takes up to \S+ GiB of space on .* to restore it as a new guest/);
    assert.match(refusal, /pct restore NEW_VMID usb:backup/);
    assert.deepEqual([site.observe(), site.guest.interruptions.length], [before, stops]);
  });

test('refuses a container whose backup server leaves data out, or that cannot be asked about it', async () => {
  const { call, guest, world, observe } = await patchOvernight({}, { storage: 'pbs' });
  await call('rollback 110 --dry-run', 0);
  guest.inside?.files.set('/srv/.pxarexclude', 'photos/\n');
  const before = observe();
  assert.match(await call('rollback 110 --yes', 3), /its backups lack what \/srv\/\.pxarexclude names.* pct restore NEW_VMID/);
  assert.deepEqual(observe(), before);
  world.guests.halt(guest, 'operator');
  assert.match(await call('rollback 110 --yes', 3), /cannot be searched for \.pxarexclude files.* start it/);
});

test('the next update gets a backup of its own, so that its rollback undoes nothing else', async () => {
  const { site, guest, call, observe } = await patchOvernight({}, { breaks: false });
  publishPackages(guest.inside ?? assert.fail('no system'), [{ name: 'films', from: '1', to: '2' }]);
  site.breakAtNextUpgrade(110);
  await call('run 110 --now --yes');
  await call('rollback 110 --yes', 0);
  assert.deepEqual([observe().hasUpdate, guest.inside?.apt.installed.get('films') === '2'], [true, false]);
});

test('an update right after a restore can be taken back too', async () => {
  const { site, call, observe } = await patchOvernight();
  await call('rollback 110 --yes', 0);
  await call('reject --lift --machine 110', 0);
  site.breakAtNextUpgrade(110);
  await call('run 110 --now --yes');
  assert.equal(observe().hasUpdate, true);
  await call('rollback 110 --yes', 0);
  assert.equal(observe().hasUpdate, false);
});

test("advises a new VMID from the start if the backup holds another guest's volume", async () => {
  const { call } = await patchOvernight({ config: { ...bindMount, mp1: 'zfs:subvol-200-disk-0,mp=/b,backup=1,size=1G' } });
  assert.doesNotMatch(await call('status'), /proxroll rollback/);
  assert.match(await call('status --verbose'), /pct restore NEW_VMID/);
  assert.match(await call('rollback 110 --yes', 3), /cannot be restored under its own VMID.* is not its own volume/);
});

const dataVolume = { ...bindMount, mp1: 'thin:vm-110-disk-5,mp=/config,backup=1,size=1G' };

for (const storage of ['usb', 'pbs'])
  test(`gives each volume's root the owner that it has in the backup on ${storage}`, async () => {
    const { guest, call } = await patchOvernight({ config: dataVolume }, { storage, root: ['thin:vm-110-disk-5', '1005:1005 750'] });
    guest.volumeRoots.set('thin:vm-110-disk-5', '999:999 700');
    await call('rollback 110 --yes', 0);
    assert.deepEqual([...guest.volumeRoots], [['thin:vm-110-disk-0', '1005:1005 750']]);
  });

const onAliases = { storage: 'files', config: { ...bindMount, mp1: 'alias:110/vm-110-disk-1.raw,mp=/config,backup=1,size=1G' } };

test('keeps the present guest if the owners of its mount points cannot be set', async () => {
  const { guest, call, observe } = await patchOvernight(onAliases);
  const before = observe();
  guest.restoreFaults.push('refuses-owners');
  assert.match(
    await call('rollback 110 --yes', 6),
    /could not be restored.*the owners and permissions of its mount points could not be set/,
  );
  assert.deepEqual(observe(), before);
});

test('deletes only the replaced volumes if two storages name one folder', async () => {
  const { world, call, observe } = await patchOvernight(onAliases);
  assert.doesNotMatch(await call('rollback 110 --yes', 0), /pvesm free|left .* behind/);
  const { isUp, volumes, lostDisks } = observe();
  assert.deepEqual(
    [isUp, volumes, lostDisks, world.contents.listLost()],
    [true, ['alias:110/vm-110-disk-2.raw', 'files:110/vm-110-disk-3.raw'], 0, []],
  );
});

test('refuses to replace a volume that the guest also has under the name of another storage', async () => {
  const { call } = await patchOvernight({ storage: 'files', config: { ...bindMount, unused0: 'alias:110/vm-110-disk-0.raw' } });
  assert.match(await call('rollback 110 --yes', 3), /another of its settings names files:110\/vm-110-disk-0.raw/);
});

for (const [outcome, faults, kept] of [
  ['succeeds', [], 'zfs:subvol-110-disk-1'],
  ['is killed', ['is-killed'], 'zfs:subvol-110-disk-0'],
] as const)
  test(`leaves a volume that somebody makes during a restore that ${outcome}`, async () => {
    const { guest, call, observe, onRestore } = await patchOvernight();
    const theirs = { key: 'mp5', storage: 'zfs', volume: 'subvol-110-disk-2', bytes: GiB };
    onRestore(1000, () => void (guest.detachedDisks = [...guest.detachedDisks, theirs]));
    guest.restoreFaults.push(...faults);
    await call('rollback 110 --yes');
    assert.deepEqual(observe().volumes, [kept, 'zfs:subvol-110-disk-2']);
  });

test('keeps the notes, and lists the keys of the settings that go back, but not their values', async () => {
  const { world, node, guest, call } = await patchOvernight();
  world.pmxcfs.write(node, guest.configPath, `#moved to the cellar\n${guest.config.replace('memory: 2048', 'memory: 64')}tags: hunter2\n`);
  const plan = await call('rollback 110 --dry-run', 0);
  assert.match(plan, /these settings go back to those in the backup, and its notes stay: memory, tags /);
  assert.doesNotMatch(plan, /hunter2/);
  await call('rollback 110 --yes', 0);
  assert.match(guest.config, /^#moved to the cellar\n[^#]*\nmemory: 2048\n[^#]*$/);
});

test("deletes proxroll's own snapshots once the guest is saved", async () => {
  const { world, guest, call, observe } = await patchOvernight();
  guest.snapshots = ['proxroll-20260302-0500-abcd'];
  assert.match(await call('rollback 110 --dry-run', 0), /own snapshots go with the present volumes: proxroll-20260302-0500-abcd/);
  guest.backupFaults.push('fails');
  await call('rollback 110 --yes');
  assert.deepEqual(guest.snapshots, ['proxroll-20260302-0500-abcd']);
  await call('rollback 110 --yes', 0);
  assert.deepEqual([guest.snapshots, observe().hasUpdate, world.contents.listLost()], [[], false, []]);
});

test('never destroys a save, even with --no-save', async () => {
  const { guest, call } = await patchOvernight();
  guest.snapshots = ['proxroll-20260302-0500-abcd-saved'];
  assert.match(
    await call('rollback 110 --yes --no-save', 3),
    /would destroy what an earlier rollback has saved.* proxroll saves 110 --delete/,
  );
});
