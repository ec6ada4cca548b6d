/** An update is verified only once its code has run. Each site has the suggested configuration, and its timer is on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { toReadableNotification } from '../../src/model/notifications/layout.ts';
import { formatNotificationSubject, formatPlainTextBody } from '../../src/model/notifications/message.ts';
import { toInstantMs } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SimSystemd } from '../year/systemd.ts';
import { SimulatedProgram } from './simulated-program.ts';

const service = 'vendor-node.service';
const storages = { 'local-lvm': { type: 'lvmthin', content: 'images,rootdir' }, 'usb-backup': { type: 'dir', content: 'backup' } };

/** It begins on day 4, a Monday. Version 2.0 of `vendor-node` restarts nothing, and cannot start if `isBad` is set. */
async function createSite({ isBad = false, edit = (config: string): string => config, more = {}, vmids = [100] } = {}) {
  const build = (vmid: number): GuestSpec => ({
    kind: 'lxc',
    name: `app${vmid}`,
    on: 'pve1',
    storage: 'local-lvm',
    inside: { services: [service] },
    ...more,
  });
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, storages, guests: Object.fromEntries(vmids.map((vmid) => [vmid, build(vmid)])) },
    ownNode: 'pve1',
    config: 'time_zone: Europe/Berlin\n',
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  process.env['TZ'] = 'Europe/Berlin';
  program.caller = 'root';
  const warnings: string[] = [];
  const messages: string[] = [];
  program.onTold = (_receiver, sent) => {
    const message = toReadableNotification(sent, 'mail');
    const text = `${formatNotificationSubject(message)} ${formatPlainTextBody(message)}`.replaceAll(/\s+/g, ' ');
    messages.push(text);
    if (message.severity !== 'info') warnings.push(text);
  };
  const until = (day: number): Promise<void> => program.clock.pass(toInstantMs(day, '12:00') - program.clock.now());
  await until(4);
  const suggested = `${program.config}${(await program.calls(['config', 'suggest'])).out}`;
  program.config = edit(suggested);
  const [{ world }, systemd] = [program, new SimSystemd(program)];
  systemd.enableTimers();
  const getSystem = (vmid: number) => world.guest(vmid).inside ?? assert.fail();
  const lostAtStart = isBad ? [service] : [];
  for (const vmid of vmids) {
    const getLost = (): readonly string[] => (getSystem(vmid).apt.installed.get('vendor-node') === '2.0' ? lostAtStart : []);
    Object.defineProperty(world.guest(vmid), 'losesServices', { get: getLost });
  }
  const repositories = new Repositories(world);
  const publish = (name = 'vendor-node', to = '2.0'): void =>
    repositories.publish(vmids.map(getSystem), { name, to, origin: 'Vendor:nodistro' });
  const type = async (command: string): Promise<string> => {
    const result = systemd.run(command.split(' '));
    await program.clock.pass(3_600_000);
    return (await result).output.replaceAll(/\s+/g, ' ');
  };
  const works = (): boolean => getSystem(100).services.includes(service);
  return {
    program,
    suggested,
    guest: world.guest(100),
    repositories,
    warnings,
    messages,
    until,
    publish,
    type,
    works,
    getSystem,
    lostAtStart,
  };
}

