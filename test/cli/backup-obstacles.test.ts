/** Tests runs whose backups meet a full or offline storage, a short window or `backups.newest`, with the real CLI on a simulated node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, type GuestSpec, type StorageSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const hourMs = 3_600_000;
const weekMs = 168 * hourMs;

function makeProgram(guests: readonly Partial<GuestSpec>[], usb: Partial<StorageSpec> = {}, settings = ''): Promise<SimulatedProgram> {
  const storages = {
    zfs: { type: 'zfspool', content: 'rootdir' },
    fast: { type: 'btrfs', content: 'rootdir' },
    usb: { type: 'dir', content: 'backup', ...usb },
  };
  const entries = guests.map((guest, index): readonly [number, GuestSpec] => {
    const inside = { pending: [{ name: 'tzdata', from: '1', to: '2' }] };
    return [120 + index, { kind: 'lxc', name: `app${index}`, on: 'pve1', storage: 'zfs', backup: 'none', inside, ...guest }];
  });
  const world = { nodes: { pve1: { pending: [] } }, storages, guests: Object.fromEntries(entries) };
  const config = `guests.patch: { type:ct: { snapshot: if-possible, backup: usb } }\n${settings}`;
  return SimulatedProgram.make({ world, ownNode: 'pve1', config });
}

const bindMount = { config: { mp0: '/srv/films,mp=/films' } };
const large = { ...bindMount, archiveBytes: 6 * GiB, backup: { storage: 'usb', ageMs: 72 * hourMs } };
const withFree = (freeGiB: number): Partial<StorageSpec> => ({ totalBytes: 100 * GiB, usedBytes: (100 - freeGiB) * GiB });

async function readText(program: SimulatedProgram, ...argv: readonly string[]): Promise<string> {
  return (await program.calls(argv)).out.replaceAll(/\s+/g, ' ');
}

function listCommands({ world }: SimulatedProgram, action: string): readonly string[] {
  return world.log.commands.flatMap((command) => (command.action === action ? command.machine : []));
}

test('the plan warns if the backups fit only one by one', async () => {
  const warning = /the planned backups may not all fit on storage usb/;
  assert.match(await readText(await makeProgram([large, large], withFree(10)), 'plan'), warning);
  assert.doesNotMatch(await readText(await makeProgram([large, large], withFree(15)), 'plan'), warning);
  const backedUp = { ...large, backup: { storage: 'usb', ageMs: hourMs } };
  assert.match(await readText(await makeProgram([large, backedUp], withFree(10)), 'plan'), warning);
});

test('a storage that fills up during the run skips its guests, and stops no other guest', async () => {
  const schedule = 'schedules: { nightly: { schedule: daily 04:00 } }';
  const program = await makeProgram([large, large, large, large, large, large, {}], withFree(10), schedule);
  assert.equal(await program.runs(['run', '--service', '--schedule', 'nightly']), 0, program.log);
  assert.deepEqual(listCommands(program, 'upgrade'), ['ct 120 (app0)', 'ct 126 (app6)']);
  assert.match(await readText(program, 'status', '--verbose'), /ct 125 \(app5\): not patched.{0,120}storage usb on pve1 has 4 GiB free/);
  assert.match(await readText(program, 'status', '--json'), /"preventsSuccess": ?true/);
});

test('a storage that goes offline during the run skips its guests', async () => {
  const program = await makeProgram([{}, large, large, large, large, {}]);
  program.onRunEvent = (event) => {
    if (event.type === 'node.done') program.world.node('pve1').missingStorages.add('usb');
  };
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listCommands(program, 'upgrade'), ['ct 120 (app0)', 'ct 125 (app5)']);
  assert.match(await readText(program, 'status', '--verbose'), /ct 124 \(app4\): not patched.{0,120}storage usb cannot be read/);
});

test('a backup that outlasts each window is given up, and its copies do not pile up', async () => {
  const settings = "time_zone: UTC\nschedule: daily 04:00\nwindows: ['sun 04:00-05:00']";
  const program = await makeProgram([{ ...bindMount, backupMs: 1.2 * hourMs }, {}], {}, settings);
  program.startedByTimer = true;
  const startMs = program.clock.now();
  const passWeeks = async (...weeks: readonly number[]): Promise<void> => {
    for (const week of weeks) {
      await program.clock.pass(Math.max(0, startMs + week * weekMs - program.clock.now()));
      await program.runs();
      assert.equal(program.world.backups.listOn('usb', 'pve1').length, 1, program.log);
    }
  };
  await passWeeks(0, 1, 2);
  assert.equal(listCommands(program, 'backup').length, 2);
  assert.deepEqual(listCommands(program, 'upgrade'), ['ct 121 (app1)']);
  assert.match(
    await readText(program, 'status', '--verbose'),
    /ct 120 \(app0\): not patched.{0,250} make the maintenance window longer than the backup takes/,
  );
  await passWeeks(3);
  assert.equal(listCommands(program, 'backup').length, 3);
});

const requiresBackup = 'backups: { newest: 2d }';

test("only the user's own failed backup voids the recent one before it", async () => {
  const guest = { ...bindMount, backup: { storage: 'local', ageMs: 8 * hourMs } };
  const program = await makeProgram([guest], {}, requiresBackup);
  program.world.guest(120).backupFaults.push('fails', 'fails');
  await program.runs();
  assert.deepEqual(listCommands(program, 'backup'), ['ct 120 (app0)']);
  assert.doesNotMatch(await readText(program, 'check'), /the last one failed/);
  await program.clock.pass(hourMs);
  const argv = ['vzdump', '120', '--storage', 'local', '--mode', 'snapshot'] as const;
  await program.clock.drive(program.world.execute(program.world.node('pve1'), argv), hourMs);
  assert.match(await readText(program, 'check'), /the last one failed/);
});

test('backups.newest skips only the guests that the run does not back up', async () => {
  const program = await makeProgram([bindMount, {}], {}, requiresBackup);
  assert.match(await readText(program, 'plan'), /ct 121 \(app1\):? the guest has no backup from the last 2 d/);
  await program.runs();
  assert.deepEqual(listCommands(program, 'backup'), ['ct 120 (app0)']);
  assert.deepEqual(listCommands(program, 'upgrade'), ['ct 120 (app0)']);
});

test('a container on a Btrfs subvolume is frozen for its backup, as the plan says, and one on an image is not', async () => {
  const onBtrfs = (volume: string) => ({ config: { ...bindMount.config, rootfs: `fast:${volume},size=8G` } });
  const program = await makeProgram([onBtrfs('120/subvol-120-disk-0.subvol'), onBtrfs('121/vm-121-disk-0.raw')]);
  assert.match(await readText(program, 'plan', '120'), /the backup freezes it while the last changes are copied/);
  assert.doesNotMatch(await readText(program, 'plan', '121'), /freezes/);
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listCommands(program, 'upgrade'), ['ct 120 (app0)', 'ct 121 (app1)']);
  assert.deepEqual(
    program.world.log.commands.flatMap((command) => (command.action === 'backup' ? command.interrupts : [])),
    [true, false],
  );
});

test('the plan judges a first backup by the disks in it, also one that is passed through', async () => {
  const plan = async (options: string) => {
    const config = { agent: '1', scsi1: `/dev/disk/by-id/ata-1,size=15T${options}` };
    const program = await makeProgram([{ kind: 'qemu', config }], withFree(90));
    program.config = 'guests.patch: { app0: { backup: usb } }';
    return readText(program, 'plan');
  };
  assert.match(await plan(''), /may not all fit on storage usb/);
  assert.doesNotMatch(await plan(',backup=0'), /may not all fit/);
});

for (const [type, size, tmpdir, warning] of [
  ['cifs', '900G', '', '/var/tmp'],
  ['pbs', '900G', 'tmpdir: /scratch\n', '/scratch'],
  ['cifs', '1G', '', undefined],
  ['nfs', '900G', '#tmpdir: /scratch\n', undefined],
  ['dir', '900G', '', undefined],
] as const)
  test(`the temporary copy of ${size} for a backup to ${type} may fill ${warning ?? 'nothing'}`, async () => {
    const config = { ...bindMount.config, rootfs: `local:120/vm-120-disk-0.raw,size=${size}` };
    const program = await makeProgram([{ config }], { type, totalBytes: 9000 * GiB, usedBytes: 0 });
    program.world.node('pve1').files.set('/etc/vzdump.conf', tmpdir);
    assert.equal(/may fill (\S+)/.exec(await readText(program, 'plan'))?.[1], warning);
  });

for (const [patch, mount, guest, actions] of [
  ['type:ct: { snapshot: true }', '/cloud fuse.rclone', {}, []],
  ['type:ct: { snapshot: if-possible }', '/cloud fuse.rclone', {}, ['upgrade']],
  ['type:ct: { snapshot: if-possible, backup: usb }, app0: { reboot: never }', '/cloud fuse', {}, []],
  ['app0: { snapshot: true }', '/cloud fuse.rclone', {}, ['snapshot', 'upgrade']],
  ['type:ct: { snapshot: true }, 120: { name: app0, backup: usb }', '/cloud fuse.rclone', {}, ['backup', 'upgrade']],
  ['type:ct: { snapshot: true }', '/proc/uptime fuse.lxcfs', {}, ['snapshot', 'upgrade']],
  ['type:ct: { backup: usb }', '/films fuse.mergerfs', bindMount, ['backup', 'upgrade']],
] as const)
  test(`a container with ${mount} gets ${actions.join(' and ') || 'skipped'} under ${patch}`, async () => {
    const program = await makeProgram([guest]);
    program.config = `guests.patch: { ${patch} }`;
    program.world.guest(120).inside?.files.set('/proc/self/mounts', `/dev/sda1 / ext4 rw 0 0\nsource ${mount} rw 0 0\n`);
    if (actions.length < 2) assert.match(await readText(program, 'plan'), /can hang because of its FUSE mount at \/cloud/);
    await program.runs();
    assert.deepEqual(
      ['snapshot', 'backup', 'upgrade'].filter((action) => listCommands(program, action).length > 0),
      actions,
    );
  });
