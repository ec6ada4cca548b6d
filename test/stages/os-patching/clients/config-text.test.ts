import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../../sim/runtime/random.ts';
import {
  buildRestoredConfig,
  listArchivedKeys,
  listRevertedKeys,
  mentionsVolume,
  parseRestoreConfig,
} from '../../../../src/stages/os-patching/clients/config-text.ts';

const toText = (...lines: readonly string[]): string => `${lines.join('\n')}\n`;

const container = [
  '#media server%3A do not move',
  'arch: amd64',
  'dev0: /dev/dri/renderD128,gid=104',
  'hostname: films',
  'memory: 2048',
  'mp0: /mnt/media,mp=/media',
  'mp1: tank:subvol-108-disk-0,mp=/srv/db,backup=1,size=2G',
  'mp2: tank:subvol-108-disk-1,mp=/cache,size=10T',
  'net0: name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:6C,ip=dhcp,type=veth',
  'onboot: 1',
  'rootfs: thin:vm-108-disk-0,size=8G',
  'unprivileged: 1',
  'lxc.idmap: u 0 100000 1000',
  'lxc.idmap: g 0 100000 1000',
];
const extracted = toText(
  'lock: create',
  'mp1: tank:subvol-108-disk-2,mp=/srv/db,backup=1,size=2G',
  'onboot: 0',
  'rootfs: thin:vm-108-disk-1,size=8G',
);

test("gives a container the backup's settings, its new volumes, and every other volume as it is attached now", () => {
  const present = toText(
    ...container.map((line) => line.replace('2048', '4096').replace('/mnt/media', '/mnt/films').replace('size=8G', 'size=16G')),
    'mp3: tank:subvol-200-disk-0,mp=/shared,size=1G',
    'unused0: thin:vm-108-disk-7',
  );
  assert.equal(
    buildRestoredConfig({ archived: toText(...container, ''), present, extracted }, ['rootfs', 'mp1']),
    toText(
      '#media server%3A do not move',
      'arch: amd64',
      'dev0: /dev/dri/renderD128,gid=104',
      'hostname: films',
      'memory: 2048',
      'mp0: /mnt/films,mp=/media',
      'mp1: tank:subvol-108-disk-2,mp=/srv/db,backup=1,size=2G',
      'mp2: tank:subvol-108-disk-1,mp=/cache,size=10T',
      'mp3: tank:subvol-200-disk-0,mp=/shared,size=1G',
      'net0: name=eth0,bridge=vmbr0,hwaddr=BC:24:11:00:00:6C,ip=dhcp,type=veth',
      'onboot: 1',
      'rootfs: thin:vm-108-disk-1,size=8G',
      'unprivileged: 1',
      'unused0: thin:vm-108-disk-7',
      'lxc.idmap: u 0 100000 1000',
      'lxc.idmap: g 0 100000 1000',
    ),
  );
});

test('does not attach a volume again that has been removed since the backup', () => {
  const archived = toText(...container, 'unused0: thin:vm-108-disk-1');
  const present = toText(...container.filter((line) => !line.startsWith('mp2')));
  assert.doesNotMatch(buildRestoredConfig({ archived, present, extracted }, ['rootfs', 'mp1']) ?? 'unused0', /mp2|unused0/);
});

test('builds nothing unless each replaced key has a new volume', () => {
  const [archived, present] = [toText(...container), toText(...container)];
  for (const incomplete of ['lock: create\n', extracted.replace('vm-108-disk-1', 'vm-108-disk-0'), extracted.replace('disk-2', 'disk-1')])
    assert.equal(buildRestoredConfig({ archived, present, extracted: incomplete }, ['rootfs', 'mp1']), undefined);
});

const vm = [
  'efidisk0: local:120/vm-120-disk-0.raw,efitype=4m,size=528K',
  'ide2: local:iso/debian.iso,media=cdrom',
  'scsi0: local:120/vm-120-disk-1.raw,discard=on,size=32G',
  'scsi1: /dev/disk/by-id/ata-1,backup=0',
  'scsihw: virtio-scsi-single',
  'vmgenid: 11111111-1111-4111-8111-111111111111',
];
const archivedVm = toText(...vm, '#qmdump#map:efidisk0:drive-efidisk0:local:raw:', '#qmdump#map:scsi0:drive-scsi0:local:raw:');

