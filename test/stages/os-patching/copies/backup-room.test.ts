/** Tests a server whose only backup storage, `local`, has room for few of proxroll's backups. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../../sim/packages/apt.ts';
import { GiB } from '../../../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';

/** A backup takes 8 GiB, and `local` can spare 20. */
async function createSite(vmids: readonly number[], withSnapshots: readonly number[] = []) {
  const build = (vmid: number) => {
    const config = {
      rootfs: `zfs:subvol-${vmid}-disk-0,size=8G`,
      ...(withSnapshots.includes(vmid) ? {} : { mp0: '/mnt/media,mp=/media' }),
    };
    return [vmid, buildContainer(`app${vmid}`, {}, { config, archiveBytes: 8 * GiB, thickDataBytes: 8 * GiB })] as const;
  };
  const site = await NightlySite.create(
    Object.fromEntries(vmids.map(build)),
    'guests.patch: { all: { snapshot: if-possible, backup: local } }\nkeep_snapshot_days: 3',
    undefined,
    [],
    {
      nodes: { pve1: { storageRoom: { local: { totalBytes: 200 * GiB, freeBytes: 50 * GiB } } } },
      storages: { local: { type: 'dir', content: 'backup' } },
    },
  );
  const { world } = site.program;
  const patch = async (vmid: number, { breaks = false, name = securityFix.name } = {}): Promise<boolean> => {
    const inside = world.guest(vmid).inside ?? assert.fail();
    publishPackages(inside, [{ ...securityFix, name }]);
    if (breaks) site.breakAtNextUpgrade(vmid);
    await site.passNights();
    return inside.apt.installed.get(name) === securityFix.to;
  };
  const print = async (...argv: string[]): Promise<string> => (await site.program.calls(argv)).out.replaceAll(/\s+/g, ' ');
  return { site, world, patch, print, listBackups: () => world.backups.all.map(({ vmid }) => vmid) };
}

test("deletes the oldest backup from before a good update to make room for another guest's", async () => {
  const { patch, listBackups } = await createSite([110, 111, 112]);
  assert.deepEqual([await patch(110), await patch(111), await patch(112)], [true, true, true]);
  assert.deepEqual(listBackups(), [111, 112]);
});

test("lets the guest's own last backup give way first", async () => {
  const { patch, listBackups } = await createSite([110, 111]);
  assert.deepEqual([await patch(110), await patch(111), await patch(111, { name: 'libxml2' })], [true, true, true]);
  assert.deepEqual(listBackups(), [110, 111]);
});

test('keeps the way back of broken guests, and names those backups to the guest that it skips', async () => {
  const { patch, print, listBackups } = await createSite([110, 111, 112]);
  await patch(110, { breaks: true, name: 'liba' });
  await patch(111, { breaks: true, name: 'libb' });
  assert.equal(await patch(112), false);
  assert.deepEqual(listBackups(), [110, 111]);
  assert.match(await print('plan'), /proxroll's own backups take 16(\.0)? GiB there\. To list them: proxroll changes/);
});

test('makes room for the save before a rollback', async () => {
  const { site, world, patch, print } = await createSite([111, 112]);
  await patch(111);
  await patch(112);
  await print('rollback', '112', '--yes');
  await site.program.ends();
  assert.deepEqual(
    world.backups.all.map(({ vmid, notes = '' }) => `${vmid} ${notes.split(' of ')[0]}`),
    ['112 before the updates', '112 before the rollback'],
  );
  world.storages.write('local', world.node('pve1'), 10 * GiB);
  assert.equal(await patch(111, { name: 'libother' }), false);
  assert.match(await print('status', '--verbose'), /The saves of rollbacks take 8 GiB there\. To delete them: proxroll saves 112 --delete/);
});

test('rehearses the turn for which room will be made', async () => {
  const { site, world, patch, print } = await createSite([110, 111, 112]);
  await patch(110);
  await patch(111);
  await site.passNights();
  publishPackages(world.guest(112).inside ?? assert.fail(), [securityFix]);
  world.storages.write('local', world.node('pve1'), 6 * GiB);
  await print('updates', '--refresh');
  assert.match(await print('rehearse', '112'), /app112\)\/vzdump: done/);
});
