/** Schedules without windows. Day 10 is a Sunday, and the site is installed at 03:30 on it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { toInstantMs } from '../../year/local-time.ts';
import { container, installUnattended, newKernel } from './unattended-site.ts';

const nightly = 'guests.patch: { type:ct: true }\nschedules: { nightly: { schedule: [daily 04:00] } }';
const oneServer = { nodes: { pve1: {} }, guests: { 110: container('wiki', 'pve1') } };
const cluster = { nodes: { pve1: {}, pve2: { newKernel }, pve3: { newKernel } } };

function listEndings(events: readonly RunEvent[]): readonly string[] {
  return events.flatMap((event) => (event.type === 'run.abandoned' ? (event.postponed?.code ?? '') : []));
}

/** The hook makes the run wait for five hours, in the first night only. */
async function installSlow(spec: Parameters<typeof installUnattended>[0], subjects: string, schedules: string) {
  const hook = `hooks.slow: { for: ${subjects}, before: /usr/local/sbin/slow, timeout_minutes: 360 }`;
  const site = await installUnattended(spec, hook, schedules);
  const { files } = site.world.node('pve1');
  files.set('/usr/local/sbin/slow', '#!/bin/sh\nsleep 18000');
  site.program.clock.after(3_600_000, () => files.set('/usr/local/sbin/slow', '#!/bin/sh\ntrue'));
  const rebooted: string[] = [];
  site.world.onNodeDown.add((node) => void rebooted.push(node));
  return { ...site, rebooted };
}

test('a guest whose backup lasts until 10:00 is patched in the next night', async () => {
  const site = await installUnattended(
    { ...oneServer, guests: { 110: { ...container('wiki', 'pve1'), backupMs: 375 * 60_000 } } },
    '',
    nightly,
  );
  const startMs = toInstantMs(10, '03:45');
  site.world.backupJobs.add({
    storage: 'local',
    schedule: 'sun 03:45',
    findNextStartMs: (ms) => (ms < startMs ? startMs : startMs + 604_800_000),
  });
  site.publishFix();
  await site.until(10, '22:00');
  assert.deepEqual([site.listUnfixed(), site.world.guest(110).interruptions, site.listPauses()], [[110], [], []]);
  await site.until(11, '08:00');
  assert.deepEqual(site.listUnfixed(), []);
});

test('a guest whose turn has waited before its first change is patched in the next night', async () => {
  const site = await installSlow(oneServer, 'guests', nightly);
  site.repositories.publishSecurityFix('libssl3t64', [site.world.node('ct 110 (wiki)')]);
  await site.until(10, '22:00');
  assert.deepEqual([site.listUnfixed(), listEndings(site.events)], [[110], ['schedule.late']]);
  await site.until(11, '08:00');
  assert.deepEqual(site.listUnfixed(), []);
});

test('the timer begins no first node at 09:00, and says how to catch up', async () => {
  const site = await installSlow(cluster, 'nodes', 'schedule: sun 04:00');
  await site.until(10);
  assert.deepEqual([site.rebooted, site.listPauses(), listEndings(site.events)], [[], [], ['schedule.late']]);
  assert.match((await site.type('status')).output, /more than 4 hours[^]*proxroll run/);
});

test('the nodes after a first one go on, but the guests wait', async () => {
  const site = await installUnattended(cluster, 'deadlines.reboot: 360', nightly);
  site.world.node('pve2').nextBoot = { ...site.world.node('pve2').nextBoot, afterMs: 5 * 3_600_000 };
  const rebooted: string[] = [];
  site.world.onNodeDown.add((node) => void rebooted.push(node));
  site.repositories.publishSecurityFix('libssl3t64', [site.world.node('ct 110 (wiki)')]);
  await site.until(10, '22:00');
  assert.deepEqual([rebooted, site.listUnfixed(), listEndings(site.events)], [['pve2', 'pve3'], [110], ['schedule.late']]);
});

test('a run that a power cut has interrupted does not go on in the afternoon', async () => {
  const site = await installUnattended(oneServer, '', nightly);
  site.publishFix();
  site.program.onRunEvent = (event) => {
    site.events.push(event);
    if (event.type === 'plan.made') site.world.boot.cutPower(site.world.node('pve1'), 'power', false);
  };
  await site.until(10, '14:00');
  site.world.nodeCameUp('pve1');
  await site.until(10, '22:00');
  assert.deepEqual([site.listUnfixed(), listEndings(site.events)], [[110], ['schedule.late']]);
});

test('the four hours count from the time of the schedule, and not from the end of the run that it has waited for', async () => {
  const schedules = `schedules: { first: { schedule: [sun 04:00], targets: [pve2] }, second: { schedule: [sun 05:30], targets: [pve3] } }`;
  const site = await installUnattended(
    cluster,
    'deadlines.reboot: 360\nhooks.slow: { for: nodes, before: /usr/local/sbin/slow, timeout_minutes: 360 }',
    schedules,
  );
  site.world.node('pve1').files.set('/usr/local/sbin/slow', '#!/bin/sh\nsleep 10800');
  const rebooted: string[] = [];
  site.world.onNodeDown.add((node) => void rebooted.push(node));
  await site.until(10);
  assert.deepEqual([rebooted, listEndings(site.events)], [['pve2'], ['schedule.late']]);
});

test('a window, or a person, allows any length', async () => {
  const windowed = await installSlow(cluster, 'nodes', 'schedules: { weekly: { schedule: [sun 04:00], windows: [sun 04:00-12:00] } }');
  await windowed.until(10);
  const manual = await installSlow(cluster, 'nodes', 'schedules: { weekly: { schedule: [sat 04:00] } }');
  await manual.type('run --yes --schedule weekly');
  assert.deepEqual(
    [windowed.rebooted, manual.rebooted],
    [
      ['pve2', 'pve3'],
      ['pve2', 'pve3'],
    ],
  );
});
