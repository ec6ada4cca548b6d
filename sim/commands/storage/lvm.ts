/** Simulates `lvcreate -s`, `lvremove` and `lvmconfig` of LVM 2.03.31 for the thin volumes of guests. */
import { changeVolume, listNodeVolumes, restoreSystem, type PoolVolume } from '../../cluster/pools.ts';
import { findThinVolumeRefusal, formatThinSnapshotName, volumeGroup } from '../../cluster/thin-pool.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** Finds a volume or one of its snapshots by its path, such as `pve/vm-100-disk-0`. */
function findLogicalVolume({ world, node }: SimProcess, path: string): (PoolVolume & { readonly snapshot?: string }) | undefined {
  for (const found of listNodeVolumes(world, node, 'lvmthin')) {
    const { name, missingFor, snapshots } = found.volume;
    if (path === `${volumeGroup}/${name}` && missingFor === undefined) return found;
    const snapshot = snapshots.find((one) => path === `${volumeGroup}/${formatThinSnapshotName(name, one.name)}`);
    if (snapshot !== undefined) return { ...found, snapshot: snapshot.name };
  }
  return undefined;
}

/** Takes a snapshot of a volume, or creates a missing volume from one of its snapshots. */
export function simulateLvcreate(process: SimProcess): number {
  const { argv, world, node } = process;
  const [name = '', source = ''] = [argv[argv.indexOf('-n') + 1], argv.at(-1)];
  const found = findLogicalVolume(process, source);
  if (found === undefined)
    return process.fail(5, `  Snapshot origin LV ${source.split('/').at(-1)} not found in Volume group ${volumeGroup}.`);
  if (findLogicalVolume(process, `${volumeGroup}/${name}`) !== undefined)
    return process.fail(5, `  Logical Volume "${name}" already exists in volume group "${volumeGroup}"`);
  const refusal = findThinVolumeRefusal(world.storages, found.storage, node);
  if (refusal !== undefined) return process.fail(5, ...refusal);
  const { volume, guest, snapshot } = found;
  const prefix = formatThinSnapshotName(volume.name, '');
  if (snapshot === undefined && name.startsWith(prefix)) volume.takeSnapshot(name.slice(prefix.length));
  else if (snapshot !== undefined && name === volume.name) {
    volume.missingFor = undefined;
    volume.content.replace(volume.findSnapshot(snapshot)?.content);
    restoreSystem(found, snapshot);
    world.log.record({ type: 'volume', vmid: guest.vmid, title: guest.title, volume: name, exists: true });
  } else return process.fail(3, `  this world knows only the volumes of guests and their snapshots, not ${name}`);
  process.out(`  Logical volume "${name}" created.`);
  return 0;
}

/** In a pool with read-only metadata, the command fails but the volume is gone all the same. */
export function simulateLvremove(process: SimProcess): number {
  const { argv, world, node } = process;
  const path = argv.at(-1) ?? '';
  const found = findLogicalVolume(process, path);
  if (found === undefined) return process.fail(5, `  Failed to find logical volume "${path}"`);
  const { volume, guest, snapshot, storage } = found;
  changeVolume(world, found, () => (snapshot === undefined ? volume.discardWrites() : volume.deleteSnapshot(snapshot)));
  const { isUnhealthy } = world.storages.getPool(storage, node);
  if (snapshot === undefined) {
    volume.content.replace(undefined);
    volume.missingFor = guest.lockedForSnapshot ?? volume.snapshots.at(-1)?.name ?? '';
    world.log.record({ type: 'volume', vmid: guest.vmid, title: guest.title, volume: volume.name, exists: false });
  }
  if (isUnhealthy)
    return process.fail(
      5,
      `  Cannot send messages to thin pool ${volumeGroup}-${storage}-tpool (253:2) with read only metadata.`,
      `  Failed to suspend ${volumeGroup}/${storage} with queued messages.`,
      `  Failed to update thin pool ${volumeGroup}/${storage}.`,
    );
  process.out(`  Logical volume "${path.slice(volumeGroup.length + 1)}" successfully removed.`);
  return 0;
}

/** A pool's profile has the name of its storage. */
export function simulateLvmconfig(process: SimProcess): number {
  const { argv, node } = process;
  const setting = argv.at(-1) ?? '';
  if (setting !== 'activation/thin_pool_autoextend_threshold') return process.fail(5, `  Configuration node ${setting} not found`);
  const profile = argv.includes('--metadataprofile') ? (argv[argv.indexOf('--metadataprofile') + 1] ?? '') : undefined;
  const threshold = profile === undefined ? (node.spec.thinThreshold ?? 100) : node.spec.thinProfileThreshold?.[profile];
  if (threshold === undefined) return process.fail(5, `  /etc/lvm/profile/${profile}.profile: stat failed: No such file or directory`);
  process.out(argv.includes('--valuesonly') ? String(threshold) : `thin_pool_autoextend_threshold=${threshold}`);
  return 0;
}
