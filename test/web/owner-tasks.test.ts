/** Does what an owner does, in the terminal and on the pages of one simulated site, and reads what the pages say next. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeFaults } from '../../sim/faults/node.ts';
import { publishPackages } from '../../sim/packages/apt.ts';
import type { NodeSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { administrator, auditor, noAccess } from './fake-proxmox-login.ts';
import { JoinedSite } from './joined-site.ts';
import { listActions } from './page-text.ts';

const wikiPage = '/machines/guest/110';
const accounts = {
  'owner@pve': { '/vms/110': { 'VM.Audit': 1, 'VM.PowerMgmt': 1, 'VM.Snapshot': 1 } },
  'auditor@pve': { '/': auditor },
  'operator@pve': { '/nodes': administrator, '/vms': administrator, '/vms/101': noAccess, '/vms/110': noAccess },
} as const;

async function createServer(schedule = 'targets: type:ct'): Promise<JoinedSite & { readonly nights: NightlySite }> {
  const guests = { 110: buildContainer('wiki', { pending: [securityFix] }), 111: buildContainer('dns') };
  const nights = await NightlySite.create(guests, 'guests.patch: { "type:ct": { snapshot: true } }', schedule);
  const site = Object.assign(new JoinedSite(nights.program, accounts), { nights });
  site.program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  site.program.nextStartMs = Date.UTC(2026, 2, 2, 3);
  await site.type('updates --refresh');
  await site.type('web summarize');
  return site;
}

async function createCluster(pve2: NodeSpec): Promise<JoinedSite> {
  const guests = { 101: { kind: 'qemu', name: 'db', on: 'pve2', ha: { state: 'started' } } } as const;
  const program = await SimulatedProgram.make({ world: { nodes: { pve1: {}, pve2, pve3: {} }, guests }, ownNode: 'pve1', config: '{}' });
  const site = new JoinedSite(program, accounts);
  await site.type('updates --refresh');
  await site.type('web summarize');
  return site;
}

const findLink = (html: string, path: RegExp): string => new RegExp(`href="(${path.source})"`).exec(html)?.[1] ?? assert.fail(html);

test('a hold from the terminal shows in words, is named before a start, is never replaced, and ends on time', async () => {
  const site = await createServer('targets: type:ct, timer: approved-plans');
  await site.press('/', 'look');
  const stale = await site.get('/');
  await site.type('hold --cluster --until 2026-03-03 --reason freeze');
  const page = await site.read('/');
  assert.match(page, /The cluster is on hold until Tue 2026-03-03 00:00 \(freeze\)\. A run that you start ignores that hold/);
  assert.match(page, /A hold skips that run/);
  assert.ok(listActions(stale.body).includes('hold'));
  assert.match(JSON.stringify(await site.program.wishes({ wish: 'hold' })), /there is a hold already.*freeze/);
  assert.match((await site.press('/', 'approve')) ?? '', /^200 The plan is approved, but a hold skips the scheduled run/);
  await site.program.clock.pass(Date.UTC(2026, 2, 3) - site.program.clock.now());
  assert.doesNotMatch(await site.read('/'), /The cluster is on hold/);
});

test('a hold file that was written or removed by hand shows at the next request, and so does a stopped timer', async () => {
  const site = await createServer();
  const node = site.program.world.node('pve1');
  const change = async (act: () => unknown) => {
    await site.read('/');
    await site.program.clock.pass(1000);
    act();
  };
  await change(() => node.files.set('/etc/proxroll/maintenance', 'stocktaking\n'));
  assert.match(await site.read('/'), /The run of Mon 03:00 is on hold.*the cluster is on hold .*stocktaking/);
  await change(() => node.files.delete('/etc/proxroll/maintenance'));
  assert.equal((await site.readApi()).nextRunAt, '2026-03-02T03:00:00.000Z');
  await change(() => node.files.set('/etc/proxroll/hold', 'new disk\n'));
  assert.equal((await site.readApi()).rows?.find(({ name }) => name === 'pve1')?.reason, 'it is on hold');
  await change(() => node.files.delete('/etc/proxroll/hold'));
  assert.doesNotMatch(await site.read('/'), /on hold(?!\?)/);
  await change(() => {
    node.sickUnits.delete('proxroll.timer');
    site.program.nextStartMs = undefined;
  });
  assert.match(await site.read('/', 'owner@pve'), /No run is scheduled/);
});

test('a hold file on another node shows after a reload, in status, and within a minute on an open page', async () => {
  const site = await createCluster({});
  const { files } = site.program.world.node('pve2');
  await site.read('/');
  files.set('/etc/proxroll/hold', 'new fan\n');
  assert.match(await site.reload('/'), /1 machine needs attention .*pve2 is on hold .*new fan/);
  files.delete('/etc/proxroll/hold');
  site.elapsedMs += 60_000;
  await site.read('/');
  await site.waitForHelper();
  assert.doesNotMatch(await site.read('/'), /on hold(?!\?)/);
  files.set('/etc/proxroll/hold', 'new fan\n');
  assert.match(await site.type('status'), /^6: 1 machine needs attention/);
  assert.equal((await site.readApi()).machinesNeedingAttention, 1);
});

test('holds a schedule and a guest with a date and a reason, and refuses a date that has passed', async () => {
  const site = await createServer();
  assert.match((await site.press(wikiPage, 'hold-machine', { until: '2026-02-01' })) ?? '', /^409 .*choose a later day/);
  assert.match(
    (await site.press(wikiPage, 'hold-machine', { until: '2026-03-04', reason: 'audit' })) ?? '',
    /^200 It is on hold until Wed/,
  );
  assert.match(await site.read('/'), /wiki ct 110 on pve1 .* on hold /);
  assert.match(await site.read(wikiPage), /it is on hold until 2026-03-04 00:00 \(audit, by anna@pam\)/);
  assert.doesNotMatch(await site.read(wikiPage, 'owner@pve'), /audit,/);
  assert.match(
    site.program.world.guest(110).inside?.files.get('/etc/proxroll/hold') ?? '',
    /until: 2026-03-04T00:00.*\nreason: audit, by anna@pam/,
  );
  await site.program.wishes({ wish: 'hold', schedule: 'nightly', until: '2026-03-05', reason: 'stocktaking' });
  assert.match(await site.type('status'), /schedule nightly is on hold until Thu 2026-03-05 00:00 \(stocktaking, by anna@pam\)/i);
  assert.deepEqual(listActions((await site.get(wikiPage)).body), ['unhold-machine']);
  await site.program.clock.pass(Date.UTC(2026, 2, 4) - site.program.clock.now());
  assert.deepEqual(listActions((await site.get(wikiPage)).body), ['plan-machine', 'hold-machine']);
});

test('a plan whose machine has been put on hold since says so, and starts only once it is made again', async () => {
  const site = await createServer('targets: type:ct, timer: approved-plans');
  publishPackages(site.program.world.guest(111).inside ?? assert.fail(), [securityFix]);
  await site.press('/plan?schedule=nightly', 'look');
  await site.type('hold 110');
  const warning = /Since this plan was made, a hold has excluded ct 110 \(wiki\)\./;
  for (const url of ['/', '/plan?schedule=nightly']) {
    assert.match(await site.read(url), new RegExp(`${warning.source}.* Approve this plan for Mon 03:00\\? ${warning.source}`));
    assert.ok(!listActions((await site.get(url)).body).includes('start'));
  }
  await site.press('/plan?schedule=nightly', 'look');
  assert.doesNotMatch(await site.read('/'), warning);
  assert.ok(listActions((await site.get('/')).body).includes('start'));
  await site.type('hold pve1');
  assert.match(await site.read('/'), /a hold has excluded ct 111 \(dns\)/);
  await site.press('/plan?schedule=nightly', 'look');
  assert.doesNotMatch(await site.read('/'), /a hold has excluded/);
});

test('the rejection of an installed version ends the all-clear at once, and lifting it ends the alarm', async () => {
  const site = await createServer();
  await site.nights.passNights();
  await site.type('updates --refresh');
  await site.type('web summarize');
  await site.type('reject libexpat1 2.7.1-2+deb13u1');
  assert.match(await site.read(wikiPage), /It uses a rejected version/);
  assert.equal((await site.readApi()).verdict, '1 machine needs attention');
  await site.type('reject libexpat1 --lift');
  assert.match(await site.read(wikiPage), /Overview Up to date /);
  assert.equal((await site.readApi()).verdict, 'All 3 machines are up to date');
});

test('an invalid configuration ends the all-clear of every view at the next request', async () => {
  const site = await createServer();
  assert.match(await site.read('/'), /^ No problems /);
  const valid = site.program.config;
  site.program.config = `${valid}\nrebot: never\n`;
  assert.match(await site.read('/'), /^ Action needed .* Some data is missing or out of date .* For the reason, run proxroll status/);
  assert.equal((await site.readApi()).needsAttention, true);
  site.program.config = valid;
  assert.match(await site.read('/'), /^ No problems /);
});

test('an approval can be withdrawn after the plan has changed, and one that the terminal withdraws is gone', async () => {
  const site = await createServer('targets: type:ct, timer: approved-plans');
  await site.type('approve --schedule nightly --yes');
  assert.match(await site.read('/plan?schedule=nightly'), /Approved/);
  await site.type('approve --withdraw');
  assert.doesNotMatch(await site.read('/plan?schedule=nightly'), /Approved|Withdraw/);
  await site.type('approve --schedule nightly --yes');
  await site.type('hold 110');
  await site.type('plan --schedule nightly');
  assert.match(await site.read('/'), /Earlier plan approved/);
  assert.match((await site.press('/plan?schedule=nightly', 'withdraw')) ?? '', /^200 The approval was withdrawn/);
});

test('a held security fix counts as one on every page, and its dismissal shows at once and ends on time', async () => {
  const site = await createServer();
  Object.assign(site.program.world.guest(110).inside?.apt ?? {}, { held: [securityFix.name] });
  await site.type('updates --refresh');
  assert.match(await site.read('/packages'), /Security 1 .* libexpat1 .* Security /);
  assert.match(await site.read(wikiPage), /Pending updates .* libexpat1 2\.7\.1-2\+deb13u1 .* kept back by apt Security /);
  assert.match((await site.press(wikiPage, 'dismiss', { reason: 'vendor', until: '2026-03-02' }, 'owner@pve')) ?? '', /^200/);
  for (const name of ['anna@pam', 'owner@pve']) assert.match(await site.read(wikiPage, name), /Dismissed by owner@pve .*: vendor/);
  assert.match(await site.read('/', 'owner@pve'), /Nothing needs attention, apart from what has been dismissed Next run: /);
  await site.program.clock.pass(Date.UTC(2026, 2, 2) - site.program.clock.now());
  assert.match(await site.read('/'), /^ Action needed .* 1 machine needs attention/);
  assert.match(await site.type('status'), /^6: 1 machine needs attention/);
});

test('a machine on hold has nothing to dismiss, and is not offered that', async () => {
  const site = await createServer();
  await site.type('hold 111');
  assert.deepEqual(listActions((await site.get('/machines/guest/111')).body), ['unhold-machine']);
  assert.match(JSON.stringify(await site.program.wishes({ wish: 'dismiss', target: '111' })), /"refused":"it has nothing to dismiss"/);
});

test("another spelling of a node's name needs no fewer rights", async () => {
  const { program } = await createServer();
  for (const target of ['node:pve1', 'node:PVE1'])
    for (const wish of ['dismiss', 'hold-machine'] as const)
      assert.match(
        JSON.stringify(await program.wishes({ wish, target }, accounts['operator@pve'], 'operator@pve')),
        /does not have permission/,
      );
});

test('the owner of one guest rolls it back, and sees what an administrator sees of the result', async () => {
  const site = await createServer();
  await site.nights.passNights();
  await site.program.clock.pass(3 * 3_600_000);
  await site.press(wikiPage, 'plan-rollback', {}, 'owner@pve');
  assert.match(await site.read(wikiPage, 'owner@pve'), /What it has written since stays in the save.* Restore point /);
  assert.match((await site.press(wikiPage, 'rollback', {}, 'owner@pve')) ?? '', /^200/);
  await site.program.ends();
  await site.type('updates --refresh');
  for (const name of ['anna@pam', 'owner@pve']) {
    const page = await site.read(wikiPage, name);
    assert.match(page, /Rolled back on request.* wiki was rolled back on request.* and then rolled back .* Saved before rollback/);
  }
  assert.match(await site.read(wikiPage), /Exposed For (\d+ \w+): .* open for \1 .* ZFS dataset proxroll-save-110/);
});

test("a failed upgrade shows its warning and its changes, and the run's page keeps the cause, the log and who cancelled", async () => {
  const site = await createCluster({ pending: [{ name: 'qemu-server', to: '9.0.30' }], newKernel: '6.17.4-2-pve' });
  const { program } = site;
  program.world.node('pve2').apt.failing.add('qemu-server');
  await program.runs();
  const paused = await site.read('/');
  assert.match(
    paused,
    /apt-get dist-upgrade failed .* Do not reboot the node before its packages are repaired.* 1 temporary change is still in place pve2 is in HA maintenance/,
  );
  assert.doesNotMatch(paused, /not urgently|Apt-get|Proxroll /);
  assert.match(
    await site.read('/machines/node/pve2'),
    /A run has paused at this machine apt-get dist-upgrade failed .* Do not reboot the node/,
  );
  assert.doesNotMatch(await site.read('/machines/node/pve2', 'operator@pve'), /qemu-server|apt-get/);
  await site.press('/', 'cancel');
  await program.ends();
  await site.type('updates --refresh');
  assert.match(await site.read('/machines/node/pve2'), /so do not reboot it yet/);
  assert.match(await site.read('/runs'), /cancelled.*it had paused because apt-get dist-upgrade failed/);
  const runPath = findLink((await site.get('/machines/node/pve2')).body, /\/runs\/[\w-]+/);
  assert.match(
    await site.read(runPath),
    /pve2 may need repair after its update.* Do not reboot the node .* Log: upgrade-pve2\.log Cancelled by anna@pam/,
  );
  assert.match((await site.get(`${runPath}/report`)).body, /Cancelled by anna@pam/);
  assert.match(
    await site.read(`${runPath}/report`),
    /only 1 package installed, 1 unpacked but not configured.* qemu-server not configured/,
  );
  assert.match(await site.read('/machines/node/pve2'), /History .* (Failed|Not verified)/);

  const logPath = findLink((await site.get(runPath)).body, /[^"]*\.log/);
  const file = logPath.slice(1).replace('/logs', '');
  assert.match(await site.read(logPath), /error processing package qemu-server/);
  const key = `-----BEGIN PRIVATE KEY-----\n${'KEYDATA\n'.repeat(40_000)}-----END PRIVATE KEY-----`;
  program.disk.files.set(file, `${key}\nGet: https://user:hunter2@repo.example/ <b>\u001b[1m\n`);
  const { body } = await site.get(logPath);
  assert.match(body, /These are its last[^]*https:\/\/\[secret\]@repo\.example\/ &lt;b&gt;/);
  assert.ok(!/hunter2|KEYDATA/.test(body) && !body.includes('\u001b'));
  for (const name of ['auditor@pve', 'operator@pve']) assert.equal((await site.get(logPath, name)).status, 404, name);
  for (const name of ['journal.jsonl', '..%2F..%2Fcontrol', 'missing.log'])
    assert.equal((await site.get(`${runPath}/logs/${name}`)).status, 404);
});

test('a slow reboot is accepted on the page, once the page has noticed that the node is back', async () => {
  const site = await createCluster({ newKernel: '6.17.4-2-pve', pending: [{ name: 'libc6', to: '2.41-14' }] });
  const { program } = site;
  nodeFaults.returnsAfter('pve2', 40 * 60_000).inject(program as never);
  await program.runs();
  assert.doesNotMatch(await site.read('/'), /pve2 is back/);
  await program.clock.pass(30 * 60_000);
  site.elapsedMs += 15_000;
  await site.read('/');
  await site.waitForHelper();
  assert.match(await site.read('/'), /pve2 is back, but its reboot took longer.* Accept and resume/);
  assert.match((await site.press('/', 'resume')) ?? '', /^200 The run continues/);
  assert.equal(await program.ends(), 0, await site.type('status'));
});

test('a paused run whose node is dead shows as being cancelled while it undoes its changes', async () => {
  const site = await createCluster({ newKernel: '6.17.4-2-pve', pending: [{ name: 'libc6', to: '2.41-14' }] });
  nodeFaults.neverReturns('pve2').inject(site.program as never);
  await site.program.runs();
  await site.type('cancel --no-follow');
  site.isServiceActive = true;
  const { body } = await site.get('/');
  assert.match(body, /The run is being cancelled/);
  assert.deepEqual(listActions(body), []);
  assert.match(await site.read('/', 'operator@pve'), /The run is being cancelled/);
  await site.program.ends();
});
