import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks, ShellHookVerdict } from '../../../../sim/runtime/shell.ts';
import { NightlySite } from '../../../engine/records/nightly-site.ts';
import { asVm, buildThinGuest } from '../storage/pool-site.ts';

const snapshot = 'proxroll-20260302-0300-a601';
const disk = 'vm-101-disk-1.qcow2';

/** The simulator has no volume chains, so these hooks answer for a storage that holds the given images. */
function answerForChain(volume: string, folder: string, images: readonly string[]): ShellHooks {
  const answer = (stdout: string): ShellHookVerdict => ({ do: 'answer', answers: [{ exitCode: 0, stdout, stderr: '' }] });
  return {
    before: ({ commands }) => {
      const line = commands[0]?.argv.join(' ') ?? '';
      if (line === `pvesm path ${volume}`) return answer(`${folder}/${disk}\n`);
      if (line === 'ls -1 /srv/images/101') return answer(images.join('\n'));
      return /^lvs .* vg0$/.test(line)
        ? answer(JSON.stringify({ report: [{ lv: images.map((name) => ({ lv_name: name })) }] }))
        : undefined;
    },
    after: (_call, answers) => ({
      do: 'answer',
      answers: answers.map((one) => ({
        ...one,
        stdout: one.stdout.replace(/^(.*)(lvm|dir): san\n/m, '$&$1\tsnapshot-as-volume-chain 1\n'),
      })),
    }),
  };
}

for (const [type, volume, folder, backing] of [
  ['lvm', `san:${disk}`, '/dev/vg0', `snap_vm-101-disk-1_${snapshot}.qcow2`],
  ['dir', `san:101/${disk}`, '/srv/images/101', `snap-${snapshot}-vm-101-disk-1.qcow2`],
] as const) {
  const failRollback = async (images: readonly string[]): Promise<NightlySite> => {
    const site = await NightlySite.create(
      { 101: buildThinGuest('web', { ...asVm, storage: 'zfs', config: { agent: '1', scsi1: `${volume},size=8G` } }) },
      'guests.patch: { all: { snapshot: true, backup: usb } }',
      'targets: type:vm',
      [answerForChain(volume, folder, images)],
      { storages: { san: { type, content: 'images' } } },
    );
    site.breakAtNextUpgrade(101);
    site.program.world.guest(101).failingSnapshotOperations.set('rollback', 1);
    await site.passNights();
    return site;
  };

  test(`keeps the lock and the snapshot, and prints the commands, if a rollback has removed a disk of a chain on ${type}`, async () => {
    const site = await failRollback([backing]);
    await site.passNights();
    const { up, lock, snapshots } = site.program.world.guest(101);
    assert.deepEqual([up, lock, snapshots], [false, 'rollback', [snapshot]], site.program.log);
    const { out } = await site.program.calls(['status', '--verbose']);
    const commands = `pvesm alloc san 101 ${disk} 128M && qemu-img create -f qcow2 -F qcow2 -b ${backing} ${folder}/${disk} && qm unlock 101`;
    assert.ok(
      out.split('\n').some((line) => line.trim() === commands),
      out,
    );
    assert.ok(out.includes(`qm rollback 101 ${snapshot} && qm start 101`), out);
  });

  test(`repeats a failed rollback whose chain on ${type} is complete`, async () => {
    assert.match((await failRollback([backing, disk])).program.log, /was rolled back to its snapshot and works again/);
  });
}
