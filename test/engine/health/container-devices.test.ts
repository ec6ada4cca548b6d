import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { listDeviceRegressions, readDeviceBaselines } from '../../../src/engine/health/container-devices.ts';
import { isTransientError, unwrapQueryResultOrThrow } from '../../../src/engine/errors/transient-errors.ts';
import type { DeviceBaseline, MachineBaseline } from '../../../src/model/health/health.ts';
import { EngineHarness } from '../harness.ts';

const path = '/dev/nvidia-uvm';
const device: DeviceBaseline = { node: 'pve2', path, number: '508:0' };
const withoutDevices: MachineBaseline = { title: 'ct 121 (cameras)', guest: { vmid: 121, kind: 'lxc' }, probes: [] };
const baseline: MachineBaseline = { ...withoutDevices, devices: [device] };

/** @param files - The device files of pve2, which runs the container. */
function createHarness(files: Readonly<Record<string, string>> = {}): Promise<EngineHarness> {
  const config = { 'lxc.cgroup2.devices.allow': 'c 508:* rwm', 'lxc.mount.entry': `${path} dev/nvidia-uvm none bind,optional,create=file` };
  return EngineHarness.create({
    world: {
      nodes: { ...threeNodeWorld.nodes, pve2: { files } },
      guests: { 121: { kind: 'lxc', name: 'cameras', on: 'pve2', config } },
    },
  });
}

function read(harness: EngineHarness): Promise<readonly DeviceBaseline[]> {
  const [guest] = unwrapQueryResultOrThrow(harness.context.getClusterState().guests);
  assert(guest !== undefined);
  return harness.drive(readDeviceBaselines(guest, harness.context));
}

function compare(harness: EngineHarness, before: MachineBaseline = baseline): Promise<readonly string[]> {
  return harness.drive(listDeviceRegressions(before, harness.context));
}

test('records the number of a bound device, and finds no fault while it stays the same', async () => {
  const harness = await createHarness({ [path]: 'c 508:0' });
  assert.deepEqual(await read(harness), [{ node: 'pve2', path: '/dev/nvidia-uvm', number: '508:0' }]);
  assert.deepEqual(await compare(harness), []);
});

test('leaves a device out of the baseline that is already missing', async () => {
  assert.deepEqual(await read(await createHarness()), []);
});

test('throws a transient error instead of recording no devices if the node does not answer', async () => {
  const harness = await createHarness({ [path]: 'c 508:0' });
  harness.faults.arm({ host: 'pve2', command: 'stat', does: { kind: 'fails', as: 'no-answer', when: 'before' } });
  await assert.rejects(read(harness), isTransientError);
});

test('reports a device that has disappeared', async () => {
  assert.deepEqual(await compare(await createHarness()), [
    'its device /dev/nvidia-uvm is missing on pve2: load the driver, then restart the container',
  ]);
});

test('reports a device whose new number the container may not use', async () => {
  assert.deepEqual(await compare(await createHarness({ [path]: 'c 511:0' })), [
    'its device /dev/nvidia-uvm has changed from 508:0 to 511:0 on pve2: update lxc.cgroup2.devices.allow, then restart the container',
  ]);
});

test('accepts a new number once the administrator has corrected the rule', async () => {
  const harness = await createHarness({ [path]: 'c 511:0' });
  harness.world.guest(121).set('lxc.cgroup2.devices.allow', 'c 511:* rwm');
  harness.world.guest(121).applyPendingConfig();
  assert.deepEqual(await compare(harness), []);
});

const outdated: readonly [why: string, before: MachineBaseline][] = [
  ['has moved to another node', { ...baseline, devices: [{ ...device, node: 'pve3' }] }],
  ['no longer binds it', { ...baseline, devices: [{ ...device, path: '/dev/ttyUSB0' }] }],
  ['has been deleted', { ...baseline, guest: { vmid: 122, kind: 'lxc' } }],
];
for (const [why, before] of outdated)
  test(`ignores a missing device if the container ${why}`, async () => {
    assert.deepEqual(await compare(await createHarness(), before), []);
  });

test('runs no command for a guest without devices, or for a machine that is no guest', async () => {
  const harness = await createHarness();
  assert.deepEqual(await compare(harness, withoutDevices), []);
  assert.deepEqual(await compare(harness, { title: 'nas', probes: [], devices: [device] }), []);
  assert.deepEqual(harness.commands, []);
});
