import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import { listMissingChainImages, listMissingDisks, recreateDisks } from '../../../../src/stages/os-patching/storage/missing-disks.ts';
import type { GuestStorage } from '../../../../src/stages/os-patching/storage/read-pools.ts';
import { readGuestWithStorages } from '../../../../src/stages/os-patching/storage/storage-readiness.ts';
import { snapshotName, type GuestTurn } from '../guest-turn.ts';
import { answerForChain, chainDiskYaml, createStoredGuest, declareVolumeChain, removeDisk } from '../saved-state/stored-guest.ts';

async function readStorages({ harness }: GuestTurn): Promise<readonly GuestStorage[]> {
  const { storages } = await harness.drive(readGuestWithStorages(120, harness.context));
  harness.commands.length = 0;
  return storages;
}

test('finds a thin disk that exists only as the snapshot, and recreates it', async () => {
  const turn = await createStoredGuest({ guestYaml: "status: stopped, config: { mp0: 'zfs:subvol-120-disk-1,mp=/srv,size=1G' }" });
  const { harness } = turn;
  await turn.takeSnapshot();
  const storages = await readStorages(turn);
  const list = (snapshot = snapshotName) => harness.drive(listMissingDisks(storages, snapshot));
  assert.deepEqual(await list(), []);
  removeDisk(turn, snapshotName);
  assert.deepEqual([await list(), await list('other')], [['pve/vm-120-disk-0'], []]);
  await harness.drive(
    recreateDisks('ct 120 (shop)', ['pve/vm-120-disk-0'], snapshotName, getHostShell(harness.context, 'pve2'), harness.context),
  );
  assert.deepEqual(await list(), []);
  const [{ subject, headline, advice } = assert.fail()] = harness.listEvents('warned');
  assert.deepEqual([subject, advice], ['ct 120 (shop)', '']);
  assert.match(headline, /has removed pve\/vm-120-disk-0 and did not finish/);
});

const image = 'vm-120-disk-1.qcow2';
const backing = `snap-${snapshotName}-${image}`;

for (const [title, images, expected] of [
  ['only its snapshot', [backing], [{ storage: 'files', path: '/srv/images/120/vm-120-disk-1.qcow2' }]],
  ['the disk and its snapshot', [backing, image], []],
  ['neither', ['vm-120-disk-7.qcow2'], []],
] as const)
  test(`checks a disk on a volume chain whose folder has ${title}`, async () => {
    const turn = await createStoredGuest({ kind: 'qemu', vmConfigYaml: `${chainDiskYaml}, scsi2: 'files:120/vm-120-disk-2.raw,size=1G'` });
    answerForChain(turn, images);
    assert.deepEqual(await turn.harness.drive(listMissingChainImages(await readStorages(turn), snapshotName)), expected);
    assert.equal(turn.harness.countCommands(/pvesm path/), 1);
  });

test('looks for a disk of a chain on LVM among the logical volumes', async () => {
  const turn = await createStoredGuest({ kind: 'qemu', vmConfigYaml: `scsi1: 'san:${image},size=8G'` });
  const answer = (command: string, stdout: string): void =>
    turn.harness.faults.arm({ command, does: { kind: 'exits', exitCode: 0, stdout, stderr: '' } });
  declareVolumeChain(turn, 'san');
  answer('pvesm path', `/dev/vg0/${image}\n`);
  answer(' vg0 ', JSON.stringify({ report: [{ lv: [{ lv_name: `snap_vm-120-disk-1_${snapshotName}.qcow2` }] }] }));
  assert.deepEqual(await turn.harness.drive(listMissingChainImages(await readStorages(turn), snapshotName)), [
    { storage: 'san', path: '/dev/vg0/vm-120-disk-1.qcow2' },
  ]);
});

test('does not look for qcow2 files that are on no chain', async () => {
  const turn = await createStoredGuest({ kind: 'qemu', vmConfigYaml: chainDiskYaml });
  declareVolumeChain(turn, 'usb');
  assert.deepEqual(await turn.harness.drive(listMissingChainImages(await readStorages(turn), snapshotName)), []);
  assert.equal(turn.harness.countCommands(/pvesm path/), 0);
});

test('asks nothing about a storage that is offline, is not listed, or has no qcow2 file of the guest', async () => {
  const turn = await createStoredGuest({ kind: 'qemu', vmConfigYaml: chainDiskYaml });
  answerForChain(turn, [backing]);
  const storages = await readStorages(turn);
  const offline = storages.map((one) => ({ ...one, row: one.row && { ...one.row, available: false } }));
  const unlisted = storages.map((one) => ({ ...one, row: undefined }));
  const thin = storages.filter(({ storage }) => storage === 'thin');
  assert.deepEqual(await turn.harness.drive(listMissingChainImages([...offline, ...unlisted, ...thin], snapshotName)), []);
  assert.deepEqual([await turn.harness.drive(listMissingDisks(unlisted, snapshotName)), turn.harness.commands], [[], []]);
});
