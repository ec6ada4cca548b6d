import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listGuestVolumes } from '../../../../sim/cluster/pools.ts';
import { publishPackages } from '../../../../sim/packages/apt.ts';
import type { GuestSpec } from '../../../../sim/world/spec.ts';
import { NightlySite } from '../../../engine/records/nightly-site.ts';
import { asVm, buildThinGuest, PoolSite, update } from '../storage/pool-site.ts';
import { container, installUnattended } from '../../../engine/schedules/unattended-site.ts';

const hourMs = 3_600_000;
const setting = 'keep_snapshot_days: 3';

function createSite(more: Partial<GuestSpec> = {}): Promise<PoolSite> {
  return PoolSite.create({ 110: buildThinGuest('web', more) }, 'snapshot: true', {}, setting);
}

async function createPatchedSite(): Promise<PoolSite> {
  const site = await createSite();
  await site.nights.passNights();
  assert.deepEqual(listDays(site), [2]);
  return site;
}

/** Returns the days of March from which the guest has a snapshot. */
function listDays({ program }: Pick<PoolSite, 'program'>, vmid = 110): readonly number[] {
  return program.world.guest(vmid).snapshots.map((name) => Number(name.slice(15, 17)));
}

async function install(site: PoolSite, name: string): Promise<void> {
  publishPackages(site.program.world.guest(110).inside ?? assert.fail(), [{ ...update, name }]);
  await site.nights.passNights();
}

async function checkAfter(site: PoolSite, hours: number): Promise<readonly number[]> {
  await site.program.clock.pass(hours * hourMs);
  await site.print('notify', 'plan');
  return listDays(site);
}

test('keeps the last two snapshots, and deletes each after three days without a run or a warning', async () => {
  const site = await createSite();
  assert.match(await site.print('plan'), /snapshot first \(kept for 3 days\)/);
  for (const name of ['one', 'two', 'three']) await install(site, name);
  assert.deepEqual(listDays(site), [3, 4]);
  assert.deepEqual([await checkAfter(site, 47), await checkAfter(site, 2), await checkAfter(site, 24)], [[3, 4], [4], []]);
  assert.deepEqual(site.listAlarms(), []);
  assert.doesNotMatch(await site.print('changes'), /delsnapshot/);
});

test('a run with nothing to install deletes an expired snapshot, also from a rebuilt record', async () => {
  const site = await createPatchedSite();
  assert.ok(site.program.disk.files.delete('inventory/machines.json'));
  for (let night = 0; night < 3; night++) site.nights.skipNight();
  await site.nights.passNights();
  assert.deepEqual([listDays(site), site.listAlarms()], [[], []]);
});

test('deletes a kept snapshot between runs when its pool runs short', async () => {
  const site = await createPatchedSite();
  site.fillTo(92);
  assert.deepEqual(await checkAfter(site, 1), []);
});

test('a run patches a guest on a pool that runs short, and keeps no snapshot there', async () => {
  const site = await createPatchedSite();
  site.fillTo(92);
  let during: readonly number[] = [];
  site.atUpgrade(() => (during = listDays(site)));
  await install(site, 'one');
  assert.deepEqual([during, listDays(site), site.listAlarms()], [[3], [], []]);
});

test('deletes kept snapshots before it skips a guest whose pool has filled since the plan', async () => {
  const site = await createPatchedSite();
  site.program.onRunEvent = (event) => {
    if (event.type === 'plan.made') site.fillTo(99.99);
    if (event.type === 'copy.checked' && event.copy.state === 'gone') site.fillTo(50);
  };
  await install(site, 'one');
  assert.deepEqual([listDays(site), site.listAlarms()], [[3], []]);
});

test('keeps no snapshot of a thick zvol, and the plan says so', async () => {
  const site = await createSite({ ...asVm, storage: 'zfs', thickDataBytes: 2 ** 30 });
  assert.match(await site.print('plan'), /not kept, because that is costly on storage zfs/);
  await site.nights.passNights();
  assert.deepEqual(site.describe(110), { isUp: true, hasDisks: true, isPatched: true, snapshots: 0 });
});

