/** Enforces `gates/rollback/shared-volumes.ts` during a rollback, with the configurations and states as they are now. */
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { findSharingObstacle, type ObservedSharer } from '../../../gates/rollback/shared-volumes.ts';
import type { SaveGap } from '../../../gates/rollback/save-before-rollback.ts';
import { listVolumeSharers } from '../../../model/guests/shared-volumes.ts';
import { isGuestStopped } from '../guest-tasks/guest-jobs.ts';
import { findGuest, readCurrentCluster } from '../storage/read-pools.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';

/** Each guest's own node is asked, because the cluster's list shows a start only seconds later. */
export async function readVolumeSharers(vmid: number, context: RunContext): Promise<readonly ObservedSharer[]> {
  const cluster = await readCurrentCluster(context);
  const guest = findGuest(cluster, vmid);
  if (guest?.config.known !== true) throw new UnreadableStateError(`cannot read the configuration of guest ${vmid}`);
  return Promise.all(
    listVolumeSharers(guest, cluster).map(async (sharer) => {
      const other = findGuest(cluster, sharer.vmid);
      return { ...sharer, mayBeRunning: other === undefined || !(await isGuestStopped(getHostShell(context, other.node), other)) };
    }),
  );
}

/** @param state - Of the run that has begun the rollback. */
export function judgeVolumeSharers(sharers: readonly ObservedSharer[], { guestRollback }: RunState): SaveGap | undefined {
  return findSharingObstacle(sharers, { isRequested: guestRollback !== undefined });
}
