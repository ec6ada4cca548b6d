/** Describes LVM thin pools, and decides which of them must not take more data although they have free space. */
import type { QueryResult } from '../query-result.ts';
import { mib } from '../text/format.ts';
import { posixQuote } from '../text/posix-quote.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';

/** The usage of an LVM thin pool. */
export interface ThinPoolUsage {
  /** The pool as `VOLUME_GROUP/NAME`. */
  readonly name: string;
  readonly freeBytes: number;
  readonly metadataPercent: number;
  /** LVM's word for a problem, such as `out_of_data` or `metadata_read_only`. It is empty for a healthy pool. */
  readonly health: string;
}

/** The thin pool behind a storage on one node. */
export interface ThinPoolFacts {
  readonly node: string;
  readonly storage: string;
  readonly usage: QueryResult<ThinPoolUsage>;
}

/** A thin pool whose metadata runs out needs an offline repair, and every snapshot or new disk makes the metadata grow. */
const maxMetadataPercent = 90;

export function findThinPoolProblem(
  { name, metadataPercent, health }: ThinPoolUsage,
  { node, storage }: Pick<ThinPoolFacts, 'node' | 'storage'>,
): { readonly why: string; readonly remedy: RichText } | undefined {
  const pool = `thin pool ${name} (storage ${storage} on ${node})`;
  if (metadataPercent >= maxMetadataPercent)
    return {
      why: `the metadata of ${pool} is ${Math.floor(metadataPercent)} % full`,
      remedy: rich`on ${node}: ${cmd`lvextend --poolmetadatasize +1G ${posixQuote(name)}`}`,
    };
  return health === ''
    ? undefined
    : { why: `LVM reports ${pool} as ${health}`, remedy: rich`repair the pool on ${node}; see ${cmd`man lvmthin`}` };
}

/** What decides, beside its usage, whether LVM creates a volume in a thin pool. */
export interface ThinPoolLimits {
  readonly sizeBytes: number;
  readonly metadataBytes: number;
  /** `thin_pool_autoextend_threshold`, from lvm.conf or the pool's profile. */
  readonly thresholdPercent: number;
}

/**
 * Says why LVM would refuse a new volume, such as a snapshot, although the pool has free space. Source: `thin_pool_below_threshold` in
 * LVM's thin_manip.c.
 *
 * @param marginBytes - What other volumes may write before the command runs.
 */
export function findThinThresholdExcess(
  { name, freeBytes, metadataPercent }: ThinPoolUsage,
  { sizeBytes, metadataBytes, thresholdPercent }: ThinPoolLimits,
  { node, storage }: Pick<ThinPoolFacts, 'node' | 'storage'>,
  marginBytes: number,
): { readonly why: string; readonly remedy: RichText } | undefined {
  const pool = `thin pool ${name} (storage ${storage} on ${node})`;
  // The text has no usage, so that it stays the same from one plan to the next.
  if (thresholdPercent < 100 && sizeBytes - freeBytes + marginBytes > (sizeBytes * thresholdPercent) / 100)
    return {
      why: `${pool} has reached LVM's threshold of ${thresholdPercent} %, above which LVM creates no volume`,
      remedy: `free space on that storage, enlarge it, or raise thin_pool_autoextend_threshold in LVM's configuration on ${node}`,
    };
  // LVM wants 4 MiB of free metadata, or a quarter if that is less.
  const maxPercent = 100 - Math.min(25, (100 * 4 * mib) / metadataBytes);
  if (metadataPercent < maxPercent && metadataPercent <= thresholdPercent) return undefined;
  return {
    why: `the metadata of ${pool} is too full for LVM to create a volume`,
    remedy: rich`on ${node}: ${cmd`lvextend --poolmetadatasize +1G ${posixQuote(name)}`}`,
  };
}

/**
 * Names the volume that holds a snapshot of a disk on LVM-thin.
 *
 * @param disk The disk as `VOLUME_GROUP/NAME`.
 */
export function getThinSnapshotVolume(disk: string, snapshot: string): { readonly name: string; readonly snapshotPath: string } {
  const [group = '', name = ''] = disk.split('/');
  return { name, snapshotPath: `${group}/snap_${name}_${snapshot}` };
}
