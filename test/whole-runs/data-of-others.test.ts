/** Nights in which an update breaks a guest whose data is not all its own. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSimPendingPackage } from '../../sim/packages/apt-state.ts';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';

const storages = {
  thin: { type: 'lvmthin', content: 'images,rootdir' },
  usb: { type: 'dir', content: 'backup' },
  server: { type: 'pbs', content: 'backup' },
} as const;
const unwrap = (text: string): string => text.replaceAll(/(\s|\\n)+/g, ' ');

async function createSite(guests: Record<number, GuestSpec>, patch: string) {
  const site = await NightlySite.create(guests, `guests.patch: { ${patch} }`, undefined, [], { storages });
  const { program } = site;
  const { world } = program;
  const call = async (line: string, expectedExit?: number): Promise<string> => {
    const { exit, out, err } = await program.calls(line.split(' '));
    assert.equal(exit, expectedExit ?? exit, out + err);
    return unwrap(out + err);
  };
  const byHand = async (...argv: [string, ...string[]]): Promise<void> => {
    const result = world.execute(world.node('pve1'), argv);
    await program.clock.pass(120_000);
    assert.equal((await result).exitCode, 0);
  };
  const getVersion = (vmid: number) => world.guest(vmid).inside?.apt.installed.get(securityFix.name);
  return { site, program, world, call, byHand, getVersion, readMail: () => unwrap(JSON.stringify(site.messages.at(-1))) };
}

function createPair(storage: string, settings: string) {
  const mp0 = `${storage}:${storage === 'zfs' ? 'subvol' : 'vm'}-110-disk-1,mp=/data,size=8G`;
  const build = (name: string, options: string) =>
    buildContainer(name, { pending: [securityFix] }, { storage, config: { mp0: `${mp0}${options}` } });
  const patch = `downloads: { ${settings} }, series: { ${settings} }`;
  return createSite({ 110: build('downloads', ',backup=1'), 111: build('series', '') }, patch);
}

for (const [storage, settings, copies] of [
  ['zfs', 'snapshot: true', [2, 2]],
  ['zfs', 'snapshot: if-possible, backup: usb', [2, 1]],
  ['thin', 'snapshot: keep', [2, 2]],
] as const)
  test(`two guests with one volume on ${storage} are patched night after night with ${settings}, each with a copy`, async () => {
    const { site, world, call, getVersion } = await createPair(storage, settings);
    for (const [night, to] of [securityFix.to, '2.7.1-2+deb13u2'].entries()) {
      for (const { inside } of night === 0 ? [] : world.guests.all)
        inside?.apt.pending.push(toSimPendingPackage({ ...securityFix, from: securityFix.to, to }, inside.apt.installed));
      await site.passNights();
      assert.deepEqual([getVersion(110), getVersion(111)], [to, to]);
    }
    const count = (vmid: number): number =>
      world.guest(vmid).snapshots.length + world.backups.all.filter((one) => one.vmid === vmid).length;
    assert.deepEqual([count(110), count(111)], copies);
    await site.passNights(4);
    assert.deepEqual([world.guest(110).snapshots, world.guest(111).snapshots], [[], []]);
    await call('status', 0);
  });

test('a shared volume goes back only on request, while the other guest is stopped', async () => {
  const { site, world, call, byHand, getVersion, readMail } = await createPair('thin', 'snapshot: true');
  assert.match(await call('plan'), /rollback by hand, because it shares thin:vm-110-disk-1 with ct 111 \(series\)/);
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.deepEqual([getVersion(110), world.guest(110).rolledBackTo], [securityFix.to, undefined]);
  assert.match(readMail(), /rollback is left to you, because it shares thin:vm-110-disk-1 with ct 111 \(series\)/);
  assert.doesNotMatch(await call('status --verbose'), /pct rollback/);
  for (const option of ['', ' --no-save'])
    assert.match(
      await call(`rollback downloads --yes${option}`, 3),
      /with ct 111 \(series\), and that guest is not stopped.*shut down ct 111/i,
    );
  await byHand('pct', 'shutdown', '111');
  assert.match(await call('rollback downloads --yes', 0), /it shares thin:vm-110-disk-1 with ct 111 \(series\), so whatever goes back/);
  assert.deepEqual([getVersion(110), world.contents.listLost()], [securityFix.from, []]);
});

test('a requested rollback is given up if the other guest starts after the save', async () => {
  const { site, program, world, call, byHand, getVersion } = await createPair('thin', 'snapshot: true');
  await site.passNights();
  await byHand('pct', 'shutdown', '111');
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step.endsWith('/save-state'))
      void world.execute(world.node('pve1'), ['pct', 'start', '111']);
  };
  assert.match(await call('rollback downloads --yes'), /with ct 111 \(series\), and that guest is not stopped/);
  assert.deepEqual([getVersion(110), world.guest(110).up, world.contents.listLost()], [securityFix.to, true, []]);
});

test("on ZFS, the other guest's newer snapshot is deleted through that guest", async () => {
  const { site, call, byHand } = await createPair('zfs', 'snapshot: true');
  await site.passNights();
  await byHand('pct', 'shutdown', '111');
  const refusal = await call('rollback downloads --yes --no-save', 3);
  const [, name = ''] = /pct delsnapshot 111 (proxroll-\S+-111)/.exec(refusal) ?? assert.fail(refusal);
  await byHand('pct', 'delsnapshot', '111', name);
  await call('rollback downloads --yes --no-save', 0);
});

test("on ZFS, a guest with another's volume waits for its backup storage, and keeps out of that guest's way", async () => {
  const { site, program, world, call, byHand, getVersion } = await createPair('zfs', 'backup: usb');
  world.node('pve1').missingStorages.add('usb');
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.deepEqual([getVersion(111), world.guest(111).snapshots], [securityFix.from, []], program.log);
  assert.match(await call('status'), /series was not patched.* usb/);
  await byHand('pct', 'shutdown', '111');
  await call('rollback downloads --yes', 0);
  assert.deepEqual([getVersion(110), world.contents.listLost()], [securityFix.from, []]);
});

const folder = (options: string): Partial<GuestSpec> => ({
  config: { 'lxc.mount.entry': `/tank/documents srv/documents none ${options} 0 0` },
});
const share = (options: string) => ({ files: { '/etc/fstab': `192.0.2.50:/scans /mnt/scans nfs ${options} 0 0\n` } });

for (const [title, inside, more, snapshot, named] of [
  ['a writable host folder', {}, folder('bind,optional'), 'if-possible', '/tank/documents'],
  ['a share that is mounted on demand', share('x-systemd.automount'), {}, 'if-possible', '/mnt/scans'],
  ['a read-only host folder', {}, folder('bind,optional,ro'), 'if-possible', undefined],
  ['a read-only share', share('ro,x-systemd.automount'), {}, 'if-possible', undefined],
  ['a writable host folder and its own snapshot: true', {}, folder('bind,optional'), 'true', undefined],
] as const)
  test(`a guest with ${title} is ${named === undefined ? 'rolled back' : 'left to its owner'}`, async () => {
    const guests = { 110: buildContainer('docs', { pending: [securityFix], ...inside }, { storage: 'thin', ...more }) };
    const { site, call, getVersion, readMail } = await createSite(guests, `docs: { snapshot: ${snapshot} }`);
    const reason = /by hand, because its data in (\S+) would not go back with it/.exec(await call('plan'))?.[1];
    site.breakAtNextUpgrade(110);
    await site.passNights();
    const mailed = /left to you, because its data in (\S+) would/.exec(readMail())?.[1];
    assert.deepEqual([reason, mailed, getVersion(110)], [named, named, named === undefined ? securityFix.from : securityFix.to]);
  });

test('the plan of a restore names the bind mount that does not go back', async () => {
  const guests = { 110: buildContainer('docs', { pending: [securityFix] }, { config: { mp0: '/tank/documents,mp=/srv' } }) };
  const { site, call } = await createSite(guests, 'all: { backup: usb }');
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.match(await call('rollback docs --dry-run', 0), /mp0/);
});

test('a rollback is refused while it would reset a detached volume, which no save has', async () => {
  const config = { mp0: 'thin:vm-110-disk-1,mp=/data,size=8G' };
  const { site, world, call } = await createSite(
    { 110: buildContainer('docs', { pending: [securityFix] }, { storage: 'thin', config }) },
    'all: {}',
  );
  await site.passNights();
  const guest = world.guest(110);
  const [current = '', section = ''] = guest.config.split(/^(?=\[)/m);
  guest.replaceConfig(current.replace(/^mp0: ([^,]+).*/m, 'unused0: $1') + section, guest.disks);
  assert.match(
    await call('rollback docs --yes', 3),
    /would also reset thin:vm-110-disk-1, which is no longer attached.*attach.*--no-save/i,
  );
});

