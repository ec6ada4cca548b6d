/**
 * Which local disks the HA manager would copy when it moves a guest off its node. It copies without asking and does not look for replicas: a guest
 * follows its replica only where each node that it may be sent to has a fresh one.
 */
import {
  findDiskCopyObstacles,
  isEfiDisk,
  isReplicated,
  listLocalDisks,
  findReplicaObstacles,
  listUnreplicatedDisks,
  type DiskMigrationLimits,
} from '../../../model/guests/disks.ts';
import type { GuestFacts, GuestVolume } from '../../../model/guests/guest.ts';
import { listHaTargetNodes } from '../../../model/guests/ha-rules.ts';
import type { GuestPolicy } from '../../../model/guests/evacuation-method.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';

export interface HaDiskCopies {
  readonly disks: readonly GuestVolume[];
  /** Nodes that the manager may choose and whose replica cannot be followed, with the reason. */
  readonly lacking: readonly { readonly target: string; readonly why: readonly string[] }[];
}

export function predictHaDiskCopies(guest: GuestFacts, snapshot: ClusterState, limits: DiskMigrationLimits): HaDiskCopies {
  const lacking = isReplicated(guest)
    ? listHaTargetNodes(guest, snapshot)
        .map((target) => ({ target, why: findReplicaObstacles(guest, target, snapshot, limits) }))
        .filter(({ why }) => why.length > 0)
    : [];
  return { disks: lacking.length > 0 ? listLocalDisks(guest, snapshot) : listUnreplicatedDisks(guest, snapshot), lacking };
}

/** @returns why the manager must not copy these disks; empty when it may */
export function listHaDiskCopyObstacles(
  disks: readonly GuestVolume[],
  policy: GuestPolicy,
  guest: GuestFacts,
  snapshot: ClusterState,
  limits: DiskMigrationLimits,
): readonly string[] {
  const isAllowed = policy === 'migrate-with-disks' || disks.every(isEfiDisk);
  return isAllowed ? findDiskCopyObstacles(guest, disks, snapshot, limits) : [`its policy is ${policy}`];
}
