/** Tests what becomes of backups that a guest no longer needs, or that release 0.10.0 has left. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import { machineRecordsPath } from '../../src/engine/records/record-store.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';

async function patchWithBackup() {
  const guest = buildContainer('films', { pending: [securityFix] }, { backup: { storage: 'usb', ageMs: 0, protected: true } });
  const site = await NightlySite.create({ 110: guest }, 'guests.patch: { all: { snapshot: false, backup: usb } }');
  await site.passNights();
  return { site, program: site.program, backups: site.program.world.backups };
}

test("a refresh releases the owner's backup that 0.10.0 has protected, and only once", async () => {
  const { program, backups } = await patchWithBackup();
  const [owners = assert.fail()] = backups.all;
  const file = JSON.parse(program.disk.files.get(machineRecordsPath) ?? '') as { machines: { copies?: object[] }[] };
  const backup = { storage: 'usb', node: 'pve1', leftOut: [] };
  const held = { run: '20260228-0300-b1b1', atMs: owners.atMs, name: backups.getVolid(owners), backup, state: 'held-foreign' };
  for (const { copies } of file.machines) copies?.unshift(held);
  program.disk.files.set(machineRecordsPath, JSON.stringify(file));
  await program.calls(['updates', '--refresh']);
  assert.equal(owners.isProtected, false);
  owners.isProtected = true;
  await program.calls(['updates', '--refresh']);
  assert.equal(owners.isProtected, true);
});

test('a guest that now gets snapshots loses its last backup with its next update', async () => {
  const { site, program, backups } = await patchWithBackup();
  const countOwn = (): number => backups.all.filter(({ owner }) => owner === 'proxroll').length;
  program.config = program.config.replace('snapshot: false', 'snapshot: true');
  await site.passNights(4);
  assert.equal(countOwn(), 1);
  publishPackages(program.world.guest(110).inside ?? assert.fail(), [{ ...securityFix, name: 'libother' }]);
  await site.passNights();
  assert.deepEqual([countOwn(), program.world.guest(110).snapshots.length], [0, 1]);
});
