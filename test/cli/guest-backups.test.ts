/** Tests `snapshot: if-possible` and `backup: STORAGE` with the real CLI on a simulated node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec, StorageSpec } from '../../sim/world/spec.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from './simulated-program.ts';

const dayMs = 86_400_000;
const inside = { services: ['jellyfin.service'], pending: [{ name: 'tzdata', from: '1', to: '2' }] };
const plain: GuestSpec = { kind: 'lxc', name: 'wiki', on: 'pve1', storage: 'zfs', backup: 'none', inside };
const media: GuestSpec = { ...plain, name: 'media', config: { mp0: '/srv/films,mp=/films' } };
const withUpdate = '{ snapshot: if-possible, backup: usb, update: update-app }';

function makeProgram(settings: string, guest: Partial<GuestSpec> = {}, usb: Partial<StorageSpec> = {}): Promise<SimulatedProgram> {
  const storages = { zfs: { type: 'zfspool', content: 'rootdir' }, usb: { type: 'dir', content: 'backup', ...usb } };
  const world = { nodes: { pve1: { pending: [] } }, storages, guests: { 120: plain, 121: { ...media, ...guest } } };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: `guests.patch: { type:ct: ${settings} }` });
}

async function readText(program: SimulatedProgram, ...argv: readonly string[]): Promise<string> {
  return (await program.calls(argv)).out.replaceAll(/\s+/g, ' ');
}

const listBackups = ({ world }: SimulatedProgram) => world.backups.listOn('usb', 'pve1');
const listActions = ({ world }: SimulatedProgram) =>
  world.log.commands.flatMap(({ action, machine }) => (machine.includes('121') || machine === 'media' ? action : []));

async function runLater(program: SimulatedProgram): Promise<void> {
  await program.clock.drive(program.clock.sleep(2 * dayMs), 3 * dayMs);
  program.log = '';
  await program.runs();
}

test('if-possible patches a guest without a snapshot, and the plan says why', async () => {
  const program = await makeProgram('{ snapshot: if-possible }');
  const plan = await readText(program, 'plan');
  assert.match(plan, /ct 120 \(wiki\) 1 package may restart \(if old code of tzdata .*?\) snapshot first/);
  assert.match(plan, /ct 121 \(media\) 1 package;? no snapshot: Proxmox VE cannot take its snapshot, because of the host path in mp0/);
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listActions(program), ['upgrade']);
});

test('only a guest without a snapshot is backed up, and the retention of the storage removes nothing', async () => {
  const old = { backup: { storage: 'usb', ageMs: 3 * dayMs } };
  const program = await makeProgram('{ snapshot: true, backup: usb }', old, { pruneBackups: 'keep-last=1' });
  assert.match(await readText(program, 'plan'), /backup to usb first not in the backup: mp0 \(\/srv\/films\)/);
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listActions(program), ['backup', 'upgrade']);
  assert.deepEqual(
    listBackups(program).map(({ vmid, owner }) => `${vmid} ${owner}`),
    ['121 user', '121 proxroll'],
  );
});

test("the owner's recent backup on that storage does not count", async () => {
  const program = await makeProgram('{ snapshot: true, backup: usb }', { backup: { storage: 'usb' } });
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listActions(program), ['backup', 'upgrade']);
});

test('a guest with nothing to install gets no backup', async () => {
  const program = await makeProgram('{ snapshot: true, backup: usb }', { inside: {} });
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listBackups(program), []);
});

test('a full storage skips the guest', async () => {
  const program = await makeProgram('{ snapshot: true, backup: usb }', {}, { totalBytes: 1e10, usedBytes: 1e10 });
  assert.match(await readText(program, 'plan'), /ct 121 \(media\):? storage usb on pve1 has 0 \w+ free/);
  await program.runs();
  assert.deepEqual(listActions(program), []);
});

for (const [fault, message] of [
  ['fails', /the backup of ct 121 \(media\) failed/],
  ['vanishes', /storage usb lists no new backup of the guest/],
  ['is-killed', /removed the stale lock/],
] as const)
  test(`a backup that ${fault} leaves the guest unpatched and unlocked`, async () => {
    const program = await makeProgram(withUpdate);
    program.world.guest(121).backupFaults.push(fault);
    await program.runs();
    assert.match(program.log.replaceAll(/\s+/g, ' '), message);
    assert.deepEqual(listActions(program), fault === 'is-killed' ? ['backup', 'unlock'] : ['backup']);
    assert.equal(program.world.guest(121).lock, undefined);
  });

test("the next run deletes proxroll's earlier backup, but none that only has its notes", async () => {
  const notes = 'before the updates of proxroll run 20200101-0400-3fa9';
  const program = await makeProgram(withUpdate, { otherBackups: [{ storage: 'usb', ageMs: 9 * dayMs, notes }] });
  await program.runs();
  const [copied, first] = listBackups(program);
  await runLater(program);
  const [kept, second, ...others] = listBackups(program);
  assert.equal(kept, copied);
  assert.ok(first !== undefined && second !== undefined && second.atMs > first.atMs + dayMs);
  assert.deepEqual(others, []);
});

test('an earlier backup stays after the user has edited its notes', async () => {
  const program = await makeProgram(withUpdate);
  await program.runs();
  Object.assign(listBackups(program)[0] ?? {}, { notes: 'keep this one' });
  await runLater(program);
  assert.equal(listBackups(program).length, 2);
  assert.doesNotMatch(program.log, /could not be deleted/);
});

test('a failed guest gets the command that restores it, and keeps that backup while it fails', async () => {
  const program = await makeProgram(withUpdate, { inside: { ...inside, updateCommand: { exitCode: 1 } } });
  await program.runs();
  assert.match(
    await readText(program, 'status', '--verbose'),
    /proxroll rollback 121 --snapshot usb:backup\/vzdump-lxc-121-\S+\.tar\.zst /,
  );
  await runLater(program);
  assert.equal(listBackups(program).length, 2);
});

test('the plan announces the freeze of a container whose volume has no snapshots', async () => {
  const program = await makeProgram('{ snapshot: false, backup: usb }', { storage: 'local', config: {} });
  const { interruptions } = JSON.parse((await program.calls(['plan', '--json'])).out) as {
    interruptions: { vmid: number; effect: string }[];
  };
  assert.deepEqual(
    interruptions.map(({ vmid, effect }) => [vmid, effect]),
    [
      [120, 'restart'],
      [121, 'freeze'],
      [121, 'restart'],
    ],
  );
});

async function pauseAfterBackup(): Promise<SimulatedProgram> {
  const program = await makeProgram('{ snapshot: true, backup: usb }');
  program.onRunEvent = (event) => {
    if (event.type === 'step.done' && event.step.endsWith('/vzdump')) void sendControlRequest(program.disk.open(), 'pause');
  };
  await program.runs();
  program.onRunEvent = () => undefined;
  assert.deepEqual(listActions(program), ['backup']);
  return program;
}

test('a backup that has aged during a pause is replaced before the upgrade', async () => {
  const program = await pauseAfterBackup();
  await program.clock.pass(2 * dayMs);
  await program.calls(['resume']);
  await program.ends();
  assert.deepEqual(listActions(program), ['backup', 'backup', 'upgrade']);
  assert.equal(listBackups(program).length, 1);
});

test('a guest is left unchanged if its backup storage was changed during a pause', async () => {
  const program = await pauseAfterBackup();
  program.config = program.config.replace('usb', 'local');
  await program.calls(['resume']);
  await program.ends();
  assert.deepEqual(listActions(program), ['backup']);
  assert.match(await readText(program, 'status', '--verbose'), /planned without the backup to local that the configuration now asks for/);
});

test('a run that is killed during a backup takes that backup over', async () => {
  const program = await makeProgram('{ snapshot: true, backup: usb }', { backupMs: 20 * 60_000 });
  const begun = new Promise<void>((resolve) => program.world.log.listen(({ event }) => event.type === 'backup.started' && resolve()));
  assert.ok(await program.runsUntil(['run', '--service'], begun));
  program.killService();
  await program.clock.pass(5 * 60_000);
  assert.equal(await program.runs(), 0, program.log);
  assert.deepEqual(listActions(program), ['backup', 'upgrade']);
});

test('a backup that has aged while the run was down is replaced before the upgrade', async () => {
  const program = await makeProgram('{ snapshot: true, backup: usb }');
  const begun = new Promise<void>((resolve) => program.world.log.listen(({ event }) => event.type === 'backup.started' && resolve()));
  assert.ok(await program.runsUntil(['run', '--service'], begun));
  program.killService();
  await program.clock.pass(2 * dayMs);
  await program.runs();
  assert.deepEqual(listActions(program), ['backup', 'backup', 'upgrade']);
});

test('the backup of a guest is turned off by false, no or off', async () => {
  for (const word of ['false', 'no', 'off'])
    assert.doesNotMatch(
      await readText(await makeProgram(`{ backup: usb }, media: { backup: ${word} }, wiki: false`), 'plan'),
      /backup to|its backup/,
    );
});

for (const [what, guest, restore] of [
  ['VM', { kind: 'qemu', config: { agent: '1', scsi1: 'local:121/vm-121-disk-1.raw,size=20G' } }, /qmrestore \S+ NEW_VMID$/m],
  [
    'container',
    { config: { mp0: 'local:121/vm-121-disk-1.raw,mp=/data,backup=1,size=20G', mp1: '/srv/my films,mp=/films' } },
    /pct restore NEW_VMID \S+ --storage zfs --mp0 local:20,mp=\/data,backup=1 --mp1 '\/srv\/my films,mp=\/films' --rootfs zfs:8$/m,
  ],
] as const)
  test(`the restore of a ${what} to a new VMID returns each disk to its own storage`, async () => {
    const program = await makeProgram('false, media: { snapshot: false, backup: usb, update: update-app }', {
      ...guest,
      inside: { updateCommand: { exitCode: 1 } },
    });
    await program.runs();
    program.world.guest(121).snapshots = ['mine'];
    assert.match((await program.calls(['rollback', '121', '--yes'])).err, restore);
  });
