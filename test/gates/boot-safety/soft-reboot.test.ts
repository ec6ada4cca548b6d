import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findSoftRebootObstacle, type SoftRebootInput } from '../../../src/gates/boot-safety/soft-reboot.ts';
import type { BlockDevice } from '../../../src/model/kernels/boot.ts';
import type { FastRebootFacts } from '../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

const device = (name: string, type = 'lvm', holdsRoot = false): BlockDevice => ({ name, type, holdsRoot });
const installerLayout = [
  device('sda', 'disk'),
  device('sda3', 'part'),
  device('pve-swap'),
  device('pve-root', 'lvm', true),
  device('pve-vm--100--disk--0'),
  device('pve-data-tpool'),
];

const unchecked: FastRebootFacts = {
  isCounted: knownValue(true),
  watchdogStays: knownValue(false),
  newNetwork: knownValue(false),
  sdn: knownValue(false),
  notStartedAgain: knownValue([]),
  hasKexec: knownValue(false),
  isLockedDown: knownValue(false),
  isKexecOff: knownValue(false),
  unreadyDrivers: knownValue([]),
  quickBoots: 'not yet',
};
const baseFacts = {
  kernel: knownValue({ running: '6.14.8-2-pve', expected: '6.14.8-2-pve', pinned: false, installed: [] }),
  rebootRequired: knownValue([]),
  zfs: knownValue({ kind: 'absent' as const }),
};

type Change = Partial<SoftRebootInput>;
const host = (more: Partial<SoftRebootInput['facts']>, setUp: Partial<FastRebootFacts> = {}) => ({
  facts: { ...baseFacts, fastRestarts: { ...unchecked, blockDevices: knownValue(installerLayout), ...setUp }, ...more },
});
const setUp = (more: Partial<FastRebootFacts>): Change => host({}, more);
const devices = (...all: readonly BlockDevice[]) => setUp({ blockDevices: knownValue(all) });
const timeout = unknownValue('timeout');

const cases: readonly (readonly [title: string, change: Change, refusal: string | undefined])[] = [
  ['allows the layout of the installer', {}, undefined],
  ['allows plain devices', devices(device('sda2', 'part', true), device('sr0', 'rom'), device('loop0', 'loop')), undefined],
  ['allows a root group with hyphens', devices(device('my--vg-root', 'lvm', true), device('my--vg-swap')), undefined],
  [
    'refuses a second volume group',
    devices(...installerLayout, device('data-dump')),
    'volume group data would not be reactivated after a soft reboot',
  ],
  [
    'refuses a group that only begins like the root group',
    devices(...installerLayout, device('pve--b--2-a--b')),
    'volume group pve-b-2 would not be reactivated after a soft reboot',
  ],
  [
    'refuses a group that ends in a hyphen',
    devices(...installerLayout, device('pve---a')),
    'volume group pve- would not be reactivated after a soft reboot',
  ],
  [
    'refuses any group if root is on none',
    devices(device('pve-1', 'part', true), device('pve-data')),
    'volume group pve would not be reactivated after a soft reboot',
  ],
  ...['raid1', 'crypt', 'mpath', 'dm'].map(
    (type) =>
      [
        `refuses a device of type ${type}`,
        devices(...installerLayout, device('pve-x', type)),
        `block device pve-x (${type}) would not be reactivated after a soft reboot`,
      ] as const,
  ),
  ['refuses Ceph OSDs', { cephOsds: knownValue([0]) }, 'its Ceph OSDs would not be reactivated after a soft reboot'],
  ['refuses a new kernel', { newKernel: '7.0' }, 'kernel 7.0 is new'],
  [
    'refuses dbus before its package has asked for a reboot',
    { duePackages: knownValue(['libc6', 'dbus']) },
    'dbus only takes effect with a boot',
  ],
  [
    'names all packages that need a boot',
    { duePackages: knownValue(['dbus', 'pve-firmware']) },
    'dbus, pve-firmware only take effect with a boot',
  ],
  [
    'refuses if no package is the reason',
    { duePackages: knownValue([]) },
    'a soft reboot is only used to activate package updates, and this reboot has another reason',
  ],
  ['refuses if a reboot was requested', host({ rebootRequired: knownValue(['x']) }), '/run/reboot-required requests a full reboot'],
  [
    'refuses an older systemd',
    setUp({ isCounted: knownValue(false) }),
    'its systemd is too old to report soft reboots (Proxmox VE 9 is required)',
  ],
  ['refuses a watchdog that stays on', setUp({ watchdogStays: knownValue(true) }), 'its watchdog cannot be disabled'],
  ['refuses pending network settings', setUp({ newNetwork: knownValue(true) }), 'it has pending network changes'],
  ['refuses SDN', setUp({ sdn: knownValue(true) }), 'its software-defined networks (SDN) require a full reboot'],
  [
    'refuses Open vSwitch',
    setUp({ notStartedAgain: knownValue(['ovs-vswitchd.service']) }),
    'ovs-vswitchd.service would not be restarted after a soft reboot',
  ],
  ['allows zfs-mount without pools', setUp({ notStartedAgain: knownValue(['zfs-mount.service']) }), undefined],
  [
    'refuses zfs-mount with pools',
    host({ zfs: knownValue({ kind: 'healthy' }) }, { notStartedAgain: knownValue(['zfs-mount.service']) }),
    'zfs-mount.service would not be restarted after a soft reboot',
  ],
  ['refuses a set-up that was not read', { facts: baseFacts }, 'the requirements for a soft reboot were not checked'],
  [
    'refuses block devices that were not read',
    host({ fastRestarts: unchecked }),
    'it is unknown whether its block devices would be reactivated after a soft reboot',
  ],
  ...['duePackages', 'cephOsds'].map((key) => [`refuses if ${key} is unknown`, { [key]: timeout }, 'timeout'] as const),
  ...['kernel', 'rebootRequired', 'zfs'].map((key) => [`refuses if ${key} is unknown`, host({ [key]: timeout }), 'timeout'] as const),
  ...['isCounted', 'watchdogStays', 'newNetwork', 'sdn', 'notStartedAgain', 'blockDevices'].map(
    (key) => [`refuses if ${key} is unknown`, setUp({ [key]: timeout }), 'timeout'] as const,
  ),
];
for (const [title, change, refusal] of cases)
  test(title, () => {
    const input = { ...host({}), newKernel: undefined, duePackages: knownValue(['libc6', 'systemd']), cephOsds: knownValue([]), ...change };
    assert.equal(findSoftRebootObstacle(input), refusal);
  });
