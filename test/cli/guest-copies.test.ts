/** Tests over several nights how many snapshots and backups a guest keeps, and that they cost the user none of theirs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimBackup } from '../../sim/cluster/backups.ts';
import type { GuestSpec, StorageSpec } from '../../sim/world/spec.ts';
import { readMachineRecords, readOpenProblems } from '../../src/engine/records/record-store.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { findSandboxRefusal } from '../../sim/runtime/sandbox.ts';

const dayMs = 86_400_000;
const media: GuestSpec = { kind: 'lxc', name: 'media', on: 'pve1', storage: 'zfs', backup: 'none', inside: { services: ['web.service'] } };
const [works, fails, declines] = [0, 1, 75];

async function createSite(setting = 'snapshot: false, backup: usb', usb: StorageSpec = {}, guest: Partial<GuestSpec> = {}, more = '') {
  const storages = { zfs: { type: 'zfspool', content: 'rootdir' }, usb: { type: 'dir', content: 'backup', ...usb } };
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending: [] } }, storages, guests: { 121: { ...media, ...guest } } },
    ownNode: 'pve1',
    config: `guests.patch: { type:ct: { ${setting}, update: update-app } }\nkeep_snapshot_days: 0\n${more}`,
  });
  const { world, clock, disk } = program;
  const listOwn = (): readonly SimBackup[] => world.backups.all.filter(({ owner }) => owner === 'proxroll');
  return {
    program,
    world,
    listOwn,
    /** Runs on every second day from 1 March on, and returns the last log. */
    run: async (...exitCodes: readonly number[]): Promise<string> => {
      for (const exitCode of exitCodes) {
        Object.assign(world.guest(121).inside ?? {}, { updateCommand: { exitCode } });
        program.log = '';
        await program.runs();
        await clock.pass(2 * dayMs);
      }
      return program.log.replaceAll(/\s+/g, ' ');
    },
    /** Returns the days of March from which the guest has a copy of proxroll's. */
    listDays: (): readonly number[] => [
      ...world.guest(121).snapshots.map((name) => Number(name.slice(15, 17))),
      ...listOwn().map(({ atMs }) => new Date(atMs).getUTCDate()),
    ],
    readProblem: async (): Promise<string> =>
      (await clock.drive(readOpenProblems(disk.open()))).find(({ kind }) => kind === 'copy')?.summary ?? '',
  };
}

for (const [setting, afterRecovery] of [
  ['snapshot: true', []],
  ['snapshot: false, backup: usb', [13]],
] as const) {
  test(`${setting} keeps the copy from before the first failure and the newest, until an update works`, async () => {
    const { run, listDays } = await createSite(setting, {}, {}, 'keep_runs: 2');
    await run(works, fails, fails, fails, fails);
    assert.deepEqual(listDays(), [3, 9]);
    await run(declines);
    assert.deepEqual(listDays(), [3, 9]);
    await run(works);
    assert.deepEqual(listDays(), afterRecovery);
  });

  test(`${setting} keeps no copy for a command that declines`, async () => {
    const { run, listDays } = await createSite(setting);
    await run(declines, declines);
    assert.deepEqual(listDays(), []);
  });

  test(`${setting} deletes nothing from before a damaged journal if the record is damaged too`, async () => {
    const { program, run, listDays, readProblem } = await createSite(setting);
    await run(fails, fails);
    const { files } = program.disk;
    const journal = [...files.keys()].find((path) => /20260303.*journal/.test(path)) ?? assert.fail('no journal');
    files
      .set([...files.keys()].find((path) => path.endsWith('machines.json')) ?? assert.fail('no record'), '{')
      .set(journal, files.get(journal)?.replace('\n', '\ngarbage\n') ?? '');
    await run(works, works);
    assert.deepEqual(listDays().slice(0, 2), [1, 3]);
    assert.match(await readProblem(), /history does not show that it may be deleted/);
  });
}

test('snapshots and backups count together', async () => {
  const { program, run, listDays } = await createSite('snapshot: true');
  await run(fails, fails);
  program.config = program.config.replace('snapshot: true', 'snapshot: false, backup: usb');
  assert.match(await run(fails), /snapshot proxroll-20260301\S+ from before its first failure stays too/);
  assert.deepEqual(listDays(), [1, 5]);
});

test("the user's weekly retention keeps each of their Saturdays", async () => {
  const { program, world, run } = await createSite(
    'snapshot: false, backup: usb',
    {},
    { backup: { storage: 'usb', ageMs: 26 * 3_600_000 } },
  );
  for (let week = 0; week < 3; week++) {
    await run(works);
    await program.clock.pass(5 * dayMs);
    world.backups.addByUser(world.guest(121), 'pve1', program.clock.now() - 26 * 3_600_000);
    world.backups.prune('usb', 'pve1', 'keep-weekly=4');
  }
  assert.deepEqual(
    world.backups.all.flatMap(({ owner, atMs }) => (owner === 'user' ? new Date(atMs).getUTCDate() : [])),
    [28, 7, 14, 21],
  );
});

test('a backup that cannot be deleted is unprotected and reported, and no third one is made until it is gone', async () => {
  const { program, world, run, listOwn, listDays, readProblem } = await createSite('snapshot: false, backup: usb', {
    refusesDeletion: true,
  });
  assert.match(await run(works, works), /could not be deleted: permission check failed/);
  assert.match((await program.calls(['plan'])).out, /may get no snapshot or backup/);
  assert.match(await run(works), /was not started.*would pile up.*Datastore.Prune/);
  assert.deepEqual(
    listOwn().map(({ isProtected }) => isProtected),
    [false, true],
  );
  assert.match(await readProblem(), /2026_03_01.* could not be deleted/);
  Object.assign(world.storages.find('usb') ?? {}, { refusesDeletion: false });
  await run(works);
  assert.deepEqual([listDays(), await readProblem()], [[7], '']);
});

