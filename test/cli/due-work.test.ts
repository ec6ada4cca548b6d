/** Tests that a schedule's work stays due until it is done, unless a person has declined it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TimerSite, toMs } from './timer-site.ts';
import { buildContainer } from '../engine/records/nightly-site.ts';
import { aptFaults } from '../../sim/faults/apt.ts';
import type { FaultContext } from '../../sim/faults/fault.ts';

const single = 'schedule: first sunday 04:00\nwindows: sun 04:00-08:00\nreboot: never\n';
const named = 'schedules: { monthly: { schedule: first sunday 04:00, windows: sun 04:00-08:00 } }\nreboot: never\n';
const approved = 'timer: approved-plans\n';
const kernel = { newKernel: '6.14.11-9-pve' };
const inOneWeek = 'Sun 2026-04-12 04:00, and in each later window until the work is done';

const cluster = { nodes: { pve1: kernel, pve2: kernel, pve3: kernel } };

/** Switches a node off, and returns the function that switches it on again. */
function block({ program: { world } }: TimerSite, node = 'pve3'): () => void {
  world.boot.reboot(world.node(node), 'poweroff');
  return () => world.nodeCameUp(node);
}

for (const [kind, config, option] of [
  ['a single', single, ''],
  ['a named', named, ' --schedule monthly'],
] as const) {
  test(`${kind} schedule that a node's outage has blocked runs in its next window, with its approval`, async () => {
    const site = await TimerSite.make(config + approved, cluster);
    assert.match(await site.type(`approve --yes${option}`), /is approved for the next .* on Sun 2026-04-05 04:00\./);
    const repair = block(site);
    assert.deepEqual([await site.fire('04-05 04:00'), site.nextAttempt, site.wakeTime], [3, inOneWeek, '04-12 04:00']);
    repair();
    assert.match(await site.type('status --verbose'), /next run: Sun 2026-04-12 04:00, to retry the work that is still due/);
    if (option !== '') assert.match(site.program.metricsTexts.at(-1)?.text ?? '', /schedule_next_run_timestamp_seconds\S+ 1775966400\n/);
    await site.advanceTo('04-11 05:00');
    assert.match(await site.type('notify plan'), /next run on 2026-04-12 04:00; its plan was sent/);
    assert.deepEqual([await site.fire('04-12 04:00'), site.isPatched, site.wakeTime], [0, true, undefined]);
    assert.match(await site.type('status --verbose'), /next run: Sun 2026-05-03 04:00 .*approval: none yet/);
  });

  test(`${kind} schedule whose start never reached the service fails status, is reported and is retried`, async () => {
    const site = await TimerSite.make(config);
    await site.advanceTo('04-05 12:00');
    assert.match(await site.type('status --verbose'), /^6: .*proxroll.timer did not start the service/);
    await site.type('notify plan');
    assert.equal(site.program.disk.files.has('lost-start'), true);
    assert.deepEqual([await site.fire('04-05 12:01'), site.nextAttempt, site.isPatched], [0, inOneWeek, false]);
    assert.deepEqual([await site.fire('04-12 04:00'), site.isPatched], [0, true]);
  });
}

test('a start that a typo has cost is retried', async () => {
  const site = await TimerSite.make(single);
  site.program.disk.files.set('failed-starts', '1775361601 unknown key rebot\n');
  await site.advanceTo('04-07 12:00');
  await site.type('notify plan');
  await site.fire('04-07 12:01');
  assert.match(site.messages.at(-1)?.outcome ?? '', /the service failed \(unknown key rebot\)/);
  assert.equal(site.wakeTime, '04-12 04:00');
});

test('no start is lost while a person has turned the timer off', async () => {
  const site = await TimerSite.make(single);
  site.timerOnSince = '04-06 12:00';
  await site.advanceTo('04-07 12:00');
  await site.type('notify plan');
  await site.type('updates --refresh');
  assert.match(await site.type('status'), /^0: /);
  assert.equal(site.wakeTime, undefined);
});

test('upgrading the package makes no old start due', async () => {
  for (const config of [single, named]) {
    const site = await TimerSite.make(config);
    const { files } = site.program.disk;
    if (config === single) files.delete('schedule-queue.json');
    else files.set('schedule-queue.json', '{"checkedAtMs":1775000000000,"waiting":[]}');
    files.set('failed-starts', '1775361601 unknown key rebot\n').set('wake-at', '0\n');
    assert.deepEqual([await site.fire('04-12 04:30'), site.isPatched, site.wakeTime], [0, false, undefined]);
  }
});

