/** Tests a server as the installer leaves it, whose only backup storage is on its root file system. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { gib } from '../../src/model/text/format.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';

/** With volumes on both ZFS and LVM-thin, only a backup can save a guest. */
const mixed = { config: { mp0: 'thin:vm-110-disk-1,mp=/srv,backup=1,size=1G' } };
const bindMount = { config: { mp0: '/rpool/films,mp=/films' } };

/** `local` has 150 of 200 GiB free, and must keep 30. A guest on ZFS holds a quarter of its disk's size. */
async function createSite(config: string, specs: Record<string, Partial<GuestSpec>> = { scans: {} }) {
  const guests = Object.entries(specs).map(
    ([name, spec], index) => [110 + index, buildContainer(name, { pending: [securityFix] }, spec)] as const,
  );
  const site = await NightlySite.create(Object.fromEntries(guests), config, undefined, [], {
    storages: {
      local: { type: 'dir', content: 'iso,vztmpl,backup', totalBytes: 200 * gib, usedBytes: 50 * gib },
      zfs: { type: 'zfspool', content: 'images,rootdir', totalBytes: 4000 * gib },
      thin: { type: 'lvmthin', content: 'images,rootdir' },
      usb: { type: 'dir', content: 'iso' },
      shared: { type: 'nfs', content: 'iso' },
    },
  });
  const { program } = site;
  const { world } = program;
  // The site's schedule names the containers, which would keep the suggestion from adding them.
  if (config === '') program.config = 'time_zone: UTC\n';
  return {
    site,
    program,
    world,
    print: async (...argv: readonly string[]): Promise<string> => (await program.calls([...argv])).out,
    fillLocal: (bytes: number): void => void world.storages.write('local', world.node('pve1'), bytes),
    listBackups: (): readonly string[] => world.backups.all.map(({ vmid, storage }) => `${vmid} on ${storage}`),
    hasUpdate: (): boolean => world.guest(110).inside?.apt.installed.get(securityFix.name) === securityFix.to,
  };
}

const unwrap = (text: string): string => text.replaceAll(/\s+/g, ' ');
const withLocal = 'guests.patch: { all: { snapshot: if-possible, backup: local } }';

test('the suggestion lets a rollback save to local', async () => {
  const { site, program, print, listBackups, hasUpdate } = await createSite('', { scans: mixed });
  program.config += await print('config', 'suggest');
  assert.doesNotMatch(await print('plan'), /cannot be saved/);
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.deepEqual([hasUpdate(), listBackups()], [false, ['110 on local']]);
});

