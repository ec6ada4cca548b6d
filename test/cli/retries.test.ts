/** Tests which machines a retry covers, what ends it, and what the owner is told about it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TimerSite } from './timer-site.ts';
import { Repositories } from '../year/repositories.ts';

const monthly = 'schedule: first sunday 04:00\nwindows: sun 04:00-08:00\n';
const nodes = { pve1: {}, pve2: { newKernel: '6.14.11-9-pve' }, pve3: {} };
const locked = { name: 'db', on: 'pve2', lock: 'backup' };

async function listTurns(site: TimerSite, time: string): Promise<readonly string[]> {
  const turns: string[] = [];
  site.program.onRunEvent = (event) => void (event.type === 'node.done' && turns.push(event.machine));
  await site.fire(time);
  return turns.sort();
}

async function skipRebootOfPve2(): Promise<TimerSite> {
  const site = await TimerSite.make(monthly, { nodes, guests: { 120: locked } });
  await site.fire('04-05 04:00');
  site.program.world.guest(120).lock = undefined;
  await site.advanceTo('04-05 05:00');
  return site;
}

test('retries leave out the completed machines, also after a missed one, and the next start has them all', async () => {
  const config = `${monthly}guests.patch: { wiki: { update: [/usr/bin/update] } }\n`;
  const site = await TimerSite.make(config, {
    nodes,
    guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: { services: ['wiki.service'] } }, 120: locked },
  });
  assert.deepEqual(await listTurns(site, '04-05 04:00'), ['ct 110 (wiki)', 'pve2']);
  new Repositories(site.program.world).publishSecurityFix('nano', [site.program.world.node('pve3')]);
  assert.match(await site.type('status --verbose'), /still due, without ct 110 \(wiki\), pve1,? (and )?pve3/);
  assert.deepEqual([await listTurns(site, '04-12 04:00'), await listTurns(site, '04-19 12:00')], [[], []]);
  site.program.world.guest(120).lock = undefined;
  await site.advanceTo('04-25 05:00');
  await site.type('notify plan');
  const notice = site.messages.find(({ kind }) => kind === 'planned');
  assert.equal(notice?.facts.find(({ name }) => name === 'reboots')?.value, 'pve2');
  assert.deepEqual(await listTurns(site, '04-26 04:00'), ['pve2']);
  assert.deepEqual(await listTurns(site, '05-03 04:00'), ['ct 110 (wiki)', 'pve3']);
});

test('patching the remaining node by hand ends the retry and its advice', async () => {
  const site = await skipRebootOfPve2();
  await site.program.runs(['run', '--service', '--node', 'pve2']);
  await site.advanceTo('04-08 12:00');
  await site.type('updates --refresh');
  const status = await site.type('status --verbose');
  assert.match(status, /^0: .*next run: Sun 2026-05-03 04:00/);
  assert.doesNotMatch(status, /qm unlock|stale:/);
});

test('pause names a pending retry, and cancel drops it', async () => {
  const site = await skipRebootOfPve2();
  assert.match(await site.type('pause'), /retries schedule default on Sun 2026-04-12 04:00.*proxroll cancel.*proxroll hold --cluster/);
  assert.match(await site.type('cancel'), /was to be retried on Sun 2026-04-12 04:00, and that start is dropped/);
  assert.deepEqual([await listTurns(site, '04-12 04:00'), site.wakeTime], [[], undefined]);
});

for (const schedule of ['sun 04:00', 'daily 04:00'])
  test(`a failed HA drain of the schedule ${schedule} is tried again on the date that its message names`, async () => {
    const ha = { on: 'pve2', ha: { state: 'started' } } as const;
    const site = await TimerSite.make(`schedule: ${schedule}\nwindows: daily 04:00-08:00\n`, {
      nodes,
      guests: { 111: { kind: 'lxc', name: 'shop', ...ha }, 120: { name: 'db', ...ha } },
    });
    site.program.world.guest(120).refusal = 'no';
    await site.fire('04-05 04:00');
    assert.deepEqual([site.nextAttempt, site.wakeTime], ['Sun 2026-04-12 04:00', undefined]);
    site.program.world.guest(120).refusal = undefined;
    await site.fire('04-12 04:00');
    assert.equal(site.program.world.node('pve2').runningKernel, '6.14.11-9-pve');
  });

test('an open problem stops blaming a repository once a refresh has reached it', async () => {
  const site = await TimerSite.make(monthly, { nodes });
  const { apt, repositories } = site.program.world.node('pve2');
  for (const { uri } of repositories) apt.brokenRepositories.set(uri, '404  Not Found');
  await site.fire('04-05 04:00');
  await site.advanceTo('04-06 12:00');
  assert.match(await site.type('updates pve2 --refresh'), /404/);
  assert.doesNotMatch(await site.type('status --verbose'), /could not be refreshed then/);
  apt.brokenRepositories.clear();
  await site.type('updates --refresh');
  assert.match(await site.type('status --verbose'), /could not be refreshed then; that has worked since/);
});

const nginx = { name: 'nginx', from: '1.26.3-3', to: '1.26.3-4' };
const nano = { name: 'nano', from: '8.4-1', to: '8.4-2' };

for (const [pending, staysOpen] of [
  [[nginx], false],
  [[nginx, nano], true],
] as const)
  test(`a guest's problem ${staysOpen ? 'outlasts an outage if not' : 'ends with an outage if'} all its updates are rejected`, async () => {
    const site = await TimerSite.make(`${monthly}guests.patch: { shop: true }\n`, {
      nodes: { pve1: {} },
      guests: { 120: { kind: 'lxc', name: 'shop', on: 'pve1', inside: { pending } } },
    });
    assert.match(await site.type('reject nginx 1.26.3-4 --machine 120'), /^0/);
    const { apt, repositories } = site.program.world.guest(120).inside ?? assert.fail('the guest has no system');
    for (const { uri } of repositories) apt.brokenRepositories.set(uri, "Temporary failure resolving 'deb.debian.org'");
    await site.fire('04-05 04:00');
    assert.match(await site.type('status --verbose'), /Open problem of ct 120 \(shop\): not patched/);
    apt.brokenRepositories.clear();
    await site.advanceTo('04-06 12:00');
    await site.type('updates --refresh');
    assert.equal((await site.type('status --verbose')).includes('Open problem of ct 120'), staysOpen);
  });

test("a reboot that a guest's saved state prevents waits for its deletion, and the advice names the command", async () => {
  const schedules = 'schedules: { apps: { schedule: thu 03:00, stages: guests }, hosts: { schedule: sun 04:00, stages: nodes } }\n';
  const site = await TimerSite.make(`${schedules}guests: { policy: { all: migrate-with-disks }, patch: { all: { snapshot: true } } }\n`, {
    nodes,
    storages: { thin: { type: 'lvmthin', content: 'images,rootdir' } },
    guests: { 120: { kind: 'lxc', name: 'shop', on: 'pve2', storage: 'thin', inside: { pending: [nginx], failing: ['nginx'] } } },
  });
  await site.fire('04-02 03:00');
  await site.fire('04-05 04:00');
  assert.match(
    await site.type('status --verbose'),
    /next: delete what its rollbacks have saved, if you need nothing from it: proxroll saves 120 --delete/,
  );
  await site.fire('04-09 03:00');
  await site.advanceTo('04-09 05:00');
  await site.type('saves 120 --delete --yes');
  await site.fire('04-12 04:00');
  assert.equal(site.program.world.node('pve2').runningKernel, '6.14.11-9-pve');
});
