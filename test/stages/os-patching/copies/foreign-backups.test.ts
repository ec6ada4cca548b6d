/** Tests a broken guest whose way back is a backup of its owner, whose job keeps only the last one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../../../engine/records/nightly-site.ts';

async function createSite({ breaks = true, isProtected = false } = {}) {
  const more = { config: { mp0: '/mnt/media,mp=/media' }, backup: { storage: 'usb', ageMs: 0, protected: isProtected } };
  const site = await NightlySite.create(
    { 110: buildContainer('films', { pending: [securityFix] }, more) },
    'guests.patch: { all: { snapshot: if-possible, backup: usb } }',
  );
  const { program } = site;
  const { world, clock } = program;
  const [first = assert.fail()] = world.backups.all;
  if (breaks) site.breakAtNextUpgrade(110);
  await site.passNights();
  const passDay = async (): Promise<void> => {
    const job = ['vzdump', '110', '--storage', 'usb', '--prune-backups', 'keep-last=1'] as const;
    assert.equal((await clock.drive(world.log.withoutRecordingCommands(() => world.execute(world.node('pve1'), job)))).exitCode, 0);
    await site.passNights();
  };
  return { site, program, world, first, passDay, isKept: () => world.backups.all.includes(first) };
}

test('protects that backup, so that the guest can still be taken back days later, and releases it then', async () => {
  const { site, program, world, passDay, isKept } = await createSite();
  await passDay();
  await passDay();
  assert.equal(isKept(), true);
  const changes = (await program.calls(['changes'])).out.replaceAll(/\s+/g, ' ');
  assert.match(changes, /your own backup, protected until the guest is repaired/);
  assert.doesNotMatch(changes, /pvesm free/);
  assert.equal((await program.calls(['rollback', 'films', '--yes'])).exit, 0);
  await program.ends();
  assert.equal(world.guest(110).inside?.apt.installed.get('libexpat1'), securityFix.from);
  await site.passNights();
  await passDay();
  assert.equal(isKept(), false);
});

test('releases it after a repair by hand', async () => {
  const { site, program, first } = await createSite();
  assert.equal(first.isProtected, true);
  site.repair(110);
  await program.calls(['updates', '--refresh']);
  await site.passNights();
  assert.equal(first.isProtected, false);
});

test('leaves a protection that the owner has set', async () => {
  const { site, program, first } = await createSite({ isProtected: true });
  site.repair(110);
  await program.calls(['updates', '--refresh']);
  await site.passNights(2);
  assert.equal(first.isProtected, true);
});

test('does not touch it after a good update', async () => {
  assert.equal((await createSite({ breaks: false })).first.isProtected, false);
});
