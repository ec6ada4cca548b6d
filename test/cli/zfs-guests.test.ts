import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, type GuestSpec } from '../../sim/world/spec.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { publishPackages } from '../../sim/packages/apt.ts';

const replicated = { replicas: { pve2: { ageMs: 60_000 } } };

async function createSite(spec: Partial<GuestSpec>, settings = 'snapshot: if-possible') {
  // No process has this package loaded, so only a rollback stops the guest.
  const guests = { 110: buildContainer('wiki', { pending: [{ ...securityFix, name: 'tzdata', origin: 'Debian:13.2/stable' }] }, spec) };
  const site = await NightlySite.create(guests, `guests.patch: { all: { ${settings} } }\nkeep_snapshot_days: 0`, 'targets: wiki');
  const { program } = site;
  const guest = program.world.guest(110);
  const atUpgrade = (action: () => void): void => {
    const stop = program.world.log.listen(({ event }) => {
      if (event.type !== 'package.changed') return;
      stop();
      action();
    });
  };
  return {
    site,
    program,
    guest,
    atUpgrade,
    syncAtUpgrade: (minutes: number) => atUpgrade(() => (guest.replicatesUntilMs = program.clock.now() + minutes * 60_000)),
    listAlarms: () => site.messages.filter(({ severity }) => severity === 'warning' || severity === 'error'),
    isPatched: () => guest.inside?.apt.installed.get('tzdata') === '2.7.1-2+deb13u1',
  };
}

for (const [title, spec] of [
  ['a guest', {}],
  ['an HA guest', { ha: { state: 'started' } }],
] as const)
  test(`keeps ${title} running during a sync, and rolls it back afterwards`, async () => {
    const { site, program, guest, syncAtUpgrade, isPatched } = await createSite({ ...replicated, ...spec });
    site.breakAtNextUpgrade(110);
    syncAtUpgrade(6);
    await site.passNights();
    assert.deepEqual([guest.up, isPatched(), guest.snapshots.length], [true, false, 1], program.log);
    assert.deepEqual(
      guest.interruptions.map(({ atMs }) => atMs >= guest.replicatesUntilMs),
      [true],
    );
    await site.passNights();
    // Its save needs the snapshot.
    assert.deepEqual(guest.snapshots, ['proxroll-20260302-0300-a601']);
    assert.doesNotMatch(program.log, /could not be deleted/);
  });

test('does not stop a guest whose sync outlasts the time for a rollback', async () => {
  const { site, program, guest, syncAtUpgrade } = await createSite(replicated);
  site.breakAtNextUpgrade(110);
  syncAtUpgrade(45);
  await site.passNights();
  assert.deepEqual(guest.interruptions, []);
  assert.match(program.log, /was not rolled back automatically \(its replication did not finish in time\)/);
});

test('takes the snapshot only after a running sync', async () => {
  const { site, guest } = await createSite(replicated);
  guest.replicatesUntilMs = Date.UTC(2026, 2, 2, 3, 5);
  await site.passNights();
  assert.deepEqual(
    [...guest.snapshotTakenAtMs.values()].map((atMs) => atMs > guest.replicatesUntilMs),
    [true],
  );
});

for (const [minutes, left, setting] of [
  [3, 0, 'true'],
  [40, 1, 'true'],
  [40, 1, 'keep'],
] as const)
  test(`deletes the snapshot of a good update without a warning after a sync of ${minutes} minutes, with snapshot: ${setting}`, async () => {
    const { site, guest, syncAtUpgrade, listAlarms } = await createSite(replicated, `snapshot: ${setting}`);
    syncAtUpgrade(minutes);
    await site.passNights();
    assert.equal(guest.snapshots.length, left);
    guest.replicatesUntilMs = Date.UTC(2026, 2, 3, 3, 2);
    await site.passNights();
    assert.deepEqual([guest.snapshots, listAlarms()], [[], []]);
  });

test('reports a snapshot that a broken replication job still needs after three days, and never forces its deletion', async () => {
  const { site, program, guest, listAlarms } = await createSite({ replicas: { pve2: { error: 'no such pool' } } });
  await site.passNights(3);
  assert.deepEqual(listAlarms(), []);
  await site.passNights();
  assert.match(program.log, /needed by replication job '110-0'.*let that job succeed once/);
  assert.doesNotMatch(program.log, /--force/);
  assert.equal(guest.snapshots.length, 1);
});

