import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deviceNumberQuery } from '../../../src/clients/linux/devices.ts';
import { parseGuestConfig } from '../../../src/clients/proxmox/guests/guest-config.ts';
import { findDeviceRegression, listBoundDevicePaths } from '../../../src/gates/machine-health/container-devices.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

const device = { node: 'pve2', path: '/dev/nvidia-uvm', number: '508:0' };
const renumbered = (to: string) =>
  `its device /dev/nvidia-uvm has changed from 508:0 to ${to} on pve2: update lxc.cgroup2.devices.allow, then restart the container`;

for (const [title, now, allowed, expected] of [
  ['an unchanged device is fine', '508:0', ['508:*'], undefined],
  [
    'a missing device is named',
    undefined,
    [],
    'its device /dev/nvidia-uvm is missing on pve2: load the driver, then restart the container',
  ],
  ['a new major number that no rule covers is named', '511:0', ['195:*', '508:*'], renumbered('511:0')],
  ['a new minor number that no rule covers is named', '508:1', ['508:0'], renumbered('508:1')],
  ['a new number that another rule covers is fine', '511:0', ['508:*', '511:*'], undefined],
  ['a rule for all devices covers any number', '511:0', ['*:*'], undefined],
  ['a device that needed no rule may change its number', '511:0', ['195:*'], undefined],
] as const)
  test(title, () => assert.equal(findDeviceRegression(device, knownValue(now), allowed), expected));

test('a device that cannot be read is not taken for a working one', () => {
  assert.equal(findDeviceRegression(device, unknownValue('no answer'), []), 'its device /dev/nvidia-uvm cannot be checked (no answer)');
});

test('only bound devices whose numbers or presence can change are compared', () => {
  const fixed = ['net', 'net/tun', 'fuse', 'kvm', 'null', 'random', 'urandom', 'shm', 'shm/cache'];
  const usb = ['bus/usb', 'bus/usb/', 'bus/usb/001/004'];
  const paths = [...[...fixed, ...usb].map((name) => `/dev/${name}`), '/dev/dri', '/dev/kvmfr0', '/srv/films', '/dev/x/dev/kvm'];
  const config = parseGuestConfig('lxc', ['dev0: /dev/apex_0', ...paths.map((path) => `lxc.mount.entry: ${path} target none bind`)]);
  assert.deepEqual(listBoundDevicePaths({ config: knownValue(config) }), ['/dev/dri', '/dev/kvmfr0', '/dev/x/dev/kvm']);
  assert.deepEqual(listBoundDevicePaths({ config: knownValue(parseGuestConfig('lxc', [])) }), []);
  assert.deepEqual(listBoundDevicePaths({ config: unknownValue('damaged') }), []);
});

test('reads the numbers that cgroup rules allow', () => {
  const rules = ['c 195:* rwm', 'b 8:16 r', 'a', 'nonsense'].map((rule) => `lxc.cgroup2.devices.allow: ${rule}`);
  assert.deepEqual(parseGuestConfig('lxc', rules).allowedDevices, ['195:*', '8:16', '*:*']);
});

test('converts the hexadecimal numbers of stat', () => {
  assert.equal(deviceNumberQuery('/dev/nvidiactl').parse({ exitCode: 0, stdout: 'c3:ff\n', stderr: '', tookMs: 0 }, 'pve2'), '195:255');
});