test('an approval that comes a day late applies to the next start, and says so', async () => {
  const site = await TimerSite.make(single + approved);
  assert.deepEqual([await site.fire('04-05 04:00'), site.nextAttempt, site.wakeTime], [3, 'Sun 2026-05-03 04:00', undefined]);
  assert.match(await site.type('approve --yes'), /is approved for the next scheduled run on Sun 2026-05-03 04:00\./);
});

test('without a window, a blocked start waits for the next one', async () => {
  const site = await TimerSite.make('schedule: first sunday 04:00\n', cluster);
  block(site);
  assert.deepEqual([await site.fire('04-05 04:00'), site.nextAttempt, site.wakeTime], [3, 'Sun 2026-05-03 04:00', undefined]);
});

/** Runs the hourly check, and the service if the check asks for it. Returns whether it did. */
async function checkHourly(site: TimerSite, hour: string): Promise<boolean> {
  await site.advanceTo(`${hour}:00`);
  await site.type('notify plan');
  const isRequested = site.program.disk.files.delete('lost-start');
  if (isRequested) await site.fire(`${hour}:05`);
  return isRequested;
}

const windowless = 'schedule: first sunday 04:00\nreboot: never\n';

for (const [edit, before, day, retry] of [
  ['added', windowless, '04-06', '04-12 04:00'],
  ['added over a week later', windowless, '04-14', '04-19 04:00'],
  ['moved', `${windowless}windows: 1st and 3rd sun 04:00-08:00\n`, '04-06', '04-12 04:00'],
] as const)
  test(`a blocked start is retried in a window that is ${edit}`, async () => {
    const site = await TimerSite.make(before, cluster);
    const repair = block(site);
    assert.equal(await site.fire('04-05 04:00'), 3);
    repair();
    site.program.config = `${single}announce_runs: false\n`;
    assert.deepEqual([await checkHourly(site, `${day} 12`), site.wakeTime, site.isPatched], [true, retry, false]);
    assert.equal(await checkHourly(site, `${day} 13`), false);
    assert.deepEqual([await site.fire(retry), site.isPatched, site.wakeTime], [0, true, undefined]);
  });

test('removing the window starts nothing, and restoring it brings the retry back', async () => {
  const site = await TimerSite.make(single, cluster);
  const repair = block(site);
  await site.fire('04-05 04:00');
  repair();
  site.program.config = windowless;
  await site.fire('04-06 11:00');
  assert.deepEqual([await checkHourly(site, '04-06 12'), site.wakeTime, site.isPatched], [false, undefined, false]);
  site.program.config = single;
  assert.deepEqual([await checkHourly(site, '04-06 13'), site.wakeTime, site.isPatched], [true, '04-12 04:00', false]);
});

test('a new window does not make up for a start that was not approved', async () => {
  const site = await TimerSite.make(windowless + approved);
  await site.fire('04-05 04:00');
  site.program.config = single + approved;
  await site.type('approve --yes');
  assert.deepEqual([await checkHourly(site, '04-06 12'), site.wakeTime], [false, undefined]);
});

test('a hold ends the retries that meet it, and so does a run by hand', async () => {
  const [held, manual] = [await TimerSite.make(single, cluster), await TimerSite.make(single, cluster)];
  for (const site of [held, manual]) {
    const repair = block(site);
    assert.equal(await site.fire('04-05 04:00'), 3);
    repair();
  }
  await held.type('hold --cluster --until 2026-04-13');
  await held.fire('04-12 04:00');
  await manual.advanceTo('04-05 05:00');
  await manual.program.runs();
  assert.deepEqual([held.isPatched, held.wakeTime, manual.isPatched, manual.wakeTime], [false, undefined, true, undefined]);
});

test('retries every night, without a message for each night', async () => {
  const site = await TimerSite.make(single.replace('sun 04:00-', 'daily 04:00-'), cluster);
  block(site);
  await site.fire('04-05 04:00');
  for (const day of ['06', '07', '08']) {
    await site.type('notify plan');
    assert.deepEqual([site.wakeTime, await site.fire(`04-${day} 04:00`)], [`04-${day} 04:00`, 3]);
  }
  assert.equal(site.messages.map(({ kind }) => kind).join(), 'blocked,planned');
});

