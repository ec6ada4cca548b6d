/** A restart happens only if what ran will run again. Each site has the suggested configuration, and its timer is on. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, OsSpec } from '../../sim/world/spec.ts';
import { toReadableNotification } from '../../src/model/notifications/layout.ts';
import { formatPlainTextBody } from '../../src/model/notifications/message.ts';
import { toInstantMs } from '../year/local-time.ts';
import { Repositories } from '../year/repositories.ts';
import { SimSystemd } from '../year/systemd.ts';
import { SimulatedProgram } from './simulated-program.ts';

const storages = { 'local-lvm': { type: 'lvmthin', content: 'images,rootdir' }, local: { type: 'dir', content: 'backup' } };

function buildGuest(name: string, inside: OsSpec, more: Partial<GuestSpec> = {}): GuestSpec {
  return { kind: 'lxc', name, on: 'pve1', storage: 'local-lvm', inside, ...more };
}

/** It begins on day 4, a Monday. Guests are patched every night, and the node on Sundays. */
async function createSite(guests: Record<number, GuestSpec>) {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, storages, guests },
    ownNode: 'pve1',
    config: 'time_zone: Europe/Berlin\n',
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  process.env['TZ'] = 'Europe/Berlin';
  program.caller = 'root';
  const warnings: string[] = [];
  program.onTold = (_receiver, sent) => {
    const message = toReadableNotification(sent, 'mail');
    if (message.severity !== 'info') warnings.push(formatPlainTextBody(message).replaceAll(/\s+/g, ' '));
  };
  const until = (day: number, time = '12:00'): Promise<void> => program.clock.pass(toInstantMs(day, time) - program.clock.now());
  await until(4);
  program.config += (await program.calls(['config', 'suggest'])).out;
  const [{ world }, systemd] = [program, new SimSystemd(program)];
  systemd.enableTimers();
  const type = async (command: string): Promise<string> => {
    const result = systemd.run(command.split(' '));
    await program.clock.pass(3_600_000);
    return (await result).output.replaceAll(/\s+/g, ' ');
  };
  const getSystem = (vmid: number) => world.guest(vmid).inside ?? assert.fail();
  const countRestarts = (vmid: number): number => world.guest(vmid).interruptions.length;
  return { world, repositories: new Repositories(world), warnings, until, type, getSystem, countRestarts };
}

const libc = { name: 'libc6', to: '2.41-13', origin: 'Debian:13.2/stable' };
const docker = { services: ['docker.service'], containers: ['game', 'web'] };

test("starts a plain docker run again after the guest's restart and its node's reboot, and sends no warning", async () => {
  const site = await createSite({ 100: buildGuest('apps', { ...docker, startedByHand: ['game'] }) });
  site.repositories.publish([site.getSystem(100)], libc);
  await site.until(5);
  assert.deepEqual([site.countRestarts(100), site.getSystem(100).containers], [1, ['web', 'game']]);
  site.repositories.publishKernel();
  await site.until(11);
  assert.deepEqual([site.countRestarts(100), site.getSystem(100).containers, site.warnings], [2, ['web', 'game'], []]);
});

test('leaves out both restarts for a container with --rm, tells the owner, and reboots at the printed command', async () => {
  const site = await createSite({ 100: buildGuest('apps', { ...docker, ephemeral: ['container game'] }) });
  site.repositories.publishSecurityFix('libssl3t64');
  site.repositories.publishKernel();
  await site.until(15);
  assert.deepEqual([site.countRestarts(100), site.getSystem(100).containers], [0, ['game', 'web']]);
  const text = site.warnings.join(' ');
  assert.match(text, /container game was started with --rm/);
  assert.ok(text.includes('proxroll run pve1 --accept pve1/started-by-hand/100'), text);
  await site.type('run pve1 --accept pve1/started-by-hand/100 --yes');
  assert.equal(site.countRestarts(100), 1);
});

test("defers the node's reboot for a program that was started after the guest's last inspection", async () => {
  const site = await createSite({ 100: buildGuest('apps', {}) });
  site.repositories.publishKernel();
  await site.until(10, '02:55');
  site.getSystem(100).ephemeral = ['program python3 bot.py'];
  await site.until(10);
  assert.equal(site.countRestarts(100), 0);
  site.getSystem(100).ephemeral = [];
  await site.type('run pve1 --yes');
  assert.equal(site.countRestarts(100), 1);
});

