/** Whole nights on ZFS, without a backup storage. The lab's `storage` proof runs the real commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';
import { Repositories } from '../../../year/repositories.ts';

const gib = 2 ** 30;
const flatten = (text: string): string => text.replaceAll(/\s+/g, ' ');

async function createSite(more: Partial<GuestSpec> = {}) {
  const guest = buildContainer('photos', { pending: [securityFix] }, more);
  const site = await NightlySite.create({ 120: guest }, 'guests: { patch: all }', 'targets: 120');
  const { program } = site;
  const type = async (...argv: readonly string[]): Promise<string> => flatten((await program.calls(argv)).out);
  const listSaves = (): readonly string[] => program.world.storages.zfsSaves.map(({ name }) => name);
  return { site, world: program.world, guest: program.world.guest(120), type, listSaves };
}

async function breakUpdate(more: Partial<GuestSpec> = {}) {
  const made = await createSite(more);
  made.site.breakAtNextUpgrade(120);
  await made.site.passNights();
  return made;
}

test('a large guest with a volume outside its backups is saved and rolled back, and its save outlasts a month', async () => {
  const { site, world, guest, type, listSaves } = await breakUpdate({
    config: { mp0: 'zfs:subvol-120-disk-1,mp=/photos,backup=0,size=900G' },
  });
  assert.deepEqual(guest.inside?.failedUnits, []);
  assert.equal(world.backups.all.length, 0);
  for (let night = 0; night < 30; night++) site.skipNight();
  await site.passNights();
  assert.deepEqual(world.contents.listLost(), []);
  assert.deepEqual([listSaves().length, guest.snapshots.filter((name) => name.startsWith('proxroll-20260302')).length], [1, 1]);
  assert.match(guest.config, /^#Do not remove%3A the data that a rollback has saved can only be read with this snapshot/m);
  const listed = await type('saves', '120');
  assert.match(listed, /zfs receive .*origin=zfs\/subvol-120-disk-0@proxroll-20260302.* zfs\/saved-120-rootfs/);
  assert.match(listed, /zfs receive .*origin=zfs\/subvol-120-disk-1@proxroll-20260302.* zfs\/saved-120-mp0/);
});

test('deleting a save deletes the snapshot that it has kept', async () => {
  const { guest, type, listSaves } = await breakUpdate();
  assert.match(await type('status'), /has 1 save .* proxroll saves 120 --delete/);
  assert.match(await type('changes'), /which a save needs .* zfs destroy -r zfs\/proxroll-save-120-20260302/);
  assert.match(await type('saves', '120', '--delete', '--yes'), /Deleted proxroll-save-120-/);
  assert.deepEqual([listSaves(), guest.snapshots], [[], []]);
  assert.doesNotMatch(await type('status'), /save/);
});

test("a VM's save comes back as a new VM without a network", async () => {
  const { type } = await breakUpdate({ kind: 'qemu', config: { agent: '1' } });
  assert.match(
    await type('saves', '120'),
    / zfs\/vm-NEW_VMID-disk-0 .* qm create NEW_VMID --name saved-120 .*--scsi0 zfs:vm-NEW_VMID-disk-0/,
  );
});

test('a save whose snapshot its owner has deleted is called unreadable, and can still be deleted', async () => {
  const { guest, type, listSaves } = await breakUpdate();
  guest.snapshots = [];
  assert.match(await type('saves'), /unreadable, because snapshot proxroll-20260302-\S+ has been deleted/);
  await type('saves', '120', '--delete', '--yes');
  assert.deepEqual(listSaves(), []);
});

test('the save of a destroyed guest is listed until it is deleted', async () => {
  const { world, guest, type, listSaves } = await breakUpdate();
  world.guests.delete(guest);
  await type('updates', '--refresh');
  assert.match(await type('status'), /The destroyed ct 120 \(photos\) has 1 save/);
  await type('saves', '120', '--delete', '--yes');
  assert.deepEqual(listSaves(), []);
});

test('a guest whose writes would not fit into its pool is left to its owner, and is not stopped', async () => {
  const { site, world, guest, listSaves } = await createSite();
  site.breakAtNextUpgrade(120);
  const stop = world.log.listen(({ event }) => {
    if (event.type !== 'package.changed') return;
    stop();
    for (const volume of guest.volumes.values()) volume.write(8 * gib, false);
    const node = world.node('pve1');
    world.storages.write('zfs', node, world.storages.getFreeBytes('zfs', node) - 6 * gib);
  });
  await site.passNights();
  assert.deepEqual([listSaves(), guest.rolledBackTo, guest.up], [[], undefined, true]);
  assert.match(JSON.stringify(site.messages), /storage zfs has 6(\.\d)? GiB free, and the save needs 9\.\d GiB/);
});

/** Updates the guest in two nights, and returns the snapshot from before each. */
async function updateTwice() {
  const made = await createSite();
  await made.site.passNights();
  new Repositories(made.world).publish([made.guest.inside ?? assert.fail()], { name: 'sudo', to: '5.0-1', origin: 'Debian:13.2/stable' });
  await made.site.passNights();
  const [older = '', newer = ''] = made.guest.snapshots;
  return { ...made, older, newer };
}

test("a rollback deletes proxroll's newer snapshot instead of refusing, and its plan says so", async () => {
  const { world, guest, type, older, newer } = await updateTwice();
  assert.ok((await type('rollback', '120', '--snapshot', older, '--dry-run')).includes(`loses proxroll's newer snapshot ${newer}`));
  await type('rollback', '120', '--snapshot', older, '--yes');
  assert.deepEqual([guest.rolledBackTo, guest.snapshots, world.contents.listLost()], [older, [older], []]);
});

test('a save stays readable when a later rollback deletes the snapshot that it needs', async () => {
  const { site, world, guest, type, listSaves, older, newer } = await updateTwice();
  await type('rollback', '120', '--yes');
  assert.equal(guest.rolledBackTo, newer);
  await site.program.clock.pass(3_600_000);
  await type('rollback', '120', '--snapshot', older, '--yes');
  assert.deepEqual([guest.rolledBackTo, guest.snapshots, listSaves().length, world.contents.listLost()], [older, [older], 2, []]);
  assert.match(await type('saves', '120'), new RegExp(`origin=\\S+@${older} .*disk-0@${older}\\b.* zfs receive -F .*disk-0@${newer}`));
});

test("somebody else's newer snapshot still refuses the rollback, and the advice names only that one", async () => {
  const { site, guest, older, newer } = await updateTwice();
  guest.snapshots = [...guest.snapshots, 'mine'];
  const { out, err } = await site.program.calls(['rollback', '120', '--snapshot', older, '--yes']);
  assert.match(flatten(out + err), /pct delsnapshot 120 mine/);
  assert.ok(!flatten(out + err).includes(newer));
  assert.deepEqual([guest.rolledBackTo, guest.snapshots], [undefined, [older, newer, 'mine']]);
});
