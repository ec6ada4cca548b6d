/**
 * Decides whether a storage under a guest is full or unhealthy. That is a fault of the host: it breaks the guests on it, whatever their
 * updates are.
 */
import type { ThinPoolUsage } from '../../model/storage/thin-pool.ts';
import type { QueryResult } from '../../model/query-result.ts';
import { mib } from '../../model/text/format.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

/** Running guests use this much up within moments, so a pool with less counts as full. */
export const minPoolFreeBytes = 256 * mib;

const fullMetadataPercent = 99;

export type PoolCondition =
  | { readonly kind: 'offline' }
  /** Writes to a guest's disks take nothing from this storage, or it reports no size. */
  | { readonly kind: 'unlimited' }
  | { readonly kind: 'plain'; readonly freeBytes: number }
  | ({ readonly kind: 'thin' } & ThinPoolUsage)
  /** A ZFS pool that is neither online nor merely degraded. */
  | { readonly kind: 'zfs-stopped'; readonly state: string };

export interface PoolState {
  readonly node: string;
  readonly storage: string;
  readonly condition: QueryResult<PoolCondition>;
}

export interface PoolFault {
  /** The storage as `NODE/STORAGE`. */
  readonly faultyPool: string;
  readonly why: string;
  readonly remedy: RichText;
}

/**
 * A pool that could not be read is not known to have a fault. The texts have no figures, so that all guests on a pool get the same one.
 *
 * @param minFreeBytes - A pool with less counts as full.
 */
export function findPoolFault(pools: readonly PoolState[], minFreeBytes = minPoolFreeBytes): PoolFault | undefined {
  for (const pool of pools) {
    const texts = pool.condition.known ? describeFault(pool, pool.condition.value, minFreeBytes) : undefined;
    if (texts !== undefined) return { faultyPool: `${pool.node}/${pool.storage}`, ...texts };
  }
  return undefined;
}

/** Describes a pool that has refused writes, and has room again. */
export function describeEarlierOverflow({ node, storage }: Pick<PoolState, 'node' | 'storage'>): PoolFault {
  return {
    faultyPool: `${node}/${storage}`,
    why: `storage ${storage} on ${node} was full for a while`,
    remedy: 'find out what has filled that storage, and check its other guests for lost writes',
  };
}

function describeFault(
  { node, storage }: PoolState,
  condition: PoolCondition,
  minFreeBytes: number,
): Omit<PoolFault, 'faultyPool'> | undefined {
  const subject = `storage ${storage} on ${node}`;
  const full = { why: `${subject} is full`, remedy: 'delete old snapshots or unused disks on that storage, or enlarge it' };
  switch (condition.kind) {
    case 'offline':
      return { why: `${subject} is offline`, remedy: `make storage ${storage} available on ${node}` };
    case 'unlimited':
      return undefined;
    case 'plain':
      return condition.freeBytes < minFreeBytes ? full : undefined;
    case 'zfs-stopped':
      return { why: `the ZFS pool of ${subject} is ${condition.state.toLowerCase()}`, remedy: rich`on ${node}: ${cmd`zpool status`}` };
    case 'thin': {
      const { name, health, freeBytes, metadataPercent } = condition;
      if (health !== '' && health !== 'out_of_data')
        return { why: `LVM reports ${subject} as ${health}`, remedy: rich`repair the pool on ${node}; see ${cmd`man lvmthin`}` };
      if (metadataPercent >= fullMetadataPercent)
        return {
          why: `the metadata of ${subject} is full`,
          remedy: rich`on ${node}: ${cmd`lvextend --poolmetadatasize +1G ${posixQuote(name)}`}`,
        };
      if (health === '' && freeBytes >= minFreeBytes) return undefined;
      return { ...full, remedy: rich`${full.remedy}; to free the blocks of a container's deleted files: ${cmd`pct fstrim VMID`}` };
    }
  }
}
