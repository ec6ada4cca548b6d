/** Every view shows the same open problems, first and once. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { auditor } from '../web/fake-proxmox-login.ts';
import { getPageText } from '../web/page-text.ts';
import { serveProgramPages } from '../web/program-pages.ts';
import { createSiteWithFourProblems } from './four-problems.ts';
import { readStoredSummary } from '../../src/web/status-api/schedule-summary.ts';

const { program } = await createSiteWithFourProblems();
const causes = ['sonarr.service is not running', 'toomanyrequests', 'mariadb.service is not running', '99 % full'];
const count = (text: string, phrase: string): number => text.replaceAll(/\s+/g, ' ').split(phrase).length - 1;

test('status begins with the verdict and four problems, names each once, and fits into 40 lines', async () => {
  const { out, exit } = await program.calls(['status']);
  assert.equal(exit, 6);
  assert.match(out, /^4 machines need attention\..*\n\nsonarr is down after its update/);
  assert.deepEqual(
    causes.map((cause) => count(out, cause)),
    [1, 1, 1, 1],
    out,
  );
  assert.doesNotMatch(out, /nothing to do:.*sonarr/);
  assert.ok(out.trimEnd().split('\n').length <= 40, out);
});

test('updates shows the problems in its table, and all steps for one machine', async () => {
  const { out } = await program.calls(['updates']);
  assert.deepEqual(
    causes.map((cause) => count(out, cause)),
    [1, 1, 1, 1],
    out,
  );
  assert.match(out, /\(sonarr\) +needs repair[^]*\(docker\) +update failed[^]*\(adguard\) +up to date/);
  const { out: details } = await program.calls(['updates', 'sonarr']);
  assert.match(details, /^sonarr is down[^]*\n +proxroll rollback 200 --snapshot usb:[^]*needs repair/);
  assert.doesNotMatch(details, /up to date|docker/);
  assert.match((await program.calls(['updates', 'docker', '--json'])).out, /"status": ?"open-problem"[^]*"kind": ?"failure"/);
});

test('changes lists exactly the snapshots that are left', async () => {
  const { out } = await program.calls(['changes']);
  const listed = [...out.matchAll(/^ +pct delsnapshot \d+ (\S+)$/gm)].map(([, name]) => name);
  assert.equal(listed.length, 4, out);
  assert.deepEqual(
    listed,
    program.world.guests.all.flatMap(({ snapshots }) => snapshots),
    out,
  );
});

test('the problems reach the headline, the filter, the rows and the pages of the web UI', async (context) => {
  const page = await serveProgramPages(program, { 'eve@pve': { '/vms/200': auditor } });
  context.after(() => page.close());
  const { body } = await page.get('/?show=attention');
  const text = getPageText(body);
  assert.deepEqual(
    causes.map((cause) => count(text, cause)),
    [1, 1, 1, 1],
    text,
  );
  assert.match(text, /Action needed .* 4 machines need attention .* Needs attention 4 .* sonarr ct 200 on pve1 Needs repair .* Schedules/);
  assert.doesNotMatch(text, /Up to date/);
  assert.match((await page.get('/machines/guest/200')).body, /<summary>All details and steps<[^]*>proxroll rollback 200 --snapshot /);
  assert.match(getPageText((await page.get('/machines/guest/200')).body), /Overview Needs repair .*sonarr.service has failed/);
  for (const path of ['/', '/machines/guest/200']) {
    const restricted = getPageText((await page.get(path, 'eve@pve')).body);
    assert.match(restricted, /sonarr is down after its update/);
    assert.doesNotMatch(restricted, /up to date|sonarr.service|usb:backup|docker|4 open/i);
  }
});

test('status names a doubt once, and an open page drops it when it is accepted', async (context) => {
  const site = await NightlySite.create(
    { 110: buildContainer('wiki', { pending: [securityFix] }) },
    'guests.patch: { wiki: { snapshot: keep } }',
  );
  const { world, disk } = site.program;
  const services = ['cron.service', 'dbus.service', 'ssh.service'];
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed') Object.assign(world.guest(110).inside ?? {}, { services, enabledServices: services });
  });
  await site.passNights();
  const { out } = await site.program.calls(['status']);
  assert.deepEqual([count(out, 'no longer exists'), count(out, 'proxroll dismiss 110')], [1, 1], out);
  const page = await serveProgramPages(site.program);
  context.after(() => page.close());
  assert.equal(count((await page.get('/')).body, 'no longer exists'), 1);
  const { out: answer } = await site.program.calls(['updates', '110', '--accept']);
  const { out: after } = await site.program.calls(['status', '--verbose']);
  assert.deepEqual(
    [count(answer, 'snapshot: keep'), count(after, '--accept'), count(after, 'left out'), count(after, 'no longer open')],
    [1, 0, 0, 1],
    answer + after,
  );
  for (const [path, text] of disk.files) await page.store.write(path, text, 'passing');
  page.skip(10_000);
  assert.doesNotMatch((await page.get('/')).body, /open problem|may be broken after|--accept|left out/);
});

for (const [cause, config] of [
  ['a missing backup', 'backups: { newest: 2d }'],
  ['a refused start', 'timer: approved-plans'],
] as const)
  test(`a schedule fails once ${cause} has kept a schedule from patching, unless the cluster is on hold`, async () => {
    const site = await NightlySite.create(
      { 110: buildContainer('wiki', { pending: [securityFix] }) },
      `guests.patch: { wiki: true }\n${config}`,
    );
    site.program.nextStartMs = Date.UTC(2026, 2, 6, 3);
    const countFailing = async (): Promise<number | undefined> => {
      await site.program.calls(['web', 'summarize']);
      return (await readStoredSummary(site.program.disk.open()))?.failingSchedules;
    };
    await site.passNights();
    const first = await countFailing();
    await site.passNights(3);
    assert.deepEqual([first, await countFailing(), (await site.program.calls(['status'])).exit], [0, 1, 6]);
    assert.equal((await site.program.calls(['hold', '--cluster'])).exit, 0);
    assert.equal(await countFailing(), 0);
  });

test('status does not fail for a schedule that a hold has made stale, even after that hold', async () => {
  const site = await NightlySite.create({ 110: buildContainer('wiki') }, 'guests.patch: { wiki: true }');
  await site.passNights();
  await site.program.calls(['hold', '--cluster']);
  await site.passNights(3);
  await site.program.calls(['unhold', '--cluster']);
  await site.program.calls(['updates', '--refresh']);
  site.program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  site.program.nextStartMs = Date.UTC(2026, 2, 6, 3);
  const { out, exit } = await site.program.calls(['status']);
  assert.match(out, /It has fallen behind/);
  assert.equal(exit, 0);
});
