import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, FailingSite } from '../../lasting-failures/site.ts';
import { buildContainer, NightlySite } from '../../../engine/records/nightly-site.ts';

const vzdumpConf = '#exclude-path: PATHLIST\nexclude-path: /var/lib/docker "/srv/my films"\n exclude-path:*.iso\n';

test('the plan and the restore advice name what vzdump.conf excludes, and an approval stays valid', async () => {
  const site = await FailingSite.create([{ pending: [app] }], 'snapshot: false, backup: usb', ['app=4']);
  const readDigest = async (): Promise<string> => /"digest": ?"(\w+)"/.exec(await site.print('plan', '--json'))?.[1] ?? assert.fail();
  const digest = await readDigest();
  site.program.world.node('pve1').files.set('/etc/vzdump.conf', vzdumpConf);
  assert.match(await site.print('plan'), /not in the backup: \/var\/lib\/docker "\/srv\/my films" \*\.iso \(vzdump\.conf\)/);
  assert.equal(await readDigest(), digest);
  await site.passNights(1);
  assert.match(await site.print('status', '--verbose'), /the backup lacks \/var\/lib\/docker/);
});

for (const [snapshot, conf, job, expected] of [
  [false, '', { excludesPaths: true }, 'its backup job'],
  [false, vzdumpConf, {}, '/etc/vzdump.conf on pve1'],
  [false, '', {}, undefined],
  [true, vzdumpConf, { excludesPaths: true }, undefined],
] as const)
  test(`with backups.newest and snapshot: ${snapshot}, the plan warns of exclusions in ${expected ?? 'nothing'}`, async () => {
    const site = await FailingSite.create([{ pending: [app] }], `snapshot: ${snapshot}`, [], 'backups.newest: 2d');
    const { world, clock } = site.program;
    const firstMs = clock.now() + 60_000;
    world.node('pve1').files.set('/etc/vzdump.conf', conf);
    world.backupJobs.add({ storage: 'usb', findNextStartMs: (atMs) => (atMs < firstMs ? firstMs : firstMs + 86_400_000), ...job });
    await clock.pass(3_600_000);
    assert.equal(/exclude-path is set in (its backup job|\S+ on pve1)/.exec(await site.print('plan'))?.[1], expected);
  });

for (const [kind, config, expected] of [
  ['lxc', { mp0: '/tank/films,mp=/films' }, 'mp0 (/tank/films)'],
  ['lxc', { mp0: 'zfs:subvol-110-disk-1,mp=/srv,size=1G' }, 'mp0 (no backup=1)'],
  ['lxc', { mp0: 'zfs:subvol-110-disk-1,mp=/srv,backup=1,size=1G' }, undefined],
  ['qemu', { agent: '1', scsi1: 'zfs:vm-110-disk-1,backup=0,size=1G' }, 'scsi1 (backup=0)'],
] as const)
  test(`with backups.newest, the plan says that the backup leaves out ${expected ?? 'nothing'}, and the guest is patched`, async () => {
    const guest = buildContainer('media', { pending: [app] }, { kind, config, backup: { storage: 'usb', ageMs: 0 } });
    const site = await NightlySite.create(
      { 110: guest },
      'guests.patch: { all: { snapshot: false } }\nbackups.newest: 2d',
      'targets: [media]',
    );
    const { out } = await site.program.calls(['plan']);
    assert.equal(/it excludes (\w+ \(.*?\))/.exec(out)?.[1], expected, out);
    await site.passNights();
    assert.equal(site.program.world.guest(110).inside?.apt.installed.get('app'), '4');
  });
