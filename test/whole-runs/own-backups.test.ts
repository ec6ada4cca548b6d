/** The backup before an update is always proxroll's own, and goes only where its owner has sent the guest. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { Owner } from '../docs/manual/owner.ts';
import { container, listUpgrades } from '../docs/manual/sites.ts';

const flatten = (text: string): string => text.replaceAll(/\s+/g, ' ');
const setup = 'proxroll setup --guests yes --nodes manual --applications no --messages root';
const eveningJob = { storage: 'usb', schedule: '21:00', afterMs: 15 * 3_600_000 };

/** The container has a bind mount, so its way back is a backup. It is day 4, and the first run begins on day 5 at 03:00. */
async function install(more: Partial<WorldSpec>, pool: 'lvmthin' | 'zfspool' = 'lvmthin') {
  const usb = { type: 'dir', content: 'backup', pruneBackups: 'keep-last=1' } as const;
  const storages = { guests: { type: pool, content: 'images,rootdir' }, usb, shared: { nodes: [] } };
  const guests = { 103: container('films', {}, { storage: 'guests', backup: 'none', config: { mp0: '/srv/data,mp=/data' } }) };
  const owner = await Owner.install({ nodes: { pve1: {} }, storages, guests, ...more }, []);
  const listOwn = () => owner.world.backups.all.filter((backup) => backup.owner === 'proxroll');
  return { owner, world: owner.world, listOwn };
}

test("a guest that fails after its update keeps its way back, whatever the owner's job prunes", async () => {
  const { owner, world, listOwn } = await install({ backupJobs: [eveningJob] });
  await owner.type(setup);
  await owner.waitUntil(5, '05:00');
  const [backup] = listOwn();
  Object.assign(world.guest(103).inside ?? {}, { services: [], failedUnits: ['films.service'] });
  await owner.waitUntil(6, '22:00');
  assert.ok(backup !== undefined && listOwn().includes(backup));
  assert.match(flatten(owner.mails.find(({ text }) => text.includes('is down'))?.text ?? ''), /since 03:0\d.*proxroll rollback 103/);
  assert.deepEqual(
    world.backups.all.filter((one) => one.owner === 'user' && one.isProtected),
    [],
  );
});

const encrypted = { nodes: { pve1: { zfs: 'healthy', zfsPools: ['guests'], unlocked: ['zfs guests'] } } } as const;

for (const [what, site, why] of [
  ['an encrypted guest', encrypted, 'it is on encrypted storage'],
  ['an excluded guest', { backupJobs: [{ ...eveningJob, exclude: [103] }] }, 'a backup job of yours excludes it'],
] as const) {
  test(`setup chooses no storage for ${what}, and says how to name one`, async () => {
    const { owner, listOwn } = await install(site, 'zfspool');
    await owner.type(setup);
    assert.match(owner.program.config, new RegExp(`films: \\{ snapshot: false, backup: false \\} # unprotected: .*${why}; for a backup`));
    await owner.waitUntil(5);
    assert.deepEqual([listOwn(), listUpgrades(owner, 'films').length], [[], 1]);
  });

  test(`${what} is skipped until an entry of its own names the storage of its group`, async () => {
    const { owner, listOwn } = await install(site, 'zfspool');
    const group = 'guests:\n  patch:\n    type:ct: { backup: usb }\n';
    owner.program.config = group;
    const plan = flatten(await owner.type('proxroll plan'));
    assert.ok(plan.includes(`${why}, and you have not named storage usb for its backups`), plan);
    assert.ok(plan.includes('add this line under guests.patch: 103: { name: films, backup: usb }'), plan);
    owner.program.config = `${group}    103: { name: films, backup: usb }\n`;
    await owner.type('proxroll run 103 --yes');
    assert.equal(listOwn().length, 1);
  });
}

test('a storage that an earlier setup has chosen for an encrypted guest counts only once its owner confirms it', async () => {
  const { owner } = await install(encrypted, 'zfspool');
  const written = `# Written by "proxroll setup". Repeated sections are merged. For the meaning of a key, run: proxroll explain KEY

# Not suggested again, even if you delete their lines: type:ct, 103/films

guests:
  patch:
    films: { snapshot: keep, backup: usb } # may have a database`;
  owner.program.config = written;
  assert.match(
    flatten(await owner.type('proxroll plan')),
    /end the line that setup has written for guests\.patch\.films \(\S+:7\) with "# confirmed"/,
  );
  owner.program.config = `${written} # confirmed`;
  assert.doesNotMatch(await owner.type('proxroll plan'), /encrypted storage/);
});
