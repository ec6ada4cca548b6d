/** Describes storage that keeps several copies of its data, or several paths to it, without Ceph or ZFS. */
import type { QueryResult } from '../query-result.ts';
import { cmd } from '../text/rich-text.ts';

export const redundancySystems = ['drbd', 'multipath', 'glusterfs', 'nvme'] as const;
export type RedundancySystem = (typeof redundancySystems)[number];

export const redundancySystemTitles = { drbd: 'DRBD', multipath: 'multipath', glusterfs: 'GlusterFS', nvme: 'NVMe' } as const;

/** The commands with which an administrator inspects each system. */
export const redundancyStatusCommands = {
  drbd: cmd`drbdsetup status`,
  multipath: cmd`multipath -ll`,
  glusterfs: cmd`gluster volume heal VOLUME info summary`,
  nvme: cmd`nvme list-subsys`,
} as const;

/** The state of one storage system that is in use on a node, as that node sees it. */
export interface RedundantStorageFacts {
  readonly system: RedundancySystem;
  readonly volumes: QueryResult<readonly RedundantVolume[]>;
}

/** A DRBD resource, a multipath device, an NVMe subsystem or a GlusterFS volume. */
export interface RedundantVolume {
  /** A multipath device is named by its WWID, because its alias can change at a boot. */
  readonly name: string;
  /** The volume's copies or paths. The list is empty for a GlusterFS volume that stores each file only once. */
  readonly members: readonly VolumeMember[];
}

/** A DRBD node, a path to a multipath device or an NVMe subsystem, or a GlusterFS brick. */
export interface VolumeMember {
  readonly name: string;
  /** `diskless` is a connected DRBD node that is not meant to hold a copy, such as a client or a quorum tiebreaker. */
  readonly state: 'healthy' | 'syncing' | 'failed' | 'diskless';
  /** The state in the storage system's own terms, such as `Inconsistent, 12.50 % synced`. */
  readonly detail: string;
  /** True for the DRBD node that reported the state. */
  readonly isLocal?: true;
}

/** How many healthy copies or paths a volume had before its node was patched. */
export interface VolumeBaseline {
  readonly system: RedundancySystem;
  readonly name: string;
  readonly healthyMembers: number;
}