test('holds the snapshot beyond its days if the next refresh finds the guest broken', async () => {
  const site = await createPatchedSite();
  site.nights.setUnits(110, [], ['web.service']);
  await site.print('updates', '--refresh');
  assert.deepEqual(await checkAfter(site, 100), [2]);
});

test("deletes a stopped guest's snapshot, unless it is the only copy of a disk", async () => {
  const site = await createPatchedSite();
  const { world } = site.program;
  const guest = world.guest(110);
  world.guests.halt(guest, 'operator');
  const { volume } = listGuestVolumes(world, guest)[0] ?? assert.fail();
  volume.missingFor = guest.snapshots[0];
  assert.deepEqual(await checkAfter(site, 100), [2]);
  volume.missingFor = undefined;
  assert.deepEqual(await checkAfter(site, 1), []);
});

test('what a rollback has saved outlasts a week, even on a pool that runs short', async () => {
  const site = await createSite();
  site.nights.breakAtNextUpgrade(110);
  await site.nights.passNights();
  site.fillTo(92);
  assert.deepEqual([await checkAfter(site, 167), await checkAfter(site, 2)], [[2], [2]]);
});

test('a person rolls back to a kept snapshot, which then stays as long as the save that depends on it', async () => {
  const site = await PoolSite.create({ 110: buildThinGuest('web', { storage: 'zfs' }) }, 'snapshot: true, backup: usb', {}, setting);
  await site.nights.passNights();
  assert.deepEqual(await checkAfter(site, 24), [2]);
  await site.print('rollback', 'web', '--yes');
  await site.program.ends();
  await checkAfter(site, 169);
  assert.deepEqual(site.describe(110), { isUp: true, hasDisks: true, isPatched: false, snapshots: 1 });
  await site.print('saves', 'web', '--delete', '--yes');
  await site.nights.passNights();
  assert.equal(site.describe(110).snapshots, 0);
});

test('a drain deletes the snapshot of a guest whose disks it copies, and leaves that of one which stays', async () => {
  const site = await NightlySite.create(
    { 110: buildThinGuest('web', { ...asVm, on: 'pve2' }), 111: buildThinGuest('dns', { on: 'pve2' }) },
    `${setting}\nguests: { policy: { web: migrate-with-disks, dns: shutdown }, patch: { all: { snapshot: true } } }`,
    'targets: [type:ct, type:vm]',
    [],
    { nodes: { pve1: {}, pve2: {}, pve3: {} }, storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } } },
  );
  await site.passNights();
  assert.deepEqual(listDays(site), [2]);
  const { exit, out, err } = await site.program.calls(['drain', 'pve2', '--yes']);
  await site.program.ends();
  assert.equal(exit, 0, out + err);
  assert.notEqual(site.program.world.guest(110).node, 'pve2');
  assert.deepEqual([listDays(site), listDays(site, 111)], [[], [2]]);
});

test('the states that the search for a bad fix has saved do not push out the snapshot of a good night', async () => {
  const { world, repositories, until } = await installUnattended(
    {
      nodes: { pve1: {} },
      storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } },
      guests: { 110: { ...container('web', 'pve1'), storage: 'thin' } },
    },
    setting,
    'guests.patch: { all: { snapshot: true } }\nschedules: { nightly: { schedule: [daily 03:00], targets: [type:ct] } }',
  );
  const guest = world.guest(110);
  const inside = guest.inside ?? assert.fail();
  const names = ['liba', 'libb', 'libc', 'libd', 'libe', 'libf', 'libg', 'libh'];
  const listInstalled = (): readonly string[] => names.filter((name) => inside.apt.installed.get(name) !== '0.9-1');
  for (const name of names) repositories.publishSecurityFix(name, [inside]);
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed' && listInstalled().includes('liba'))
      Object.assign(inside, { services: [], failedUnits: ['web.service'] });
  });
  const savesOnGoodNights: number[] = [];
  for (let day = 11; day < 19; day++) {
    const [before, earlier] = [listInstalled().length, [...guest.snapshots]];
    await until(day, '08:00');
    if (listInstalled().length === before) continue;
    assert.equal(guest.snapshots.filter((name) => !earlier.includes(name) && !name.endsWith('-saved')).length, 1, `day ${day}`);
    savesOnGoodNights.push(guest.snapshots.filter((name) => name.endsWith('-saved')).length);
  }
  assert.ok(Math.max(...savesOnGoodNights) >= 4, `the good nights had ${savesOnGoodNights.join()} saved states`);
});