test('a daily schedule is not retried before its own time in the next window', async () => {
  const site = await TimerSite.make('schedule: daily 04:00\nwindows: daily 01:00-06:00\n', cluster);
  block(site);
  assert.deepEqual([await site.fire('04-02 04:00'), site.nextAttempt, site.wakeTime], [3, 'Fri 2026-04-03 04:00', undefined]);
});

test('removing the last schedule does not start the default run', async () => {
  const site = await TimerSite.make(named + approved);
  await site.fire('04-05 04:00');
  site.program.config = 'reboot: never\n';
  assert.deepEqual([await site.fire('04-12 04:00'), await site.fire('04-19 04:00'), site.isPatched], [3, 3, false]);
  assert.match(await site.type('status --verbose'), /the last schedule has been removed/);
  await site.advanceTo('04-20 12:00');
  site.program.nextStartMs = toMs('04-21 03:00');
  await site.type('notify plan');
  assert.ok(site.messages.some(({ outcome }) => /^will not start on .*the last schedule has been removed/.test(outcome)));
  site.program.config += 'schedule: sun 04:00\n';
  assert.deepEqual([await site.fire('04-26 04:00'), site.isPatched], [0, true]);
});

test('a hold that postpones a waiting run causes one message with the new date', async () => {
  const site = await TimerSite.make('schedule: first sunday 04:00\nwindows: sun 02:00-04:01\n');
  assert.equal(await site.fire('04-05 04:00'), 4);
  await site.type('hold --cluster --until 2026-04-20');
  site.messages.length = 0;
  await site.fire('04-12 02:00');
  await site.fire('04-19 02:00');
  assert.equal(site.messages.map(({ outcome }) => outcome).join(), 'on hold: the waiting run continues on Sun 2026-04-26 02:00');
  assert.equal(site.wakeTime, '04-26 02:00');
});

test('the approval covers what a postponed run has left of its plan', async () => {
  const site = await TimerSite.make(single.replace('reboot: never\n', approved), {
    ...cluster,
    guests: { 100: { kind: 'qemu', name: 'web', on: 'pve1' } },
  });
  await site.type('approve --yes');
  site.program.onRunEvent = (event) => {
    if (event.type === 'node.done' && event.machine === 'pve2')
      aptFaults.locked('pve3', 86_400_000, 'nano').inject({ world: site.program.world } as FaultContext);
  };
  await site.fire('04-05 04:00');
  assert.deepEqual([site.isPatched, site.nextAttempt, site.wakeTime], [false, inOneWeek, '04-12 04:00'], site.program.log.slice(-1500));
  assert.deepEqual([await site.fire('04-12 04:00'), site.isPatched, site.wakeTime], [0, true, undefined], site.program.log.slice(-1500));
  assert.equal(site.messages.at(-1)?.severity, 'info');
});

test('without a window, a run that has skipped all its work keeps its approval for the next start', async () => {
  const site = await TimerSite.make(`schedule: first sunday 04:00\nguests: { policy: shutdown, patch: { 110: wiki } }\n${approved}`, {
    ...cluster,
    guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: { services: ['wiki.service'] } } },
  });
  await site.type('approve --yes');
  block(site);
  await site.fire('04-05 04:00');
  assert.match(await site.type('status --verbose'), /last run: 2026-04-05 .* approval: plan/);
});

test('the notice names an obstacle that leaves nothing to do, and does not repeat it in later weeks', async () => {
  const site = await TimerSite.make('schedule: sun 04:00\nguests.patch: { wiki: true }\n', {
    nodes: { pve1: { ...kernel, removals: ['zlib1g-dev'] } },
    storages: { zfs: { type: 'zfspool', content: 'images,rootdir' } },
    guests: { 110: buildContainer('wiki') },
  });
  const listNotices = () => site.messages.filter(({ kind }) => kind === 'planned').map(({ outcome }) => outcome);
  for (const [saturday, sunday] of [
    ['04-04', '04-05'],
    ['04-11', '04-12'],
    ['04-18', '04-19'],
  ]) {
    await site.advanceTo(`${saturday} 05:00`);
    await site.type('notify plan');
    assert.match(listNotices().join('\n'), /^nothing can be done on Sun 04:00: the timer skips pve1: .*allow_removals$/);
    await site.fire(`${sunday} 04:00`);
    await site.type('updates --refresh');
  }
});
