/** Tests what later runs do with the backup of a guest that has failed, or was not fully verified. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const service = 'jellyfin.service';
const needsRestart = { pending: [{ name: 'dbus', from: '1', to: '2' }] };
const configure = (more = '') => `guests.patch: { type:ct: { snapshot: false, backup: usb, update: update-app${more} } }`;
const media: GuestSpec = { kind: 'lxc', name: 'media', on: 'pve1', storage: 'zfs', backup: 'none' };

function makeProgram(inside: GuestSpec['inside'], config = configure()): Promise<SimulatedProgram> {
  const storages = { zfs: { type: 'zfspool', content: 'rootdir' }, usb: { type: 'dir', content: 'backup' } };
  const guests = { 121: { ...media, inside: { services: [service], ...inside } } };
  return SimulatedProgram.make({ world: { nodes: { pve1: { pending: [] } }, storages, guests }, ownNode: 'pve1', config });
}

const listVolumes = ({ world }: SimulatedProgram) => world.backups.listOn('usb', 'pve1').map((backup) => world.backups.getVolid(backup));
const readStatus = async (program: SimulatedProgram) => (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');

/** Runs two days later with an update command that works, and returns the log. */
async function runLater(program: SimulatedProgram, ...flags: readonly string[]): Promise<string> {
  Object.assign(program.world.guest(121).inside ?? {}, { updateCommand: {} });
  await program.clock.pass(2 * 86_400_000);
  program.log = '';
  await program.runs(['run', '--service', ...flags]);
  return program.log.replaceAll(/\s+/g, ' ');
}

for (const [what, updateCommand] of [
  ['fails', { exitCode: 1 }],
  ['exceeds its deadline', { forMs: 9 * 3_600_000 }],
] as const)
  test(`the backup from before an update command that ${what} is kept while it does, although no package was installed`, async () => {
    const program = await makeProgram({ updateCommand });
    await program.runs();
    const [first] = listVolumes(program);
    await program.clock.pass(2 * 86_400_000);
    await program.runs();
    assert.deepEqual(listVolumes(program).slice(0, -1), [first]);
  });

test('damage at a later restart gets the restore of the backup from before the upgrade, which is then kept', async () => {
  const program = await makeProgram({ ...needsRestart, losesServices: [service] }, configure(', reboot: never'));
  await program.runs();
  const [first] = listVolumes(program);
  program.config = configure();
  await runLater(program, '--reboot-only');
  assert.ok((await readStatus(program)).includes(`proxroll rollback 121 --snapshot ${first} `));
  await runLater(program);
  assert.deepEqual(listVolumes(program).slice(0, -1), [first]);
});

test('the backup from before an upgrade is deleted once the remaining restart is verified', async () => {
  const program = await makeProgram(needsRestart, configure(', reboot: never'));
  await program.runs();
  await runLater(program);
  const earlier = listVolumes(program);
  assert.equal(earlier.length, 2);
  program.config = configure();
  await runLater(program);
  assert.ok(listVolumes(program).includes(earlier[0] ?? ''));
  // The refresh compares the restarted guest with its state before that upgrade.
  await program.clock.pass(3 * 3_600_000);
  await program.calls(['updates', '--refresh']);
  await runLater(program);
  assert.equal(listVolumes(program).length, 1);
  assert.ok(listVolumes(program).every((volume) => !earlier.includes(volume)));
});

test('no restore is printed for a backup that has disappeared during the update', async () => {
  const program = await makeProgram({ updateCommand: { exitCode: 1 } });
  const { log, backups } = program.world;
  log.listen(({ event }) => {
    if (event.type === 'update-command') for (const backup of backups.listOn('usb', 'pve1')) backups.remove(backup, 'pruned', 'user');
  });
  await program.runs();
  const status = await readStatus(program);
  assert.doesNotMatch(status, /pct restore|proxroll rollback|was kept/);
  assert.match(status, /its backup is no longer on storage usb/);
});

test('a restore names the time of its backup, and one to a new VMID keeps the copy from starting at boot', async () => {
  const program = await makeProgram({ updateCommand: { exitCode: 1, forMs: 600_000 } });
  program.world.node('pve1').files.set('/etc/vzdump.conf', 'exclude-path: /srv\n');
  await program.runs();
  const [, year, month, day, hour, minute] = /(\d{4})_(\d\d)_(\d\d)-(\d\d)_(\d\d)/.exec(listVolumes(program).join()) ?? [];
  const time = `${year}-${month}-${day} ${hour}:${minute} UTC`;
  assert.match(await readStatus(program), new RegExp(`written after ${time}.* pct set NEW_VMID --onboot 0`));
});

test('later runs warn of a service that a failed update has lost, and repeat the restore', async () => {
  const program = await makeProgram({ updateCommand: { breaks: [service] } });
  await program.runs();
  const [first] = listVolumes(program);
  for (let later = 0; later < 4; later++) {
    assert.match(await runLater(program), /has not recovered from its failed update in run \S+ service jellyfin.service is not running/);
    assert.ok((await readStatus(program)).includes(`proxroll rollback 121 --snapshot ${first} `));
  }
  assert.equal(listVolumes(program)[0], first);
});

test('a later run does not warn if the failed update has lost nothing', async () => {
  const program = await makeProgram({ updateCommand: { exitCode: 1 } });
  await program.runs();
  assert.doesNotMatch(await runLater(program), /has not recovered/);
});

for (const [what, successor] of [
  ['another name', { name: 'wiki' }],
  ['the same name', { backup: { ofDestroyed: 'lxc', deleted: true, ageMs: -1_800_000 } }],
] as const)
  test(`the backup of a destroyed guest stays when its VMID goes to a guest with ${what}`, async () => {
    const program = await makeProgram({});
    await program.runs();
    const [first] = listVolumes(program);
    await program.clock.pass(3_600_000);
    program.world.guests.delete(program.world.guest(121));
    program.world.addGuest(121, { ...media, inside: {}, ...successor });
    await runLater(program);
    assert.deepEqual(listVolumes(program).slice(0, -1), [first]);
  });
