/** Weeks of unattended runs in which one schedule is on hold. Days 17, 24 and 31 are Sundays, and day 17 is 12 April. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { container, installUnattended } from './unattended-site.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

const settings = `guests: { patch: { type:ct: true }, policy: { all: shutdown } }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct] }
  weekly: { schedule: [sun 04:00], windows: [daily 04:00-08:00] }`;

/** Returns the site on Monday, 6 April, when its node has just got a kernel that is not installed yet. */
async function install(guest = 'wiki') {
  const site = await installUnattended({ nodes: { pve1: {} }, guests: { 110: container(guest, 'pve1') } }, '', settings);
  await site.until(11);
  const oldKernel = site.world.node('pve1').runningKernel;
  site.repositories.publishKernel();
  site.messages.length = site.events.length = 0;
  const read = async (command: string): Promise<string> => {
    const { exit, output } = await site.type(command);
    return `${exit}: ${output.replaceAll(/\s+/g, ' ').trim()}`;
  };
  return { ...site, read, isNodePatched: () => site.world.node('pve1').runningKernel !== oldKernel };
}

test('the command of the notice skips one run, which is neither made up for nor missed', async () => {
  const site = await install();
  await site.until(16);
  assert.match(JSON.stringify(site.messages.filter(({ kind }) => kind === 'planned')), /proxroll hold weekly/);
  assert.equal(
    await site.read('hold weekly --reason stocktaking'),
    '0: Schedule weekly skips its run on Sun 2026-04-12 04:00, and runs again on Sun 2026-04-19 04:00. Schedule nightly still patches ct 110 (wiki) on Sun 2026-04-12 03:00. Release it with: proxroll unhold weekly',
  );
  assert.match(
    await site.read('status'),
    /^0: .*Schedule weekly is on hold until Sun 2026-04-19 00:00 \(stocktaking.*proxroll unhold weekly/,
  );
  assert.match(await site.read('plan --schedule weekly'), /the timer will skip the next run of schedule weekly/);
  assert.match(await site.read('metrics'), /schedule_hold\{[^}]*"nightly"[^}]*\} 0 .*schedule_hold\{[^}]*"weekly"[^}]*\} 1/);
  site.repositories.publishSecurityFix('libssl3t64', [site.world.guest(110).inside ?? assert.fail()]);
  site.watch.noteScheduleHold('pve1', 18, 'end of hold');
  site.messages.length = 0;
  await site.until(17);
  assert.deepEqual([site.isNodePatched(), site.listUnfixed()], [false, []]);
  await site.until(22);
  const status = await site.read('status');
  assert.match(status, /^0: /);
  assert.doesNotMatch(status, /fallen behind|did not start|skipped/);
  assert.deepEqual([site.isNodePatched(), site.messages.filter(({ severity }) => severity !== 'info')], [false, []]);
  await site.until(24);
  assert.equal(site.isNodePatched(), true);
  assert.doesNotMatch(await site.read('status'), /hold/);
});

test('the check of the configuration and a rehearsal name the hold', async () => {
  const world = { nodes: { pve1: {} }, guests: { 110: container('wiki', 'pve1') } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: settings });
  await program.calls(['hold', 'weekly', '--until', '3w']);
  const state = { isActive: true, hasIntervals: false, calendars: [], appliedCalendars: [], overrides: [] };
  const timer = {
    read: async () => state,
    listStarts: async () => [],
    apply: () => assert.fail(),
    setEnabled: () => assert.fail(),
    isStartForMissedTime: () => assert.fail(),
  };
  const { out } = await program.calls(['config', 'check'], { openTimer: async () => timer });
  assert.match(out, /schedules\.weekly: schedule weekly is on hold until .*; to release the hold: proxroll unhold weekly/);
  assert.match((await program.calls(['rehearse', '--schedule', 'weekly'])).err, /Schedule weekly is on hold until/);
});

test('a released hold skips nothing', async () => {
  const site = await install();
  assert.equal(await site.read('unhold weekly'), '0: Schedule weekly was not on hold. It runs on Sun 2026-04-12 04:00.');
  await site.read('hold weekly');
  assert.equal(await site.read('unhold weekly'), '0: Schedule weekly is no longer on hold. It runs on Sun 2026-04-12 04:00.');
  await site.until(17);
  assert.equal(site.isNodePatched(), true);
});

test('a period skips each of its starts, and a fix that waits for them is no problem', async () => {
  const site = await install();
  assert.match(
    await site.read('hold weekly --from 2026-04-10 --until 2026-04-21'),
    /will be on hold from Fri 2026-04-10 00:00 until Tue 2026-04-21 00:00\. It skips its runs from Sun 2026-04-12 04:00, and runs again on Sun 2026-04-26 04:00/,
  );
  site.watch.noteScheduleHold('pve1', 26, 'end of hold');
  site.publishFix();
  await site.until(29);
  assert.match(await site.read('status'), /^0: (?!.*fallen behind)/);
  assert.deepEqual([site.isNodePatched(), site.messages.filter(({ severity }) => severity !== 'info')], [false, []]);
  await site.until(31);
  assert.equal(site.isNodePatched(), true);
});

