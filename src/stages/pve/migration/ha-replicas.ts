/**
 * Holds HA maintenance back for replicated guests. The HA manager knows nothing of replication: it stops a container that a running sync
 * keeps from moving, and after a failed move it may copy a guest's disks to any node.
 */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { StepNotAllowedError } from '../../../engine/errors/transient-errors.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { isGuestReplicated } from '../../../model/migration/local-disks.ts';
import { chooseEvacuationMethod, getGuestPolicy } from '../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { movesToReplicaFirst } from '../../../model/migration/ha-rules.ts';
import type { EnableHaMaintenanceStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { refreshClusterState } from '../discovery/refresh.ts';
import { listHaDiskCopyObstacles, predictHaDiskCopies } from '../placement/ha-disk-copies.ts';
import { countFailedMove, hasBegunToLeave, waitForMovesToEnd } from './ha-servers.ts';
import { findRunningSync, hasSyncWaitTimedOut, waitForSyncsBeforeStep } from './running-syncs.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** A container that is stopped for its move counts too. */
function listReplicatedHaGuests(node: string, cluster: ClusterState, { runtime }: RunContext): readonly GuestFacts[] {
  return valueOrDefault(cluster.guests, []).filter(
    (guest) =>
      guest.node === node &&
      isGuestReplicated(guest) &&
      guest.ha?.requested === 'started' &&
      guest.ha.crmState !== 'error' &&
      chooseEvacuationMethod(guest, cluster, runtime.config) === 'ha-manager',
  );
}

/**
 * Waits for running syncs, and for the moves to replicas that the step's previous attempt has requested. Either can outlast the step's
 * own deadline.
 *
 * @returns Whether it has waited for a sync.
 */
export async function waitForReplicatedHaGuests(step: EnableHaMaintenanceStep, context: RunContext): Promise<boolean> {
  const { machine: node } = step;
  if (listGuestsBoundForReplicas(node, context.getClusterState(), context).length > 0) await awaitMovesToReplicas(node, context);
  return waitForSyncsBeforeStep(step, listReplicatedHaGuests(node, context.getClusterState(), context), context);
}

function listGuestsBoundForReplicas(node: string, cluster: ClusterState, context: RunContext): readonly GuestFacts[] {
  return listReplicatedHaGuests(node, cluster, context).filter((guest) => movesToReplicaFirst(guest, cluster));
}

/** @throws PauseError if a guest's move keeps failing, or does not end. */
async function awaitMovesToReplicas(node: string, context: RunContext): Promise<void> {
  await waitForMovesToEnd(node, context, minutesToMs(context.runtime.config.deadlines.guest));
  const requested = (context.perRun.movesAheadOfHaMaintenance ?? []).filter(({ home }) => home === node);
  if (requested.length === 0) return;
  await context.refreshClusterState();
  const cluster = context.getClusterState();
  for (const guest of listGuestsBoundForReplicas(node, cluster, context)) {
    if (!requested.some(({ vmid }) => vmid === guest.vmid)) continue;
    const pause = new PauseError('drain.refused', {
      headline: `the HA manager has not moved ${formatGuestTitle(guest)} from ${node} to its replica`,
      evidence: 'HA maintenance could send it to a node without a replica',
      advice: (retry) => rich`fix the cause that the Proxmox VE task log shows, or move the guest yourself; then: ${retry}`,
    });
    if (hasBegunToLeave(guest, cluster)) throw pause;
    await countFailedMove(guest, pause, context);
  }
}

/** @throws StepNotAllowedError, or PauseError if the step has already waited in vain. */
export async function assertNoHaGuestIsSyncing(step: EnableHaMaintenanceStep, context: RunContext): Promise<void> {
  const { machine: node } = step;
  const job = await findRunningSync(listReplicatedHaGuests(node, context.getClusterState(), context), context);
  if (job === undefined) return;
  const evidence = `replication job ${job} is still running`;
  if (!hasSyncWaitTimedOut(step, context)) throw new StepNotAllowedError(evidence);
  throw new PauseError('check.blocked', {
    headline: `the HA guests of ${node} cannot move while they are being replicated`,
    evidence,
    advice: (retry) => rich`on ${node}: ${cmd`pvesr status`}; once the job has finished: ${retry}`,
  });
}

/** @throws StepNotAllowedError while HA maintenance could send a guest to a node without its replica. */
export async function assertGuestsHaveReachedReplicas({ machine: node }: EnableHaMaintenanceStep, context: RunContext): Promise<void> {
  const { config } = context.runtime;
  const findGuestAtRisk = (cluster: ClusterState): GuestFacts | undefined =>
    listReplicatedHaGuests(node, cluster, context).find((guest) => {
      if (movesToReplicaFirst(guest, cluster)) return true;
      // The node with the replica may have gone down since the checks.
      const { disks } = predictHaDiskCopies(guest, cluster, config.limits);
      return listHaDiskCopyObstacles(disks, getGuestPolicy(guest, config), guest, cluster, config.limits).length > 0;
    });
  if (findGuestAtRisk(context.getClusterState()) === undefined) return;
  const guest = findGuestAtRisk((await refreshClusterState(context)).cluster);
  if (guest !== undefined) throw new StepNotAllowedError(`${formatGuestTitle(guest)} must move to its replica first`);
}