test('a backup server saves no container that has a .pxarexclude file', async () => {
  const inside = { pending: [securityFix], files: { '/srv/.pxarexclude': 'photos\n' } };
  const config = { mp0: 'thin:vm-110-disk-1,mp=/data,backup=1,size=8G' };
  const { site, program, world } = await createSite({ 110: buildContainer('docs', inside, { config }) }, 'all: { backup: server }');
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.equal(world.guest(110).rolledBackTo, undefined);
  assert.match(program.log, /cannot be saved, because its backup would lack what \/srv\/.pxarexclude names/);
});

test('a guest is left to its owner if the storage for its save goes off after the plan, and the advice works', async () => {
  const config = { mp0: 'thin:vm-110-disk-1,mp=/data,backup=1,size=8G' };
  const guests = { 110: buildContainer('docs', { pending: [securityFix] }, { config }) };
  const { site, program, world, call, getVersion, readMail } = await createSite(guests, 'all: { backup: usb }');
  const { missingStorages } = world.node('pve1');
  program.onRunEvent = (event) => void (event.type === 'step.done' && event.step.endsWith('/snapshot') && missingStorages.add('usb'));
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.deepEqual([getVersion(110), world.guest(110).up], [securityFix.to, true]);
  const [, command = ''] = /storage usb.*?proxroll (rollback 110 --snapshot [\w-]+)/.exec(readMail()) ?? assert.fail(readMail());
  assert.match(await call('status'), /was not rolled back automatically \(its present state cannot be saved, because .*storage usb/);
  missingStorages.clear();
  await program.clock.pass(60_000);
  await call(`${command} --yes`, 0);
  assert.deepEqual([getVersion(110), world.contents.listLost()], [securityFix.from, []]);
});
