/** A node runs one backup at a time, and only a backup can save a guest on both ZFS and LVM-thin before its rollback. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { container, installUnattended } from '../engine/schedules/unattended-site.ts';
import { toInstantMs } from '../year/local-time.ts';

const minuteMs = 60_000;
const settings = `keep_snapshot_days: 3
guests.patch: { type:ct: { snapshot: if-possible, backup: usb } }
schedules: { nightly: { schedule: [daily 03:00], targets: [type:ct] } }`;

async function install(others: Readonly<Record<number, GuestSpec>> = {}) {
  const specs: Record<number, GuestSpec> = {
    110: { ...container('wiki', 'pve1'), storage: 'tank' },
    200: { kind: 'qemu', name: 'win', on: 'pve1', storage: 'tank', backupMs: 60 * minuteMs },
    ...others,
  };
  const guests = Object.fromEntries(
    Object.entries(specs).map(([vmid, spec]) => [
      vmid,
      spec.kind === 'lxc' ? { ...spec, config: { mp0: `thin:vm-${vmid}-disk-1,mp=/srv,backup=1,size=1G` } } : spec,
    ]),
  );
  const storages = {
    tank: { type: 'zfspool', content: 'images,rootdir' },
    thin: { type: 'lvmthin', content: 'images,rootdir' },
    usb: { type: 'dir', content: 'backup' },
  } as const;
  const site = await installUnattended({ nodes: { pve1: {} }, storages, guests }, '', settings);
  const { world, repositories } = site;
  const getInside = (vmid: number) => world.guest(vmid).inside ?? assert.fail();
  const isPatched = (vmid: number): boolean => getInside(vmid).apt.installed.get('libexpat1') !== '0.9-1';
  return {
    ...site,
    isPatched,
    publish: (...vmids: number[]) => repositories.publishSecurityFix('libexpat1', vmids.map(getInside)),
    breakAtUpgrade: (vmid: number) =>
      world.log.listen(({ event }) => {
        if (event.type === 'package.changed' && isPatched(vmid))
          Object.assign(getInside(vmid), { services: [], failedUnits: [`${world.guest(vmid).name}.service`] });
      }),
    isSaved: (vmid: number) => world.backups.all.some((backup) => backup.vmid === vmid && backup.notes?.includes('rollback') === true),
    /** Occupies the node as a backup does that somebody has started by hand. */
    backUpByHand: (minutes: number) => {
      const task = world.tasks.start(world.node('pve1'), 'vzdump', '200');
      void site.program.clock.sleep(minutes * minuteMs).then(() => world.tasks.end(task, 'OK'));
    },
    hasShutDown: () => site.events.some((event) => event.type === 'step.started' && event.step.endsWith('/shut-down')),
  };
}

for (const time of ['02:45', '03:01'])
  test(`an update waits for another guest's backup job at ${time}, so that its rollback can save`, async () => {
    const site = await install();
    const findNextStartMs = (afterMs: number): number => toInstantMs(afterMs < toInstantMs(11, time) ? 11 : 40, time);
    site.world.backupJobs.add({ storage: 'usb', schedule: time, vmids: [200], findNextStartMs });
    site.publish(110);
    site.breakAtUpgrade(110);
    await site.until(11, '08:00');
    assert.deepEqual([site.isPatched(110), site.isSaved(110)], [false, true]);
    assert.ok(site.world.backups.all.some(({ vmid }) => vmid === 200));
  });

test('an update waits for a backup that belongs to no job', async () => {
  const site = await install();
  site.publish(110);
  site.breakAtUpgrade(110);
  await site.until(11, '02:50');
  site.backUpByHand(60);
  await site.until(11, '08:00');
  assert.deepEqual([site.isPatched(110), site.isSaved(110)], [false, true]);
});

async function breakBesideBackup(minutes: number) {
  const site = await install();
  site.publish(110);
  site.breakAtUpgrade(110);
  let saveMs = Number.NaN;
  site.program.onRunEvent = (event) => {
    if (event.type === 'step.done' && event.step.endsWith('/snapshot')) site.backUpByHand(minutes);
    if (event.type === 'step.done' && event.step.endsWith('/save-state')) saveMs = event.tookMs;
  };
  await site.until(11, '08:00');
  return { site, saveMs };
}

test('a rollback waits for a backup of 18 minutes that begins during the update', async () => {
  const { site, saveMs } = await breakBesideBackup(18);
  assert.deepEqual([site.isPatched(110), site.isSaved(110)], [false, true]);
  assert.ok(saveMs < 3 * minuteMs, `the guest was stopped for ${saveMs} ms`);
});

test('a rollback is left to the owner if that backup takes 90 minutes, and then saves', async () => {
  const { site } = await breakBesideBackup(90);
  assert.deepEqual([site.isPatched(110), site.hasShutDown()], [true, false]);
  assert.match((await site.program.calls(['status'])).out, /proxroll rollback (110|wiki)/);
  assert.equal((await site.program.calls(['rollback', 'wiki', '--yes'])).exit, 0);
  await site.program.ends();
  assert.deepEqual([site.isPatched(110), site.isSaved(110)], [false, true]);
});

test('guests that break together are saved one after the other', async () => {
  const slow = (name: string) => ({ ...container(name, 'pve1'), storage: 'tank', backupMs: 8 * minuteMs });
  // A run begins with a single guest.
  const site = await install({ 109: slow('dns'), 110: slow('wiki'), 111: slow('blog') });
  // Restarts would make them take turns.
  site.program.config = site.program.config.replace('backup: usb', 'backup: usb, reboot: never');
  site.publish(109, 110, 111);
  for (const vmid of [110, 111]) site.breakAtUpgrade(vmid);
  await site.until(11, '08:00');
  assert.deepEqual([110, 111].map(site.isPatched), [false, false]);
  assert.deepEqual([110, 111].map(site.isSaved), [true, true]);
});

for (const [minutes, isRolledBack] of [
  [40, true],
  [200, false],
] as const)
  test(`a person's rollback leaves the guest running during another backup of ${minutes} minutes`, async () => {
    const site = await install();
    site.publish(110);
    await site.until(11, '09:00');
    site.backUpByHand(minutes);
    const command = site.systemd.run(['rollback', 'wiki', '--yes']);
    await site.until(11, '09:39');
    assert.equal(site.hasShutDown(), false);
    await site.until(11, '14:00');
    await command;
    assert.deepEqual([site.hasShutDown(), !site.isPatched(110), site.isSaved(110)], [isRolledBack, isRolledBack, isRolledBack]);
  });