test('a snapshot that cannot be deleted leaves no lock, and no further one is taken until it is gone', async () => {
  const { program, world, run, listDays, readProblem } = await createSite('snapshot: true');
  await run(fails, fails);
  world.guest(121).failingSnapshotOperations.set('snapshot-delete', 1);
  const [, name = ''] = /could not be deleted.*pct delsnapshot 121 (\S+) --force/.exec(await run(fails)) ?? [];
  assert.equal(world.guest(121).lock, undefined);
  assert.match(await run(fails), /got no snapshot/);
  assert.deepEqual(listDays(), [1, 3, 5]);
  await program.clock.drive(world.execute(world.node('pve1'), ['pct', 'delsnapshot', '121', name, '--force']));
  await run(fails);
  assert.deepEqual([listDays(), await readProblem()], [[1, 9], '']);
});

test('with room for one protected backup, the last one goes first, unless it is from before a failure', async () => {
  const { run, listDays } = await createSite('snapshot: false, backup: usb', { maxProtectedBackups: 1 });
  assert.match(await run(works, fails, fails), /pvesm set usb --max-protected-backups 4/);
  assert.deepEqual(listDays(), [3]);
});

test("the plan skips a guest whose user's backups take all protected places", async () => {
  const otherBackups = [{ storage: 'usb', ageMs: 9 * dayMs, protected: true }];
  const { program } = await createSite('snapshot: false, backup: usb', { maxProtectedBackups: 1 }, { otherBackups });
  assert.match((await program.calls(['plan'])).out.replaceAll(/\s+/g, ' '), /allows the guest no further protected backup/);
});

test('the backup of a destroyed guest is listed until the user deletes it', async () => {
  const { program, world, run, listOwn } = await createSite();
  await run(works);
  world.guests.delete(world.guest(121));
  world.addGuest(121, { ...media, name: 'wiki', config: { net0: 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:99:99:99' } });
  assert.doesNotMatch(await run(works), /history does not show/);
  assert.match((await program.calls(['changes'])).out, /ct 121 \(media\)[^]*--protected 0\n.*\n +pvesm free usb:\S+2026_03_01/);
  world.backups.remove(listOwn()[0] ?? assert.fail('it was deleted'), 'deleted', 'user');
  await run(works);
  assert.doesNotMatch((await program.calls(['changes'])).out, /media/);
  assert.doesNotMatch(JSON.stringify(await program.clock.drive(readMachineRecords(program.disk.open()))), /\(media\)/);
});

test('snapshot: keep leaves the newest snapshot of a failed update to the user', async () => {
  const { run, listDays } = await createSite('snapshot: keep');
  await run(fails, fails, works);
  assert.deepEqual(listDays(), [3]);
});

test('a corrupt backup is deleted once there is a newer one', async () => {
  const { run, listOwn, listDays } = await createSite('snapshot: false, backup: usb', { type: 'pbs' });
  await run(works);
  for (const backup of listOwn()) backup.isCorrupt = true;
  await run(works);
  assert.deepEqual(listDays(), [3]);
});

test('a recent backup that is corrupt does not count', async () => {
  const { program, listOwn } = await createSite('snapshot: false, backup: usb', { type: 'pbs' });
  await program.runs();
  for (const backup of listOwn()) backup.isCorrupt = true;
  await program.runs();
  assert.deepEqual(
    listOwn().map(({ isCorrupt = false }) => isCorrupt),
    [false],
  );
});

test('a corrupt backup that 0.7.0 has recorded as gone is deleted', async () => {
  const { run, listOwn, listDays, readProblem } = await createSite('snapshot: false, backup: usb', { type: 'pbs' });
  await run(works);
  const first = listOwn()[0] ?? assert.fail('no backup');
  // That release did not see it in the storage's list.
  Object.assign(first, { vmid: 999 });
  await run(works);
  Object.assign(first, { vmid: 121, isCorrupt: true });
  await run(works);
  assert.deepEqual([listDays(), await readProblem()], [[5], '']);
});

test('the backups that 0.7.0 could not delete on its own node go by themselves', async () => {
  const { world, run, listDays, readProblem } = await createSite();
  const execute = world.execute.bind(world);
  world.execute = (...call) => {
    const refusal = findSandboxRefusal(call[1]);
    return refusal === undefined ? execute(...call) : Promise.resolve(refusal);
  };
  assert.match(await run(works, works, works), /further copies would pile up.*Read-only file system/);
  world.execute = execute;
  await run(works);
  assert.deepEqual([listDays(), await readProblem()], [[7], '']);
});

test('changes stops listing a backup as soon as the user has deleted it', async () => {
  const { program, world, run, listOwn } = await createSite();
  await run(works);
  assert.match((await program.calls(['changes'])).out, /pvesm free usb:/);
  world.backups.remove(listOwn()[0] ?? assert.fail('it was deleted'), 'deleted', 'user');
  const { out, err } = await program.calls(['changes']);
  assert.equal(out.trim(), 'No temporary changes are in place.');
  assert.match(err, /1 backup could not be found/);
});

test('changes stops listing a snapshot as soon as the user has deleted it', async () => {
  const { program, world, run } = await createSite('snapshot: keep');
  await run(fails);
  const [, name = ''] = /pct delsnapshot 121 (\S+)/.exec((await program.calls(['changes'])).out) ?? [];
  await program.clock.drive(world.execute(world.node('pve1'), ['pct', 'delsnapshot', '121', name]));
  assert.equal((await program.calls(['changes'])).out.trim(), 'No temporary changes are in place.');
});
