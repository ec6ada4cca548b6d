import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { Owner } from '../../docs/manual/owner.ts';
import { container, pending } from '../../docs/manual/sites.ts';
import { buildContainer, NightlySite, securityFix } from '../../engine/records/nightly-site.ts';

const gib = 2 ** 30;
const flatten = (text: string): string => text.replaceAll(/\s+/g, ' ');

/** The guest is patched on day 5 at 03:00, and rolled back at noon. With a bind mount, its copies are backups. */
async function rollBack(kind: 'snapshot' | 'backup', more: Partial<WorldSpec> = {}) {
  const config = kind === 'backup' ? { mp0: '/srv/data,mp=/data' } : {};
  const storages = {
    guests: { type: 'lvmthin', content: 'images,rootdir' },
    usb: { type: 'dir', content: 'backup' },
    shared: { nodes: [] },
  };
  const guests = { 103: container('films', {}, { storage: 'guests', backup: 'none', config }) };
  const owner = await Owner.install({ nodes: { pve1: { pending } }, guests, ...more, storages: { ...storages, ...more.storages } }, []);
  await owner.type('proxroll setup --guests yes --nodes schedule --applications no --messages root');
  await owner.waitUntil(5);
  await owner.type('proxroll rollback 103 --yes');
  await owner.type('proxroll reject --lift --machine 103');
  await owner.type('proxroll run 103 --yes');
  const { world } = owner;
  const listSaves = (): readonly string[] => [
    ...world.guest(103).snapshots.filter((name) => name.endsWith('-saved')),
    ...world.backups.all.filter(({ notes = '' }) => notes.startsWith('before the rollback')).map((one) => world.backups.getVolid(one)),
  ];
  assert.equal(listSaves().length, 1);
  return { owner, world, listSaves, name: listSaves()[0] ?? '' };
}

for (const kind of ['snapshot', 'backup'] as const) {
  test(`a save in a ${kind} outlasts its week, is mentioned without a warning, and goes with one command`, async () => {
    const { owner, listSaves, name } = await rollBack(kind);
    await owner.waitUntil(13);
    assert.deepEqual(listSaves(), [name]);
    const line = /ct 103 \(films\) has 1 save from its rollback on [^.]+\. When you no longer need it, run: proxroll saves 103 --delete/;
    assert.match(flatten(await owner.type('proxroll status')), line);
    assert.equal(owner.mails.filter(({ text }) => line.test(flatten(text))).length, 1);
    const status = JSON.parse(await owner.type('proxroll status --json')) as {
      saves: { vmid: number; count: number }[];
      problems?: unknown;
    };
    assert.deepEqual([status.saves.map(({ vmid, count }) => [vmid, count]), status.problems], [[[103, 1]], undefined]);
    assert.match(
      flatten(await owner.type('proxroll saves films')),
      kind === 'backup' ? /\d [MG]iB .* pct restore NEW_VMID usb:/ : /lvcreate /,
    );
    assert.match(await owner.type('proxroll saves 103 --delete', 0, ['n']), /Nothing was deleted/);
    assert.deepEqual(listSaves(), [name]);
    assert.match(await owner.type('proxroll saves 103 --delete', 0, ['y']), /Deleted /);
    assert.deepEqual(listSaves(), []);
    assert.doesNotMatch(await owner.type('proxroll status'), /save/);
  });

  test(`a save in a ${kind} that its owner deletes in Proxmox VE is forgotten`, async () => {
    const { owner, name } = await rollBack(kind);
    if (kind === 'snapshot') await owner.runOnNode('pve1', ['pct', 'delsnapshot', '103', name]);
    else {
      await owner.runOnNode('pve1', ['pvesh', 'set', `/nodes/pve1/storage/usb/content/${name}`, '--protected', '0']);
      await owner.runOnNode('pve1', ['pvesm', 'free', name]);
    }
    assert.equal((await owner.type('proxroll saves')).trim(), 'No guest has a save.');
    await owner.type('proxroll updates --refresh');
    assert.doesNotMatch(await owner.type('proxroll status'), /proxroll saves/);
  });
}

