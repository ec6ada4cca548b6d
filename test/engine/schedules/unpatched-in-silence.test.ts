/** Stops the patching of a small server in several ways, and checks what its owner is told. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { formatPlainTextBody } from '../../../src/model/notifications/message.ts';
import { getDayNumber, repeatDaily } from '../../year/local-time.ts';
import { container, installUnattended } from './unattended-site.ts';

const wiki = container('wiki', 'pve1');
const nightly = 'guests.patch: { type:ct: true }\nschedules: { nightly: { schedule: [daily 03:00], targets: [type:ct] } }';

async function install(guests: NonNullable<WorldSpec['guests']> = { 110: wiki }) {
  const site = await installUnattended(
    { nodes: { pve1: {} }, guests },
    '',
    guests[110]?.kind === 'qemu' ? nightly.replaceAll(':ct', ':vm') : nightly,
  );
  site.repositories.publishSecurityFix(
    'libssl3t64',
    site.world.guests.all.flatMap(({ inside }) => inside ?? []),
  );
  return {
    ...site,
    listReports: () => site.messages.flatMap(({ code, atMs, outcome }) => (code === 'exposure' ? `${getDayNumber(atMs)} ${outcome}` : [])),
    readWarnings: () => site.messages.flatMap((message) => (message.severity === 'info' ? [] : formatPlainTextBody(message))).join('\n'),
  };
}

test('a stopped timer is one message and an open problem, until the fixes are in use', async () => {
  const site = await install({ 110: wiki, 111: container('dns', 'pve1') });
  const startTimer = site.systemd.stopTimer();
  await site.until(18);
  assert.match(site.readWarnings(), /proxroll setup/);
  assert.match((await site.type('metrics')).output, /machine="ct 110 \(wiki\)",kind="overdue"/);
  assert.match((await site.type('status --json')).output, /"kind": "overdue"/);
  startTimer();
  await site.until(19);
  assert.deepEqual(site.listReports(), ['17 wiki and dns lack security fixes', '19 wiki and dns are no longer overdue for security fixes']);
});

test('a hold without an end is recalled, and its release raises no alarm', async () => {
  const site = await install();
  await site.type('hold --cluster --reason audit');
  await site.until(15);
  await site.type('unhold --cluster');
  await site.until(16);
  assert.deepEqual(site.listReports(), ['13 wiki lacks security fixes']);
  assert.match(site.readWarnings(), /proxroll unhold --cluster/);
});

test('a held package and a release without support are reported once', async () => {
  const files = {
    '/etc/os-release': 'PRETTY_NAME="Ubuntu 24.10"\nVERSION_ID="24.10"\nVERSION_CODENAME=oracular\nID=ubuntu\nID_LIKE=debian\n',
  };
  const site = await install({ 110: { ...wiki, inside: { held: ['libssl3t64'] } }, 111: { ...wiki, name: 'old', inside: { files } } });
  await site.until(12);
  assert.deepEqual(site.listReports(), ['10 old runs a release without support', '10 wiki lacks security fixes']);
  assert.match(site.readWarnings(), /Upgrade it to a supported release[^]*apt-mark unhold libssl3t64/);
});

function runDuringOfficeHours({ program, world }: Awaited<ReturnType<typeof install>>): void {
  const guest = world.guest(110);
  repeatDaily(program.clock, '08:00', (day) => {
    if (![2, 3].includes(day % 7)) void world.execute(world.node('pve1'), [guest.kind === 'lxc' ? 'pct' : 'qm', 'start', '110'], '');
  });
  repeatDaily(
    program.clock,
    '18:00',
    () => void world.execute(world.node('pve1'), [guest.kind === 'lxc' ? 'pct' : 'qm', 'stop', '110'], ''),
  );
}

for (const [what, guest, isTimerOn, expected] of [
  ['with the timer off', {}, false, ['19 wiki lacks security fixes']],
  ['with a held package', { inside: { held: ['libssl3t64'] } }, true, ['12 wiki lacks security fixes']],
  ['that cannot be read', { kind: 'qemu', agent: false }, false, ['19 wiki cannot be checked for security fixes']],
] as const)
  test(`a guest that runs only during office hours is reported once: ${what}`, async () => {
    const site = await install({ 110: { ...wiki, status: 'stopped', onBoot: false, ...guest } });
    if (!isTimerOn) site.systemd.stopTimer();
    runDuringOfficeHours(site);
    await site.until(20);
    assert.deepEqual(site.listReports(), expected);
  });

test('a refresh that keeps failing is reported', async () => {
  const site = await install();
  site.systemd.stopTimer();
  await site.until(10);
  site.program.disk.files.delete('inventory/inventory.json');
  site.world.node('pve1').sickUnits.set('pve-cluster', 'failed');
  site.watch.beginOutage('has no list of its machines');
  await site.until(19);
  assert.deepEqual(site.listReports(), ['18 this site cannot be checked for security fixes']);
  assert.match(site.readWarnings(), /The daily check for updates keeps failing/);
});

test('a server that is off at night gets one notice, advice about the time, and one reminder', async () => {
  const site = await install();
  site.systemd.switchOffAtNight();
  await site.until(19);
  assert.deepEqual(
    site.messages.map(({ kind }) => kind),
    ['planned', 'blocked', 'blocked', 'problems'],
  );
  assert.equal(site.readWarnings().match(/change schedules\.nightly\.schedule to a time when this node is on/g)?.length, 2);
  assert.match(site.readWarnings(), /ct 110 \(wiki\): waiting for security fixes/);
});

test('the reminder of a drain names the machines that wait for it, and is their only message', async () => {
  const { type, repositories, until, messages } = await installUnattended(
    { nodes: { pve1: {}, pve2: {}, pve3: {} }, guests: {} },
    '',
    'guests.patch: { type:ct: true }\nschedules: { nightly: { schedule: [daily 04:00] } }',
  );
  await type('drain pve3 --yes');
  repositories.publishSecurityFix('sudo');
  await until(15);
  assert.deepEqual(
    messages.filter(({ code }) => code === 'exposure'),
    [],
  );
  assert.match(JSON.stringify(messages.at(-1)), /pve3 is still drained.*pve1[^"]* are waiting for security fixes/);
});
