/** Faults of the pools under guests, and what other tools do to a guest's ZFS volumes. */
import { z } from 'zod';
import { changeVolume, listGuestVolumes } from '../cluster/pools.ts';
import type { SimPoolState } from '../cluster/storages.ts';
import type { SimNode } from '../hosts/node.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax, faultVmidSchema } from './syntax.ts';

export const zfsAdditions = ['snapshot', 'held-snapshot', 'cloned-snapshot', 'bookmark', 'bookmark-of-latest', 'hold-on-latest'] as const;
export type ZfsAddition = (typeof zfsAdditions)[number];

const additionTexts: Readonly<Record<ZfsAddition, string>> = {
  snapshot: 'takes a ZFS snapshot',
  'held-snapshot': 'takes and holds a ZFS snapshot',
  'cloned-snapshot': 'takes and clones a ZFS snapshot',
  bookmark: 'leaves a new ZFS bookmark',
  'bookmark-of-latest': 'bookmarks the latest ZFS snapshot',
  'hold-on-latest': 'holds the latest ZFS snapshot',
};

function definePoolFault(
  id: string,
  on: string,
  what: string,
  change: (pool: SimPoolState, world: World, node: SimNode) => unknown,
): Fault {
  return {
    title: `storage ${id} on ${on} ${what}`,
    effect: { kind: 'disturbs-pool', node: on },
    inject: ({ world }) => {
      if (world.storages.find(id) === undefined) throw new Error(`this world has no storage ${id}`);
      const pool = world.storages.getPool(id, world.node(on));
      pool.disturbedAtMs = world.timers.now();
      change(pool, world, world.node(on));
    },
  };
}

export const poolFaults = {
  /** Another guest writes or frees data. With `keepsWriting`, it also takes whatever is freed later. */
  isUsedTo: (id: string, on: string, percent: number, keepsWriting = false): Fault =>
    definePoolFault(id, on, `is ${percent}% full${keepsWriting ? ', and another guest keeps writing' : ''}`, (pool, { storages }, node) => {
      const { totalBytes, usedBytes } = storages.getUsage(id, node);
      storages.write(id, node, Math.round((totalBytes * percent) / 100) - usedBytes);
      pool.hasWaitingWriter = keepsWriting;
    }),
  hasMetadataUsedTo: (id: string, on: string, percent: number): Fault =>
    definePoolFault(id, on, `has ${percent}% of its metadata in use`, (pool) => (pool.metadataPercent = percent)),
  becomes: (id: string, on: string, health: 'healthy' | 'unhealthy'): Fault =>
    definePoolFault(id, on, `becomes ${health}`, (pool) => (pool.isUnhealthy = health === 'unhealthy')),
  addsToZfs: (vmid: number, addition: ZfsAddition): Fault => ({
    title: `another tool ${additionTexts[addition]} of guest ${vmid}`,
    inject: ({ world }) => addToZfs(world, vmid, addition),
  }),
} as const;

function addToZfs(world: World, vmid: number, addition: ZfsAddition): void {
  const guest = world.guests.find(vmid);
  for (const found of guest === undefined ? [] : listGuestVolumes(world, guest).filter(({ type }) => type === 'zfspool')) {
    const { volume, storage } = found;
    const taken = [...volume.snapshots, ...volume.bookmarks].map(({ name }) => Number(/^sync_(\d+)$/.exec(name)?.[1] ?? 0));
    const name = `sync_${Math.max(0, ...taken) + 1}`;
    volume.disturbedAtMs = world.timers.now();
    changeVolume(world, found, () => {
      const snapshot = addition.endsWith('-latest') ? volume.snapshots.at(-1) : volume.takeSnapshot(name);
      if (snapshot === undefined) return;
      if (addition === 'held-snapshot' || addition === 'hold-on-latest') snapshot.holds = ['sync'];
      if (addition === 'cloned-snapshot') snapshot.clones = [`${storage}/clone-of-${volume.name}`];
      if (addition.startsWith('bookmark')) volume.bookmarks = [...volume.bookmarks, { name, serial: snapshot.serial }];
      if (addition === 'bookmark') volume.deleteSnapshot(name);
    });
  }
}

const poolShape = { storage: z.string(), on: z.string() };
const percentSchema = z.number().min(0).max(100);

export const poolFaultSyntax = [
  defineFaultSyntax({ ...poolShape, 'used-percent': percentSchema, 'keeps-writing': z.boolean().optional() }, (fields) =>
    poolFaults.isUsedTo(fields.storage, fields.on, fields['used-percent'], fields['keeps-writing']),
  ),
  defineFaultSyntax({ ...poolShape, 'metadata-percent': percentSchema }, (fields) =>
    poolFaults.hasMetadataUsedTo(fields.storage, fields.on, fields['metadata-percent']),
  ),
  defineFaultSyntax({ ...poolShape, becomes: z.enum(['healthy', 'unhealthy']) }, (fields) =>
    poolFaults.becomes(fields.storage, fields.on, fields.becomes),
  ),
  defineFaultSyntax({ guest: faultVmidSchema, 'zfs-gets': z.enum(zfsAdditions) }, (fields) =>
    poolFaults.addsToZfs(fields.guest, fields['zfs-gets']),
  ),
];