const withoutFixRestarts = (config: string): string => config.replace('restart_for_fixes: all', 'restart_for_fixes: none');
const withoutRestarts = (config: string): string => config.replace(/type:ct: \{/, '$& reboot: never,');

test('restarts a guest for an update that fixes nothing, as its plan has said, and sends no warning', async () => {
  const { guest, warnings, until, publish, type } = await createSite();
  publish();
  await type('updates --refresh');
  assert.match(await type('plan'), /may restart \(if old code of vendor-node is still in use after the upgrade\)/);
  await until(5);
  assert.deepEqual([guest.interruptions.length, warnings], [1, []]);
  publish('tzdata');
  await until(9);
  assert.deepEqual([guest.interruptions.length, guest.snapshots, warnings], [1, [], []]);
});

test('rolls back an update that cannot start in the same night, so that a later fix does no harm', async () => {
  const { repositories, getSystem, until, publish, works } = await createSite({ isBad: true });
  publish();
  await until(5);
  assert.notEqual(getSystem(100).apt.installed.get('vendor-node'), '2.0');
  await until(8);
  repositories.publishSecurityFix('libssl3t64', [getSystem(100)]);
  await until(9);
  assert.equal(works(), true);
});

test('restarts an Alpine guest for a replaced library', async () => {
  const inside = { system: 'alpine', pending: [{ name: 'libssl3', from: '3.5.1-r0', to: '3.5.2-r0' }] } as const;
  const { guest, until } = await createSite({ more: { inside } });
  await until(6);
  assert.equal(guest.interruptions.length, 1);
});

test('does not restart a guest without a way back, until it is asked to', async () => {
  const { guest, warnings, until, publish, type } = await createSite({
    edit: (config) => config.replace(/type:ct: \{.*/, 'type:ct: { snapshot: false }'),
  });
  publish();
  await until(9);
  assert.deepEqual([guest.interruptions.length, warnings.length], [0, 1]);
  assert.match(warnings[0] ?? '', /the update of vendor-node is not in use.* no snapshot or backup to go back to/);
  await type('run --reboot-only --stage guests --yes --now');
  assert.equal(guest.interruptions.length, 1);
});

for (const [setting, edit] of [
  ['reboot: never', withoutRestarts],
  ['restart_for_fixes: none', withoutFixRestarts],
  ['keep_snapshot_days: 0', (config: string) => withoutRestarts(config).replace('keep_snapshot_days: 3', 'keep_snapshot_days: 0')],
] as const)
  test(`with ${setting}, the snapshot outlasts later updates, and goes once the owner has restarted the guest`, async () => {
    const { program, guest, warnings, until, publish, type } = await createSite({ edit });
    publish();
    await until(5);
    const first = [...guest.snapshots];
    assert.equal(first.length, 1);
    for (const day of [6, 7, 8]) {
      publish('tzdata', `9${day}`);
      await until(day);
    }
    await until(16);
    assert.deepEqual([guest.interruptions.length, guest.snapshots, warnings.length], [0, first, 1]);
    assert.match(warnings[0] ?? '', /the update of vendor-node is not in use/);
    assert.match(await type('changes'), /from before an update that is not in use yet \(kept until its restart\)/);
    await restartByHand(program);
    await until(19);
    assert.deepEqual([guest.snapshots, warnings.length], [[], 1]);
  });

async function restartByHand({ world, clock }: SimulatedProgram): Promise<void> {
  const guest = world.guest(100);
  world.guests.halt(guest, 'operator');
  void world.guests.start(guest, world.node('pve1'));
  await clock.pass(60_000);
}

/** Installs the bad version without a restart, and lets its snapshot pass its date. */
async function createSiteWithUnusedUpdate(edit = withoutRestarts) {
  const site = await createSite({ isBad: true, edit });
  site.publish();
  await site.until(5);
  const rollback = `rollback 100 --snapshot ${site.guest.snapshots[0]}`;
  await site.until(8);
  return { ...site, rollback };
}

test('blames the update that had never run if a later turn cannot restart the guest', async () => {
  const { program, suggested, repositories, warnings, rollback, getSystem, until, type, works } = await createSiteWithUnusedUpdate();
  program.config = suggested;
  repositories.publishSecurityFix('libssl3t64', [getSystem(100)]);
  await until(9);
  for (const text of [warnings.at(-1) ?? '', await type('status')]) {
    assert.match(text, /first suspect is the update to vendor-node 2\.0, which had never run/);
    assert.ok(text.includes(`proxroll ${rollback}`), text);
  }
  await type(`${rollback} --yes`);
  assert.equal(works(), true);
});

test('blames it if the guest fails when its owner restarts it', async () => {
  const { program, warnings, rollback, until, type, works } = await createSiteWithUnusedUpdate();
  await restartByHand(program);
  await until(9);
  assert.ok(warnings.at(-1)?.includes(`proxroll ${rollback}`), warnings.at(-1));
  await type(`${rollback} --yes`);
  assert.equal(works(), true);
});

test("blames it instead of the kernel if the guest fails at its node's reboot", async () => {
  const { repositories, warnings, rollback, until, type, works } = await createSiteWithUnusedUpdate();
  repositories.publishKernel();
  await until(11);
  const text = warnings.slice(1).join(' ');
  assert.match(text, /first suspect.* is the update to vendor-node 2\.0, which had never run/);
  assert.ok(text.includes(`proxroll ${rollback}`), text);
  assert.doesNotMatch(text, /rollback pve1/);
  await type(`${rollback} --yes`);
  assert.equal(works(), true);
});

test("announces that a node's reboot waits, because it would restart a guest into the version that has broken its twin", async () => {
  const edit = (config: string): string => config.replace(/( *)type:ct: \{/, '$1app100: { snapshot: true, reboot: never }\n$&');
  const { repositories, messages, until, publish, type } = await createSite({ isBad: true, edit, vmids: [100, 101] });
  publish();
  await until(5);
  repositories.publishKernel();
  await until(9);
  const risk = /ct 100 \(app100\) has the same update as ct 101 \(app101\).*draining pve1 restarts it/i;
  assert.match(await type('plan'), risk);
  assert.match(messages.join(' '), risk);
});

const withContainer = { inside: { services: [service, 'docker.service'], containers: ['immich'] } };

/** Installs version 2.0 without a restart. It keeps `lost` from coming back after the next one. */
async function createSiteThatLoses(lost: readonly string[], edit = withoutRestarts) {
  const site = await createSite({ edit, more: withContainer });
  site.publish();
  await site.until(5);
  const [snapshot] = site.guest.snapshots;
  site.lostAtStart.push(...lost);
  await site.until(8);
  return { ...site, snapshot, system: site.getSystem(100), rollback: `proxroll rollback 100 --snapshot ${snapshot}` };
}

for (const [what, lost, symptom] of [
  ['a container stays down', ['immich'], 'container immich is not running'],
  ['a service is inactive', [], 'service vendor-node.service is not running'],
] as const)
  test(`doubts the update and keeps its copy if ${what} after the owner's restart`, async () => {
    const { program, guest, system, warnings, snapshot, rollback, until } = await createSiteThatLoses(lost);
    await restartByHand(program);
    if (lost.length === 0) system.services = system.services.filter((name) => name !== service);
    await until(9);
    const text = warnings.at(-1) ?? '';
    assert.match(text, /app100 may be broken after its update.*first suspect is the update to vendor-node 2\.0/);
    assert.ok(
      [symptom, rollback, 'proxroll dismiss 100'].every((part) => text.includes(part)),
      text,
    );
    await until(12);
    assert.deepEqual(guest.snapshots, [snapshot]);
  });

test("blames the update if a container keeps crashing after the owner's restart", async () => {
  const { program, system, warnings, rollback, until } = await createSiteThatLoses([]);
  await restartByHand(program);
  Object.assign(system, { containers: [], crashingContainers: ['immich'] });
  await until(9);
  assert.match(warnings.at(-1) ?? '', /app100 is down after its update.*container immich/);
  assert.ok(warnings.at(-1)?.includes(rollback), warnings.at(-1));
});

test("names the update and keeps its copy if a container stays down after its node's reboot", async () => {
  const { guest, repositories, warnings, snapshot, rollback, until } = await createSiteThatLoses(['immich'], withoutFixRestarts);
  repositories.publishKernel();
  await until(13);
  assert.match(warnings[1] ?? '', /container immich is not running.*first suspect is the update to vendor-node 2\.0/);
  assert.doesNotMatch(warnings.join(' '), /make it start at boot/);
  assert.ok(warnings.at(-1)?.includes(rollback), warnings.at(-1));
  assert.deepEqual(guest.snapshots, [snapshot]);
});

for (const restarts of [false, true])
  test(`a sound fix ${restarts ? 'with' : 'without'} a restart does not hide what has failed at the owner's restart`, async () => {
    const { program, suggested, repositories, system, warnings, rollback, until, type, works } = await createSiteThatLoses([service]);
    await restartByHand(program);
    if (restarts) program.config = suggested;
    repositories.publishSecurityFix('libssl3t64', [system]);
    await until(9);
    const text = warnings.at(-1) ?? '';
    assert.match(text, /app100 is down after its update.*first suspect is the update to vendor-node 2\.0, which/);
    assert.ok(text.includes(rollback), text);
    await type(`${rollback.replace('proxroll ', '')} --yes`);
    assert.equal(works(), true);
  });

test("verifies the update that the owner's restart has put to use, while a later fix keeps its own copy", async () => {
  const { program, guest, repositories, system, snapshot, until, type } = await createSiteThatLoses([]);
  await restartByHand(program);
  repositories.publishSecurityFix('libssl3t64', [system]);
  await until(14);
  assert.deepEqual([guest.snapshots.length, guest.snapshots[0] === snapshot], [1, false]);
  assert.match(await type('updates'), /app100\) restart needed/);
});