test("holds back only the engine's update for a container with --rm", async () => {
  const pending = [
    { name: 'docker-ce', from: '28.0', to: '28.1', stopsContainers: true },
    { name: 'tzdata', from: '2025a', to: '2025b' },
  ];
  const site = await createSite({ 100: buildGuest('apps', { ...docker, pending, ephemeral: ['container game'] }) });
  assert.equal((await site.type('check')).match(/could not be started again/g)?.length, 1);
  await site.until(5);
  const { containers, apt } = site.getSystem(100);
  assert.deepEqual([containers, apt.installed.get('docker-ce'), apt.installed.get('tzdata')], [['game', 'web'], '28.0', '2025b']);
});

test("defers the node's reboot while it would start the update that has broken a twin, until the owner accepts that", async () => {
  const database = { services: ['mariadb.service'], losesServices: ['mariadb.service'] };
  const guests = {
    100: buildGuest('proxy', { services: ['nginx.service'] }),
    101: buildGuest('db1', database),
    102: buildGuest('db2', database),
  };
  const site = await createSite(guests);
  const listWorking = (): readonly number[] => [101, 102].filter((vmid) => site.getSystem(vmid).services.includes('mariadb.service'));
  site.repositories.publishSecurityFix('libssl3t64');
  await site.until(5);
  const [spared = 0, ...others] = listWorking();
  assert.deepEqual(others, []);
  site.repositories.publishKernel();
  await site.until(17);
  assert.deepEqual([listWorking(), site.countRestarts(spared)], [[spared], 0]);
  const command = `run pve1 --accept pve1/suspect-update/${spared}`;
  assert.ok(site.warnings.join(' ').includes(`proxroll ${command}`), site.warnings.join('\n'));
  await site.type(`${command} --yes`);
  assert.equal(site.countRestarts(spared), 1);
});

test("reports a Windows VM that has no address after its node's reboot, until it has one again", async () => {
  const site = await createSite({ 100: buildGuest('desk', {}, { kind: 'qemu', config: { agent: '1', ostype: 'win11' } }) });
  site.world.log.listen(({ event }) => {
    if (event.type === 'guest.stopped') site.getSystem(100).hasAddress = false;
  });
  site.repositories.publishKernel();
  await site.until(11);
  assert.match(site.warnings.join(' '), /did not recover .*has lost its address 10\.98\.0\.100/);
  assert.match(await site.type('status'), /has lost its address/);
  site.getSystem(100).hasAddress = true;
  await site.type('updates --refresh');
  assert.doesNotMatch(await site.type('status'), /has lost its address/);
});

test("keeps a twin's restart waiting after the owner has rolled the broken guest back", async () => {
  const database = { services: ['mariadb.service'], losesServices: ['mariadb.service'] };
  const proxy = buildGuest('proxy', { services: ['nginx.service'] });
  const site = await createSite({ 100: proxy, 101: buildGuest('db1', database), 102: buildGuest('db2', database) });
  site.repositories.publishSecurityFix('libssl3t64');
  await site.until(5);
  const [broken, spared] = site.countRestarts(101) > 0 ? [101, 102] : [102, 101];
  assert.match(await site.type(`rollback ${broken} --yes`), /the restart for the same update will wait until you restart it/);
  await site.until(15);
  assert.deepEqual([site.countRestarts(spared), site.getSystem(spared).services.includes('mariadb.service')], [0, true]);
});

test('restarts a guest without a doubt once the owner has stopped its container with --rm', async () => {
  const site = await createSite({ 100: buildGuest('apps', { ...docker, ephemeral: ['container game'] }) });
  site.repositories.publishSecurityFix('libssl3t64');
  await site.until(5);
  Object.assign(site.getSystem(100), { ephemeral: [], containers: ['web'], createdContainers: ['web'] });
  await site.until(6);
  assert.equal(site.countRestarts(100), 1);
  assert.doesNotMatch(await site.type('status'), /may be broken/);
});

test('a dry run names a program that was started after the last inspection', async () => {
  const site = await createSite({ 100: buildGuest('apps', {}) });
  await site.until(5);
  site.getSystem(100).ephemeral = ['program python3 bot.py'];
  assert.match(await site.type('run --dry-run --reboot-only pve1'), /python3 bot\.py was started from a login/);
});

test('does not say that nothing needs doing while a backup is in the way of every run', async () => {
  const site = await createSite({ 100: buildGuest('apps', {}, { backupMs: 6 * 3_600_000 }) });
  const startsMs = [10, 17, 24].map((sunday) => toInstantMs(sunday, '01:00'));
  site.world.backupJobs.add({
    storage: 'local',
    schedule: 'sun 01:00',
    findNextStartMs: (afterMs) => startsMs.find((ms) => ms > afterMs) ?? 0,
  });
  site.repositories.publishKernel();
  await site.until(19);
  const status = await site.type('status');
  assert.match(status, /more than one run/);
  assert.doesNotMatch(status, /You need not act/);
});
