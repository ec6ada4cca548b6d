/** Nightly runs at 03:00 beside a backup job that begins at 02:00. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../records/nightly-site.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';

const [hourMs, dayMs] = [3_600_000, 86_400_000];
const window = "windows: ['mon-sun 03:00-05:00']";

async function createSite(hours: number, config = '', settings = 'snapshot: true'): Promise<NightlySite> {
  const guests = {
    110: buildContainer('files', { pending: [securityFix] }, { backupMs: hours * hourMs }),
    111: buildContainer('wiki', { pending: [securityFix] }, { backupMs: 60_000 }),
  };
  const site = await NightlySite.create(guests, `guests.patch: { all: { ${settings} } }\n${config}`);
  const firstMs = Date.UTC(2026, 2, 2, 2);
  const findNextStartMs = (atMs: number): number => firstMs + (Math.floor((atMs - firstMs) / dayMs) + 1) * dayMs;
  site.program.world.backupJobs.add({ storage: 'usb', findNextStartMs });
  return site;
}

function listPatched({ program }: NightlySite): readonly number[] {
  return program.world.guests.all.flatMap(({ vmid, inside }) =>
    inside?.apt.installed.get(securityFix.name) === securityFix.to ? vmid : [],
  );
}

async function readStatus({ program }: NightlySite): Promise<string> {
  return (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
}

test('a backup that fills the window postpones the guests of its job, and is reported once', async () => {
  const site = await createSite(3.2, window);
  await site.passNights();
  assert.deepEqual(listPatched(site), []);
  assert.match(await readStatus(site), /Open problem of ct 111 \(wiki\): not patched.*a backup lasts longer.* --accept 111\/backup-jobs/);
  assert.match(
    await readStatus(site),
    /Open problem of ct 110 \(files\): not patched.*its backup lasted longer.*move either the backup job/,
  );
  const count = site.messages.length;
  await site.passNights();
  assert.deepEqual(site.messages.slice(count), []);
});

test('without a window, a backup that ends five hours after the schedule postpones its guest, which is reported', async () => {
  const site = await createSite(6);
  await site.passNights();
  assert.deepEqual(listPatched(site), []);
  assert.match(await readStatus(site), /Open problem of ct 110 \(files\): not patched.*its backup lasted longer/);
});

test('patches a guest after its six-hour backup in a window, and the other one first', async () => {
  const site = await createSite(6, "windows: ['mon-sun 03:00-12:00']");
  await site.passNights();
  assert.deepEqual(listPatched(site), [110, 111]);
  assert.match(site.program.log, /ct 111 \(wiki\): done.*ct 110 \(files\): done/s);
});

test('a stale lock holds up no other guest', async () => {
  const site = await createSite(0.1, window);
  site.program.world.guest(110).lock = 'backup';
  await site.passNights();
  assert.deepEqual(listPatched(site), [111]);
  assert.match(await readStatus(site), /it stayed locked \(backup\).*pct unlock 110/);
});

test('waits only briefly for a stale lock from the second night on', async () => {
  const site = await createSite(0.1);
  site.program.world.guest(110).lock = 'backup';
  await site.passNights(2);
  assert.match(new Date(site.program.clock.now()).toISOString(), /^2026-03-03T03:0/);
  assert.match(await readStatus(site), /it stayed locked \(backup\).*pct unlock 110/);
});

test("makes its own backups right after the owner's job", async () => {
  const site = await createSite(0.1, '', 'snapshot: false, backup: usb');
  await site.passNights();
  assert.deepEqual(listPatched(site), [110, 111]);
  assert.equal(site.program.world.backups.all.filter(({ owner }) => owner !== 'user').length, 2);
});

for (const start of ['02:00', '03:01'])
  test(`a job from ${start} that fills the window is an open problem of its node`, async () => {
    const guests = { 110: buildContainer('files', {}, { backupMs: 6 * hourMs }) };
    const config = `guests: { policy: shutdown, patch: { all: true } }\n${window}`;
    const site = await NightlySite.create(guests, config, 'targets: [pve1, files], reboot: always');
    publishPackages(site.program.world.node('pve1'), [securityFix]);
    const firstMs = Date.parse(`2026-03-02T${start}Z`);
    site.program.world.backupJobs.add({ storage: 'usb', findNextStartMs: (atMs) => (atMs < firstMs ? firstMs : atMs + dayMs) });
    await site.passNights();
    assert.match(await readStatus(site), /Open problem of pve1: not patched.{0,500}move either the backup job/);
  });

test('a job in vzdump.cron is named in the plan, and goes first', async () => {
  const guests = { 110: buildContainer('files', { pending: [securityFix] }, { backupMs: 60_000 }) };
  const site = await NightlySite.create(guests, 'guests.patch: { all: { snapshot: true } }');
  const { world } = site.program;
  const firstMs = Date.parse('2026-03-02T03:04Z');
  world.backupJobs.add({ storage: 'usb', isInCron: true, findNextStartMs: (atMs) => (atMs < firstMs ? firstMs : firstMs + dayMs) });
  const backupsAtUpgrade: number[] = [];
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed') backupsAtUpgrade.push(world.backups.all.length);
  });
  const { out: plan } = await site.program.calls(['plan']);
  await site.passNights();
  assert.deepEqual(backupsAtUpgrade, [1]);
  assert.match(plan, /"03:04" to usb/);
});