test('the save of a destroyed guest is still listed, and can be deleted', async () => {
  const { owner, world } = await rollBack('backup');
  world.guests.delete(world.guest(103));
  await owner.type('proxroll updates --refresh');
  assert.match(flatten(await owner.type('proxroll status')), /The destroyed ct 103 \(films\) has 1 save/);
  await owner.type('proxroll saves 103 --delete --yes');
  assert.equal(world.backups.all.filter(({ notes = '' }) => notes.startsWith('before the rollback')).length, 0);
});

test('a save on a storage that runs short is a problem until it is deleted', async () => {
  const usb = { type: 'dir', content: 'backup', totalBytes: 1000 * gib, usedBytes: 920 * gib };
  const { owner } = await rollBack('backup', { storages: { usb } });
  await owner.type('proxroll updates --refresh');
  const warning = /[Ss]torage usb is running short of space, and holds what its rollbacks have saved/;
  assert.match(flatten(await owner.type('proxroll status --verbose', 6)), warning);
  await owner.type('proxroll saves 103 --delete --yes');
  assert.doesNotMatch(flatten(await owner.type('proxroll status --verbose')), warning);
});

test('deletes nothing beside a run that is at work', async () => {
  const { owner, world, listSaves } = await rollBack('snapshot');
  owner.repositories.publishSecurityFix('liba', [world.guest(103).inside ?? assert.fail()]);
  await owner.waitUntil(6, '03:01');
  assert.match(await owner.type('proxroll saves 103 --delete --yes', 5), /nothing was deleted, because proxroll is at work/);
  assert.equal(listSaves().length, 1);
});

test('a saved snapshot is found again after the records and the journals are lost', async () => {
  const { owner, world, name } = await rollBack('snapshot');
  const { files } = owner.program.disk;
  for (const path of files.keys()) if (path.startsWith('runs/') || path.endsWith('machines.json')) files.delete(path);
  owner.repositories.publishSecurityFix('liba', [world.guest(103).inside ?? assert.fail()]);
  await owner.waitUntil(6);
  assert.ok((await owner.type('proxroll saves')).includes(`saved 2026-03-31 12:00 UTC+2 in snapshot ${name}`));
});

test('refuses to delete without a guest, or for a guest that it does not know', async () => {
  const { owner, listSaves } = await rollBack('snapshot');
  assert.match(await owner.type('proxroll saves --delete --yes', 2), /--delete needs a guest/);
  assert.match(await owner.type('proxroll saves flims --delete --yes', 2), /knows no guest flims/);
  assert.match(await owner.type('proxroll saves 103 --delete --json', 2), /needs a confirmation/);
  assert.equal(listSaves().length, 1);
});

test('lists a save while its run is interrupted, and does not delete it then', async () => {
  const site = await NightlySite.create({ 110: buildContainer('wiki', { pending: [securityFix] }) }, 'guests.patch: { wiki: true }');
  const { program } = site;
  await program.calls(['updates', '--refresh']);
  const before = new Map(program.disk.files);
  site.breakAtNextUpgrade(110);
  await site.passNights();
  // This is the state folder as a power cut before the guest's start would have left it.
  const [path = '', journal = ''] = [...program.disk.files].find(([name]) => name.endsWith('/journal.jsonl')) ?? [];
  const lines = journal.split('\n');
  const end = lines.findIndex((line) => line.includes('"step.started"') && line.includes('/start"'));
  program.disk.files.clear();
  for (const [name, text] of before.set(path, `${lines.slice(0, end).join('\n')}\n`)) program.disk.files.set(name, text);
  assert.match((await program.calls(['saves', '110'])).out, /saved .* in ZFS dataset proxroll-save-110/);
  assert.match((await program.calls(['saves', '110', '--delete', '--yes'])).out, /stays: its rollback has not been finished/);
});
