/** Names the guests whose data a requested rollback would touch, and refuses it while they run. */
import { findSharingObstacle } from '../../../gates/rollback/shared-volumes.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { describeVolumeSharers, listVolumeSharers } from '../../../model/guests/shared-volumes.ts';
import type { Finding } from '../../../model/run/finding.ts';
import {
  createRollbackFinding,
  formatGuestRollbackCommand,
  toGuestRollbackRequest,
  type GuestRollback,
} from '../../../model/run/guest-rollback.ts';
import { rich } from '../../../model/text/rich-text.ts';
import { findGuest } from '../storage/read-pools.ts';

export function findSharerObstacle(rollback: GuestRollback, guest: GuestFacts, cluster: ClusterState): Finding | undefined {
  const sharers = listVolumeSharers(guest, cluster).map((sharer) => {
    const other = findGuest(cluster, sharer.vmid);
    return { ...sharer, mayBeRunning: other === undefined || mayGuestBeRunning(other) };
  });
  const obstacle = findSharingObstacle(sharers, { isRequested: true });
  if (obstacle === undefined) return undefined;
  const advice = rich`${obstacle.remedy ?? ''}, then: ${formatGuestRollbackCommand(toGuestRollbackRequest(rollback))}`;
  return createRollbackFinding(rollback.title, `${rollback.title} cannot be rolled back now`, obstacle.why, advice);
}

export function describeSharedWork(guest: GuestFacts, cluster: ClusterState): readonly string[] {
  const sharers = listVolumeSharers(guest, cluster);
  if (sharers.length === 0) return [];
  return [
    `${describeVolumeSharers(sharers)}, so whatever goes back there goes back for all of them; they must stay stopped until it has ended`,
  ];
}
