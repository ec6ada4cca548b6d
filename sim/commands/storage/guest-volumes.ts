/** Lists, allocates and frees the volumes of a VMID, following API2/Storage/Content.pm and the plugins of pve-storage. */
import { getStorageFolder } from '../../hosts/paths.ts';
import { getVolumeId, listOwnDisks } from '../../guests/guest-config.ts';
import type { SimGuest, SimGuestDisk } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** A disk is a quarter full, unless it has all its space from the start. */
export function getDiskDataBytes({ world }: SimProcess, guest: SimGuest, { storage, bytes }: SimGuestDisk): number {
  const type = world.storages.find(storage)?.type;
  return type === 'lvm' || (type === 'zfspool' && guest.spec.thickDataBytes !== undefined) ? bytes : bytes / 4;
}

/** Only a folder storage reports what a volume uses. */
export function printGuestVolumes(process: SimProcess, storage: string, vmid: string | undefined): number {
  const { world, node } = process;
  if (!world.storages.availableOn(storage, node)) return process.fail(255, `storage '${storage}' is not online`);
  const guest = world.guests.findIncludingDeleted(Number(vmid));
  const disks = guest === undefined || (guest.node !== node.name && !world.storages.isShared(storage)) ? [] : listOwnDisks(guest);
  const rows = disks
    .filter((disk) => world.storages.isSamePool(disk.storage, storage))
    .map((disk) => ({
      content: guest?.kind === 'qemu' ? 'images' : 'rootdir',
      size: disk.bytes,
      ...(disk.volume.includes('/') ? { used: disk.bytes / 4 } : {}),
      vmid: Number(vmid),
      volid: getVolumeId({ ...disk, storage }),
    }));
  process.out(JSON.stringify(rows));
  return 0;
}

/** Makes an empty volume with the first free name. */
export function allocateDisk({ world }: SimProcess, guest: SimGuest, { key, storage, bytes }: Omit<SimGuestDisk, 'volume'>): SimGuestDisk {
  const type = world.storages.find(storage)?.type ?? '';
  const taken = listOwnDisks(guest).flatMap((disk) =>
    world.storages.isSamePool(disk.storage, storage) ? Number(/-disk-(\d+)/.exec(disk.volume)?.[1]) : [],
  );
  let number = 0;
  while (taken.includes(number)) number++;
  const name = `${guest.kind === 'lxc' && type === 'zfspool' ? 'subvol' : 'vm'}-${guest.vmid}-disk-${number}`;
  const disk = { key, storage, bytes, volume: ['lvm', 'lvmthin', 'zfspool', 'rbd'].includes(type) ? name : `${guest.vmid}/${name}.raw` };
  guest.deletedVolumes.delete(getVolumeId(disk));
  guest.detachedDisks = [...guest.detachedDisks, disk];
  guest.restoredVolumes.set(getVolumeId(disk), { writtenBytes: 0, isComplete: false, isInUse: false, onAttached: undefined });
  world.contents.addVolume(disk);
  return disk;
}

/** Says why the volume was still needed. A volume that a restore has created is needed only once the guest uses it. */
function findNeed(guest: SimGuest, disk: SimGuestDisk): string | undefined {
  if (disk.volume.includes('cloudinit') || guest.restoredVolumes.get(getVolumeId(disk))?.isInUse === false) return undefined;
  const successor = guest.exists ? guest.disks.find(({ key }) => key === disk.key) : undefined;
  const restored =
    successor && getVolumeId(successor) !== getVolumeId(disk) ? guest.restoredVolumes.get(getVolumeId(successor)) : undefined;
  if (restored?.isComplete !== true || !restored.isInUse) return 'the guest had no complete replacement for it';
  return guest.externalSnapshots.length > 0 && disk.volume.startsWith('subvol-') ? "it had the owner's snapshots" : undefined;
}

export function freeDisk(process: SimProcess, guest: SimGuest, disk: SimGuestDisk): void {
  const { world, node } = process;
  const id = getVolumeId(disk);
  const why = findNeed(guest, disk);
  if (why !== undefined && !world.log.isOperatorTyping) world.log.record({ type: 'disk.lost', title: guest.title, volume: id, why });
  if (!disk.volume.includes('cloudinit'))
    world.contents.change(process.isByOperator, () => {
      world.contents.getContent(guest, disk).replace(undefined);
      guest.volumes.delete(id);
    });
  world.storages.write(disk.storage, node, -(guest.restoredVolumes.get(id)?.writtenBytes ?? getDiskDataBytes(process, guest, disk)));
  guest.detachedDisks = guest.detachedDisks.filter((other) => getVolumeId(other) !== id);
  guest.deletedVolumes.add(id);
  guest.restoredVolumes.delete(id);
  guest.volumeRoots.delete(id);
  world.log.record({ type: 'volume', vmid: guest.vmid, title: guest.title, volume: disk.volume, exists: false });
}

/** Like the real command, it deletes a volume that a configuration names, and exits with 0 if its task fails. */
export function deleteGuestVolume(process: SimProcess, id: string): number {
  const { world, node } = process;
  const guest = world.guests.findIncludingDeleted(Number(/(?:vm|subvol)-(\d+)-[^/]+$/.exec(id)?.[1]));
  const [storage = '', volume] = id.split(':');
  const disk = guest && listOwnDisks(guest).find((one) => one.volume === volume && world.storages.isSamePool(one.storage, storage));
  if (guest === undefined || disk === undefined) return process.fail(0, `disk image '${id}' does not exist`);
  if (!world.storages.availableOn(disk.storage, node)) return process.fail(0, `storage '${disk.storage}' is not online`);
  if (world.storages.find(disk.storage)?.refusesDeletion === true) return process.fail(0, `unable to remove '${id}'`);
  if (guest.mountedInBoot === node.bootId && guest.restoredVolumes.has(getVolumeId(disk)))
    return process.fail(0, `'${id}' contains a filesystem in use`);
  freeDisk(process, guest, disk);
  process.out(`Removed volume '${id}'`);
  return 0;
}

/** The path follows from the volume ID, so the volume need not exist. */
export function printVolumePath(process: SimProcess, id: string): number {
  const [storage = '', volume = ''] = id.split(':');
  const found = process.world.storages.find(storage);
  if (found === undefined) return process.fail(255, `storage '${storage}' does not exist`);
  if (volume.includes('/')) process.out(`${getStorageFolder(found.pool)}/images/${volume}`);
  else process.out(`${volume.startsWith('subvol-') ? '' : found.type === 'zfspool' ? '/dev/zvol' : '/dev'}/${found.pool}/${volume}`);
  return 0;
}