test('a hold without an end is recalled once, and only for the machine that no other schedule patches', async () => {
  const site = await install();
  await site.read('hold weekly --from today');
  site.watch.noteScheduleHold('pve1', 31, 'owner');
  site.publishFix();
  await site.until(29);
  const reminders = site.messages.map((message) => JSON.stringify(message)).filter((text) => text.includes('is on hold, with no end date'));
  assert.equal(reminders.length, 1);
  assert.match(reminders[0] ?? '', /pve1.*proxroll unhold weekly/);
  assert.doesNotMatch(reminders[0] ?? '', /wiki/);
  await site.read('unhold weekly');
  assert.match(await site.read('status'), /^0: (?!.*fallen behind)/);
  await site.until(31);
  assert.equal(site.isNodePatched(), true);
});

test('a name that a guest has too means the guest, and advice names the schedule with its option', async () => {
  const site = await install('weekly');
  await site.until(16);
  assert.match(JSON.stringify(site.messages), /proxroll hold --schedule weekly/);
  assert.match(await site.read('hold weekly'), /names both a machine and a schedule.*proxroll hold --schedule weekly.*weekly is on hold\./);
  assert.match(await site.read('hold --schedule weekly'), /skips its run on Sun 2026-04-12 04:00.*proxroll unhold --schedule weekly$/);
  assert.match(await site.read('hold --schedule monthly'), /^2: .*no schedule/);
  assert.match(await site.read('hold pve1 --schedule weekly'), /^2: .*cannot be combined/);
});

test('a damaged file holds its schedule until it is released', async () => {
  const site = await install();
  site.program.disk.files.set('schedules/weekly/schedule-holds.json', '[{');
  assert.match(await site.read('status'), /weekly is on hold with no end \(the file schedules\/weekly\/schedule-holds.json is damaged/);
  assert.match(await site.read('unhold weekly'), /no longer on hold\. It runs on Sun 2026-04-12 04:00/);
});

for (const time of ['sun 21:00', 'mon 21:00'])
  test(`a skipped run stays skipped when its schedule is moved to ${time}`, async () => {
    const site = await install();
    await site.until(13);
    await site.read('hold weekly');
    site.program.config = site.program.config.replace('[sun 04:00], windows: [daily 04:00-08:00]', `[${time}]`);
    await site.program.reloadSecrets();
    site.systemd.reloadSchedules();
    site.watch.noteScheduleHold('pve1', 24, 'end of hold');
    await site.until(23);
    assert.equal(site.isNodePatched(), false);
    await site.until(26);
    assert.equal(site.isNodePatched(), true);
  });

test('a planned hold outlasts a single skip and its release', async () => {
  const site = await install();
  await site.read('hold weekly --from 2026-04-18 --until 2026-04-27');
  const stays = /This hold stays: schedule weekly will be on hold from Sat 2026-04-18 00:00 until Mon 2026-04-27 00:00/;
  assert.match(await site.read('hold weekly'), stays);
  const released = await site.read('unhold weekly');
  assert.match(released, /^0: Schedule weekly is no longer on hold\. It runs on Sun 2026-04-12 04:00\./);
  assert.match(released, stays);
  assert.match(await site.read('status'), /will be on hold from Sat 2026-04-18/);
  assert.match(await site.read('unhold weekly'), /^0: Schedule weekly will not be on hold\./);
  assert.doesNotMatch(await site.read('status'), /hold/);
});

test('a hold names the schedule that still patches its machines', async () => {
  const site = await install();
  assert.match(await site.read('hold nightly --until 2w'), /Schedule weekly still patches ct 110 \(wiki\) on Sun 2026-04-12 04:00\./);
  assert.doesNotMatch(await site.read('hold weekly --until 1w'), /still patches/);
});

test('the next run of a machine is the first that no hold skips', async () => {
  const site = await install();
  await site.read('hold nightly --until 2w');
  assert.match(await site.read('updates wiki'), / due 2026-04-12 04:00 \(weekly\), because the earlier starts are on hold/);
  await site.read('hold weekly --until 3w');
  assert.match(await site.read('updates wiki'), / due 2026-04-21 03:00 \(nightly\), because the earlier starts are on hold/);
  await site.read('hold --cluster');
  assert.match(await site.read('updates wiki'), / due only after a hold has been released/);
});

test('no reminder asks to patch the nodes whose only schedule is on hold', async () => {
  const site = await installUnattended();
  site.repositories.publishSecurityFix('libssl3t64', [site.world.node('pve2')]);
  await site.type('updates --refresh');
  site.world.boot.reboot(site.world.node('pve3'), 'poweroff');
  await site.until(11);
  site.world.nodeCameUp('pve3');
  await site.until(12);
  await site.type('hold monthly');
  site.watch.noteScheduleHold('pve2', 39, 'end of hold');
  const { output } = await site.type('status');
  assert.match(output, /You need not act/);
  assert.doesNotMatch(output, /machines? needs? attention|rolled back/);
  site.messages.length = 0;
  await site.until(26);
  assert.deepEqual(
    site.messages.filter((message) => /pve2/.test(JSON.stringify(message))).map(({ outcome }) => outcome),
    [],
  );
});
