/** The sequences that run on both real and simulated storage. A string is a command whose answers are compared. */
import type { ZfsAddition } from '../../../sim/faults/pool.ts';
import type { PoolSetup } from './setup.ts';

export type SequenceStep =
  | string
  /** These steps change the pool's first volume, or the pool. */
  | { readonly kind: 'write'; readonly mib: number; readonly replaces?: boolean }
  | { readonly kind: 'add'; readonly addition: ZfsAddition; readonly name: string }
  | { readonly kind: 'use'; readonly percent: number; readonly keepsWriting?: boolean }
  | { readonly kind: 'use-metadata'; readonly percent: number }
  | { readonly kind: 'make-unhealthy' };

export interface Sequence {
  readonly setup: PoolSetup;
  readonly steps: readonly SequenceStep[];
}

const columns = 'lv_size,data_percent,metadata_percent,lv_health_status,lv_metadata_size,lv_profile,vg_profile';
const thresholdKey = 'activation/thin_pool_autoextend_threshold';
const lvm = {
  usage: `lvs --reportformat json --units b --nosuffix --options ${columns} -- pve/tank`,
  list: 'lvs --reportformat json --options lv_name -- pve',
  threshold: `lvmconfig --typeconfig full ${thresholdKey}`,
  profileThreshold: `lvmconfig --typeconfig full --mergedconfig --metadataprofile tank ${thresholdKey}`,
  snapshot: 'lvcreate -n snap_vm-120-disk-0_ours -pr -s pve/vm-120-disk-0',
  secondSnapshot: 'lvcreate -n snap_vm-120-disk-0_second -pr -s pve/vm-120-disk-0',
  deleteSnapshot: 'lvremove -f pve/snap_vm-120-disk-0_ours',
  remove: 'lvremove -f pve/vm-120-disk-0',
  recreate: 'lvcreate -kn -n vm-120-disk-0 -s pve/snap_vm-120-disk-0_ours',
};
const thinPool: PoolSetup = { type: 'lvmthin', sizeMib: 256, volumes: [{ name: 'vm-120-disk-0', sizeMib: 256, dataMib: 32 }] };

const listZfsCommands = (volume: string) => ({
  list: `zfs list -Hp -r -t snapshot,bookmark -o name,createtxg,userrefs,clones -s createtxg tank/${volume}`,
  listSnapshots: `zfs list -H -r -t snapshot -o name -s creation tank/${volume}`,
  reservation: `zfs get -Hp -o name,property,value refreservation,usedbyrefreservation tank/${volume}`,
  snapshot: `zfs snapshot tank/${volume}@ours`,
  deleteSnapshot: `zfs destroy tank/${volume}@ours`,
  rollBack: `zfs rollback tank/${volume}@ours`,
  forceRollback: `zfs rollback -r tank/${volume}@ours`,
});
const available = 'zfs get -Hp -o name,property,value available tank';
const health = 'zpool list -H -o health tank';
const [subvol, zvol] = [listZfsCommands('subvol-120-disk-0'), listZfsCommands('vm-120-disk-0')];
const listSaveCommands = (volume: string) => ({
  written: `zfs get -Hp -o name,property,value written@ours tank/${volume}`,
  encryptionRoot: `zfs get -H -o value encryptionroot tank/${volume}`,
  create: (reserveMib: number) => `zfs-save create proxroll-save-120 ours proxroll-save ${reserveMib * 2 ** 20} tank/${volume}`,
  extend: `zfs-save extend proxroll-save-120 older ours 0 tank/${volume}`,
  delete: `zfs-save delete proxroll-save-120 none none 0 tank/${volume}`,
});
const listSaves = 'zfs list -Hp -d1 -t filesystem -o name,used tank';
const buildZfsPool = (name: string, isThick = false): PoolSetup => ({
  type: 'zfspool',
  sizeMib: 512,
  volumes: [{ name, sizeMib: 96, dataMib: 32, isThick }],
});

const write = (mib: number, replaces = false): SequenceStep => ({ kind: 'write', mib, replaces });
const use = (percent: number, keepsWriting = false): SequenceStep => ({ kind: 'use', percent, keepsWriting });
const add = (addition: ZfsAddition, name = 'sync_1'): SequenceStep => ({ kind: 'add', addition, name });

const listZfsSpaceSteps = (zfs: typeof zvol): readonly SequenceStep[] => [
  ...[health, available, zfs.reservation, zfs.snapshot, zfs.snapshot, available, zfs.reservation],
  ...[write(24), available, zfs.reservation, zfs.rollBack, available, zfs.reservation],
  ...[write(16, true), available, zfs.deleteSnapshot, available, zfs.reservation, zfs.deleteSnapshot, zfs.rollBack, zfs.list],
];

/** The first save does not fit above its reserve. */
function listZfsSaveSteps(volume: string): readonly SequenceStep[] {
  const [zfs, save] = [listZfsCommands(volume), listSaveCommands(volume)];
  return [
    ...[`zfs snapshot tank/${volume}@older`, write(8), zfs.snapshot, write(16), save.written, save.encryptionRoot, use(75)],
    ...[save.create(80), zfs.list, listSaves, available, use(70), save.create(16), zfs.list, listSaves, available, zfs.rollBack],
    ...[save.extend, listSaves, available, save.delete, listSaves, available, save.delete],
  ];
}

