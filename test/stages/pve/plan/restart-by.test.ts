/** When a soft reboot is enough, and what makes a node boot instead. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HostFacts, FastRestartFacts } from '../../../../src/model/node.ts';
import { emptySet, type PackageSet } from '../../../../src/model/packages.ts';
import type { Snapshot } from '../../../../src/model/snapshot.ts';
import { known, unknown } from '../../../../src/model/reading.ts';
import { wantedRestart } from '../../../../src/stages/pve/look/node-now.ts';
import { restartBy, whyNotQuick, whyNotSoft } from '../../../../src/stages/pve/plan/restart-by.ts';
import { config, guest, node, snapshot } from '../../../builders.ts';

const safe: FastRestartFacts = {
  isCounted: known(true),
  watchdogStays: known(false),
  newNetwork: known(false),
  sdn: known(false),
  notStartedAgain: known(['zfs-mount.service']),
  blockDevices: known([{ name: 'sda1', type: 'part', holdsRoot: true }]),
  hasKexec: known(true),
  isLockedDown: known(false),
  isKexecOff: known(false),
  unreadyDrivers: known([]),
  quickBoots: 'earned',
};
const installs = (...names: readonly string[]): PackageSet => ({
  ...emptySet,
  changes: names.map((name) => ({ name, from: '1', to: '2', origin: '' })),
});

const cases: readonly (readonly [obligation: string, facts: Partial<HostFacts>, coming: PackageSet, why: string | undefined])[] = [
  ['a library that was installed since the boot needs no boot', { changedSinceBoot: known(['libc6']) }, emptySet, undefined],
  ['a library that will be installed needs none either', {}, installs('libc6:amd64', 'bash'), undefined],
  ['microcode needs a boot', {}, installs('libc6', 'intel-microcode'), 'intel-microcode only takes effect with a boot'],
  [
    'microcode that is loaded already needs none',
    { changedSinceBoot: known(['intel-microcode', 'libc6']), restarts: known({ services: ['a.service'], microcode: 'current' }) },
    emptySet,
    undefined,
  ],
  ['a new kernel needs a boot', {}, installs('libc6', 'proxmox-kernel-7.0.2-1-pve-signed'), 'kernel 7.0.2-1-pve is new'],
  [
    'a kernel that is pinned for the next boot needs one',
    { kernel: known({ running: '6.14.8-2-pve', expected: '6.11.1-1-pve', pinned: true, installed: [] }) },
    installs('libc6'),
    'kernel 6.11.1-1-pve is new',
  ],
  ['plans a normal reboot for dbus', {}, installs('libc6', 'dbus'), 'dbus only takes effect with a boot'],
  ['a reboot that somebody asked for is a boot', {}, emptySet, 'no program is the reason'],
  [
    'the mark of Debian outlives a soft reboot',
    { rebootRequired: known(['dbus']) },
    installs('libc6'),
    '/run/reboot-required asks for a boot',
  ],
  [
    'a systemd that does not count soft reboots could not show one',
    { fastRestarts: { ...safe, isCounted: known(false) } },
    installs('libc6'),
    'its systemd does not count soft reboots, Proxmox VE 9 does',
  ],
  [
    'a watchdog that stays on would reset the node',
    { fastRestarts: { ...safe, watchdogStays: known(true) } },
    installs('libc6'),
    'its watchdog cannot be switched off',
  ],
  [
    'a new network is taken by a boot',
    { fastRestarts: { ...safe, newNetwork: known(true) } },
    installs('libc6'),
    'new network settings wait for its next boot',
  ],
  [
    'file systems of ZFS would be missing',
    { zfs: known({ kind: 'healthy' }) },
    installs('libc6'),
    'zfs-mount.service would not be started again',
  ],
  [
    'Open vSwitch would be missing',
    { fastRestarts: { ...safe, notStartedAgain: known(['ovs-vswitchd.service']) } },
    installs('libc6'),
    'ovs-vswitchd.service would not be started again',
  ],
  [
    'software-defined networks would be missing',
    { fastRestarts: { ...safe, sdn: known(true) } },
    installs('libc6'),
    'its software-defined networks are set up by a boot',
  ],
  ['what is unknown speaks against it', { fastRestarts: { ...safe, watchdogStays: unknown('cat hung') } }, installs('libc6'), 'cat hung'],
  ['what was installed must be known', { changedSinceBoot: unknown('find hung') }, installs('libc6'), 'find hung'],
];
for (const [obligation, facts, coming, why] of cases)
  test(obligation, () => assert.equal(whyNotSoft('pve1', seen({ zfs: known({ kind: 'absent' }), ...facts }), coming), why));

const ofVm = (pinnedBy: readonly string[]) => [guest(101, { name: 'tv', node: 'pve1', configFacts: { pinnedBy } })];
const seen = (facts: Partial<HostFacts>, pinnedBy: readonly string[] = []) =>
  snapshot({
    nodes: [node('pve1', { facts: { changedSinceBoot: known([]), fastRestarts: safe, ...facts } })],
    guests: known(ofVm(pinnedBy)),
  });
const kernel = installs('proxmox-kernel-7.0.2-1-pve-signed');

const quickCases: readonly (readonly [obligation: string, now: Snapshot, coming: PackageSet, why: RegExp | undefined])[] = [
  ['a new kernel can be started by the one that runs', seen({}), kernel, undefined],
  [
    'a node without kexec-tools is told how to get them',
    seen({ fastRestarts: { ...safe, hasKexec: known(false) } }),
    kernel,
    /apt install kexec-tools/,
  ],
  ['a node earns it first', seen({ fastRestarts: { ...safe, quickBoots: 'not yet' } }), kernel, /^the first reboot is a normal one/],
  ['a node can lose it', seen({ fastRestarts: { ...safe, quickBoots: 'lost' } }), kernel, /rm \/var\/lib\/proxroll\/quick-boots\/pve1/],
  ['Secure Boot locks the kernel down', seen({ fastRestarts: { ...safe, isLockedDown: known(true) } }), kernel, /^Secure Boot/],
  ['kexec may be off', seen({ fastRestarts: { ...safe, isKexecOff: known(true) } }), kernel, /^kexec is switched off/],
  [
    'a watchdog that stays on would reset the node',
    seen({ fastRestarts: { ...safe, watchdogStays: known(true) } }),
    kernel,
    /^its watchdog/,
  ],
  ['some drivers need the reset', seen({ fastRestarts: { ...safe, unreadyDrivers: known(['nvidia']) } }), kernel, /^devices of nvidia/],
  ['microcode that is installed with it needs a boot', seen({}), installs('intel-microcode'), /^intel-microcode only/],
  [
    'firmware that was installed since the boot needs one',
    seen({ changedSinceBoot: known(['pve-firmware']) }),
    kernel,
    /^pve-firmware only/,
  ],
  ['a device that a guest has needs the reset', seen({}, ['hostpci0']), kernel, /^vm 101 \(tv\) has a device/],
  ['a reboot that a person wants may be for new firmware', seen({}), emptySet, /^no package is the reason$/],
  ['a stick that a guest has does not', seen({}, ['usb0']), kernel, undefined],
  ['what is unknown speaks against it', seen({ fastRestarts: { ...safe, isLockedDown: unknown('cat hung') } }), kernel, /^cat hung$/],
];
for (const [obligation, now, coming, why] of quickCases)
  test(`quick boots: ${obligation}`, () => {
    const seenWhy = whyNotQuick('pve1', now, coming);
    if (why === undefined) assert.equal(seenWhy, undefined);
    else assert.match(seenWhy ?? 'nothing', why);
  });

test('the fastest way that is allowed and enough is taken', () => {
  const by = (wanted: string, coming: PackageSet) =>
    restartBy('pve1', seen({ zfs: known({ kind: 'absent' }) }), config({ reboot_by: wanted }), coming).by;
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

test('the setting of a single node counts before that for all, whatever the node is called', () => {
  const set = config({ reboot_by: 'auto', reboot_by_node: { pve2: 'normal' } });
  assert.deepEqual(
    ['pve1', 'pve2', 'constructor'].map((name) => wantedRestart(name, set)),
    ['auto', 'normal', 'auto'],
  );
  assert.equal(wantedRestart('pve1', config()), 'normal');
});