for (const ending of ['repair', 'acceptance'])
  test(`with snapshot: keep, the snapshot outlasts the ${ending}, and the message and status name it`, async () => {
    const site = await PoolSite.create({ 110: buildThinGuest('db', { tags: ['sql'] }) }, 'snapshot: keep', {}, setting);
    const { program, nights } = site;
    program.config = program.config.replace('all: {', '"tag:sql": {');
    nights.breakAtNextUpgrade(110);
    await nights.passNights();
    const [name] = program.world.guest(110).snapshots;
    const stays = new RegExp(`Snapshot ${name} of ct 110 \\(db\\) stays until you delete it`);
    assert.doesNotMatch(await site.print('status'), stays);
    nights.messages.length = 0;
    if (ending === 'repair') nights.repair(110);
    else await site.print('updates', '110', '--accept');
    await site.print('updates', '--refresh');
    await nights.passNights(2);
    const [message, ...repetitions] = nights.messages.filter(({ plain }) => plain?.some(({ headline }) => stays.test(headline)));
    assert.deepEqual(repetitions, []);
    assert.match(JSON.stringify(message?.facts), stays);
    assert.match(JSON.stringify(message?.plain), new RegExp(`pct delsnapshot 110 ${name}`));
    assert.doesNotMatch(JSON.stringify(message?.plain), /nothing more/);
    await install(site, 'one');
    assert.deepEqual(await checkAfter(site, 200), [2]);
    assert.match(await site.print('status'), stays);
    assert.match(await site.print('changes'), /kept until you delete it/);
    program.world.guest(110).snapshots = [];
    await site.print('updates', '--refresh');
    assert.doesNotMatch(await site.print('status'), stays);
  });

test('the backup before an update stays although later nights without a change have made others', async () => {
  const site = await PoolSite.create({ 110: buildThinGuest('web') }, 'snapshot: false, backup: usb, update: update-app', {}, setting);
  const { world } = site.program;
  const listBackupDays = (): readonly number[] =>
    world.backups.all.filter(({ owner }) => owner === 'proxroll').map(({ atMs }) => new Date(atMs).getUTCDate());
  await site.nights.passNights();
  Object.assign(world.guest(110).inside ?? {}, { updateCommand: { unchanged: true } });
  await site.nights.passNights(7);
  assert.deepEqual(listBackupDays(), [2, 9]);
  assert.match(await site.print('changes'), /for rolling its last update back/);
  await site.nights.passNights(7);
  assert.deepEqual(listBackupDays(), [2, 16]);
});

test('on ZFS, an update keeps its snapshot beside the one from before an open doubt', async () => {
  const site = await createSite({ storage: 'zfs' });
  const inside = site.program.world.guest(110).inside ?? assert.fail();
  const others = (units: readonly string[]): readonly string[] => units.filter((unit) => unit !== 'web.service');
  site.atUpgrade(() => Object.assign(inside, { services: others(inside.services), enabledServices: others(inside.enabledServices) }));
  await site.nights.passNights();
  assert.match(await site.print('changes'), /from before its open problem/);
  await install(site, 'one');
  assert.deepEqual([inside.apt.installed.get('one'), listDays(site)], [update.to, [2, 3]]);
});
