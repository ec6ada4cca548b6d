/** Tests when a soft reboot or a quick boot is chosen, and when a normal reboot is required. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostFacts, FastRebootFacts } from '../../../../../src/model/cluster/node.ts';
import { emptyPackageSet, type PackageSet } from '../../../../../src/model/packages/package-set.ts';
import type { ClusterState } from '../../../../../src/model/cluster/cluster-state.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { getNodeSettings } from '../../../../../src/config/node-settings.ts';
import { chooseRebootMethod, findKexecBlocker, findSoftRebootBlocker } from '../../../../../src/stages/pve/plan/reboot/reboot-method.ts';
import { config, guest, node, clusterState } from '../../../../builders/cluster.ts';

const safe: FastRebootFacts = {
  isCounted: knownValue(true),
  watchdogStays: knownValue(false),
  newNetwork: knownValue(false),
  sdn: knownValue(false),
  notStartedAgain: knownValue(['zfs-mount.service']),
  blockDevices: knownValue([{ name: 'sda1', type: 'part', holdsRoot: true }]),
  hasKexec: knownValue(true),
  isLockedDown: knownValue(false),
  isKexecOff: knownValue(false),
  unreadyDrivers: knownValue([]),
  quickBoots: 'earned',
};
const installs = (...names: readonly string[]): PackageSet => ({
  ...emptyPackageSet,
  changes: names.map((name) => ({ name, from: '1', to: '2', origin: '' })),
});

const cases: readonly (readonly [obligation: string, facts: Partial<HostFacts>, coming: PackageSet, why: string | undefined])[] = [
  ['a library that was installed since the boot needs no boot', { changedSinceBoot: knownValue(['libc6']) }, emptyPackageSet, undefined],
  ['a library that will be installed needs none either', {}, installs('libc6:amd64', 'bash'), undefined],
  ['microcode needs a boot', {}, installs('libc6', 'intel-microcode'), 'intel-microcode only takes effect with a boot'],
  [
    'microcode that is loaded already needs none',
    { changedSinceBoot: knownValue(['intel-microcode', 'libc6']), restarts: knownValue({ services: ['a.service'], microcode: 'current' }) },
    emptyPackageSet,
    undefined,
  ],
  ['a new kernel needs a boot', {}, installs('libc6', 'proxmox-kernel-7.0.2-1-pve-signed'), 'kernel 7.0.2-1-pve is new'],
  [
    'a kernel that is pinned for the next boot needs one',
    { kernel: knownValue({ running: '6.14.8-2-pve', expected: '6.11.1-1-pve', pinned: true, installed: [] }) },
    installs('libc6'),
    'kernel 6.11.1-1-pve is new',
  ],
  ['plans a normal reboot for dbus', {}, installs('libc6', 'dbus'), 'dbus only takes effect with a boot'],
  [
    'a reboot that somebody asked for is a boot',
    {},
    emptyPackageSet,
    'a soft reboot is only used to activate package updates, and this reboot has another reason',
  ],
  [
    'the mark of Debian outlives a soft reboot',
    { rebootRequired: knownValue(['dbus']) },
    installs('libc6'),
    '/run/reboot-required requests a full reboot',
  ],
  [
    'a systemd that does not count soft reboots could not show one',
    { fastRestarts: { ...safe, isCounted: knownValue(false) } },
    installs('libc6'),
    'its systemd is too old to report soft reboots (Proxmox VE 9 is required)',
  ],
  [
    'a watchdog that stays on would reset the node',
    { fastRestarts: { ...safe, watchdogStays: knownValue(true) } },
    installs('libc6'),
    'its watchdog cannot be disabled',
  ],
  [
    'a new network is taken by a boot',
    { fastRestarts: { ...safe, newNetwork: knownValue(true) } },
    installs('libc6'),
    'it has pending network changes',
  ],
  [
    'file systems of ZFS would be missing',
    { zfs: knownValue({ kind: 'healthy' }) },
    installs('libc6'),
    'zfs-mount.service would not be restarted after a soft reboot',
  ],
  [
    'Open vSwitch would be missing',
    { fastRestarts: { ...safe, notStartedAgain: knownValue(['ovs-vswitchd.service']) } },
    installs('libc6'),
    'ovs-vswitchd.service would not be restarted after a soft reboot',
  ],
  [
    'software-defined networks would be missing',
    { fastRestarts: { ...safe, sdn: knownValue(true) } },
    installs('libc6'),
    'its software-defined networks (SDN) require a full reboot',
  ],
  [
    'what is unknown speaks against it',
    { fastRestarts: { ...safe, watchdogStays: unknownValue('cat hung') } },
    installs('libc6'),
    'cat hung',
  ],
  ['what was installed must be known', { changedSinceBoot: unknownValue('find hung') }, installs('libc6'), 'find hung'],
];
for (const [obligation, facts, coming, why] of cases)
  test(obligation, () => assert.equal(findSoftRebootBlocker('pve1', seen({ zfs: knownValue({ kind: 'absent' }), ...facts }), coming), why));

const ofVm = (pinnedBy: readonly string[]) => [guest(101, { name: 'tv', node: 'pve1', configFacts: { pinnedBy } })];
const seen = (facts: Partial<HostFacts>, pinnedBy: readonly string[] = []) =>
  clusterState({
    nodes: [node('pve1', { facts: { changedSinceBoot: knownValue([]), fastRestarts: safe, ...facts } })],
    guests: knownValue(ofVm(pinnedBy)),
  });
const kernel = installs('proxmox-kernel-7.0.2-1-pve-signed');

const quickCases: readonly (readonly [obligation: string, now: ClusterState, coming: PackageSet, why: RegExp | undefined])[] = [
  ['a new kernel can be started by the one that runs', seen({}), kernel, undefined],
  [
    'a node without kexec-tools is told how to get them',
    seen({ fastRestarts: { ...safe, hasKexec: knownValue(false) } }),
    kernel,
    /apt install kexec-tools/,
  ],
  [
    'a node earns it first',
    seen({ fastRestarts: { ...safe, quickBoots: 'not yet' } }),
    kernel,
    /^quick boots are only used after the node has completed one normal reboot successfully/,
  ],
  ['a node can lose it', seen({ fastRestarts: { ...safe, quickBoots: 'lost' } }), kernel, /rm \/var\/lib\/proxroll\/quick-boots\/pve1/],
  ['Secure Boot locks the kernel down', seen({ fastRestarts: { ...safe, isLockedDown: knownValue(true) } }), kernel, /^Secure Boot/],
  ['kexec may be off', seen({ fastRestarts: { ...safe, isKexecOff: knownValue(true) } }), kernel, /^kexec is disabled/],
  [
    'a watchdog that stays on would reset the node',
    seen({ fastRestarts: { ...safe, watchdogStays: knownValue(true) } }),
    kernel,
    /^its watchdog/,
  ],
  [
    'some drivers need the reset',
    seen({ fastRestarts: { ...safe, unreadyDrivers: knownValue(['nvidia']) } }),
    kernel,
    /^devices that use the nvidia driver/,
  ],
  ['microcode that is installed with it needs a boot', seen({}), installs('intel-microcode'), /^intel-microcode only/],
  [
    'firmware that was installed since the boot needs one',
    seen({ changedSinceBoot: knownValue(['pve-firmware']) }),
    kernel,
    /^pve-firmware only/,
  ],
  ['a device that a guest has needs the reset', seen({}, ['hostpci0']), kernel, /^vm 101 \(tv\) uses PCI passthrough/],
  [
    'a reboot that a person wants may be for new firmware',
    seen({}),
    emptyPackageSet,
    /^no package requires this reboot, so it may be meant to activate new firmware, which needs a normal boot$/,
  ],
  ['a stick that a guest has does not', seen({}, ['usb0']), kernel, undefined],
  ['what is unknown speaks against it', seen({ fastRestarts: { ...safe, isLockedDown: unknownValue('cat hung') } }), kernel, /^cat hung$/],
];
for (const [obligation, now, coming, why] of quickCases)
  test(`quick boots: ${obligation}`, () => {
    const blocker = findKexecBlocker('pve1', now, coming);
    if (why === undefined) assert.equal(blocker, undefined);
    else assert.match(blocker ?? 'nothing', why);
  });

test('chooses the fastest reboot method that is allowed and sufficient', () => {
  const by = (wanted: string, coming: PackageSet) =>
    chooseRebootMethod('pve1', seen({ zfs: knownValue({ kind: 'absent' }) }), config({ reboot_by: wanted }), coming).by;
  assert.deepEqual(
    ['normal', 'auto', 'soft', 'quick'].map((wanted) => [by(wanted, installs('libc6')), by(wanted, kernel)]),
    [
      [undefined, undefined],
      ['soft', 'quick'],
      ['soft', undefined],
      ['quick', 'quick'],
    ],
  );
});

test("prefers a node's own setting to the global one, whatever the node is called", () => {
  const set = config({ reboot_by: 'auto', nodes: { pve2: { reboot_by: 'normal' } } });
  assert.deepEqual(
    ['pve1', 'pve2', 'constructor'].map((name) => getNodeSettings(set, name).reboot_by),
    ['auto', 'normal', 'auto'],
  );
  assert.equal(getNodeSettings(config(), 'pve1').reboot_by, 'normal');
});
