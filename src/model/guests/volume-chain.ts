/**
 * Describes the disks on a storage with `snapshot-as-volume-chain`. Each is a qcow2 image whose backing file is its newest snapshot. Source:
 * PVE::Storage::Plugin and PVE::Storage::LVMPlugin in pve-storage 9.1.
 */
import { posixQuoteAll } from '../text/posix-quote.ts';

export interface ChainImage {
  readonly storage: string;
  /** A file, or `/dev/VOLUME_GROUP/NAME` on LVM. */
  readonly path: string;
}

interface ChainImageLocation {
  readonly folder: string;
  readonly volumeGroup: string | undefined;
  readonly name: string;
  /** The name of the snapshot's image, in the same folder. */
  readonly snapshotName: string;
}

export function locateChainImage(path: string, snapshot: string): ChainImageLocation {
  const slash = path.lastIndexOf('/');
  const [folder, name] = [path.slice(0, slash), path.slice(slash + 1)];
  const volumeGroup = /^\/dev\/([^/]+)$/.exec(folder)?.[1];
  const snapshotName = volumeGroup === undefined ? `snap-${snapshot}-${name}` : `snap_${name.replace(/\.qcow2$/, '')}_${snapshot}.qcow2`;
  return { folder, volumeGroup, name, snapshotName };
}

/**
 * Lists the commands that put an empty image on top of the snapshot. `pvesm alloc` takes the lock of a shared storage, activates the chain on
 * LVM, and refuses a disk that exists, which `qemu-img` would overwrite. The volume is small, so a rollback must follow and replace it.
 */
export function listChainImageCreations({ storage, path }: ChainImage, vmid: number, snapshot: string): readonly string[] {
  const { name, snapshotName } = locateChainImage(path, snapshot);
  return [
    posixQuoteAll(['pvesm', 'alloc', storage, `${vmid}`, name, '128M']),
    posixQuoteAll(['qemu-img', 'create', '-f', 'qcow2', '-F', 'qcow2', '-b', snapshotName, path]),
  ];
}
