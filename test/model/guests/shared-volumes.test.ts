import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseGuestConfig } from '../../../src/clients/proxmox/guests/guest-config.ts';
import { findSharingObstacle } from '../../../src/gates/rollback/shared-volumes.ts';
import type { StorageFacts } from '../../../src/model/cluster/cluster-state.ts';
import type { GuestFacts, GuestKind } from '../../../src/model/guests/guest.ts';
import { listOutsideData } from '../../../src/model/guests/outside-data.ts';
import { listVolumeSharers } from '../../../src/model/guests/shared-volumes.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

function buildGuest(vmid: number, line: string, node = 'pve1'): GuestFacts {
  const kind: GuestKind = /^(scsi|ide|virtiofs|args)/.test(line) ? 'qemu' : 'lxc';
  const [status, memoryBytes] = [knownValue({ kind: 'running' } as const), knownValue(0)];
  return { vmid, kind, name: '', node, status, memoryBytes, template: false, tags: [], config: knownValue(parseGuestConfig(kind, [line])) };
}

const storages = knownValue(
  ['pve1', 'pve2'].flatMap((node) =>
    ['tank', 'ceph'].map((storage): StorageFacts => ({
      node,
      storage,
      plugin: '',
      shared: storage === 'ceph',
      available: true,
      content: [],
    })),
  ),
);

/** Returns what each of the two guests finds. */
function compare(one: GuestFacts, other: GuestFacts): readonly string[] {
  return [one, other].map((guest) =>
    listVolumeSharers(guest, { guests: knownValue([one, other]), storages })
      .map(({ vmid, volume = 'unknown', isAttachedToBoth }) => `${vmid} ${isAttachedToBoth ? 'has' : 'enters'} ${volume}`)
      .join(),
  );
}

const subvolume = 'mp0: tank:subvol-100-disk-1,mp=/data';
const disk = 'scsi1: tank:vm-100-disk-1';

for (const [own, other, expected] of [
  [subvolume, 'mp3: tank:subvol-100-disk-1,mp=/srv,ro=1', ['101 has tank:subvol-100-disk-1', '100 has tank:subvol-100-disk-1']],
  [subvolume, 'mp0: alias:subvol-100-disk-1,mp=/srv', ['101 has tank:subvol-100-disk-1', '100 has alias:subvol-100-disk-1']],
  ['mp0: nas:100/data.raw,mp=/a', 'mp0: nas:100/data.raw,mp=/b', ['101 has nas:100/data.raw', '100 has nas:100/data.raw']],
] as const)
  test(`${own} and ${other} are one volume`, () => assert.deepEqual(compare(buildGuest(100, own), buildGuest(101, other)), expected));

for (const [own, other, volume] of [
  [subvolume, 'mp0: /tank/subvol-100-disk-1/films,mp=/films', 'tank:subvol-100-disk-1'],
  [subvolume, 'lxc.mount.entry: /tank/subvol-100-disk-1 data none bind 0 0', 'tank:subvol-100-disk-1'],
  ['rootfs: b:100/subvol-100-disk-0.subvol', 'mp0: /b/images/100/subvol-100-disk-0.subvol/srv,mp=/srv', 'b:100/subvol-100-disk-0.subvol'],
  [
    'rootfs: tank:basevol-900-disk-0/subvol-100-disk-0',
    'mp0: /tank/subvol-100-disk-0,mp=/srv',
    'tank:basevol-900-disk-0/subvol-100-disk-0',
  ],
  [disk, 'scsi2: /dev/zvol/tank/vm-100-disk-1-part2', 'tank:vm-100-disk-1'],
  [disk, 'mp0: /dev/mapper/pve-vm--100--disk--1,mp=/srv', 'tank:vm-100-disk-1'],
] as const)
  test(`${other} is a path in ${own}, for both guests`, () =>
    assert.deepEqual(compare(buildGuest(100, own), buildGuest(101, other)), [`101 enters ${volume}`, `100 enters ${volume}`]));

for (const [own, other] of [
  [subvolume, 'mp0: /tank/subvol-100-disk-10,mp=/srv'],
  [subvolume, 'unused0: tank:subvol-100-disk-1'],
  ['mp0: /tank/films,mp=/films', 'mp0: /tank/films,mp=/films'],
  ['ide2: local:iso/debian.iso,media=cdrom', 'ide2: local:iso/debian.iso,media=cdrom'],
  ['scsi0: tank:base-900-disk-0/vm-100-disk-0', 'scsi0: tank:base-900-disk-0/vm-101-disk-0'],
  ['mp0: nas:100/data.raw,mp=/a', 'mp0: nas:101/data.raw,mp=/b'],
] as const)
  test(`${own} and ${other} share no volume`, () => assert.deepEqual(compare(buildGuest(100, own), buildGuest(101, other)), ['', '']));

test('guests on two nodes can share only a volume on a shared storage', () => {
  const onCeph = 'scsi1: ceph:vm-100-disk-1';
  assert.deepEqual(compare(buildGuest(100, disk), buildGuest(101, disk, 'pve2')), ['', '']);
  assert.equal(compare(buildGuest(100, onCeph), buildGuest(101, onCeph, 'pve2'))[0], '101 has ceph:vm-100-disk-1');
});

test('a guest on the same node whose configuration cannot be read may share any volume', () => {
  const find = (node: string) => compare(buildGuest(100, disk), { ...buildGuest(101, '', node), config: unknownValue('damaged') })[0];
  assert.deepEqual([find('pve1'), find('pve2')], ['101 enters unknown', '']);
});

test('only a request goes on, and only while the other guests are stopped', () => {
  const sharer = { vmid: 101, title: 'ct 101', volume: 'tank:subvol-100-disk-1' };
  const judge = (mayBeRunning: boolean, isRequested: boolean) => findSharingObstacle([{ ...sharer, mayBeRunning }], { isRequested })?.why;
  assert.deepEqual(
    [judge(false, false), judge(true, true), judge(false, true)],
    [
      'it shares tank:subvol-100-disk-1 with ct 101',
      'it shares tank:subvol-100-disk-1 with ct 101, and that guest is not stopped',
      undefined,
    ],
  );
});

for (const [line, expected] of [
  ['mp0: /tank/films,mp=/films', ['/tank/films']],
  ['mp0: /tank/films,mp=/films,ro=1', []],
  ['lxc.mount.entry: /tank/my\\040docs docs none bind,create=dir 0 0', ['/tank/my docs']],
  ['lxc.mount.entry: /tank/docs docs none bind,ro 0 0', []],
  ['lxc.mount.entry: /tank/docs docs none ro,bind,rw 0 0', ['/tank/docs']],
  ['lxc.mount.entry: /dev/dri dev/dri none bind,optional,create=dir', []],
  ['lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file', []],
  ['virtiofs0: dirid=media', ['virtiofs0 (media)']],
] as const)
  test(`the outside data of "${line}" is ${JSON.stringify(expected)}`, () =>
    assert.deepEqual(listOutsideData(buildGuest(100, line), []), expected));

test('a directory mapping counts as the VM has mounted it', () => {
  const list = (isWritable: boolean) =>
    listOutsideData(buildGuest(100, 'virtiofs0: media'), [{ source: 'media', path: '/media', isWritable }]);
  assert.deepEqual([list(true), list(false)], [['/media'], []]);
});