for (const fault of ['fails', 'is stuck'])
  test(`falls back to the backup after two snapshots while replication ${fault}`, async () => {
    const spec = fault === 'fails' ? { replicas: { pve2: { error: 'no such pool' } } } : replicated;
    const { site, program, guest } = await createSite(spec, 'snapshot: if-possible, backup: usb');
    if (fault === 'is stuck') guest.replicatesUntilMs = Date.UTC(2026, 2, 5);
    const system = guest.inside ?? assert.fail();
    for (const name of ['a1', 'a2', 'a3']) {
      publishPackages(system, [{ name, from: '1', to: '2' }]);
      await site.passNights();
    }
    assert.deepEqual([system.apt.installed.get('a3'), guest.snapshots.length, program.log.includes('usb:backup/')], ['2', 2, true]);
    assert.match((await program.calls(['status', '--verbose'])).out, /copy not deleted.*pvesr status/s);
    await site.passNights();
    assert.equal(guest.snapshots.length, fault === 'fails' ? 2 : 0);
  });

test("names another tool's newer snapshot instead of stopping the guest", async () => {
  const { site, program, guest, atUpgrade } = await createSite({});
  site.breakAtNextUpgrade(110);
  atUpgrade(() => (guest.externalSnapshots = [{ name: 'autosnap_03:00', newerThan: guest.snapshots }]));
  await site.passNights();
  assert.deepEqual(guest.interruptions, []);
  assert.match(program.log, /a rollback would destroy newer ZFS snapshots: zfs\/\S+@autosnap_03:00/);
  assert.match((await program.calls(['rollback', 'wiki', '--dry-run'])).err, /zfs destroy zfs\/\S+@autosnap_03:00/);
});

test("advises deleting the owner's newer snapshot through Proxmox VE if it was taken there", async () => {
  const { site, program, guest, atUpgrade } = await createSite({});
  site.breakAtNextUpgrade(110);
  atUpgrade(() => (guest.snapshots = [...guest.snapshots, 'mine']));
  await site.passNights();
  assert.deepEqual([guest.interruptions, guest.snapshots.at(-1)], [[], 'mine']);
  assert.match((await program.calls(['rollback', 'wiki', '--dry-run'])).err, /pct delsnapshot 110 mine/);
});

test('qualifies the plan on a volume that another tool snapshots, and rolls back if that tool has not run meanwhile', async () => {
  const { site, program, isPatched } = await createSite({ zfsSnapshots: ['autosnap_02:00'] });
  const { out } = await program.calls(['plan', 'wiki']);
  assert.match(out.replace(/\s+/g, ' '), /automatic rollback, unless another tool takes a ZFS snapshot meanwhile/);
  site.breakAtNextUpgrade(110);
  await site.passNights();
  assert.match(program.log, /was rolled back to its snapshot and works again/);
  assert.equal(isPatched(), false);
});

const vm = { kind: 'qemu', config: { agent: '1' }, diskBytes: 400 * GiB } as const;

for (const [dataGib, settings, expected] of [
  [350, 'snapshot: if-possible, backup: usb', { isPatched: true, snapshots: 0, hasBackup: true }],
  [250, 'snapshot: if-possible, backup: usb', { isPatched: true, snapshots: 1, hasBackup: false }],
  [350, 'snapshot: true', { isPatched: false, snapshots: 0, hasBackup: false }],
] as const)
  test(`protects a thick zvol with ${dataGib} GiB on a pool with 300 GiB free as "${settings}" allows`, async () => {
    const { site, program, guest, isPatched } = await createSite({ ...vm, thickDataBytes: dataGib * GiB }, settings);
    await site.passNights();
    const hasBackup = program.log.includes('usb:backup/');
    assert.deepEqual({ isPatched: isPatched(), snapshots: guest.snapshotTakenAtMs.size, hasBackup }, expected, program.log);
    assert.doesNotMatch(program.log, /out of space/);
  });

test('uses the backup in the next run after a shortage that the size of the disks did not suggest', async () => {
  const { site, program, isPatched } = await createSite(
    { ...vm, diskBytes: 8 * GiB, thickDataBytes: 350 * GiB },
    'snapshot: if-possible, backup: usb',
  );
  await site.passNights();
  assert.match(program.log, /out of space/);
  await site.passNights();
  assert.deepEqual([isPatched(), program.log.includes('usb:backup/')], [true, true]);
});

for (const [title, spec] of [
  ['a thick zvol', { ...vm, thickDataBytes: 350 * GiB }],
  ["another tool's snapshots", { zfsSnapshots: ['autosnap_02:00'] }],
] as const)
  test(`rehearses the plan of a guest with ${title}`, async () => {
    const { program } = await createSite(spec, 'snapshot: if-possible, backup: usb');
    const { out } = await program.calls(['rehearse', 'wiki']);
    assert.match(out, /A run would finish/);
    assert.doesNotMatch(out, /differ/);
  });
