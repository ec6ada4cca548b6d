/** The simulated server that has a pool of the storage proof. Each volume is the disk of the guest whose VMID is in its name. */
import { MiB, type GuestSpec, type WorldSpec } from '../../../sim/world/spec.ts';
import { poolName, type PoolSetup, type PoolUsage, type VolumeSetup } from './setup.ts';

export function getVmid({ name }: VolumeSetup): number {
  return Number(name.split('-')[1]);
}

export function buildWorldSpec(setup: PoolSetup, usage: PoolUsage, guests: Readonly<Record<number, Partial<GuestSpec>>> = {}): WorldSpec {
  const { type, volumes, metadataMib = 8, threshold = 100, profileThreshold } = setup;
  const buildGuest = (volume: VolumeSetup): GuestSpec => ({
    ...{ on: 'pve1', storage: poolName, diskBytes: volume.sizeMib * MiB, memoryBytes: 512 * MiB },
    kind: type === 'zfspool' && volume.name.startsWith('vm') ? 'qemu' : 'lxc',
    ...(volume.isThick === true ? { thickDataBytes: volume.dataMib * MiB } : {}),
    ...guests[getVmid(volume)],
  });
  const thinPool = {
    thinMetadataPercent: { [poolName]: usage.metadataPercent },
    thinMetadataMib: { [poolName]: metadataMib },
    thinThreshold: threshold,
    ...(profileThreshold === undefined ? {} : { thinProfileThreshold: { [poolName]: profileThreshold } }),
  };
  return {
    nodes: { pve1: type === 'lvmthin' ? thinPool : {} },
    storages: { [poolName]: { type, content: 'images,rootdir', totalBytes: usage.totalBytes, usedBytes: usage.usedBytes } },
    guests: Object.fromEntries(volumes.map((volume) => [getVmid(volume), buildGuest(volume)])),
  };
}
