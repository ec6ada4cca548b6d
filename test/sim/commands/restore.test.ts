/** The expected states were seen with pve-container 6.1.10 and qemu-server 9.2.6. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getVolumeId, listOwnDisks } from '../../../sim/guests/guest-config.ts';
import type { GuestSpec } from '../../../sim/world/spec.ts';
import { createTestWorld } from '../test-world.ts';

const container = {
  kind: 'lxc',
  config: { mp0: '/tank,mp=/media', mp1: 'thin:vm-120-disk-1,mp=/cache,size=4G', unused0: 'thin:vm-120-disk-2' },
} as const;
const vm = { config: { scsi1: 'thin:vm-120-disk-1,backup=0,size=4G' } };

function setUp(spec: Partial<GuestSpec>) {
  const site = createTestWorld({
    nodes: { pve1: {} },
    storages: { thin: { type: 'lvmthin', content: 'rootdir,images' } },
    guests: { 120: { on: 'pve1', storage: 'thin', status: 'stopped', ...spec } },
  });
  const { world } = site;
  const [guest, node] = [world.guest(120), world.node('pve1')];
  const [archive] = world.backups.all.map((backup) => world.backups.getVolid(backup));
  world.pmxcfs.write(node, 'firewall/120.fw', 'rules');
  const command = guest.kind === 'lxc' ? `pct restore 120 ${archive} --force --storage thin` : `qmrestore ${archive} 120 --force`;
  return {
    guest,
    restore: async () => (await site.run('pve1', command)).exitCode,
    listVolumes: () =>
      listOwnDisks(guest)
        .map((disk) => getVolumeId(disk).replace('thin:vm-120-', ''))
        .sort(),
    hasFirewall: () => world.pmxcfs.read(node, 'firewall/120.fw') !== undefined,
  };
}

test("pct restore --force deletes all of a container's own volumes, also those that the backup lacks", async () => {
  const { guest, restore, listVolumes } = setUp(container);
  assert.equal(await restore(), 0);
  assert.deepEqual([listVolumes(), guest.given('mp0'), guest.given('unused0')], [['disk-3', 'disk-4'], '/tank,mp=/media', undefined]);
});

test('a failed pct restore --force leaves no volume, configuration or firewall rules', async () => {
  const { guest, restore, listVolumes, hasFirewall } = setUp(container);
  guest.restoreFaults.push('is-truncated');
  assert.deepEqual([await restore(), listVolumes(), guest.exists, hasFirewall()], [255, [], false, false]);
});

test('a killed pct restore --force leaves a lock and its new volumes', async () => {
  const { guest, restore, listVolumes, hasFirewall } = setUp(container);
  guest.restoreFaults.push('is-killed');
  await restore();
  assert.deepEqual([guest.config, listVolumes(), hasFirewall()], ['lock: create\n', ['disk-3', 'disk-4'], true]);
});

test('qmrestore --force reuses the name of a disk, and detaches one that the backup lacks', async () => {
  const { guest, restore } = setUp(vm);
  assert.equal(await restore(), 0);
  assert.deepEqual(
    ['scsi0', 'scsi1', 'unused0'].map((key) => guest.given(key)),
    ['thin:vm-120-disk-0,size=8G', undefined, 'thin:vm-120-disk-1'],
  );
});

test("a failed qmrestore --force leaves an unlocked VM without disks, and has deleted the backup's disk", async () => {
  const { guest, restore, listVolumes } = setUp(vm);
  guest.restoreFaults.push('is-truncated');
  assert.deepEqual([await restore(), guest.config, listVolumes()], [255, 'memory: 128\n', ['disk-1']]);
});

for (const [title, spec] of [
  ['running', { status: 'running' }],
  ['locked', { lock: 'backup' }],
  ['protected', { config: { protection: '1' } }],
] as const)
  test(`refuses a ${title} guest without changing it`, async () => {
    const { guest, restore } = setUp({ ...container, ...spec });
    const before = guest.config;
    assert.deepEqual([await restore(), guest.config], [255, before]);
  });
