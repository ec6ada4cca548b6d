/**
 * Keeps the timer from interrupting a node's other guests again for a drain that has failed. The guests that were stuck go first and alone.
 * If they cannot, the drain stays due, but is tried at most weekly unless one of them has changed.
 */
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest, isHaManagedGuest } from '../../../../model/guest-policies/evacuation-method.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { getDrainScope } from '../../../../model/plan/drain-scope.ts';
import type { Plan } from '../../../../model/plan/plan.ts';
import type { FailedDrain } from '../../../../model/records/failed-drain.ts';
import { findMachineRecord, type MachineRecord } from '../../../../model/records/machine-record.ts';
import type { NodeLimit } from '../../../../model/run/node-limit.ts';
import { listActiveGuests } from '../../discovery/nodes/node-selectors.ts';
import { findStorageServer } from '../open-shutdown.ts';
import { isGuestReadyToEvacuate } from '../start-order.ts';
import type { ShareServer } from '../../../../model/health/health.ts';
import type { RunConfig } from '../../../../config/run-config.ts';

/** This is less than a week, so that it is over when a weekly schedule starts again. */
export const drainRetryDelayMs = 6.5 * 24 * 60 * 60_000;
const delayReason = 'another attempt would interrupt the other guests, so the timer makes one at most weekly';
const lateStopReason = 'it might obey another request too late and stay off, so the timer makes one at most weekly';

/** An attempt in a retry belongs to an earlier start, so it does not cost the next one. */
export function getDrainRetryMs({ atMs, wasRetry }: FailedDrain): number {
  return wasRetry === true ? atMs : atMs + drainRetryDelayMs;
}

/**
 * Keeps a drain that has just failed out of the retries for a week, if they would interrupt other guests.
 *
 * @param cluster - The cluster as it was before the drain.
 */
export function delayDisruptiveDrain(
  node: string,
  limit: NodeLimit,
  cluster: ClusterState,
  config: RunConfig,
  runBeganAtMs: number,
): NodeLimit {
  const stuck = listActiveGuests(cluster, node).filter((guest) => limit.stuckGuests?.some(({ vmid }) => vmid === guest.vmid));
  if (stuck.length === 0 || !wouldInterruptOthersFirst(node, stuck, cluster, config)) return limit;
  const symptoms = [limit.evidence, delayReason];
  const evidence = limit.evidence === '' ? { evidence: delayReason } : { evidence: symptoms.join('; '), symptoms };
  return { ...limit, ...evidence, notBeforeMs: runBeganAtMs + drainRetryDelayMs };
}

/** Lists the guests that are still as they were when the drain failed. */
export function listStuckGuests(
  node: string,
  failed: FailedDrain | undefined,
  cluster: ClusterState,
  config: RunConfig,
): readonly GuestFacts[] {
  return listActiveGuests(cluster, node).filter((guest) =>
    failed?.guests.some(
      ({ vmid, method, lock }) => vmid === guest.vmid && lock === guest.lock && method === chooseEvacuationMethod(guest, cluster, config),
    ),
  );
}

/** The HA manager chooses its own order, and a guest that others depend on must stop after them. */
export function canGoFirst(guest: GuestFacts, cluster: ClusterState, config: RunConfig, shareServers?: readonly ShareServer[]): boolean {
  if (isHaManagedGuest(guest, cluster) || findStorageServer(guest.vmid, { cachedCluster: cluster }) !== undefined) return false;
  const stopping = listActiveGuests(cluster, guest.node).filter((other) => chooseEvacuationMethod(other, cluster, config) === 'shutdown');
  return isGuestReadyToEvacuate(guest, stopping, cluster, config, shareServers);
}

/** @param buildPlan - It is called only if a drain may have to wait. */
export function listDelayedDrains(
  records: readonly MachineRecord[],
  cluster: ClusterState,
  config: RunConfig,
  buildPlan: () => Plan,
): readonly NodeLimit[] {
  const startMs = config.plannedStartMs ?? cluster.takenAtMs;
  return cluster.nodes.flatMap(({ name }): readonly NodeLimit[] => {
    const failed = findMachineRecord(records, name)?.failedDrain;
    if (failed === undefined) return [];
    const notBeforeMs = config.spec?.scope.completedMachines === undefined ? getDrainRetryMs(failed) : failed.atMs + drainRetryDelayMs;
    if (startMs >= notBeforeMs || startMs < failed.atMs - drainRetryDelayMs) return [];
    const stuck = listStuckGuests(name, failed, cluster, config);
    const mayStopLate = failed.guests.some(({ vmid, mayStop }) => mayStop === true && stuck.some((guest) => guest.vmid === vmid));
    const interruptsOthers = stuck.length > 0 && wouldInterruptOthersFirst(name, stuck, cluster, config);
    if (!mayStopLate && !interruptsOthers) return [];
    if (!buildPlan().nodePlans.some(({ node, steps }) => node === name && getDrainScope(steps) !== 'none')) return [];
    return [
      {
        nodes: [name],
        skips: 'reboot',
        headline: failed.headline,
        evidence: mayStopLate ? lateStopReason : delayReason,
        advice: failed.advice,
        notBeforeMs,
      },
    ];
  });
}

function wouldInterruptOthersFirst(node: string, stuck: readonly GuestFacts[], cluster: ClusterState, config: RunConfig): boolean {
  const goFirst = stuck.every((guest) => canGoFirst(guest, cluster, config));
  return listActiveGuests(cluster, node).some((other) => {
    const method = chooseEvacuationMethod(other, cluster, config);
    if (stuck.includes(other) || method === 'leave' || !evacuationRestartsGuest(method, other.kind)) return false;
    return !goFirst || isHaManagedGuest(other, cluster);
  });
}