test('gives a VM its new generation ID, and keeps the disk that Proxmox VE would turn into a comment', () => {
  const written = toText(
    '#scsi1%3A /dev/disk/by-id/ata-1,backup=0',
    'efidisk0: local:120/vm-120-disk-2.raw,efitype=4m,size=528K',
    'scsi0: local:120/vm-120-disk-3.raw,discard=on,size=32G',
    'vmgenid: 22222222-2222-4222-8222-222222222222',
  );
  assert.equal(
    buildRestoredConfig({ archived: archivedVm, present: toText(...vm), extracted: written }, ['efidisk0', 'scsi0']),
    toText(
      'efidisk0: local:120/vm-120-disk-2.raw,efitype=4m,size=528K',
      'ide2: local:iso/debian.iso,media=cdrom',
      'scsi0: local:120/vm-120-disk-3.raw,discard=on,size=32G',
      'scsi1: /dev/disk/by-id/ata-1,backup=0',
      'scsihw: virtio-scsi-single',
      'vmgenid: 22222222-2222-4222-8222-222222222222',
    ),
  );
});

test('lists the volumes whose data is in a backup', () => {
  assert.deepEqual(listArchivedKeys('lxc', toText(...container, 'mp4: /mnt/x,mp=/x,backup=1', 'unused0: thin:vm-108-disk-7')), [
    'mp1',
    'rootfs',
  ]);
  assert.deepEqual(listArchivedKeys('qemu', archivedVm), ['efidisk0', 'scsi0']);
});

test('reads the protection, the snapshots and pending disks, but only pending disks count as such', () => {
  const read = (...more: readonly string[]) => parseRestoreConfig('lxc', toText(...container, ...more));
  const plain = read('', '[pve:pending]', 'memory: 512');
  assert.deepEqual([plain.isProtected, plain.snapshots, plain.hasPendingVolumes, plain.macs], [false, [], false, ['bc:24:11:00:00:6c']]);
  const busy = read('protection: 1', '', '[pve:pending]', 'mp5: thin:8,mp=/new', '', '[old]', 'protection: 0');
  assert.deepEqual([busy.isProtected, busy.snapshots, busy.hasPendingVolumes], [true, ['old'], true]);
});

test('tells a volume from one whose name begins alike', () => {
  assert.equal(mentionsVolume('scsi0: thin:vm-1-disk-10,size=1G\n', 'thin:vm-1-disk-1'), false);
  for (const text of ['unused0: thin:vm-1-disk-1\n', 'scsi0: file=thin:vm-1-disk-1,size=1G\n', 'cores: 1\n[old]\nscsi0: thin:vm-1-disk-1'])
    assert.equal(mentionsVolume(text, 'thin:vm-1-disk-1'), true);
});

test('loses no volume and no setting, whichever lines the two configurations have', () => {
  const random = new SeededRandom(7).stream('configs');
  const isVolume = (line: string): boolean => /^(mp|unused)\d/.test(line);
  const isNote = (line: string): boolean => line.startsWith('#');
  const optional = [
    ...container.filter((line) => !/^(rootfs|mp1)/.test(line)),
    'mp10: /srv,mp=/srv',
    'unused3: thin:vm-108-disk-9',
    'future-key: a=b',
    '#a second note',
    'env: A=1\u2028[b]\u2029[c]\r[d]',
  ];
  const fixed = container.filter((line) => /^(rootfs|mp1:)/.test(line));
  for (let round = 0; round < 300; round++) {
    const [then = [], now = []] = [0, 1].map(() => random.shuffled(optional).filter(() => random.chance(0.6)));
    const texts = { archived: toText(...then, ...fixed), present: toText(...fixed, ...now), extracted };
    const lines = buildRestoredConfig(texts, ['rootfs', 'mp1'])?.trimEnd().split('\n') ?? [];
    const replaced = ['mp1: tank:subvol-108-disk-2,mp=/srv/db,backup=1,size=2G', 'rootfs: thin:vm-108-disk-1,size=8G'];
    assert.deepEqual(
      lines.filter((line) => !isVolume(line) && !replaced.includes(line)),
      [...now.filter(isNote), ...then.filter((line) => !isVolume(line) && !isNote(line))],
    );
    assert.deepEqual(
      lines.filter((line) => isVolume(line) || replaced.includes(line)).sort(),
      [...now.filter(isVolume), ...replaced].sort(),
    );
  }
});

test('lists the keys of what a restore changes, with the pending changes that it drops', () => {
  const present = toText(
    '#other notes',
    ...container.map((line) => line.replace('size=8G', 'size=16G').replace('/mnt/media', '/mnt/films').replace('g 0 100000', 'g 0 200000')),
    'parent: old',
    'tags: media',
    '[pve:pending]',
    'delete: dev0,!onboot',
    'features: nesting=1',
  );
  const [archived, replaced] = [toText(...container), ['rootfs', 'mp1']];
  assert.deepEqual(listRevertedKeys({ archived, present }, replaced), ['dev0', 'features', 'lxc.idmap', 'onboot', 'rootfs', 'tags']);
  assert.deepEqual(listRevertedKeys({ archived: archivedVm, present: toText(...vm).replace('11111111-', '0-') }, ['scsi0']), []);
});
