/** Sequences of runs that tempt proxroll to forget a broken guest. The invariant judges each run and each refresh. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCrashLoop } from '../../../sim/faults/crashing-service.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';
import { enforceBrokenGuestInvariant } from './broken-guest-invariant.ts';
import { buildContainer, securityFix } from './nightly-site.ts';

const buildUpdate = (name: string) => ({ name, from: '1', to: '2', origin: 'Debian:13/stable' });
const bindMount = { config: { mp0: '/srv/films,mp=/films' } };

async function createSite(schedules = 'nightly: { schedule: daily 03:00, targets: type:ct }') {
  const program = await SimulatedProgram.make({
    world: {
      nodes: { pve1: {} },
      storages: { zfs: { type: 'zfspool', content: 'images,rootdir' }, usb: { type: 'dir', content: 'backup' } },
      guests: {
        110: buildContainer(
          'media',
          { services: ['cron.service', 'media.service'], pending: [securityFix, buildUpdate('media')] },
          bindMount,
        ),
        111: buildContainer('wiki', { pending: [buildUpdate('nano')] }, bindMount),
      },
    },
    ownNode: 'pve1',
    config: `time_zone: UTC\nguests.patch: { type:ct: { snapshot: if-possible, backup: usb } }\nschedules: { ${schedules} }`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  enforceBrokenGuestInvariant(program, { includesWebUi: true });
  const { world, clock } = program;
  const media = world.guest(110).inside ?? assert.fail();
  const breakWithUpdate = (): void =>
    void world.log.listen(({ event }) => {
      if (event.type === 'package.changed' && event.name === 'media')
        Object.assign(media, { services: ['cron.service'], failedUnits: ['media.service'] });
    });
  /** The days are those of March 2026, whose second Sunday is the 8th. */
  const fireTimer = async (day: number, hour = 3): Promise<void> => {
    await clock.pass(Date.UTC(2026, 2, day, hour) - clock.now());
    world.node('pve1').sickUnits.set('proxroll.timer', 'active');
    program.startedByTimer = true;
    do await program.runs();
    while (program.disk.files.delete('next-schedule'));
    program.startedByTimer = false;
  };
  const patchAgain = async (day: number): Promise<void> => {
    publishPackages(media, [{ ...securityFix, name: `tool${day}` }]);
    await fireTimer(day);
    await clock.pass(6 * 3_600_000);
    await program.calls(['updates', '--refresh']);
  };
  const listBackupDays = (): readonly number[] =>
    world.backups.all.flatMap(({ vmid, atMs }) => (vmid === 110 ? new Date(atMs).getUTCDate() : []));
  return { program, media, breakWithUpdate, fireTimer, patchAgain, listBackupDays };
}

test('nightly runs keep the backup of a guest that a waiting monthly run has broken', async () => {
  const site = await createSite(
    'nightly: { schedule: daily 03:00, targets: type:ct, upgrade: security }, monthly: { schedule: second sunday 04:00, windows: sun 04:00-04:14 }',
  );
  site.breakWithUpdate();
  await site.fireTimer(8);
  await site.fireTimer(8, 4);
  assert.deepEqual(site.media.failedUnits, ['media.service']);
  for (const day of [10, 12]) await site.patchAgain(day);
  assert.match((await site.program.calls(['status'])).out, /window\.closed/);
  assert.equal(site.listBackupDays()[0], 8);
});

test('a broken guest keeps its good backup while it is excluded, and afterwards', async () => {
  const { program, ...site } = await createSite();
  const { config } = program;
  site.breakWithUpdate();
  await site.fireTimer(2);
  program.config = config.replace('{ type:ct:', '{ media: never, type:ct:');
  await program.calls(['updates', '--refresh']);
  await site.fireTimer(3);
  const { out, exit } = await program.calls(['status', '--verbose']);
  program.config = config;
  for (const day of [4, 6]) await site.patchAgain(day);
  assert.deepEqual(site.listBackupDays(), [2, 6]);
  assert.match(out, /ct 110 \(media\): needs repair, no longer watched/);
  assert.equal(exit, 0);
});

test('a service that runs for three seconds in every thirteen never counts as repaired', async () => {
  const site = await createSite();
  startCrashLoop(site.program.world, site.media, { name: 'media.service', package: 'media', upMs: 3000, downMs: 10_000 });
  for (const day of [2, 4, 6]) await site.patchAgain(day);
  assert.deepEqual(site.listBackupDays(), [2, 6]);
});