export const sequences: Readonly<Record<string, Sequence>> = {
  'thin-rollback': {
    setup: thinPool,
    steps: [
      ...[lvm.usage, lvm.threshold, lvm.snapshot, lvm.snapshot, lvm.list, write(24), lvm.usage, lvm.recreate],
      ...[lvm.remove, lvm.usage, lvm.list, lvm.remove, lvm.secondSnapshot, lvm.recreate, lvm.usage],
      ...[write(16, true), lvm.usage, lvm.deleteSnapshot, lvm.usage, lvm.deleteSnapshot],
      ...[lvm.snapshot, lvm.remove, lvm.deleteSnapshot, lvm.recreate, lvm.usage, lvm.list],
      ...[lvm.usage.replace('pve/tank', 'pve/none'), lvm.list.replace(/pve$/, 'none')],
    ],
  },
  'thin-full': {
    setup: thinPool,
    steps: [
      ...[lvm.snapshot, write(24), use(100), lvm.usage, lvm.secondSnapshot, lvm.remove, lvm.recreate, lvm.usage],
      ...[write(16), use(100, true), lvm.usage, lvm.remove, lvm.recreate, lvm.usage, lvm.list, use(50), lvm.usage, lvm.recreate],
    ],
  },
  'thin-threshold': {
    setup: { ...thinPool, threshold: 80 },
    steps: [
      ...[lvm.threshold, use(79), lvm.snapshot, use(85), lvm.usage, lvm.secondSnapshot, lvm.remove, lvm.recreate],
      ...[use(75), lvm.recreate, write(24), lvm.usage, lvm.remove, lvm.recreate],
    ],
  },
  'thin-profile': {
    setup: { ...thinPool, threshold: 60, profileThreshold: 80 },
    steps: [lvm.usage, lvm.threshold, lvm.profileThreshold, use(70), lvm.snapshot, use(85), lvm.secondSnapshot],
  },
  'thin-metadata-threshold': {
    setup: { ...thinPool, metadataMib: 2, threshold: 50 },
    steps: [lvm.snapshot, { kind: 'use-metadata', percent: 55 }, lvm.usage, lvm.secondSnapshot, lvm.remove, lvm.recreate],
  },
  'thin-metadata-full': {
    setup: { ...thinPool, metadataMib: 2 },
    steps: [
      ...[{ kind: 'use-metadata', percent: 70 } as const, lvm.snapshot, { kind: 'use-metadata', percent: 78 } as const, lvm.usage],
      ...[lvm.secondSnapshot, { kind: 'make-unhealthy' } as const, lvm.usage, lvm.secondSnapshot],
      ...[lvm.remove, lvm.list, lvm.recreate, lvm.deleteSnapshot, lvm.list],
    ],
  },
  'zfs-subvol': { setup: buildZfsPool('subvol-120-disk-0'), steps: listZfsSpaceSteps(subvol) },
  'zfs-sparse-zvol': { setup: buildZfsPool('vm-120-disk-0'), steps: listZfsSpaceSteps(zvol) },
  'zfs-thick-zvol': {
    setup: buildZfsPool('vm-120-disk-0', true),
    steps: [
      ...listZfsSpaceSteps(zvol),
      ...[use(95), available, zvol.snapshot, use(60), zvol.snapshot, write(32), use(95), available, zvol.reservation, zvol.rollBack],
      ...[use(88), available, zvol.rollBack],
    ],
  },
  'zfs-newer': {
    setup: buildZfsPool('subvol-120-disk-0'),
    steps: [
      ...[subvol.snapshot, add('bookmark-of-latest'), subvol.list, subvol.rollBack],
      ...[add('bookmark', 'sync_2'), subvol.list, subvol.listSnapshots, subvol.rollBack, subvol.forceRollback, subvol.list],
      ...[add('snapshot', 'sync_2'), add('held-snapshot', 'sync_3'), add('bookmark', 'sync_4'), subvol.list, subvol.rollBack],
      'zfs holds -H tank/subvol-120-disk-0@ours tank/subvol-120-disk-0@sync_3',
      ...[subvol.forceRollback, subvol.list, 'zfs release other tank/subvol-120-disk-0@sync_3'],
      ...['zfs release sync tank/subvol-120-disk-0@sync_3', subvol.forceRollback, subvol.list],
      ...[add('hold-on-latest'), subvol.list, subvol.rollBack, subvol.deleteSnapshot],
      ...[
        add('cloned-snapshot', 'sync_2'),
        subvol.list,
        subvol.rollBack,
        subvol.forceRollback,
        'zfs destroy tank/subvol-120-disk-0@sync_2',
      ],
      ...[subvol.list.replace('120', '999'), 'zpool list -H -o health none'],
    ],
  },
  'zfs-save-subvol': { setup: buildZfsPool('subvol-120-disk-0'), steps: listZfsSaveSteps('subvol-120-disk-0') },
  'zfs-save-zvol': { setup: buildZfsPool('vm-120-disk-0'), steps: listZfsSaveSteps('vm-120-disk-0') },
  'zfs-suspended': {
    setup: buildZfsPool('subvol-120-disk-0'),
    steps: [subvol.snapshot, { kind: 'make-unhealthy' }, health, subvol.list, available, subvol.reservation, subvol.rollBack],
  },
};
