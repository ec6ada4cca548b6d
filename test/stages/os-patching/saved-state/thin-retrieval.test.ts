import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isDestructiveCommand } from '../../../../src/model/text/destructive-commands.ts';
import { adviseOnRetrieval } from '../../../../src/stages/os-patching/saved-state/retrieval-advice.ts';
import { guest, standaloneNodeState, volume } from '../../../builders/cluster.ts';
import { createAnsweringHost } from '../../../support/answering-host.ts';

async function advise(settings: readonly string[]): Promise<readonly (readonly string[])[]> {
  const lines = ['btrfs: tank', ...settings.map((setting) => `\t${setting}`)].map((line) => `/etc/pve/storage.cfg:${line}\n`);
  const { shell } = createAnsweringHost('pve1', { 'storage.cfg': `/etc/pve/.vmlist:{\n${lines.join('')}` });
  const volumes = [
    volume('rootfs', 'tank', { volume: 'tank:202/vm-202-disk-0.raw' }),
    volume('mp0', 'tank', { volume: 'tank:202/subvol-202-disk-1.subvol' }),
  ];
  const facts = guest(202, { kind: 'lxc', configFacts: { volumes } });
  const save = { run: '20270109-1554-05a0', name: 'saved', state: 'kept', atMs: 0 } as const;
  const { retrieval, cleanUp } = await adviseOnRetrieval(save, { ...facts, facts }, { cluster: standaloneNodeState(), shell });
  return [retrieval, cleanUp].map((text) => String(text).split('; '));
}

test('opens a save on Btrfs without pct clone, which cannot read the snapshot of a subvolume', async () => {
  assert.deepEqual(await advise(['path /mnt/btrfs']), [
    [
      'to read its files in /mnt/saved-202, run on pve1: btrfs subvolume snapshot /mnt/btrfs/images/202/vm-202-disk-0@saved /mnt/btrfs/images/saved-202-rootfs',
      'mount --mkdir -o loop,nosuid,nodev,nosymfollow /mnt/btrfs/images/saved-202-rootfs/disk.raw /mnt/saved-202/rootfs',
      'btrfs subvolume snapshot /mnt/btrfs/images/202/subvol-202-disk-1.subvol@saved /mnt/btrfs/images/saved-202-mp0',
      'mount --mkdir -o bind,nosuid,nodev,nosymfollow /mnt/btrfs/images/saved-202-mp0 /mnt/saved-202/mp0',
    ],
    [
      'when you have what you need: umount /mnt/saved-202/rootfs',
      'btrfs subvolume delete /mnt/btrfs/images/saved-202-rootfs',
      'umount /mnt/saved-202/mp0',
      'btrfs subvolume delete /mnt/btrfs/images/saved-202-mp0',
    ],
  ]);
  assert.ok(isDestructiveCommand('btrfs subvolume delete /mnt/btrfs/images/saved-202-mp0'));
});

test('finds the volumes in a folder that content-dirs names', async () => {
  const [, cleanUp] = await advise(['path /srv/my tank/', 'content-dirs iso=images/iso,images=disks']);
  assert.equal(cleanUp?.[1], "btrfs subvolume delete '/srv/my tank/disks/saved-202-rootfs'");
});
