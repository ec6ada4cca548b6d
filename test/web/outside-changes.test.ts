/** Changes a simulated site behind the web server's back. The next request must show the change, or else say that it does not know. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { auditor } from './fake-proxmox-login.ts';
import { JoinedSite } from './joined-site.ts';
import { listActions } from './page-text.ts';

const wikiPage = '/machines/guest/110';

async function join(program: SimulatedProgram): Promise<JoinedSite> {
  const site = new JoinedSite(program, { 'owner@pve': { '/vms/110': auditor } });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  program.nextStartMs = Date.UTC(2026, 2, 2, 3);
  await site.type('updates --refresh');
  await site.type('web summarize');
  return site;
}

async function createServer(): Promise<JoinedSite> {
  const guests = { 110: buildContainer('wiki', { pending: [securityFix] }), 111: buildContainer('dns') };
  return join((await NightlySite.create(guests, 'guests.patch: { "type:ct": { snapshot: true } }', 'targets: type:ct')).program);
}

async function createCluster(): Promise<JoinedSite> {
  return join(await SimulatedProgram.make({ world: { nodes: { pve1: {}, pve2: {}, pve3: {} } }, ownNode: 'pve1', config: '{}' }));
}

test('no view gives the all-clear while the summary is older than a hold file, and only the first request waits', async () => {
  const site = await createServer();
  site.isSummaryStuck = true;
  site.program.world.node('pve1').files.set('/etc/proxroll/maintenance', 'stocktaking\n');
  assert.equal((await site.readApi()).state, 'stale');
  assert.match(await site.read('/', 'owner@pve'), /^ Action needed .*Some data is missing or out of date/);
  assert.equal(site.elapsedMs, 8000);
  site.isSummaryStuck = false;
  site.elapsedMs = 60_000;
  assert.match(await site.read('/', 'owner@pve'), /^ No problems .*The run of Mon 03:00 is on hold/);
});

test('the overview gives no all-clear until the root helper has answered', async () => {
  const site = await createCluster();
  assert.match(await site.read('/'), /^ All is well /);
  const letHelperAnswer = site.delayHelper();
  assert.match(await site.reload('/'), /^ Unknown .*The holds and schedules have not been read yet.* Loading/);
  await letHelperAnswer();
  assert.match(await site.read('/'), /^ All is well /);
});

test('a visitor who comes after a while gets the verdict on a hold file of another node with the first page', async () => {
  const site = await createCluster();
  await site.read('/');
  site.program.world.node('pve2').files.set('/etc/proxroll/hold', 'new fan\n');
  site.elapsedMs += 120_000;
  assert.match(await site.read('/'), /^ Action needed .*1 machine needs attention/);
});

test('a guest that the configuration excludes, or selects again, shows so at the next request', async () => {
  const site = await createServer();
  const { config } = site.program;
  assert.match(await site.read(wikiPage), /Next run Included/);
  site.program.config = config.replace('"type:ct": {', 'wiki: never, "type:ct": {');
  assert.match(await site.read(wikiPage), /Next run Skipped: .*never/);
  assert.deepEqual(listActions((await site.get(wikiPage)).body), []);
  assert.equal((await site.readApi()).rows?.find(({ name }) => name === 'wiki')?.coverage, 'excluded');
  assert.match(await site.read('/machines/guest/111'), /Up to date .*Next run Included/);
  site.program.config = config;
  assert.match(await site.read(wikiPage), /It has not been inspected since its settings were changed.*Next run Included/);
});

test('the rejection of a pending version, and its end, show at the next request', async () => {
  const site = await createServer();
  await site.type('reject libexpat1 2.7.1-2+deb13u1');
  assert.match(await site.read(wikiPage), /withheld \(rejected\)/);
  await site.type('reject libexpat1 --lift');
  const page = await site.read(wikiPage);
  assert.match(page, /1 pending: 1 security/);
  assert.doesNotMatch(page, /rejected|No current data/);
});

test("a guest's planned hold shows on its page, outlasts a check, and begins and ends on time", async () => {
  const site = await createServer();
  await site.type('hold 110 --from 2026-03-02 --until 2026-03-03 --reason audit');
  const notice = /It will be on hold from Mon 2026-03-02 00:00 until Tue 2026-03-03 00:00 \(audit/;
  assert.match(await site.read(wikiPage), notice);
  assert.match(await site.read(wikiPage, 'owner@pve'), /It will be on hold from Mon 2026-03-02 00:00 until Tue 2026-03-03 00:00\./);
  await site.type('updates --refresh');
  assert.match(await site.read(wikiPage), notice);
  await site.program.clock.pass(Date.UTC(2026, 2, 2) - site.program.clock.now());
  assert.match(await site.read(wikiPage), /Skipped: it is on hold until 2026-03-03 00:00 \(audit/);
  await site.program.clock.pass(86_400_000);
  assert.doesNotMatch(await site.read(wikiPage), /on hold(?!\?)/);
});

test('a planned hold on the cluster, a schedule, a node or a guest can be cancelled', async () => {
  const site = await createServer();
  for (const [target, url, action] of [
    ['--cluster', '/', 'unhold'],
    ['--schedule nightly', '/', 'unhold'],
    ['pve1', '/machines/node/pve1', 'unhold-machine'],
    ['110', wikiPage, 'unhold-machine'],
  ] as const) {
    await site.type(`hold ${target} --from 2026-03-05 --until 2026-03-08`);
    assert.match(await site.read(url), /will be on hold .*Cancel planned holds/, target);
    assert.match((await site.press(url, action)) ?? '', /^200 The hold was released/, target);
    assert.doesNotMatch(await site.read(url), /will be on hold|Cancel planned holds/, target);
  }
});