test("the suggestion names local for a guest whose data fits with room to spare, whatever its disk's size", async () => {
  const database = { inside: { services: ['postgresql.service'] } };
  const { print } = await createSite('', {
    scans: {},
    small: { ...database, diskBytes: 460 * gib },
    large: { ...database, diskBytes: 500 * gib },
    films: { ...bindMount, diskBytes: 500 * gib },
  });
  const suggestion = await print('config', 'suggest');
  assert.match(suggestion, /type:ct: \{ snapshot: if-possible, backup: local \}/);
  assert.match(suggestion, /small: \{ snapshot: keep, backup: local \}/);
  assert.match(suggestion, /large: \{ snapshot: keep \}/);
  assert.match(suggestion, /films: \{ snapshot: false, backup: false \} # unprotected/);
});

test('the suggestion leaves out a local that is short already', async () => {
  const { print, fillLocal } = await createSite('');
  fillLocal(121 * gib);
  assert.match(await print('config', 'suggest'), /type:ct: \{ snapshot: if-possible \}/);
});

const outsideBackups = { config: { mp0: 'thin:vm-110-disk-1,mp=/srv,size=1G' } };

for (const [title, config, spec, expected] of [
  ['has no backup setting', 'guests.patch: { scans: { snapshot: true } }', mixed, /has no backup setting/],
  ['is too large for local', withLocal, { ...mixed, diskBytes: 500 * gib }, /root file system of pve1.*may take 12\d GiB/],
  ['is too slow to save', withLocal, { ...mixed, diskBytes: 472 * gib }, /more than 10 min/],
  ['has a volume outside backups', withLocal, outsideBackups, /would lack mp0/],
] as const)
  test(`a guest that ${title} is left to its owner, as its plan has said`, async () => {
    const { site, world, print, hasUpdate } = await createSite(config, { scans: spec });
    const plan = unwrap(await print('plan'));
    assert.match(plan, /rollback by hand, because it cannot be saved first/);
    assert.match(plan, expected);
    site.breakAtNextUpgrade(110);
    await site.passNights();
    assert.deepEqual([hasUpdate(), world.guest(110).up, world.guest(110).rolledBackTo], [true, true, undefined]);
    assert.match(unwrap(JSON.stringify(site.messages.at(-1))), expected);
  });

test('a request is refused until its backup lacks nothing, or with --no-save', async () => {
  const { site, program, hasUpdate } = await createSite(withLocal, { scans: outsideBackups });
  site.breakAtNextUpgrade(110);
  await site.passNights();
  const { exit, out, err } = await program.calls(['rollback', 'scans', '--yes']);
  assert.deepEqual([exit, hasUpdate()], [3, true]);
  assert.match(unwrap(out + err), /cannot be saved, so it was not rolled back.*would lack mp0.*include that in its backups.*--no-save/i);
});

test('a save does not take the room that local has lost since the plan', async () => {
  const { site, program, fillLocal, listBackups, hasUpdate } = await createSite(withLocal, { scans: mixed });
  program.onRunEvent = (event) => void (event.type === 'step.done' && event.step.endsWith('/snapshot') && fillLocal(119 * gib));
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.deepEqual([hasUpdate(), listBackups()], [true, []]);
  assert.match(
    program.log,
    /cannot be saved, because storage local is on the root file system of pve1, which has 31 GiB free and must keep 30 GiB/,
  );
});

test('a guest without snapshots is skipped if its backup could fill local, however small its last one was', async () => {
  const lastBackup = { backup: { storage: 'local', ageMs: 72 * 3_600_000 }, archiveBytes: gib };
  const { site, program, listBackups, hasUpdate } = await createSite(withLocal, {
    films: { ...bindMount, ...lastBackup, diskBytes: 500 * gib },
  });
  await site.passNights();
  assert.deepEqual([hasUpdate(), listBackups()], [false, ['110 on local']]);
  assert.match(program.log, /root file system of pve1.*may take 125 GiB/);
});

// The node's root file system has 70 of 100 GiB free.
for (const [title, usedGib, isSpared] of [
  ['is spared if its disk is not mounted', 27, true],
  ['on another disk of the same size may be filled', 40, false],
] as const)
  test(`a folder ${title}`, async () => {
    const storages = { usb: { type: 'dir', content: 'backup', totalBytes: 100 * gib, usedBytes: usedGib * gib } } as const;
    const guests = { 110: buildContainer('scans', { pending: [securityFix] }, { ...bindMount, diskBytes: 230 * gib }) };
    const { program } = await NightlySite.create(guests, withLocal.replace('local', 'usb'), undefined, [], { storages });
    assert.equal(/storage usb is on the root file system/.test(unwrap((await program.calls(['plan'])).out)), isSpared);
  });

test('a person hears beforehand how long the save of a container on LVM-thin may take, and if local has no room for it', async () => {
  const { site, print, fillLocal } = await createSite(withLocal, { films: { ...bindMount, storage: 'thin', diskBytes: 200 * gib } });
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.match(
    unwrap(await print('rollback', 'films', '--dry-run')),
    /down for that whole backup, which may take 4 min 16 s on a quick storage/,
  );
  fillLocal(60 * gib);
  await site.program.clock.pass(60_000);
  const { err } = await site.program.calls(['rollback', 'films', '--dry-run']);
  assert.match(unwrap(err), /cannot be saved, so it was not rolled back.*storage local is on the root file system/);
});
